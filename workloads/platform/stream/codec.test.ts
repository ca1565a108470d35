// Checks with the protobuf library that the codec's output matches the schema, field by field.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { joined } from "#api/base/index.ts";
import {
  CallBatchSchema,
  Consistency,
  FailureDetailsSchema,
  Method,
  ReplyBatchSchema,
} from "#api/gen/oaas-stream_pb.ts";

import type { WireCall, WireReply } from "./codec.ts";
import { decodeCalls, decodeReplies, encodeCalls, encodeReplies } from "./codec.ts";

const request = new Uint8Array(300).fill(7);

const bare: WireCall = {
  id: 0,
  method: Method.GET,
  request: new Uint8Array(0),
  deadlineMs: 0,
  generation: 0n,
  forwarded: false,
  headers: {},
  identity: undefined,
  demand: undefined,
  wantsHint: false,
  token: undefined,
  partial: false,
  respondAsync: false,
};

const full: WireCall = {
  id: 2 ** 40,
  method: Method.SET,
  request,
  deadlineMs: 30_000,
  generation: 7n,
  forwarded: true,
  headers: { traceparent: "00-é", empty: "" },
  identity: { kind: "session", session: "gw-1", sequence: 300, settledBelow: 299 },
  demand: { strong: false, boundMs: 500, marks: [{ incarnation: "i", index: 2 ** 33 }] },
  wantsHint: true,
  token: { term: 3, sequence: 4, cls: "p.C", object: "o", staged: true },
  partial: true,
  respondAsync: true,
};

const reply: WireReply = {
  id: 5,
  code: 0,
  message: "",
  response: new Uint8Array(0),
  more: false,
  reason: "",
  rightPartition: 0,
  generation: 0n,
  leader: undefined,
  mark: undefined,
  repeated: false,
  partial: false,
};

const refused: WireReply = {
  id: 2 ** 40,
  code: 9,
  message: "moved",
  response: request,
  more: true,
  reason: "WRONG_PARTITION",
  rightPartition: 200,
  generation: 8n,
  leader: { member: 2n ** 63n + 1n, address: "a:1" },
  details: create(FailureDetailsSchema, { awaitedObject: "o" }),
  mark: { incarnation: "i", index: 9 },
  repeated: true,
  partial: true,
};

function batchOf(calls: readonly WireCall[]): Uint8Array {
  return joined(encodeCalls(calls.map((call) => ({ ...call, request: [call.request] }))));
}

describe("the codec of calls and replies", () => {
  it("gives back what it was given", () => {
    const keyed: WireCall = { ...bare, identity: { kind: "key", key: "k" } };
    const strong: WireCall = {
      ...bare,
      demand: { strong: true, boundMs: undefined, marks: [] },
    };
    const calls = [bare, full, keyed, strong];
    expect(decodeCalls(batchOf(calls))).toEqual(calls);
    expect(decodeReplies(joined(encodeReplies([reply, refused])))).toEqual([reply, refused]);
  });

  it("writes what the schema says", () => {
    const [call] = fromBinary(CallBatchSchema, batchOf([full])).calls;
    expect(call).toMatchObject({
      id: 2n ** 40n,
      method: Method.SET,
      request,
      deadlineMs: 30_000,
      generation: 7n,
      forwarded: true,
      headers: { traceparent: "00-é", empty: "" },
      identity: {
        kind: { case: "session", value: { session: "gw-1", sequence: 300n, settledBelow: 299n } },
      },
      demand: {
        consistency: Consistency.BOUNDED_STALENESS,
        stalenessBoundMs: 500,
        marks: [{ incarnation: "i", index: 2n ** 33n }],
      },
      wantsHint: true,
      token: { term: 3n, sequence: 4n, collection: "p.C", object: "o", staged: true },
      partial: true,
      respondAsync: true,
    });
    const [answer] = fromBinary(ReplyBatchSchema, joined(encodeReplies([refused]))).replies;
    expect(answer).toMatchObject({
      id: 2n ** 40n,
      code: 9,
      message: "moved",
      response: request,
      more: true,
      reason: "WRONG_PARTITION",
      rightPartition: 200,
      generation: 8n,
      leader: { member: 2n ** 63n + 1n, linkAddress: "a:1" },
      details: { awaitedObject: "o" },
      mark: { incarnation: "i", index: 9n },
      repeated: true,
      partial: true,
    });
  });

  it("reads what other writers of the schema send", () => {
    const init = { calls: [{ id: 1n, method: Method.GET, headers: { a: "b" } }] };
    const bytes = toBinary(CallBatchSchema, create(CallBatchSchema, init));
    expect(decodeCalls(bytes)).toEqual([{ ...bare, id: 1, headers: { a: "b" } }]);
  });

  it.each([
    ["cut short", Uint8Array.of(0x0a, 0x05, 0x08)],
    ["text that is no UTF-8", Uint8Array.of(0x0a, 0x03, 0x32, 0x01, 0xff)],
  ])("throws for %s", (_what, bytes) => {
    expect(() => decodeReplies(bytes)).toThrow("malformed");
  });
});
