import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { ReadStreamsRequestSchema, ReadStreamsResponseSchema } from "#api/gen/oaas-steps_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";

import { refuse } from "../base/errors.ts";
import { nodeTimers } from "../base/timers.ts";
import { READERS_MAX, StreamReaders, type OpenRead } from "./stream-readers.ts";

const close = jest.fn();
const QUIET: OpenRead = () => ({ next: () => undefined, hasMore: () => false, close });
let readers: StreamReaders;

beforeEach(() => {
  jest.useFakeTimers();
  close.mockClear();
  readers = new StreamReaders(nodeTimers);
});
afterEach(() => void jest.useRealTimers());

function poll(reader: string, number: bigint, open = QUIET) {
  const added = [{ id: number, read: {} }];
  const request = create(ReadStreamsRequestSchema, { reader, number, added });
  const respond = { ok: jest.fn(), fail: jest.fn() };
  return { ...respond, cancel: readers.answer({ request, waitMs: 1_000, open }, respond) };
}

it.each([
  ["is repeated", 1n],
  ["follows a lost one", 3n],
])("a poll that %s ends its reader", (_, number) => {
  const held = poll("r", 1n);
  expect(() => poll("r", number)).toThrow("is not the next one");
  expect([held.fail.mock.calls, close.mock.calls]).toMatchObject([
    [[{ code: "INVALID_CURSOR" }]],
    [[]],
  ]);
  expect(() => poll("r", 2n)).toThrow("is not the next one");
});

it("only the cancellation of the held poll ends a reader", () => {
  const [first, second] = [poll("r", 1n), poll("r", 2n)];
  first.cancel?.();
  expect([first.ok.mock.calls.length, close.mock.calls.length]).toEqual([1, 0]);
  second.cancel?.();
  expect([close.mock.calls.length, jest.getTimerCount()]).toEqual([2, 0]);
});

it("a read that cannot be opened is refused at once", () => {
  const { ok } = poll("r", 1n, () => {
    throw refuse("OVERLOADED", "no room");
  });
  const pages = [{ id: 1n, isRefused: true }];
  expect(ok.mock.calls).toEqual([[[encoded(ReadStreamsResponseSchema, { pages })]]]);
});

it("readers beyond the limit are refused, and the others go on", () => {
  const respond = { ok: () => undefined, fail: () => undefined };
  for (let at = 0; at < READERS_MAX; at += 1) {
    const request = create(ReadStreamsRequestSchema, { reader: `${at}`, number: 1n });
    readers.answer({ request, waitMs: 1_000, open: QUIET }, respond);
  }
  expect(() => poll("new", 1n)).toThrow("at most 20000 shared polls");
  expect(poll("0", 2n).fail).not.toHaveBeenCalled();
});
