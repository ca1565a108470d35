// The clusters of one controller: the manager's own and, for child kinds declared with `clusters:
// "Any"`, every remote cluster, including those added later. A cluster that is unreachable or whose
// caches are not synced reports a problem, and no reconcile waits for it.

import type { Informer } from "../cache/informers.ts";
import { CacheReader, ownerIndex, ownerIndexValues, viewOf, type View } from "../cache/reader.ts";
import type { StoreChange } from "../cache/store.ts";
import type { AnyController, ChildKind, RemoteView } from "../controller/types.ts";
import type { Cluster, Clusters } from "../lifecycle/cluster.ts";
import { ApplyMemory } from "./memory.ts";
import { stampNames } from "./stamp.ts";
import type { Target, Targets } from "./target.ts";

/** Settings of {@link openTargets}. */
export interface TargetsOptions {
  readonly controller: AnyController;
  readonly labelPrefix: string;
  readonly clusters: Clusters;
  /** The controller's caches of the manager's own cluster. */
  readonly home: View;
  /** Called when a child changes in a remote cluster. */
  readonly onChild: (change: StoreChange, child: ChildKind) => void;
}

/** The targets of a controller, kept up to date while clusters join and leave. */
export function openTargets(options: TargetsOptions): Targets {
  const { controller, clusters } = options;
  const home = targetOf(clusters.home, options.home, () => undefined);
  const others = new Map<string, Target>();
  if (controller.children.some((child) => child.clusters === "Any")) {
    clusters.onJoin((cluster) => others.set(cluster.name, join(cluster, options)));
    clusters.onLeave((cluster) => others.delete(cluster.name));
  }
  return {
    get: (name) => (name === "" ? home : others.get(name)),
    all: () => [home, ...others.values()],
  };
}

/** A reconciler's read access to a remote cluster; undefined if the cluster is unknown. */
export function remoteView(
  targets: Targets,
  name: string,
  options: { readonly labelPrefix: string; readonly signal: AbortSignal },
): RemoteView | undefined {
  const target = name === "" ? undefined : targets.get(name);
  if (target === undefined) return undefined;
  const reader = new CacheReader(target.view, options.signal, options.labelPrefix);
  return { reader, reachable: target.problem() === undefined };
}

function join(cluster: Cluster, { controller, labelPrefix, onChild }: TargetsOptions): Target {
  const informers: Informer[] = [];
  for (const child of controller.children) {
    if (child.clusters !== "Any") continue;
    const informer = cluster.informers.want({
      kind: child.kind,
      labelSelector: stampNames(labelPrefix).ownerUid,
      metadataOnly: child.metadataOnly ?? false,
    });
    informer.store.addIndex(ownerIndex(labelPrefix), ownerIndexValues(labelPrefix));
    informer.store.subscribe((change) => onChild(change, child));
    informers.push(informer);
  }
  return targetOf(cluster, viewOf(informers), () => {
    if (!cluster.reachable) return "does not answer";
    return informers.every((one) => one.synced) ? undefined : "has not been read yet";
  });
}

function targetOf(cluster: Cluster, view: View, problem: Target["problem"]): Target {
  const { name, client, informers } = cluster;
  return { name, client, caches: informers, view, memory: new ApplyMemory(), problem };
}
