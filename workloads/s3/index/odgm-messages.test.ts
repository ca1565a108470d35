// The client's messages against the schemas and against the decoders of odgm.
import { fromBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { ConditionalBatchRequestSchema, Method } from "#api/gen/oaas-stream_pb.ts";
import {
  EMPTY_RESPONSE,
  encodeFailedCondition,
  encodeValueEnvelope,
  encodeValueResponse,
} from "#workloads/core/grid/store/index.ts";
import { decodeRead, decodeWrite } from "#workloads/odgm/serve/decode.ts";

import {
  decodeCommit,
  decodeGet,
  decodeScan,
  encodeCommit,
  encodeGet,
  encodeScan,
} from "./odgm-messages.ts";
import { INDEX_LIMITS } from "./port.ts";

const ORDINARY = { idLengthMax: 160, entryKeys: true, objectIdsOf: () => "Folded" as const };
const PRIVATE = { ...ORDINARY, isPrivate: true };
const LONGEST = "\ufeff\u0000".padEnd(INDEX_LIMITS.keyBytes - 2, "k");
const NOTHING = new Uint8Array(0);
const refusal = (code: string): Error => expect.objectContaining({ code }) as unknown as Error;
const listed = (bytes: Uint8Array | undefined) => bytes && [...bytes];

const REQUEST = encodeCommit("store", {
  conditions: [
    { key: "absent", equals: undefined },
    { key: LONGEST, equals: NOTHING },
  ],
  set: [{ key: LONGEST, value: Uint8Array.of(7) }],
  remove: ["gone"],
});

it("a batch arrives with its conditions, and an empty value is not an absent one", () => {
  const { write, request } = decodeWrite(Method.CONDITIONAL_BATCH, REQUEST, PRIVATE);
  if (write.kind !== "mutate") throw new Error("a batch is a mutation");
  expect([request.cls, write.id, write.deletes]).toEqual(["store", "index", ["gone"]]);
  expect(write.sets.map(({ key, value }) => [key, listed(value)])).toEqual([[LONGEST, [10, 1, 7]]]);
  expect(write.terms?.conditions?.map(({ key, value }) => [key, listed(value)])).toEqual([
    ["absent", undefined],
    [LONGEST, [10, 0]],
  ]);
  const { conditions } = fromBinary(ConditionalBatchRequestSchema, REQUEST);
  expect(conditions.map(({ value }) => listed(value))).toEqual([undefined, [10, 0]]);
});

it("only a private collection takes conditions and long keys", () => {
  const get = (key: string, settings = ORDINARY) =>
    decodeRead(Method.GET_VALUE, encodeGet("store", key), settings);
  expect(get(LONGEST, PRIVATE)).toMatchObject({ id: "index", key: LONGEST });
  expect(() => get(`${LONGEST}k`, PRIVATE)).toThrow(refusal("INVALID_KEY"));
  expect(() => get("k".repeat(1025))).toThrow(refusal("INVALID_KEY"));
  const commit = () => decodeWrite(Method.CONDITIONAL_BATCH, REQUEST, ORDINARY);
  expect(commit).toThrow(refusal("UNSUPPORTED"));
});

it("a private collection serves no whole object", () => {
  expect(() => decodeRead(Method.GET, REQUEST, PRIVATE)).toThrow(refusal("UNSUPPORTED"));
  for (const method of [Method.DELETE, Method.SET, Method.MERGE]) {
    expect(() => decodeWrite(method, REQUEST, PRIVATE)).toThrow(refusal("UNSUPPORTED"));
  }
});

it.each([
  [undefined, undefined],
  ["", undefined],
  [LONGEST, LONGEST],
])("a scan arrives with its bounds (%#)", (after, want) => {
  const request = encodeScan("store", { prefix: "p", after, limit: 9 });
  const read = decodeRead(Method.LIST_VALUES, request, PRIVATE);
  expect(read).toMatchObject({ page: { prefix: "p", after: want, limit: 9 } });
});

it("responses are read", () => {
  const got = (value?: Uint8Array) =>
    listed(decodeGet([encodeValueResponse({ key: "k", value, version: 1 })]));
  expect([got(), got(Uint8Array.of(10, 0)), got(Uint8Array.of(10, 1, 7))]).toEqual([
    undefined,
    [],
    [7],
  ]);
  const item = (nextCursor?: Uint8Array) =>
    encodeValueEnvelope({ key: LONGEST, value: Uint8Array.of(10, 1, 7), version: 1, nextCursor });
  expect(decodeScan([item()])).toMatchObject({ entries: [{ key: LONGEST }], more: false });
  expect(decodeScan([item(), item(Uint8Array.of(1))]).more).toBe(true);
  expect(decodeCommit([EMPTY_RESPONSE])).toEqual({ committed: true });
  expect(decodeCommit([encodeFailedCondition("k")])).toEqual({ committed: false, failed: "k" });
  expect(() => decodeCommit([Uint8Array.of(10, 9)])).toThrow(refusal("OUTCOME_UNKNOWN"));
});
