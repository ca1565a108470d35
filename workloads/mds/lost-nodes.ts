// Ends the leases of clients on lost nodes, so that mds can repair their volumes. A client that is
// in fact still running reacquires its lease, which is then not ended a second time. The volume
// stays attached: only the operator, which sees the pods, may take a volume from its node.
import type { V1Node } from "@kubernetes/client-node";

import { errorMessage, type Logger } from "#api/base/index.ts";

import type { MapStore } from "./maps.ts";

const CHECK_INTERVAL_MS = 60_000;
/** A node that has not been ready for this long counts as lost. Kubernetes has evicted its pods. */
const LOST_AFTER_MS = 10 * 60_000;

/** Reads a Kubernetes Node by name. Resolves to undefined if the Node does not exist. */
export type FindNode = (name: string) => Promise<V1Node | undefined>;

/** Whether a Node was deleted or has not been ready for at least ten minutes. */
export function isLost(node: V1Node | undefined, nowMs: number): boolean {
  if (node === undefined) return true;
  const ready = node.status?.conditions?.find(({ type }) => type === "Ready");
  if (ready === undefined || ready.status === "True") return false;
  const sinceMs = ready.lastTransitionTime?.getTime() ?? nowMs;
  return nowMs - sinceMs >= LOST_AFTER_MS;
}

/** Checks the node of every lease holder once a minute, and ends the leases on lost nodes. */
export class LostNodes {
  readonly #maps: MapStore;
  readonly #findNode: FindNode;
  readonly #log: Logger;
  /**
   * The leases that this process has tried to end, as "VOLUME HOLDER", so that a client that
   * reacquires its lease keeps it. `check` deletes an entry when it finds that lease gone.
   */
  readonly #endedLeases = new Set<string>();
  #timer: NodeJS.Timeout | undefined;

  constructor(maps: MapStore, find: FindNode, log: Logger) {
    this.#maps = maps;
    this.#findNode = find;
    this.#log = log;
  }

  start(): void {
    this.#timer = setInterval(() => void this.check(Date.now()), CHECK_INTERVAL_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Checks all leases once. A node that cannot be read is logged and checked again next time. */
  async check(nowMs: number): Promise<void> {
    const leases = this.#maps.list().flatMap(({ metadata, spec: { lease } }) => {
      if (lease === undefined || lease.background === true) return [];
      return [{ ...lease, volume: metadata.name ?? "" }];
    });
    const held = new Set(leases.map(({ volume, holder }) => `${volume} ${holder}`));
    for (const key of this.#endedLeases) if (!held.has(key)) this.#endedLeases.delete(key);
    for (const [node, nodeLeases] of Map.groupBy(leases, (lease) => lease.node)) {
      const candidates = nodeLeases.filter(
        ({ volume, holder }) => !this.#endedLeases.has(`${volume} ${holder}`),
      );
      if (candidates.length === 0) continue;
      try {
        if (!isLost(await this.#findNode(node), nowMs)) continue;
        for (const { volume, holder } of candidates) {
          this.#endedLeases.add(`${volume} ${holder}`);
          await this.#maps.change(volume, { kind: "close", holder });
          this.#log.warn("the lease of a client on a lost node has ended", { volume, node });
        }
      } catch (cause: unknown) {
        this.#log.warn("leases of a node were not checked", { node, error: errorMessage(cause) });
      }
    }
  }
}
