import { expect, it, jest } from "@jest/globals";

import { RecordLayer } from "#workloads/core/grid/invocations/index.ts";

import type { DurableHost, LedCall } from "./durable/durable-call.ts";
import { MethodRun } from "./method-run.ts";

it("refuses a keyed call on a full Raft partition before the method can have effects", () => {
  const [end, release, checkOwner, onEnd] = [jest.fn(), jest.fn(), jest.fn(), jest.fn()];
  const take = (_at: unknown, asked: { begin: (turn: unknown) => void }) => asked.begin({ end });
  const lease = (_object: string, done: (lease: unknown) => void) => done({ release });
  const reader = new RecordLayer({ number: 0, get: () => undefined, scan: () => [] });
  const host = { turns: { take }, queue: { checkOwner } } as unknown as DurableHost;
  const call = { shard: { hasRoom: false }, invocations: { reader, lease } } as unknown as LedCall;
  const head = { id: "key", fingerprint: "", slot: 0, fn: "pay", object: "o", ttlMs: 1_000 };
  new MethodRun(host, call, head, onEnd).start();
  expect(onEnd.mock.calls).toMatchObject([[{ code: "STORAGE_FULL" }, false]]);
  expect([checkOwner, release, end].map(({ mock }) => mock.calls.length)).toEqual([0, 1, 1]);
});
