import { expect, it } from "@jest/globals";

import { ORIGIN_HEADER, OWNER_HEADER, renderOwner } from "#api/workload/oaas/calls/owners.ts";
import type { InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import {
  findInvocation,
  RecordLayer,
  runInvocation,
} from "#workloads/core/grid/invocations/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { nodeTimers } from "../../base/timers.ts";
import { DamageGuard } from "../../storage/damage-guard.ts";
import type { LedPartition } from "../schedule/due-call.ts";
import type { OwnerState } from "./owner-questions.ts";
import { Receipts } from "./receipts.ts";

const OWNER = renderOwner({
  kind: "send",
  namespace: "",
  cls: "shop.Cart",
  partition: 0,
  object: "a/ü",
  id: "later a send 1",
  stamp: "1",
});
const SENT = { [OWNER_HEADER]: OWNER, [ORIGIN_HEADER]: "ordered" };

/** A partition with one receipt of this age. The test answers the questions. */
function bedOf(days: number) {
  const nowMs = days * 24 * 3_600_000;
  const reader = new RecordLayer({ number: 0, get: () => undefined, scan: () => [] });
  const head = { id: "key", fingerprint: "", slot: 0, fn: "f", object: "b", ttlMs: 1_000 };
  const result = { kind: "answered", response: new Uint8Array(0) } as const;
  runInvocation({ kind: "seal", ...head, origin: "send", owner: OWNER, result }, reader, 1);
  const run = ({ command }: { command: InvocationCommand }) =>
    runInvocation(command, reader, nowMs);
  const invocations = { reader, run, format: { has: () => true } };
  const at = { collection: {}, shard: {}, invocations } as unknown as LedPartition;
  const questions: ((states: readonly OwnerState[]) => void)[] = [];
  const time = { clock: { nowMs: () => nowMs, monotonicMs: () => 0 }, timers: nodeTimers };
  const receipts = new Receipts(
    (_from, _owners, done) => questions.push(done),
    time,
    new DamageGuard(silentLogger),
  );
  const keepsFor = (state: OwnerState): boolean => {
    receipts.sweep(at);
    questions.pop()?.([state]);
    return findInvocation(reader, "key", nowMs) !== undefined;
  };
  return { at, receipts, questions, keepsFor };
}

it("deletes an expired receipt only if its owner has finished", () => {
  const states = ["pending", "dead", "unreachable", "unknown", "finished"] as const;
  const deletedAfter = (days: number) => states.filter((state) => !bedOf(days).keepsFor(state));
  expect(deletedAfter(1)).toEqual(["finished"]);
  expect(deletedAfter(100)).toEqual(["unknown", "finished"]);
});

it("keeps a receipt while a duplicate awaits an older answer", () => {
  const { at, receipts, keepsFor } = bedOf(1);
  receipts.check({ ...at, headers: SENT }, () => undefined);
  expect(keepsFor("finished")).toBe(true);
});

it("runs a send without a receipt only while its owner may be pending", () => {
  const { at, receipts, questions } = bedOf(1);
  const verdicts: Record<string, string> = {};
  for (const state of ["pending", "unknown", "unreachable", "dead", "finished"] as const) {
    receipts.check(
      { ...at, headers: SENT },
      (failure) => (verdicts[state] = failure?.code ?? "runs"),
    );
    questions.pop()?.([state]);
  }
  expect(verdicts).toEqual({
    pending: "runs",
    unknown: "runs",
    unreachable: "SHARD_NOT_READY",
    dead: "CALL_CANCELLED",
    finished: "CALL_CANCELLED",
  });
});
