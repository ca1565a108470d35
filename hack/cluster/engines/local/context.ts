// The context that the functions of the local engine share.
import type { Say } from "../../build/binaries.ts";
import type { CommandRunner } from "../../run.ts";
import { clusterLayout, type ClusterLayout } from "./layout.ts";
import type { ClusterState } from "./state.ts";

/** The command runner, progress output and state folder of the local engine. */
export interface LocalContext {
  readonly runner: CommandRunner;
  readonly say: Say;
  readonly base: string;
}

/** Returns the layout of a cluster from its stored state. */
export function layoutOf(base: string, state: ClusterState): ClusterLayout {
  return clusterLayout({ name: state.name, slot: state.slot, nodeCount: state.nodeCount, base });
}
