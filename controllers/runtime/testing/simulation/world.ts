import type { KindId } from "#api/meta/index.ts";

import { createMetrics, type Metrics } from "../../base/metrics.ts";
import type { ApiRequest, Transport } from "../../client/transport.ts";
import type { AnyController } from "../../controller/types.ts";
import { Manager } from "../../lifecycle/operator-process.ts";
import type { Webhook } from "../../webhooks/define.ts";
import { FakeApiServer } from "../fake-api-server.ts";
import type { Backup } from "../fake-storage.ts";
import { FakeClock } from "../fake-clock.ts";
import { memoryLogger, type LogLine } from "../memory-logger.ts";
import { Dice } from "./dice.ts";
import { FaultInjector } from "./faults.ts";
import { SimProcess } from "./process.ts";
import type { Host, LeaseTimes, Sabotage } from "./host.ts";

/**
 * Metrics that count nothing: they are never read, and counting would take a twentieth of a run.
 */
const METRICS = silentMetrics();

/** Wraps a controller in order to observe it from inside its process. */
export type Probe = (controller: AnyController, process: SimProcess) => AnyController;

/** The operators' Lease. */
export const SIM_LEASE = { namespace: "sim-system", name: "sim-operator" } as const;

/** Wall clocks of processes are wrong by at most this much. */
const SKEW_MS_MAX = 30_000;
/** The share of simulated API servers that support streaming lists. The others use small pages. */
const STREAMING_SHARE = 0.75;
const PAGE_ITEMS = 2;
/** The time to notice a restore: the longest outage, a watch's backoff and a slow list. */
const RESTORE_GRACE_MS = 35_000;
/** The runtime's default lease times. */
const LEASE = { leaseDurationMs: 15_000, renewDeadlineMs: 10_000 } as const;

/** The settings of a simulated world. */
export interface SimWorldOptions {
  readonly seed: number;
  readonly kinds: readonly KindId[];
  readonly crds?: readonly object[] | undefined;
  readonly webhooks?: readonly Webhook[] | undefined;
  readonly sabotage?: Sabotage;
  /** Times of the leader election; the runtime's own if not given. */
  readonly lease?: LeaseTimes;
}

/**
 * One simulated world: an API server, time, faults, and the operator processes in it. Everything that
 * happens follows from the seed.
 */
export class SimWorld {
  readonly clock = new FakeClock({ settleTurns: 1 });
  readonly kinds: readonly KindId[];
  readonly server: FakeApiServer;
  readonly dice: Dice;
  readonly faults: FaultInjector;
  readonly processes: SimProcess[] = [];
  readonly lines: LogLine[] = [];
  readonly witnesses: ((process: SimProcess, request: ApiRequest) => void)[] = [];
  readonly probes: Probe[] = [];
  /** The errors with which processes ended; there must be none. */
  readonly failures: unknown[] = [];
  /** The controllers of the last process that was started, as they were declared. */
  controllers: readonly AnyController[] = [];
  /** The time of the last restore from a backup; minus infinity if there was none. */
  restoredAtMs = Number.NEGATIVE_INFINITY;
  /** True once a server that was restored from a backup has reused resource versions. */
  isRewound = false;
  #backup: Backup | undefined;
  readonly #sabotage: Sabotage;
  readonly #lease: LeaseTimes;
  #make: (host: Host<SimWorld>) => readonly AnyController[] = () => [];
  #started = 0;
  #acting = 0;

  constructor(options: SimWorldOptions) {
    const { seed, kinds, sabotage = {}, lease = {} } = options;
    this.#sabotage = sabotage;
    this.#lease = lease;
    this.kinds = kinds;
    this.dice = new Dice(seed);
    this.server = new FakeApiServer({
      clock: this.clock,
      kinds,
      crds: options.crds,
      webhooks: options.webhooks,
      streamingLists: this.dice.chance(STREAMING_SHARE),
      collectorDelayMs: () => this.faults.collectorMs(),
    });
    this.server.pageItemsMax = PAGE_ITEMS;
    this.faults = new FaultInjector(this.server, this.clock, this.dice.fork());
  }

  /** Processes that were not killed. */
  get alive(): readonly SimProcess[] {
    return this.processes.filter((process) => process.isAlive);
  }

  /** True if a controller writes the status of this kind. */
  hasOurStatus(kind: KindId): boolean {
    const isOfKind = (one: KindId): boolean => one.group === kind.group && one.kind === kind.kind;
    return this.controllers.some((one) => one.writesStatus !== false && isOfKind(one.kind));
  }

  /** How long a standby waits for a leader that is gone. */
  get leaseMs(): number {
    return this.#lease.leaseDurationMs ?? LEASE.leaseDurationMs;
  }

  /** How long a leader may write after a renewal. */
  get renewDeadlineMs(): number {
    return this.#lease.renewDeadlineMs ?? LEASE.renewDeadlineMs;
  }

  /** True while a client other than an operator writes. */
  get foreignHand(): boolean {
    return this.#acting > 0;
  }

  /** Runs an action of a user or another controller. All their writes must go through here. */
  act<T>(deed: () => T): T {
    this.#acting += 1;
    try {
      return deed();
    } finally {
      this.#acting -= 1;
    }
  }

  /** Takes a backup of the current state, for {@link restore}. */
  backUp(): void {
    this.#backup = this.server.storage.backup();
  }

  /**
   * Restores the server from the last backup, losing all later writes, and keeps it down for
   * `downMs`. With `rewinds`, versions go back too and are reused. Returns false if there is no
   * backup.
   */
  restore(downMs: number, options: { readonly rewinds?: boolean } = {}): boolean {
    if (this.#backup === undefined) return false;
    this.restoredAtMs = this.clock.monotonicMs();
    if (options.rewinds === true) this.isRewound = true;
    for (const process of this.processes) process.ownWrites.clear();
    this.faults.outage(downMs);
    this.server.restore(this.#backup, options);
    return true;
  }

  /** True while processes cannot yet be expected to know the state of a restored server. */
  get isJustRestored(): boolean {
    return this.clock.monotonicMs() - this.restoredAtMs < RESTORE_GRACE_MS + this.renewDeadlineMs;
  }

  /** Sets the controllers that every process runs. Call it before the first process is started. */
  runs(make: (host: Host<SimWorld>) => readonly AnyController[]): void {
    this.#make = make;
  }

  /** Starts an operator process with empty memory. */
  startProcess(): SimProcess {
    this.#started += 1;
    const identity = `operator-${this.#started}`;
    const dice = this.dice.fork();
    const process = new SimProcess({
      identity,
      server: this.server,
      clock: this.clock,
      skewMs: dice.chance(0.5) ? 0 : dice.int(-SKEW_MS_MAX, SKEW_MS_MAX),
      witness: (sender, request) => {
        for (const witness of this.witnesses) witness(sender, request);
      },
    });
    const { namespace: leaseNamespace, name: leaseName } = SIM_LEASE;
    const manager = new Manager({
      name: "sim-operator",
      identity,
      cluster: this.#transportOf(process),
      logger: memoryLogger(this.lines, { process: identity }),
      clock: process,
      timers: process,
      rng: dice.rng,
      metrics: METRICS,
      freezeObjects: true,
      ...(this.#sabotage.withoutLease === true
        ? {}
        : { leaderElection: { ...this.#lease, leaseName, leaseNamespace } }),
    });
    process.manager = manager;
    const host = { world: this, process, client: manager.client, dice };
    const made = this.#make(host);
    this.controllers = this.#sabotage.controllers?.(made) ?? made;
    for (const controller of this.controllers) {
      manager.add(this.probes.reduce((seen, probe) => probe(seen, process), controller));
    }
    this.processes.push(process);
    manager.run(new AbortController().signal).catch((cause: unknown) => {
      this.failures.push(cause);
    });
    return process;
  }

  /** Ends all processes, so that no code is left running. */
  end(): void {
    for (const process of this.alive) process.kill();
  }

  #transportOf(process: SimProcess): Transport {
    const { request: spoil } = this.#sabotage;
    if (spoil === undefined) return process;
    return {
      host: process.host,
      request: (request) => process.request(spoil(request)),
      watch: (request) => process.watch(spoil(request)),
      close: () => process.close(),
    };
  }
}

function silentMetrics(): Metrics {
  const nothing = (): void => undefined;
  const metrics = { ...createMetrics(), onRead: nothing };
  const silence = {
    inc: nothing,
    dec: nothing,
    set: nothing,
    remove: nothing,
    observe: nothing,
    labels: (): object => silence,
  };
  for (const metric of Object.values(metrics)) {
    if (metric !== metrics.registry) Object.assign(metric, silence);
  }
  return metrics;
}
