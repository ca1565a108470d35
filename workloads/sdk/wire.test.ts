import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { BatchSetValuesRequestSchema, ObjectResponseSchema } from "#api/gen/oprc-data_pb.ts";
import { InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";

import { batchRequestOf, stateOf, type Batch } from "./object-client.ts";
import { decodeState, encodeBatch, encodeResponse } from "./wire.ts";

const REF = { class: "shop.Cart", partition: 3, object: "änne" };
const CALL = { ref: REF, fn: "add", payload: Uint8Array.of(49), key: "k" };

it.each<Batch>([
  {},
  { set: { empty: "" }, expectedVersion: 0n },
  {
    set: { größe: '"ü"', raw: Uint8Array.of(0, 255), long: "x".repeat(70_000) },
    notes: new Map([["größe", "note"]]),
    delete: ["a", "b/1"],
    expectedVersion: 2n ** 40n,
    later: [
      { name: "send", afterMs: 0.5, call: CALL },
      { name: "alarm", afterMs: 0, call: undefined },
    ],
  },
])("batch %# has the bytes that the generated codec writes", (batch) => {
  const want = toBinary(BatchSetValuesRequestSchema, batchRequestOf(REF, batch));
  expect(Buffer.compare(encodeBatch(REF, batch), want)).toBe(0);
});

it.each([0, 2] as const)(
  "a response with status %i has the bytes of the generated codec",
  (status) => {
    const response = { status, payload: Uint8Array.of(1), headers: { a: "ä", b: "2" } };
    const want = toBinary(InvocationResponseSchema, create(InvocationResponseSchema, response));
    expect(Buffer.compare(encodeResponse(response), want)).toBe(0);
  },
);

it("a state is read as the generated codec reads it", () => {
  const entries = { größe: { data: Uint8Array.of(49), typeNote: "note" }, empty: {} };
  const obj = { metadata: { clsId: REF.class }, entries };
  const response = create(ObjectResponseSchema, { obj, objectVersion: 2n ** 40n });
  const bytes = toBinary(ObjectResponseSchema, response);
  expect(decodeState(bytes)).toEqual(stateOf(fromBinary(ObjectResponseSchema, bytes)));
  expect(() => decodeState(bytes.subarray(0, 10))).toThrow("malformed");
});
