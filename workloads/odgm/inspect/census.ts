import { create } from "@bufbuild/protobuf";

import { cutText, type CancelTimer } from "#api/base/index.ts";
import type { CallHealth, PendingIndex } from "#api/gen/oaas-admin_pb.ts";
import { CallHealthSchema, PendingIndexSchema } from "#api/gen/oaas-admin_pb.ts";
import type { StoredCall } from "#api/gen/oaas-calls_pb.ts";
import type { CallKind } from "#api/workload/oaas/calls/call-inspection.ts";
import { CODE_CHANGED } from "#api/workload/oaas/calls/workflows.ts";
import { EVENT_RECORD } from "#workloads/core/grid/events/index.ts";
import { readinessOf } from "#workloads/core/grid/indexes/index.ts";
import { kindRange } from "#workloads/core/grid/invocations/index.ts";

import type { StartDelay } from "../base/start-delay.ts";
import type { Dispatcher } from "../events/dispatcher.ts";
import type { ServedCollection } from "../member/collection.ts";
import { indexesOf } from "../shards/indexes.ts";
import { isPaused } from "../shards/restored.ts";
import type { Shard } from "../shards/shard.ts";
import { DamageGuard } from "../storage/damage-guard.ts";
import { CodeCheck } from "./check/code-check.ts";
import { summaryOf } from "./describe.ts";
import { errorOf } from "./describe-steps.ts";
import { foundDeadEvent, foundLetter, type Found } from "../invoke/call-ids.ts";
import { LETTERS_BYTES_MAX, trimLetters } from "./letter-limits.ts";
import { FIRST_POSITION, PAGE_WORK_MAX, readPage, workOfBytes } from "./page.ts";
import { ledPartitionOf, type InspectionHost, type LedPartition } from "./partition.ts";

/** A call counts as persistently failing after this many failed attempts. */
const FAILED_ATTEMPTS_MIN = 5;
/**
 * The example is truncated, because application code chooses the function name of a send, and the
 * status of all shards must fit into one message.
 */
const EXAMPLE_LENGTH_MAX = 100;
const TICK_MS = 250;
/** A partition is counted again after a pause that grows with the work of its last count. */
const PAUSE = { minMs: 2_000, perWorkMs: 4, maxMs: 15_000 };
/**
 * The call kinds of each index. Each index gets a page of its own, so that one backlog does not
 * hide another.
 */
const INDEXES: readonly (readonly CallKind[])[] = [["durable"], ["queued", "send", "alarm"]];

type Example = Pick<CallHealth, "exampleFunction" | "exampleCode">;

interface Count {
  readonly health: CallHealth;
  readonly pendingIndex?: PendingIndex | undefined;
  readonly work: number;
  /** True if dead letters were deleted and more may still exceed the limits. */
  readonly isUrgent: boolean;
}

/**
 * Counts the failing calls and dead letters of the partitions that this member leads, trims the
 * letters, and checks their indexes. It works in the background with bounded work, so in a long
 * backlog the numbers are lower bounds.
 */
export class CallCensus {
  readonly #host: InspectionHost;
  readonly #guard: DamageGuard;
  /** Set by `#tick`. The times are on the monotonic clock. */
  readonly #counts = new WeakMap<Shard, Partial<Count> & { nextAtMs: number }>();
  readonly #check: CodeCheck;
  readonly #stop: CancelTimer;

  constructor(host: InspectionHost) {
    this.#host = host;
    this.#guard = new DamageGuard(host.log);
    this.#check = new CodeCheck(host);
    this.#stop = host.time.timers.every(TICK_MS, () => this.#tick());
  }

  /** Stops counting. */
  close(): void {
    this.#stop();
    this.#check.close();
  }

  /** The last count of a shard; undefined unless it runs the calls of its partition. */
  healthOf(shard: Shard): CallHealth | undefined {
    const health = runsCalls(shard) ? this.#counts.get(shard)?.health : undefined;
    return health && { ...health, ...this.#check.healthOf(shard) };
  }

  /** The first index of such a shard that could not answer at its last count. */
  pendingIndexOf(shard: Shard): PendingIndex | undefined {
    return runsCalls(shard) ? this.#counts.get(shard)?.pendingIndex : undefined;
  }

  /** How long due calls and events have waited for their start. This reads only memory. */
  delays(): readonly StartDelay[] {
    const { member, events, queue } = this.#host;
    const ofEvents = member.collections.flatMap((one) =>
      one.ownShards.flatMap((shard) => events.dispatcherOf(one, shard)?.delays() ?? []),
    );
    return [...queue.delays(), ...ofEvents];
  }

  #tick(): void {
    const nowMs = this.#host.time.clock.monotonicMs();
    const due = this.#host.member.collections
      .flatMap((collection) =>
        collection.ownShards.map((shard) => ({
          collection,
          shard,
          atMs: this.#counts.get(shard)?.nextAtMs ?? 0,
        })),
      )
      .filter(({ shard, atMs }) => atMs <= nowMs && runsCalls(shard))
      .sort((a, b) => a.atMs - b.atMs);
    let spent = 0;
    for (const { collection, shard } of due) {
      const count = this.#guard.run(() => this.#count(collection, shard));
      const { work = 0, isUrgent = false } = count ?? {};
      const pauseMs = Math.min(PAUSE.minMs + work * PAUSE.perWorkMs, PAUSE.maxMs);
      this.#counts.set(shard, { ...count, nextAtMs: nowMs + (isUrgent ? 0 : pauseMs) });
      spent += work;
      if (spent >= PAGE_WORK_MAX) return;
    }
  }

  #count(collection: ServedCollection, shard: Shard): Count {
    const at = ledPartitionOf(this.#host, collection, shard);
    if (at !== undefined) return { ...countPartition(at), pendingIndex: pendingIndexOf(at) };
    // The dead letters of an Mst replica cannot be removed, so they are not reported.
    const failing = failingEvents(this.#host.events.dispatcherOf(collection, shard));
    const health = create(CallHealthSchema, { ...failing[0], failing: failing.length });
    return { health, work: 0, isUrgent: false };
  }
}

/** Counts the calls of one partition, and trims its dead letters. */
export function countPartition(at: LedPartition): Count {
  const { reader } = at.invocations;
  const pages = INDEXES.map((kinds) => {
    const filter = { object: "", fn: "", kinds, states: ["running", "failing"] as const };
    return readPage(at, { filter, from: FIRST_POSITION, limit: PAGE_WORK_MAX });
  });
  const calls = pages.flatMap((page) => page.calls);
  const failing = [...calls.filter(needsAttention).map(exampleOf), ...failingEvents(at.dispatcher)];
  const letters = trimLetters(at);
  const events = countDeadEvents(at);
  const [newest] = letters.kept;
  const dead = newest === undefined ? events.last : foundLetter(reader, newest, 0);
  const example = failing[0] ?? (dead && exampleOf(summaryOf(at, dead)));
  const paused = Number(isPaused(at.shard));
  const deadLetters = letters.kept.length + events.count;
  return {
    health: create(CallHealthSchema, { ...example, failing: failing.length, deadLetters, paused }),
    work: [letters, events, ...pages].reduce((sum, { work }) => sum + work, 0),
    isUrgent: letters.hasDeleted,
  };
}

/**
 * The outbox limits only the number of its dead letters and not their size, so this count stops at
 * a byte limit.
 */
function countDeadEvents({ invocations: { reader } }: LedPartition) {
  let [count, work] = [0, 0];
  let last: Found | undefined;
  for (const { key, value } of reader.scan(kindRange(reader.number, EVENT_RECORD.dead))) {
    const found = foundDeadEvent(key, value);
    if (found !== undefined) [count, last] = [count + 1, found];
    work += workOfBytes(value.byteLength);
    if (work >= workOfBytes(LETTERS_BYTES_MAX)) break;
  }
  return { count, work, last };
}

function pendingIndexOf({ collection, invocations }: LedPartition): PendingIndex | undefined {
  for (const definition of indexesOf(collection.spec)) {
    const { index, unmigrated } = readinessOf(invocations.reader, definition);
    if (index !== undefined && unmigrated === undefined) continue;
    return create(PendingIndexSchema, { name: definition.name, isMigrating: index !== undefined });
  }
  return undefined;
}

function runsCalls({ standing, events }: Shard): boolean {
  return standing.kind === "ready" && events?.isDeliverer === true;
}

/** A workflow that its code has left behind counts at once, because no retry can help it. */
function needsAttention({ attempts, state, lastError }: StoredCall): boolean {
  return lastError?.code === CODE_CHANGED || keepsFailing(attempts, state === "running");
}

function keepsFailing(attempts: number, isRunning: boolean): boolean {
  return attempts - (isRunning ? 1 : 0) >= FAILED_ATTEMPTS_MIN;
}

function failingEvents(dispatcher: Dispatcher | undefined): readonly Example[] {
  return (dispatcher?.deliveries() ?? [])
    .filter(({ tries, isInFlight }) => keepsFailing(tries, isInFlight))
    .map(({ stored, failure }) => ({
      exampleFunction: cutText(stored.event.target.fn, EXAMPLE_LENGTH_MAX),
      exampleCode: failure === undefined ? "" : errorOf(failure).code,
    }));
}

function exampleOf({ fnId, lastError }: StoredCall): Example {
  return { exampleFunction: cutText(fnId, EXAMPLE_LENGTH_MAX), exampleCode: lastError?.code ?? "" };
}
