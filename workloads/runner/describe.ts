// The `input` schemas of a class as JSON Schema, through the interface Standard JSON Schema. They
// are converted when a gateway first asks, so that a conversion cannot delay or fail a deploy.
import { create, toBinary } from "@bufbuild/protobuf";
import type { StandardJSONSchemaV1, StandardSchemaV1 } from "@standard-schema/spec";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { ClassDescriptionSchema } from "#api/gen/oaas-runner_pb.ts";
import { INPUT_SCHEMA_BYTES_MAX } from "#api/workload/oaas/classes/code.ts";
import { callableMethods } from "#workloads/sdk/classes/api/decorators.ts";

type Converted = { readonly schemaJson: string } | { readonly problem: string };
type Input = StandardSchemaV1.Props & Partial<StandardJSONSchemaV1.Props>;

/** Returns a function that gives the encoded oaas.ClassDescription of the class. */
export function describerOf(target: new () => object, log: Pick<Logger, "warn">): () => Uint8Array {
  let description: Uint8Array | undefined;
  return () => (description ??= encodeDescription(target, log));
}

function encodeDescription(target: new () => object, log: Pick<Logger, "warn">): Uint8Array {
  let leftBytes: number = INPUT_SCHEMA_BYTES_MAX.class;
  const inputs = [...callableMethods(target)].flatMap(([method, { input }]) => {
    if (input === undefined) return [];
    try {
      const converted = convert(input["~standard"], leftBytes);
      if ("schemaJson" in converted) leftBytes -= Buffer.byteLength(converted.schemaJson);
      return [{ method, ...converted }];
    } catch (cause: unknown) {
      log.warn(`the input of method ${method} has no JSON Schema: ${errorMessage(cause)}`);
      return [{ method, problem: "the conversion to JSON Schema failed; see the class's log" }];
    }
  });
  return toBinary(ClassDescriptionSchema, create(ClassDescriptionSchema, { inputs }));
}

function convert({ jsonSchema, vendor }: Input, leftBytes: number): Converted {
  if (jsonSchema === undefined) {
    return { problem: "the schema does not implement Standard JSON Schema" };
  }
  // With this option, Zod leaves only those parts unconstrained that JSON Schema cannot express,
  // such as a Date.
  const libraryOptions = vendor === "zod" ? { unrepresentable: "any" } : undefined;
  const schemaJson = JSON.stringify(jsonSchema.input({ target: "draft-2020-12", libraryOptions }));
  const bytes = Buffer.byteLength(schemaJson);
  if (bytes > INPUT_SCHEMA_BYTES_MAX.method) {
    return { problem: `the schema exceeds ${INPUT_SCHEMA_BYTES_MAX.method} bytes` };
  }
  if (bytes > leftBytes) {
    return { problem: `the schemas of the class exceed ${INPUT_SCHEMA_BYTES_MAX.class} bytes` };
  }
  return { schemaJson };
}
