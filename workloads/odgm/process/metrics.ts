// The metrics of the program, named by Prometheus' rules.
import { collectDefaultMetrics, Counter, Gauge, Registry } from "prom-client";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { statusName } from "#workloads/platform/index.ts";
import type { Count, Timing } from "#workloads/platform/metrics/index.ts";
import {
  Counts,
  FunctionRuns,
  LazyMap,
  Timings,
  ShedCalls,
} from "#workloads/platform/metrics/index.ts";

import { nodeTime } from "../base/timers.ts";
import type { EventObserver } from "../events/dispatcher.ts";
import type { InvocationResult } from "../member/member-options.ts";
import type { GroupObserver } from "../raft/ports.ts";
import type { HostStats } from "../raft/stats.ts";
import type { CommitObserver } from "../storage/committer.ts";
import { CallMetrics } from "./call-metrics.ts";

/**
 * The replication lag of a partition. Both fields are absent if the partition has no other
 * replicas.
 */
export interface ShardLag {
  /** On the leader of a Raft group: the entries that the most lagging replica lacks. */
  readonly lagEntries?: number;
  /** For Mst: the time since this replica last synchronized with the others. */
  readonly lagSeconds?: number;
}

/** The source from which gauges are read at each scrape. */
export interface MetricsSource {
  readonly shards: readonly (ShardLag & {
    readonly collection: string;
    readonly partition: number;
    readonly objects: number;
  })[];
  readonly storage: { readonly capacityBytes: number; readonly usedBytes: number };
  readonly generation: bigint;
  readonly full: boolean;
  readonly clockSkewMs: number;
  /** The statistics of the local Raft groups. */
  readonly groups: HostStats | undefined;
}

const METHOD_NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(Method).map(([name, number]) => [number, name]),
);
const SKEW_HELP = "How far the system clock is ahead (negative: behind); 0 within 5 seconds";
const SECONDS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];

/** The registry of one process. */
export class OdgmMetrics implements CommitObserver, GroupObserver {
  readonly registry = new Registry();
  readonly storedCalls = new CallMetrics(this.registry);
  readonly shed = new ShedCalls(this.registry, nodeTime.clock);
  readonly runs = new FunctionRuns(this.registry, nodeTime.clock);
  /** Counts of calls, by method and status code. */
  readonly #calls: LazyMap<Method, LazyMap<number, Count>>;
  readonly #commitSeconds: Timing;
  readonly #commitWrites: Count;
  /** Durations of function calls, by collection, function and status code. */
  readonly #invocationSeconds: LazyMap<string, LazyMap<string, LazyMap<number, Timing>>>;
  readonly #proposals: Count;
  readonly #entries: Count;
  readonly #proposedBytes: Count;
  readonly #raftCommitSeconds: Timing;
  readonly #leaderChanges: Counter;
  readonly #loopLagSeconds: Timing;
  readonly #snapshots: Counter<"direction">;
  readonly #snapshotBytes: Counter<"direction">;
  readonly #eventTries: Counter;
  readonly #deadEvents: Counter;
  readonly #connectionsCut: Counter;

  readonly #isGrid: boolean;

  /** The pod of a grid does not name a class, so there its calls have the label `collection`. */
  constructor(isGrid: boolean) {
    this.#isGrid = isGrid;
    const ofClass = isGrid ? ["collection"] : [];
    const registers = [this.registry];
    collectDefaultMetrics({ register: this.registry });
    this.#calls = callsOf(this.registry);
    const timing = (name: string, help: string): Timing =>
      new Timings({ name, help, buckets: SECONDS, registers }).of({});
    const count = (name: string, help: string): Count =>
      new Counts({ name, help, registers }).of({});
    this.#commitSeconds = timing(
      "odgm_commit_seconds",
      "Duration of a group commit, including the sync",
    );
    this.#commitWrites = count("odgm_commit_writes_total", "Records written by group commits");
    this.#invocationSeconds = this.#invocationTimings();
    const counter = (name: string, help: string, labelNames: readonly string[] = []): Counter =>
      new Counter({ name, help, labelNames, registers });
    this.#proposals = count("odgm_raft_proposals_total", "Commands proposed to Raft groups");
    this.#entries = count("odgm_raft_entries_total", "Log entries with proposed commands");
    this.#proposedBytes = count("odgm_raft_proposed_bytes_total", "Bytes of proposed commands");
    this.#leaderChanges = counter(
      "odgm_raft_leader_changes_total",
      "Leader changes seen by replicas of this member",
    );
    this.#raftCommitSeconds = timing(
      "odgm_raft_commit_seconds",
      "Time from the proposal of a command here until it was committed and applied",
    );
    this.#loopLagSeconds = timing(
      "odgm_loop_lag_seconds",
      "Delay of the tick that is due every 50 ms",
    );
    this.#eventTries = new Counter({
      name: "odgm_event_tries_total",
      help: "Calls of triggers and timers by result",
      labelNames: [...ofClass, "result"],
      registers,
    });
    this.#deadEvents = counter(
      "odgm_dead_letters_total",
      "Events and stored calls given up",
      ofClass,
    );
    this.#connectionsCut = counter(
      "odgm_connections_cut_total",
      "Client connections closed because unread answers filled the memory",
    );
    this.#snapshots = counter(
      "odgm_raft_snapshots_total",
      "Snapshots sent to and received from other members",
      ["direction"],
    );
    this.#snapshotBytes = counter("odgm_raft_snapshot_bytes_total", "Their bytes", ["direction"]);
  }

  /** Counts the events of one class. */
  eventsOf(collection: string): EventObserver {
    const labels = this.#labelsOf(collection);
    return {
      eventTried: (result) => {
        this.#eventTries.inc({ ...labels, result });
        if (result !== "taken") this.storedCalls.attemptFailed(collection);
      },
      eventDead: () => this.#deadEvents.inc(labels),
    };
  }

  #labelsOf(collection: string): { readonly collection?: string } {
    return this.#isGrid ? { collection } : {};
  }

  /** Counts a connection that was closed because its client did not read its answers. */
  connectionCut(): void {
    this.#connectionsCut.inc();
  }

  /** Adds the gauges; `read` is called at each scrape. */
  observe(read: () => MetricsSource): void {
    const registers = [this.registry];
    const gauge = (name: string, help: string, value: (source: MetricsSource) => number): void => {
      new Gauge({
        name,
        help,
        registers,
        collect() {
          this.set(value(read()));
        },
      });
    };
    gauge("odgm_generation", "Generation in force", (source) => Number(source.generation));
    gauge("odgm_storage_capacity_bytes", "Capacity", (source) => source.storage.capacityBytes);
    gauge("odgm_storage_used_bytes", "Used bytes", (source) => source.storage.usedBytes);
    const raft = (name: string, help: string, value: (stats: HostStats) => number): void =>
      gauge(name, help, ({ groups }) => (groups === undefined ? 0 : value(groups)));
    raft("odgm_raft_groups", "Raft replicas on this member", ({ groups }) => groups);
    raft("odgm_raft_groups_awake", "Those that tick", ({ awake }) => awake);
    raft("odgm_raft_groups_leading", "Raft leaders on this member", ({ leading }) => leading);
    raft(
      "odgm_raft_apply_lag",
      "Entries committed but not yet applied on this member",
      ({ applyLag }) => applyLag,
    );
    raft(
      "odgm_raft_queue_bytes",
      "Unacknowledged bytes sent to other members",
      (stats) => stats.queueBytes,
    );
    gauge("odgm_storage_full", "1 while the disk is too full to accept new data", (source) =>
      source.full ? 1 : 0,
    );
    gauge("odgm_clock_skew_seconds", SKEW_HELP, (source) => source.clockSkewMs / 1000);
    const ofShards = (
      name: string,
      help: string,
      value: (shard: MetricsSource["shards"][number]) => number | undefined,
    ): void => {
      new Gauge({
        name,
        help,
        labelNames: ["collection", "partition"],
        registers,
        collect() {
          this.reset();
          for (const shard of read().shards) {
            const { collection, partition } = shard;
            const now = value(shard);
            if (now !== undefined) this.set({ collection, partition: String(partition) }, now);
          }
        },
      });
    };
    ofShards(
      "odgm_objects",
      "Objects that exist, by collection and partition",
      ({ objects }) => objects,
    );
    ofShards(
      "odgm_replica_lag_entries",
      "Raft, at the leader: committed entries that the replica farthest behind lacks",
      ({ lagEntries }) => lagEntries,
    );
    ofShards(
      "odgm_replica_lag_seconds",
      "Mst: time since this replica heard from the others",
      ({ lagSeconds }) => lagSeconds,
    );
  }

  /** Counts a finished call. */
  called(method: Method, code: number): void {
    this.#calls.get(method).get(code).added += 1;
  }

  /** Records a function's answer. */
  invoked(fn: string, { collection, status, milliseconds }: InvocationResult): void {
    const functions = this.#invocationSeconds.get(this.#isGrid ? collection : "");
    const timing = functions.get(fn).get(status);
    timing.observe(milliseconds / 1000);
  }

  #invocationTimings(): LazyMap<string, LazyMap<string, LazyMap<number, Timing>>> {
    const ofClass = this.#isGrid ? ["collection"] : [];
    const timings = new Timings({
      name: "odgm_invocation_seconds",
      help: "Duration of function calls, by function and gRPC code",
      labelNames: [...ofClass, "function", "code"],
      buckets: SECONDS,
      registers: [this.registry],
    });
    const byCode = (collection: string, fn: string): LazyMap<number, Timing> =>
      new LazyMap((status) =>
        timings.of({ ...this.#labelsOf(collection), function: fn, code: statusName(status) }),
      );
    return new LazyMap((collection) => new LazyMap((fn) => byCode(collection, fn)));
  }

  proposed(commands: number, bytes: number): void {
    this.#proposals.added += commands;
    this.#entries.added += 1;
    this.#proposedBytes.added += bytes;
  }

  commandApplied(milliseconds: number): void {
    this.#raftCommitSeconds.observe(milliseconds / 1000);
  }

  leaderChanged(): void {
    this.#leaderChanges.inc();
  }

  loopLag(milliseconds: number): void {
    this.#loopLagSeconds.observe(milliseconds / 1000);
  }

  snapshot(direction: "sent" | "received", bytes: number): void {
    this.#snapshots.inc({ direction });
    this.#snapshotBytes.inc({ direction }, bytes);
  }

  committed(writes: number, milliseconds: number): void {
    this.#commitSeconds.observe(milliseconds / 1000);
    this.#commitWrites.added += writes;
  }
}

function callsOf(registry: Registry): LazyMap<Method, LazyMap<number, Count>> {
  const calls = new Counts({
    name: "odgm_calls_total",
    help: "Calls of the data plane by method and gRPC code",
    labelNames: ["method", "code"],
    registers: [registry],
  });
  return new LazyMap((number) => {
    const method = METHOD_NAMES.get(number) ?? "UNKNOWN";
    return new LazyMap((code) => calls.of({ method, code: statusName(code) }));
  });
}
