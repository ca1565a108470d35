import { create, toBinary } from "@bufbuild/protobuf";
import { afterEach, expect, it, jest } from "@jest/globals";

import { ReadStreamRequestSchema } from "#api/gen/oaas-steps_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";

import { nodeTime } from "../base/timers.ts";
import type { Member } from "../member/member.ts";
import { CallStreams } from "./call-streams.ts";

afterEach(() => void jest.useRealTimers());

it("a poll that reaches a stopping leader ends with the handover", () => {
  jest.useFakeTimers();
  const shard = { partition: 0, lead: { kind: "here" } };
  const collection = {
    name: "c",
    spec: {},
    objectIds: "Folded",
    partitionOf: () => 0,
    ownerOf: () => ({ kind: "local", shard }),
    refusalAt: () => undefined,
  };
  const member = { collection: () => collection } as unknown as Member;
  const streams = new CallStreams(member, { idLengthMax: 160, entryKeys: true }, nodeTime);
  const message = create(ReadStreamRequestSchema, { clsId: "c", objectId: "a", waits: true });
  const call = {
    method: Method.READ_STREAM,
    request: toBinary(ReadStreamRequestSchema, message),
    headers: {},
    timeoutMs: 60_000,
    forwarded: false,
    isFromMember: true,
  };
  const respond = { ok: jest.fn(), fail: jest.fn() };
  streams.answer(call, respond);
  streams.close();
  streams.answer(call, respond);
  shard.lead = { kind: "elsewhere" };
  jest.runOnlyPendingTimers();
  expect(respond.fail.mock.calls).toMatchObject([
    [{ code: "SHUTTING_DOWN" }],
    [{ code: "NO_LEADER" }],
  ]);
});
