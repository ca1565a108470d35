// Carries out revocations. The map alone stops no client: a node that is cut off from mds can still
// reach the targets. A revocation counts as fenced once every current copy has its epoch.
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/volume-map.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import type { MapStore } from "./maps.ts";
import type { Repairs, TargetObjects } from "./ports.ts";

/** Another replica's takeover has ended after so long, or that replica has gone. */
const OTHERS_MS = 70_000;

/** Fences the nodes of revoked attachments. Every replica of mds may do so at the same time. */
export class Fencing {
  readonly #maps: MapStore;
  readonly #objects: TargetObjects;
  readonly #repairs: Repairs;
  /** By volume: the lease of another replica, and when it was first seen. */
  readonly #others = new Map<string, { readonly holder: string; readonly sinceMs: number }>();

  constructor(maps: MapStore, objects: TargetObjects, repairs: Repairs) {
    this.#maps = maps;
    this.#objects = objects;
    this.#repairs = repairs;
  }

  /** False while another client is taking the volume over. Throws if a needed copy is away. */
  async step(map: RawstorMap, nowMs: number): Promise<boolean> {
    const { name: id = "" } = map.metadata;
    const { revocation, lease } = map.spec;
    if (revocation === undefined) return true;
    const record = async (): Promise<void> => {
      await this.#maps.change(id, { kind: "fenced", epoch: revocation.epoch });
      this.#others.delete(id);
    };
    if (lease !== undefined && (lease.background !== true || !this.#isOver(id, lease, nowMs))) {
      if (!(await this.#haveEpoch(map, revocation.epoch))) return false;
      await record();
      return true;
    }
    try {
      await this.#repairs.takeOver(id, record);
      return true;
    } catch (cause: unknown) {
      const code = cause instanceof RawstorError ? cause.code : undefined;
      if (code === "RAWSTOR_BUSY" || code === "RAWSTOR_FENCED") return false;
      throw cause;
    }
  }

  #isOver(id: string, { holder }: { readonly holder: string }, nowMs: number): boolean {
    const known = this.#others.get(id);
    const seen = known?.holder === holder ? known : { holder, sinceMs: nowMs };
    this.#others.set(id, seen);
    return nowMs - seen.sinceMs >= OTHERS_MS;
  }

  /** A copy that does not answer counts as unfenced until the lease holder has left it out. */
  async #haveEpoch({ metadata, spec }: RawstorMap, epoch: number): Promise<boolean> {
    const answers = await Promise.allSettled(
      copiesIn(spec, "Current").map((copy) => this.#objects.epoch(copy, metadata.name ?? "")),
    );
    return answers.every((one) => one.status === "fulfilled" && one.value >= epoch);
  }
}
