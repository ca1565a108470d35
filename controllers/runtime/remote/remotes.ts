import { isDeepStrictEqual } from "node:util";

import type { RemoteProblem } from "#api/meta/index.ts";

import { Cluster } from "../lifecycle/cluster.ts";
import { unknownCluster, type RemoteClusters, type RemotePort, type RemoteUse } from "./port.ts";
import { WatchingPort } from "./watching-port.ts";

/**
 * The other clusters by name, as ports use them. The operator decides which are usable: it makes
 * the connections with `Manager.clusters`, probes them, and reports the result here.
 */
export class Remotes implements RemoteClusters {
  readonly #states = new Map<string, Cluster | RemoteProblem>();
  readonly #ports: WatchingPort[] = [];
  readonly #unset: (name: string) => RemoteProblem;

  /** `unset` explains a name for which no state is set. */
  constructor(unset: (name: string) => RemoteProblem = unknownCluster) {
    this.#unset = unset;
  }

  open(use: RemoteUse): RemotePort {
    const port = new WatchingPort(use, (name) => this.#states.get(name) ?? this.#unset(name));
    this.#ports.push(port);
    return port;
  }

  /** Sets the usable cluster of this name, or why there is none. Undefined forgets the name. */
  set(name: string, state: Cluster | RemoteProblem | undefined): void {
    const before = this.#states.get(name);
    if (state instanceof Cluster ? state === before : isDeepStrictEqual(state, before)) return;
    if (state === undefined) this.#states.delete(name);
    else this.#states.set(name, state);
    for (const port of this.#ports) port.reset(name);
  }
}
