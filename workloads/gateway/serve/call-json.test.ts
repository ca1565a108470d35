import { expect, it } from "@jest/globals";

import { ListCallsResponseSchema, StoredCallSchema } from "#api/gen/oaas-calls_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";

import { decodeCallDetail, decodeCallPage } from "./call-json.ts";

const CALL = { id: "a", kind: "queued", state: "waiting" };

it("omits the fields that a call lacks", () => {
  const page = encoded(ListCallsResponseSchema, { calls: [{ ...CALL, fnId: "pay" }] });
  expect(decodeCallPage(page)).toStrictEqual({
    calls: [{ ...CALL, function: "pay", partition: 0, attempts: 0 }],
  });
});

it("shows a split character, binary data and a time beyond the calendar", () => {
  const call = encoded(StoredCallSchema, {
    ...CALL,
    dueAtMs: 2n ** 63n,
    argument: { start: Buffer.from("aé").subarray(0, 2), bytes: 3 },
    steps: [{ name: "read", result: { start: Uint8Array.of(0xff), bytes: 1 } }],
  });
  expect(decodeCallDetail(call)).toMatchObject({
    due_at: "9999-12-31T23:59:59.999Z",
    argument: { text: "a", bytes: 3, truncated: true },
    steps: [{ name: "read", result: { text: "\ufffd", bytes: 1, truncated: false } }],
  });
});
