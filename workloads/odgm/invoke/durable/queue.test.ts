import { expect, it } from "@jest/globals";

import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import { queueLater, RecordLayer } from "#workloads/core/grid/invocations/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { refuse } from "../../base/errors.ts";
import type { DurableCall, DurableEnd } from "./durable-run.ts";
import { FailedAttempts } from "./failed-attempts.ts";
import type { QueueHost } from "./queue.ts";
import { InvocationQueue } from "./queue.ts";

const NOW_MS = 1_000;

it("starts a due call behind many that wait for their retry, and none that is not due", () => {
  const reader = new RecordLayer({ number: 0, get: () => undefined, scan: () => [] });
  const queueFor = (object: string, atMs: number): void => {
    const later = { name: "alarm", afterMs: atMs, request: Uint8Array.of(1) };
    queueLater([later], { object, slot: 0 }, reader, 0);
  };
  for (let at = 0; at < 600; at += 1) queueFor(`disabled-${at}`, at);
  queueFor("due", NOW_MS);
  queueFor("later", NOW_MS + 1);

  const shard = { lead: { kind: "here" }, standing: { kind: "ready" }, invocations: { reader } };
  const collection = { name: "shop.Cart", spec: {}, ownShards: [shard] };
  const started: (string | undefined)[] = [];
  const running: DurableEnd[] = [];
  const polls: (() => void)[] = [];
  const host = {
    member: { collections: [collection] },
    durable: {
      start: ({ object }: DurableCall, _first: unknown, onEnd: DurableEnd): boolean => {
        if (started.includes(object)) return false;
        started.push(object);
        running.push(onEnd);
        return true;
      },
    },
    time: {
      clock: { nowMs: () => NOW_MS, monotonicMs: () => 0 },
      timers: { every: (_ms: number, poll: () => void) => polls.push(poll), endOfTurn: () => {} },
    },
    log: silentLogger,
    failures: new FailedAttempts(() => undefined),
    prepare: (_at: unknown, { object }: Invocation) => ({ collection, object, fn: {} }),
  };
  new InvocationQueue(host as unknown as QueueHost);
  for (let scan = 0; scan < 20; scan += 1) {
    for (const poll of polls) poll();
    for (const end of running.splice(0)) end(refuse("FUNCTION_DISABLED", "no"), false);
  }
  expect([started.length, started.at(-1)]).toEqual([601, "due"]);
});
