import { expect, it } from "@jest/globals";

import { ANONYMOUS } from "#api/workload/oaas/access/principal.ts";
import type { Invocation, InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import {
  letterCommand,
  RecordLayer,
  runInvocation,
  SEND_FUNCTION,
  withPrincipalMark,
  withStoredPrincipal,
} from "#workloads/core/grid/invocations/index.ts";

import { areLettersFull, LETTERS_BYTES_MAX, mustStayPending, sweepLetters } from "./letter-room.ts";
import type { LedPartition } from "../schedule/due-call.ts";

const BYTES = 400_000;
const FITTING = Math.floor(LETTERS_BYTES_MAX / BYTES);
const QUEUED: Invocation = {
  fingerprint: "",
  slot: 0,
  fn: "f",
  object: "a",
  ttlMs: withPrincipalMark(0),
  state: "running",
  atMs: 0,
  attempt: 1,
  expiresAtMs: undefined,
  work: { onObject: true, request: withStoredPrincipal(new Uint8Array(BYTES), ANONYMOUS) },
  result: undefined,
};
const SEND = { ...QUEUED, fn: SEND_FUNCTION };
const DURABLE = { ...QUEUED, durable: { acceptedAtMs: 0, depth: 0, interruptedMs: 0 } };

/** A partition with the letters of these calls, the oldest first. */
function partitionWith(calls: readonly Invocation[]) {
  const reader = new RecordLayer({ number: 0, get: () => undefined, scan: () => [] });
  const run = ({ command }: { command: InvocationCommand }) => runInvocation(command, reader, 0);
  const ids = calls.map((call, atMs) => {
    const command = letterCommand({ id: "id", call, steps: [], why: "" }, new Uint8Array(0), atMs);
    run({ command });
    return command.id;
  });
  return { ids, run, at: { shard: {}, invocations: { reader, run } } as unknown as LedPartition };
}

it("keeps calls pending instead of deleting letters, until there is room", () => {
  const { at, ids, run } = partitionWith(Array<Invocation>(FITTING + 2).fill(SEND));
  expect([SEND, DURABLE, QUEUED].map((call) => mustStayPending(at, call))).toEqual([
    true,
    true,
    false,
  ]);
  expect(sweepLetters(at).kept).toEqual(ids.toReversed());
  for (const id of ids.slice(0, 2)) run({ command: { kind: "drop", id, attempt: 1 } });
  sweepLetters(at);
  expect([SEND, SEND].map((call) => mustStayPending(at, call))).toEqual([false, true]);
});

it.each([
  ["queued calls", QUEUED],
  ["anonymous events", { ...DURABLE, origin: "event" }],
] as const)("lets %s displace only their like", (_name, call) => {
  const { at, ids } = partitionWith([SEND, ...Array<Invocation>(FITTING + 2).fill(call)]);
  expect(sweepLetters(at).kept).toEqual(ids.toSpliced(1, 2).toReversed());
  expect(areLettersFull(at)).toBe(false);
});
