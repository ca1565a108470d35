// The port through which a controller of a namespaced kind reads and writes the namespace of the
// same name in other clusters. Unlike children with `clusters: "Any"`, it needs rights only in that
// namespace, deletes only what the plan names, and a cluster that fails affects no other.

import { REASONS, type RemoteProblem, type RemoteWrite } from "#api/meta/index.ts";

import type { InformerRequest } from "../cache/informers.ts";
import type { Reader, Source } from "../controller/types.ts";
import type { ObjectKey } from "../kinds/kind.ts";

/** One namespace of another cluster. If `problem` is set, its objects are unknown. */
export type RemoteNamespace =
  | { readonly problem: RemoteProblem }
  | {
      readonly problem: undefined;
      /** Shows the watched kinds, including this port's own writes. */
      readonly reader: Pick<Reader, "get" | "list">;
      /** Why this object's last write there failed; undefined after a `write` without a failure. */
      readonly writeFailure: RemoteProblem | undefined;
    };

/** The port of one controller, which must also list it in `sources`. */
export interface RemotePort extends Source {
  /**
   * The namespace of `key` in each of these clusters, from caches; never waits. Any change there
   * wakes `key`, until a later call leaves the cluster out or the object is gone.
   */
  observe(key: ObjectKey, clusters: readonly string[]): ReadonlyMap<string, RemoteNamespace>;
  /**
   * Writes to clusters that `key` observes: in order within a cluster, where the first failure
   * ends the sequence, and in parallel across clusters. Throws the first failure after all ended.
   */
  write(key: ObjectKey, writes: readonly RemoteWrite[], signal: AbortSignal): Promise<void>;
}

/** The field manager and the watches that one controller uses in other clusters. */
export interface RemoteUse {
  readonly fieldManager: string;
  /** The kinds that the controller reads. It can write only these kinds. */
  readonly watches: readonly Pick<InformerRequest, "kind" | "labelSelector" | "metadataOnly">[];
}

/** The other clusters of an operator. */
export interface RemoteClusters {
  open(use: RemoteUse): RemotePort;
}

/** The problem reported for a cluster name that has no connection. */
export function unknownCluster(name: string): RemoteProblem {
  return { reason: REASONS.Unreachable, message: `no connection to ${name} is configured` };
}

/** A port that reaches no other cluster, for a controller that is only listed or dry-run. */
export const NO_REMOTES: RemoteClusters = {
  open: () => ({
    start: () => () => undefined,
    observe: (_key, clusters) =>
      new Map(clusters.map((name) => [name, { problem: unknownCluster(name) }])),
    write: (_key, [first]) =>
      first === undefined
        ? Promise.resolve()
        : Promise.reject(new Error(unknownCluster(first.cluster).message)),
  }),
};
