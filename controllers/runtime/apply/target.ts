// The clusters that hold children: the manager's own and, for child kinds that allow it, remote
// ones. Each has its own client, caches and memory, and the applier treats them all alike.

import type { View } from "../cache/reader.ts";
import type { Client } from "../client/client.ts";
import type { WriteCache } from "../controller/own-writes.ts";
import type { ApplyMemory } from "./memory.ts";

/** One cluster, as the applier sees it. */
export interface Target {
  /** The cluster's name; empty for the manager's own cluster. */
  readonly name: string;
  readonly client: Client;
  readonly caches: WriteCache;
  readonly view: View;
  readonly memory: ApplyMemory;
  /** Returns the reason why the cluster cannot be used now, or undefined if it can. */
  readonly problem: () => string | undefined;
}

/** All clusters that a controller may have children in. */
export interface Targets {
  /** Returns the cluster with this name, or undefined if it is unknown. */
  get(name: string): Target | undefined;
  /** All targets, starting with the manager's own cluster. */
  all(): readonly Target[];
}
