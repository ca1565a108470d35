import { fromBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { z } from "zod";

import { ClassDescriptionSchema, type MethodInput } from "#api/gen/oaas-runner_pb.ts";
import { method } from "#workloads/sdk/classes/api/decorators.ts";

import { describerOf } from "./describe.ts";

function described(inputs: readonly StandardSchemaV1[], warnings: string[] = []): MethodInput[] {
  class Target {
    count = 0;
  }
  for (const [at, input] of inputs.entries()) {
    const value = (): number => at;
    method({ input })(value, `m${at}`);
    Object.defineProperty(Target.prototype, `m${at}`, { value });
  }
  const describe = describerOf(Target, { warn: (line) => void warnings.push(line) });
  return fromBinary(ClassDescriptionSchema, describe()).inputs;
}

it("describes what a caller sends, and leaves only a Date open", () => {
  const [input] = described([z.object({ at: z.date(), n: z.string().transform(Number) })]);
  expect(JSON.parse(input?.schemaJson ?? "")).toHaveProperty("properties", {
    at: {},
    n: { type: "string" },
  });
});

it("names the problem of a schema without a converter, and logs why a converter fails", () => {
  const plain = { version: 1, vendor: "own", validate: (value: unknown) => ({ value }) } as const;
  const input = (): never => {
    throw new Error("too odd");
  };
  const failing = { ...plain, jsonSchema: { input } };
  const warnings: string[] = [];
  const inputs = described([{ "~standard": plain }, { "~standard": failing }, z.int()], warnings);
  expect(inputs.map(({ problem }) => problem)).toEqual([
    expect.stringContaining("does not implement"),
    expect.stringContaining("failed"),
    "",
  ]);
  expect(warnings).toEqual(["the input of method m1 has no JSON Schema: too odd"]);
});

it("bounds the schema of a method and those of the class", () => {
  const sizes = [70_000, ...Array.from({ length: 9 }, () => 60_000)];
  const inputs = described(sizes.map((size) => z.literal("x".repeat(size))));
  expect(inputs.filter(({ schemaJson }) => schemaJson === "")).toMatchObject([
    { method: "m0", problem: "the schema exceeds 65536 bytes" },
    { method: "m9", problem: "the schemas of the class exceed 524288 bytes" },
  ]);
});
