// Runs an operator's process from its options to its exit code: creates the manager, reads the
// cluster's uid and calls the operator's own start. Signals and the environment stay in its main.
import type { Logger } from "#api/base/index.ts";

import type { ClusterConfig } from "../client/config.ts";
import { readClusterUid } from "./cluster-uid.ts";
import type { ListenAddress } from "./flags.ts";
import { Manager } from "./operator-process.ts";
import { assertServerVersion, KUBERNETES_MIN } from "./server-version.ts";
import type { ShardOptions } from "./shard.ts";

/** The options that every operator has. */
export interface CommonOptions {
  readonly cluster: ClusterConfig;
  /** Namespace of the operator. */
  readonly namespace: string;
  /** Unique per process: lease holder and event reporter. */
  readonly identity: string;
  readonly leaderElect: boolean;
  readonly health: ListenAddress;
  /** The namespaces to watch; all if absent. */
  readonly watchNamespaces?: readonly string[] | undefined;
  /** The shard to serve; all objects if absent. */
  readonly shard?: ShardOptions | undefined;
}

/** The arguments of an operator's `start` function. */
export interface OperatorParts<Options extends CommonOptions> {
  readonly manager: Manager;
  readonly options: Options;
  readonly clusterUid: string;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/**
 * Runs an operator until `signal` aborts and returns the exit code: 0 after an orderly end, or 1
 * after a failure, which is logged. `start` adds the controllers and runs the manager.
 */
export async function runOperator<Options extends CommonOptions>(setup: {
  readonly name: string;
  readonly options: Options;
  readonly log: Logger;
  readonly signal: AbortSignal;
  readonly start: (parts: OperatorParts<Options>) => Promise<void>;
}): Promise<number> {
  const { name, options, log, signal, start } = setup;
  const manager = new Manager({
    name,
    identity: options.identity,
    cluster: options.cluster,
    logger: log,
    health: options.health,
    ...(options.watchNamespaces === undefined ? {} : { watchNamespaces: options.watchNamespaces }),
    ...(options.shard === undefined ? {} : { shard: options.shard }),
    ...(options.leaderElect
      ? { leaderElection: { leaseName: name, leaseNamespace: options.namespace } }
      : {}),
  });
  try {
    const clusterUid = await readClusterUid(manager.client, log, signal);
    if (clusterUid === undefined) return 0;
    await assertServerVersion(manager.client, KUBERNETES_MIN, log);
    await start({ manager, options, clusterUid, log, signal });
    return 0;
  } catch (cause) {
    log.error("the operator ends", { cause });
    return 1;
  }
}
