// The options of a manager. Nothing here reads the environment: an operator's options.ts does so
// and passes the values in.

import type { Clock, Logger, Rng } from "#api/base/index.ts";

import type { ClusterConfig } from "../client/config.ts";
import type { RequestLogEntry } from "../client/request-log.ts";
import type { Transport } from "../client/transport.ts";
import type { ShardOptions } from "./shard.ts";
import type { Metrics } from "../base/metrics.ts";
import type { Timers } from "../base/timers.ts";

/** Settings of a manager. */
export interface ManagerOptions {
  /** The operator's name: User-Agent, `reportingController` of Events. */
  readonly name: string;
  /** Unique per process, such as the pod's name: lease holder, `reportingInstance` of Events. */
  readonly identity: string;
  /** Where the API server is and how to authenticate, or a transport of one's own (tests). */
  readonly cluster: ClusterConfig | Transport;
  /**
   * Other clusters by name, in which controllers may have children. None of them holds up the
   * manager: a cluster that does not answer is asked less and less often, and calls to it fail at
   * once. More can be added to `Manager.clusters` at any time.
   */
  readonly clusters?: Readonly<Record<string, ClusterConfig | Transport>>;
  readonly logger: Logger;
  /**
   * Settings of leader election. Without them, this process leads from the start, which is only for
   * tests and development with one replica.
   */
  readonly leaderElection?: LeaderElectionOptions;
  /**
   * Only these namespaces are watched and written to; kinds that are cluster-scoped are watched
   * as ever. All namespaces if not given. An empty list is a bug.
   */
  readonly watchNamespaces?: readonly string[];
  /**
   * The part of all objects that this process serves; all if not given. Each shard elects a leader
   * of its own, with a Lease per shard. Stop all shards before changing their number, or a shard of
   * the old number and one of the new one serve the same object for as long as the change lasts.
   */
  readonly shard?: ShardOptions;
  /**
   * A watch that sends nothing for this long counts as dead. Default: 70,000, which exceeds the
   * server's bookmark interval of 60 s.
   */
  readonly watchSilenceMs?: number;
  /**
   * The timeout of a request, to its last byte; by default 30,000, or 10,000 for remote clusters.
   */
  readonly requestTimeoutMs?: number;
  /** Where `/healthz`, `/readyz` and `/metrics` are served; nowhere if not given. */
  readonly health?: { readonly host?: string; readonly port: number };
  /** How long a stop waits for running reconciles; 20,000 if not given. */
  readonly shutdownTimeoutMs?: number;
  /** How long the first fill of the caches may take before `/readyz` fails; 120,000 by default. */
  readonly cacheSyncTimeoutMs?: number;
  /** Called for every request after its response; for tests and recordings. */
  readonly onRequest?: (entry: RequestLogEntry) => void;
  /**
   * For development and tests: freezes cached objects deeply, so that a controller that changes one
   * fails, and ends the manager with an error at a status that breaks the API conventions.
   */
  readonly freezeObjects?: boolean;
  /** Metrics to share with other managers of the process. By default the manager has its own. */
  readonly metrics?: Metrics;
  /** The clock, timers and random source; the real ones by default. */
  readonly clock?: Clock;
  readonly timers?: Timers;
  readonly rng?: Rng;
}

/** Leader election by Lease. Defaults are those of controller-runtime. */
export interface LeaderElectionOptions {
  readonly leaseName: string;
  readonly leaseNamespace: string;
  /** How long other replicas wait for a holder that stops renewing; 15,000 by default. */
  readonly leaseDurationMs?: number;
  /**
   * How long the leader continues without a renewal; 10,000 by default. Must be below the duration.
   */
  readonly renewDeadlineMs?: number;
  /** The interval between attempts to acquire or renew the lease; 2,000 by default. */
  readonly retryPeriodMs?: number;
}
