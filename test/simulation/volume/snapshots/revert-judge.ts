// The rules for reverts, checked on the simulated disks without the code under test:
// - `half-way`: no user gets the volume between the first copied block and the end of a revert.
// - `reverted`: at that end, every current copy durably has the snapshot's content and then zeros.
// - `twice`: a request that has changed the volume never changes it again after a user has had it.
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { piecesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import { contentOfGrains, differenceOf, type JudgedWorld, type Taken } from "./judge.ts";

const BLOCK = CHECKSUM_BLOCK_BYTES;

/** Follows the map of stripe 0 and the users, and reports violations to the world. */
export class RevertJudge {
  /** Set when a map begins to copy, and reset when it ends that. A restored map does neither. */
  isMixed = false;
  readonly #world: JudgedWorld;
  /** Every snapshot that has been Ready, because a revert may still read a deleted one. */
  readonly #taken: ReadonlyMap<string, Taken>;
  /** The requests that have ended their copying, each with the number of opens until then. */
  readonly #ended = new Map<string, number>();
  #opens = 0;

  constructor(world: JudgedWorld, taken: ReadonlyMap<string, Taken>) {
    this.#world = world;
    this.#taken = taken;
  }

  /** A user has got the volume. */
  opened(holder: string): void {
    this.#opens += 1;
    if (this.isMixed) this.#world.violate(`half-way: ${holder} has opened the volume`);
  }

  /** A change of the map has led from `before` to the present one. */
  changed(before: RawstorMapSpec): void {
    const { spec } = this.#world.stripes[0].maps;
    const [was, last] = [before.reverts?.last, spec.reverts?.last];
    if (was === undefined || last === undefined || was.state === last.state) return;
    // A correction has a higher epoch than the step that it reports.
    if (last.state === "Copying" && last.beganEpoch === spec.epoch) this.isMixed = true;
    if (last.state !== "Ended" || last.endedEpoch !== spec.epoch) return;
    if ((this.#ended.get(last.id) ?? this.#opens) !== this.#opens) {
      this.#world.violate(`twice: request ${last.id} has reverted the volume again`);
    }
    this.#ended.set(last.id, this.#opens);
    this.isMixed = false;
    this.#world.count(this.#world.stripes.length > 1 ? "reverted-striped" : "reverted");
    const taken = this.#taken.get(last.snapshotId);
    if (taken === undefined) this.#world.violate(`reverted: ${last.snapshotId} was never Ready`);
    else this.#check(taken);
  }

  #check({ contents }: Taken): void {
    const { stripes, history, shape } = this.#world;
    for (const { holders, index } of stripes) {
      for (const { name, disk } of holders) {
        const live = contentOfGrains(disk.blocks.map((block) => [block, disk.grain(block)]));
        const block = differenceOf(live, contents[index]);
        if (block !== undefined) this.#world.violate(`reverted: ${name} differs in block ${block}`);
        if (disk.unflushedBytes > 0 && holders.length === 1) {
          this.#world.violate(`reverted: ${name} is not flushed`);
        }
      }
    }
    for (const block of history.blocks) {
      const [piece = { stripe: 0, offset: block * BLOCK }] =
        shape.layout === undefined ? [] : piecesOf(shape.layout, block * BLOCK, BLOCK);
      history.reset(block, contents[piece.stripe]?.get(piece.offset / BLOCK) ?? [0]);
    }
  }
}
