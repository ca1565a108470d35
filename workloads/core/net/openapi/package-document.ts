// The OpenAPI document of a package: one POST operation per function, with its input schema.
import { utf8Encode } from "#api/base/index.ts";
import { classPath } from "#api/workload/oaas/classes/class-address.ts";
import { INPUT_SCHEMA_BYTES_MAX } from "#api/workload/oaas/classes/code.ts";

import { embedSchema, namePart, type Embedded } from "./embed-schema.ts";
import type { ApiDocument, Operation, Part } from "./model.ts";
import { API_VERSION, json, OPTIONAL_BEARER, schemaRef, SECURITY_SCHEMES } from "./model.ts";
import { CALL_PARAMETERS, parameters, pathParameters } from "./parameters.ts";
import { CALL_RESPONSES, RESPONSES } from "./responses.ts";
import { ANSWER_SCHEMAS } from "./schemas.ts";

/** The `input` of a method. One of the two fields is empty. */
export interface InputSchema {
  readonly schemaJson: string;
  readonly problem: string;
}

/** A function that the reader of the document may see. */
export interface DescribedFunction {
  /** The wire id of the class, "package.Class". */
  readonly cls: string;
  readonly name: string;
  readonly isProtected: boolean;
  readonly needsObject: boolean;
  readonly needsPartition: boolean;
  readonly isReadonly: boolean;
  readonly isDurable: boolean;
  readonly input: InputSchema | undefined;
}

const PROBLEM_LENGTH_MAX = 200;

/** The document, sorted by class and function. An unusable input gets an open schema. */
export function renderPackageDocument(
  namespace: string,
  name: string,
  functions: readonly DescribedFunction[],
): ApiDocument {
  const paths: Record<string, { readonly post: Operation }> = {};
  const schemas: Record<string, Part> = { ...ANSWER_SCHEMAS };
  const embed = boundedEmbedder();
  for (const fn of functions.toSorted((a, b) => (idOf(a) < idOf(b) ? -1 : 1))) {
    const input = fn.input && embed(idOf(fn), fn.input);
    if (input !== undefined && "schemas" in input) Object.assign(schemas, input.schemas);
    const path = [
      classPath(encodeURIComponent(fn.cls), namespace),
      fn.needsPartition ? "/{pid}" : "",
      fn.needsObject ? "/objects/{oid}" : "",
      `/invokes/${encodeURIComponent(fn.name)}`,
    ].join("");
    paths[path] = { post: operationOf(fn, path, input) };
  }
  const description = `The public functions of package ${name} in namespace ${namespace}.`;
  return {
    openapi: "3.1.0",
    info: { title: name, version: API_VERSION, description },
    paths,
    components: {
      schemas,
      parameters: CALL_PARAMETERS,
      responses: RESPONSES,
      securitySchemes: SECURITY_SCHEMES,
    },
  };
}

/** Embeds schemas until the package's limit is reached, which counts rewritten references. */
function boundedEmbedder(): (name: string, input: InputSchema) => Embedded {
  const { method: methodMax, package: packageMax } = INPUT_SCHEMA_BYTES_MAX;
  const overLimit = { problem: `the schemas of the package exceed ${packageMax} bytes` };
  let usedBytes = 0;
  return (name, { schemaJson, problem }) => {
    if (problem !== "") return { problem: problem.slice(0, PROBLEM_LENGTH_MAX) };
    if (schemaJson.length > methodMax) return { problem: `the schema exceeds ${methodMax} bytes` };
    if (usedBytes > packageMax) return overLimit;
    const embedded = embedSchema(name, schemaJson);
    usedBytes += Math.max(schemaJson.length, utf8Encode(JSON.stringify(embedded)).length);
    return usedBytes > packageMax ? overLimit : embedded;
  };
}

function classNameOf({ cls }: DescribedFunction): string {
  return cls.slice(cls.lastIndexOf(".") + 1);
}

/** "Class.function": the id of the operation, and the name of its input schema. */
function idOf(fn: DescribedFunction): string {
  return `${namePart(classNameOf(fn))}.${namePart(fn.name)}`;
}

function operationOf(fn: DescribedFunction, path: string, input: Embedded | undefined): Operation {
  const hasSchema = input !== undefined && "schemas" in input;
  return {
    operationId: idOf(fn),
    summary: `Call ${fn.name} of ${fn.cls}`,
    tags: [classNameOf(fn)],
    "x-oaas-class": fn.cls,
    "x-oaas-function": fn.name,
    "x-oaas-readonly": fn.isReadonly,
    "x-oaas-durable": fn.isDurable,
    "x-oaas-input-problem": hasSchema ? undefined : input?.problem,
    parameters: [...pathParameters(path), ...parameters("idempotencyKey", "prefer", "timeout")],
    requestBody: { required: hasSchema, content: json(hasSchema ? schemaRef(idOf(fn)) : {}) },
    responses: CALL_RESPONSES,
    security: fn.isProtected ? OPTIONAL_BEARER : [],
  };
}
