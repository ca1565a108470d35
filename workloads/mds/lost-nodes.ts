// Ends the leases of clients on lost nodes, so that their volumes can be repaired. A client that is
// still running takes its lease again and is left alone from then on. The attachment stays: only
// the operator, which sees the pods, may take a volume from its node.
import type { V1Node } from "@kubernetes/client-node";

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";

import type { MapStore } from "./maps.ts";

const LOOK_MS = 60_000;
/** Kubernetes has moved the pods of a node that has not been ready for so long. */
const LOST_AFTER_MS = 10 * 60_000;

/** Undefined: there is no such Node. */
export type FindNode = (name: string) => Promise<V1Node | undefined>;

/** Whether no client is to be expected there any more. */
export function isLost(node: V1Node | undefined, nowMs: number): boolean {
  if (node === undefined) return true;
  const ready = node.status?.conditions?.find(({ type }) => type === "Ready");
  if (ready === undefined || ready.status === "True") return false;
  const sinceMs = ready.lastTransitionTime?.getTime() ?? nowMs;
  return nowMs - sinceMs >= LOST_AFTER_MS;
}

/** Looks at the nodes of all leases once a minute. */
export class LostNodes {
  readonly #maps: MapStore;
  readonly #find: FindNode;
  readonly #log: Logger;
  /** Leases that were ended once, by volume and client. */
  readonly #ended = new Set<string>();
  #timer: NodeJS.Timeout | undefined;

  constructor(maps: MapStore, find: FindNode, log: Logger) {
    this.#maps = maps;
    this.#find = find;
    this.#log = log;
  }

  start(): void {
    this.#timer = setInterval(() => void this.look(Date.now()), LOOK_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** One look; what fails is looked at again next time. */
  async look(nowMs: number): Promise<void> {
    const leases = this.#maps.list().flatMap(({ metadata, spec: { lease } }) => {
      if (lease === undefined || lease.background === true) return [];
      return [{ ...lease, volume: metadata.name ?? "" }];
    });
    const held = new Set(leases.map(({ volume, holder }) => `${volume} ${holder}`));
    for (const key of this.#ended) if (!held.has(key)) this.#ended.delete(key);
    for (const [node, some] of Map.groupBy(leases, (lease) => lease.node)) {
      const fresh = some.filter(({ volume, holder }) => !this.#ended.has(`${volume} ${holder}`));
      if (fresh.length === 0) continue;
      try {
        if (!isLost(await this.#find(node), nowMs)) continue;
        for (const { volume, holder } of fresh) {
          this.#ended.add(`${volume} ${holder}`);
          await this.#maps.change(volume, { kind: "close", holder });
          this.#log.warn("the lease of a client on a lost node has ended", { volume, node });
        }
      } catch (cause: unknown) {
        this.#log.warn("leases of a node were not checked", { node, error: errorMessage(cause) });
      }
    }
  }
}
