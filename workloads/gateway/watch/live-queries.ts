// Tells a watch when the queries of its last run may have other results (docs/design/live.md).
//
// Only the end of a run says what it has queried. So the gateway remembers the keys that have
// changed lately, and a run takes a mark in them before it starts. The first answer of a poll
// changes all keys of its class, which covers the time before the class was polled.
import type { CancelTimer } from "#api/base/index.ts";
import type { QueriedClass } from "#api/workload/oaas/calls/watch.ts";
import { RecentKeys } from "#workloads/core/grid/indexes/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";

import type { ClassSubject } from "../routing/find-class.ts";
import { PartitionPoll, type PartitionNews } from "./partition-poll.ts";
import type { WatchHost } from "./parts.ts";

/** The least time from the start of a run to the next one that its queries cause. */
export const RERUN_SPACING_MS = 250;
/** The reads of partitions that reruns may cause in a second, for each queried class. */
export const READS_PER_SECOND = 400;
/** A run of an older runner, which does not report its queries, is repeated after this time. */
export const UNREPORTED_MS = 5_000;
const RELEASE_MS = 50;
/** A run during which more different keys have changed may be repeated without a cause. */
const RECENT_KEYS = 32_768;

/** The moment before a run. */
export interface RunStart {
  readonly mark: number;
  readonly atMs: number;
}

/** Holds the result of a run. */
export interface ResultHolder {
  /** Called at most once, from a timer, when the method should run again. */
  stale(): void;
  /** Reports that changes cannot be tracked. */
  refused(fault: CallFault): void;
}

/** Tracks a run's queries for one more holder, until the returned function is called. */
export type Track = (holder: ResultHolder) => () => void;

interface TrackedRun {
  readonly holders: Set<ResultHolder>;
  readonly earliestMs: number;
  /** The keys of its queries, each with the name of its class before it. */
  readonly keys: string[];
  /** The number of queries that it has made of each class. */
  readonly counts: Map<PolledClass, number>;
  /** Set by the first change that concerns it, and never reset. */
  isStale: boolean;
}

interface PolledClass {
  /** Unique across namespaces. As a key, it stands for all keys of the class. */
  readonly name: string;
  readonly subject: ClassSubject;
  readonly polls: PartitionPoll[];
  /** The budget of reads is spent until this time. It saves up one second at most. */
  spentUntilMs: number;
}

/** The live queries of one gateway. */
export class LiveQueries {
  readonly #host: WatchHost;
  readonly #recent = new RecentKeys<string>(RECENT_KEYS);
  readonly #classes = new Map<string, PolledClass>();
  readonly #runsByKey = new Map<string, Set<TrackedRun>>();
  /** The stale runs whose holders have not been told, the longest waiting first. */
  readonly #due = new Set<TrackedRun>();
  /** Set while a release is scheduled. */
  #cancelRelease: CancelTimer | undefined;

  constructor(host: WatchHost) {
    this.#host = host;
  }

  /** Call it before a run is sent. */
  start(): RunStart {
    return { mark: this.#recent.mark, atMs: this.#host.clock.monotonicMs() };
  }

  /** Prepares the tracking of a run. A method can query only classes of its own namespace. */
  trackerOf(
    namespace: string | undefined,
    queried: readonly QueriedClass[] | "unreported",
    start: RunStart,
  ): Track {
    const earliestMs = start.atMs + (queried === "unreported" ? UNREPORTED_MS : RERUN_SPACING_MS);
    let run: TrackedRun | undefined;
    return (holder) => {
      if (run === undefined) {
        run = { holders: new Set(), earliestMs, keys: [], counts: new Map(), isStale: false };
        if (queried === "unreported") this.#invalidate(run);
        else for (const one of queried) this.#register(run, namespace, one, start.mark);
      }
      const tracked = run;
      tracked.holders.add(holder);
      return () => {
        if (tracked.holders.delete(holder) && tracked.holders.size === 0) this.#forget(tracked);
      };
    };
  }

  /** Follows the routing table, in which a class may gain or lose partitions. */
  tick(): void {
    for (const polled of this.#classes.values()) this.#pollPartitions(polled);
  }

  #register(
    run: TrackedRun,
    namespace: string | undefined,
    { cls, count, keys }: QueriedClass,
    mark: number,
  ): void {
    const name = JSON.stringify([namespace, cls]);
    let polled = this.#classes.get(name);
    if (polled === undefined) {
      polled = { name, subject: { cls, namespace }, polls: [], spentUntilMs: -Infinity };
      this.#classes.set(name, polled);
      this.#resize(polled);
    }
    run.counts.set(polled, count);
    for (const key of [name, ...keys.map((one) => name + String(one))]) {
      run.keys.push(key);
      this.#runsByKey.set(key, (this.#runsByKey.get(key) ?? new Set()).add(run));
      if (this.#recent.hasChanged(key, mark)) this.#invalidate(run);
    }
  }

  #forget(run: TrackedRun): void {
    this.#due.delete(run);
    for (const key of run.keys) {
      const runs = this.#runsByKey.get(key);
      if (runs?.delete(run) === true && runs.size === 0) this.#runsByKey.delete(key);
    }
    for (const { name, polls } of run.counts.keys()) {
      if (this.#runsByKey.has(name)) continue;
      this.#classes.delete(name);
      for (const poll of polls) poll.close();
    }
  }

  #pollPartitions(polled: PolledClass): void {
    const before = polled.polls.length;
    this.#resize(polled);
    if (polled.polls.length < before) this.#changed(polled.name);
  }

  /** A class that serves no queries is not polled. */
  #resize({ name, subject, polls }: PolledClass): void {
    const route = this.#host.calls.routeOf(subject);
    const hasIndexes = route?.slots !== undefined && route.shardType !== "Mst";
    const count = hasIndexes ? route.partitionCount : 0;
    for (const poll of polls.splice(count)) poll.close();
    while (polls.length < count) {
      polls.push(new PartitionPoll(this.#host, subject, polls.length, this.#newsOf(name)));
    }
  }

  #newsOf(name: string): PartitionNews {
    return {
      changed: (keys) => {
        for (const key of keys === "all" ? [""] : keys) this.#changed(name + String(key));
      },
      refused: (fault) => {
        const runs = [...(this.#runsByKey.get(name) ?? [])];
        for (const holder of runs.flatMap(({ holders }) => [...holders])) holder.refused(fault);
      },
    };
  }

  #changed(key: string): void {
    this.#recent.add(key);
    for (const run of this.#runsByKey.get(key) ?? []) this.#invalidate(run);
  }

  #invalidate(run: TrackedRun): void {
    if (run.isStale) return;
    run.isStale = true;
    this.#due.add(run);
    this.#cancelRelease ??= this.#host.timers.schedule(0, () => this.#release());
  }

  #release(): void {
    const nowMs = this.#host.clock.monotonicMs();
    // A run that waits for one class keeps its turn in the others, or it could wait forever.
    const awaited = new Set<PolledClass>();
    for (const run of this.#due) {
      if (run.earliestMs > nowMs) continue;
      const classes = [...run.counts.keys()];
      if (classes.some((one) => awaited.has(one) || one.spentUntilMs > nowMs)) {
        for (const one of classes) awaited.add(one);
        continue;
      }
      for (const [one, count] of run.counts) {
        const costMs = (count * one.polls.length * 1_000) / READS_PER_SECOND;
        one.spentUntilMs = Math.max(one.spentUntilMs, nowMs - 1_000) + costMs;
      }
      this.#due.delete(run);
      for (const holder of run.holders) holder.stale();
    }
    const again = (): void => this.#release();
    this.#cancelRelease =
      this.#due.size === 0 ? undefined : this.#host.timers.schedule(RELEASE_MS, again);
  }
}
