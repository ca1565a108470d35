// Enforces the revocation of a node's attachment. Changing the volume map is not enough, because a
// node that is cut off from mds may still reach the targets. A revocation counts as fenced once
// every current replica has installed the revocation's epoch or a newer one.
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import type { MapStore } from "./maps.ts";
import type { Repairs, TargetObjects } from "./ports.ts";

/**
 * How long to wait for another mds instance that holds a volume's lease. After this time its
 * takeover has either finished or been abandoned.
 */
const PEER_TAKEOVER_TIMEOUT_MS = 70_000;

/**
 * Fences the nodes whose attachments were revoked. Several mds instances may do so concurrently.
 */
export class Fencing {
  readonly #maps: MapStore;
  readonly #objects: TargetObjects;
  readonly #repairs: Repairs;
  /**
   * For each volume, the background lease of another mds instance and when it was first seen. An
   * entry is replaced when the holder changes, and deleted when the revocation is fenced.
   */
  readonly #peerLeases = new Map<string, { readonly holder: string; readonly sinceMs: number }>();

  constructor(maps: MapStore, objects: TargetObjects, repairs: Repairs) {
    this.#maps = maps;
    this.#objects = objects;
    this.#repairs = repairs;
  }

  /**
   * Makes one attempt to fence a revoked node, and returns whether the node is fenced. If another
   * client holds the lease, this only checks that client's progress; otherwise mds takes the volume
   * over itself. Throws if a required replica is unreachable.
   */
  async step(map: RawstorMap, nowMs: number): Promise<boolean> {
    const { name: id = "" } = map.metadata;
    const { revocation, lease } = map.spec;
    if (revocation === undefined) return true;
    const recordFenced = async (): Promise<void> => {
      await this.#maps.change(id, { kind: "fenced", epoch: revocation.epoch });
      this.#peerLeases.delete(id);
    };
    if (
      lease !== undefined &&
      (lease.background !== true || !this.#hasPeerTimedOut(id, lease, nowMs))
    ) {
      if (!(await this.#areCopiesFenced(map, revocation.epoch))) return false;
      await recordFenced();
      return true;
    }
    try {
      await this.#repairs.takeOver(id, recordFenced);
      return true;
    } catch (cause: unknown) {
      const code = cause instanceof RawstorError ? cause.code : undefined;
      if (code === "RAWSTOR_BUSY" || code === "RAWSTOR_FENCED") return false;
      throw cause;
    }
  }

  #hasPeerTimedOut(id: string, { holder }: { readonly holder: string }, nowMs: number): boolean {
    const known = this.#peerLeases.get(id);
    const seen = known?.holder === holder ? known : { holder, sinceMs: nowMs };
    this.#peerLeases.set(id, seen);
    return nowMs - seen.sinceMs >= PEER_TAKEOVER_TIMEOUT_MS;
  }

  /**
   * Whether every current replica has `epoch` or a newer one. An unreachable replica counts as
   * unfenced until the lease holder has left it out of the map.
   */
  async #areCopiesFenced({ metadata, spec }: RawstorMap, epoch: number): Promise<boolean> {
    const answers = await Promise.allSettled(
      copiesIn(spec, "Current").map((copy) => this.#objects.epoch(copy, metadata.name ?? "")),
    );
    return answers.every((one) => one.status === "fulfilled" && one.value >= epoch);
  }
}
