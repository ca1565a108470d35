import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { SetKeyRequestSchema, SetObjectRequestSchema } from "#api/gen/oprc-data_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";

import { scanTarget, withFunction, withPartition } from "./target.ts";

const invocation = create(ObjectInvocationRequestSchema, {
  partitionId: 9,
  clsId: "p.C",
  fnId: "add",
  options: { a: "b" },
  payload: new Uint8Array(300).fill(0x0a),
  objectId: "o1",
});

describe("scanTarget", () => {
  it("finds class, partition, object and function behind values of any size", () => {
    const bytes = toBinary(ObjectInvocationRequestSchema, invocation);
    expect(scanTarget(Method.INVOKE_OBJ, bytes)).toEqual({
      cls: "p.C",
      partition: 9,
      object: "o1",
      fn: "add",
    });
  });

  it("finds an object by its number, with all digits", () => {
    const number = [0x81, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01];
    const get = Uint8Array.of(0x18, ...number, 0x10, 0x02);
    const found = { cls: "", partition: 2, object: "9223372036854775809", fn: "" };
    expect(scanTarget(Method.GET, get)).toEqual(found);
    const invoke = Uint8Array.of(0x10, ...number, 0x08, 0x02);
    expect(scanTarget(Method.INVOKE_OBJ, invoke)).toEqual(found);
    expect(scanTarget(Method.GET, Uint8Array.of(0x18, 0x07, 0x22, 0x01, 0x78))?.object).toBe("x");
  });

  it("reads what the generated code writes, for any request", async () => {
    await fc.assert(
      fc.property(
        fc.record({
          clsId: fc.string({ unit: "grapheme" }),
          partitionId: fc.integer({ min: 0, max: 2_147_483_647 }),
          objectId: fc.string(),
          key: fc.string(),
          value: fc.record({
            data: fc.uint8Array(),
            type: fc.constantFrom(0 as const, 1 as const),
          }),
        }),
        (fields) => {
          const bytes = toBinary(SetKeyRequestSchema, create(SetKeyRequestSchema, fields));
          expect(scanTarget(Method.SET_VALUE, bytes)).toEqual({
            cls: fields.clsId,
            partition: fields.partitionId,
            object: fields.objectId,
            fn: "",
          });
        },
      ),
    );
  });

  it("never throws on bytes that are no message", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        scanTarget(Method.SET, bytes);
      }),
    );
    expect(scanTarget(Method.SET, new Uint8Array([0x0a, 0x05, 0x61]))).toBeUndefined();
    expect(scanTarget(Method.SET, new Uint8Array([0x0b]))).toBeUndefined();
    expect(scanTarget(Method.STATS, new Uint8Array())).toBeUndefined();
  });
});

it("withFunction names the function, also of a request that says it has no name", () => {
  const none = toBinary(ObjectInvocationRequestSchema, { ...invocation, fnId: "" });
  for (const bytes of [none, Buffer.concat([none, Uint8Array.of(0x22, 0)])]) {
    const named = fromBinary(ObjectInvocationRequestSchema, withFunction(bytes, "price"));
    expect(named).toEqual({ ...invocation, fnId: "price" });
  }
});

describe("withPartition", () => {
  it.each([0, 1, 127, 128, 65_535])(
    "overrides the partition with %i and nothing else",
    (wanted) => {
      const bytes = toBinary(ObjectInvocationRequestSchema, invocation);
      const routed = withPartition(Method.INVOKE_OBJ, bytes, wanted);
      expect(fromBinary(ObjectInvocationRequestSchema, routed)).toEqual({
        ...invocation,
        partitionId: wanted,
      });
    },
  );

  it("works where the field is an int32", () => {
    const set = create(SetObjectRequestSchema, { clsId: "c", partitionId: 1, objectId: "o" });
    const routed = withPartition(Method.SET, toBinary(SetObjectRequestSchema, set), 200);
    expect(fromBinary(SetObjectRequestSchema, routed).partitionId).toBe(200);
  });
});
