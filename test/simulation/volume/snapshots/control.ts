// Simulates the volume's control plane, which asks for snapshots and deletes them, reads them as a
// clone does, removes retired copies, and opens the volume while no user has it.
import { isReverting } from "#api/workload/rawstor/volume/revert-state.ts";
import { stripeChangeOf } from "#api/workload/rawstor/volume/stripe-handover.ts";
import {
  hasSnapshotWork,
  readyLayersOn,
  snapshotOf,
} from "#api/workload/rawstor/volume/volume-snapshots.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import { CHECKSUM_BLOCK_BYTES, type ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import type { OpenedStripes } from "#workloads/rawstor/stripes/open-stripes.ts";

import { connectSim, type SimClient, type SimTarget } from "../sim-target.ts";
import { sectorsOf } from "./judge.ts";
import type { SimStripe } from "./stripe.ts";
import type { SnapshotWorld } from "./world.ts";

const BLOCK = CHECKSUM_BLOCK_BYTES;
const KEPT_MAX = 5;
const MDS_POLL_MS = 2_000;

/** Simulates the control plane, which changes the maps while the users work. */
export class ControlPlane {
  /** No more snapshots are requested or deleted. */
  isOver = false;
  /** The ids of all snapshots that were deleted. */
  readonly #deleted: string[] = [];
  readonly #world: SnapshotWorld;
  readonly #dice: Dice;
  /** The client with which mds has the volume open, or is opening it. */
  #repairer: SimClient | undefined;
  #requests = 0;

  constructor(world: SnapshotWorld, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
  }

  /** Requests, deletes and reads snapshots until `isOver`. */
  async useSnapshots(): Promise<void> {
    while (!this.isOver) {
      this.act();
      await this.#world.time.sleep(this.#dice.int(0, this.#dice.pick([300, 5_000])));
    }
  }

  /** Requests or deletes one snapshot, and reads one. */
  act(): void {
    if (this.isOver) return;
    const world = this.#world;
    const ids = [...world.judge.wanted.keys()];
    if (ids.length > 0 && this.#dice.chance(ids.length / (KEPT_MAX + 2))) {
      const id = this.#dice.pick(ids);
      this.#deleted.push(id);
      world.deleteSnapshot(id);
    } else world.requestSnapshot(`s${(this.#requests += 1)}`);
    void this.#readSnapshot();
  }

  /** Repeats the requests that a restored map has forgotten, as controllers do. */
  repeatRequests(): void {
    const world = this.#world;
    const [{ maps }] = world.stripes;
    for (const id of world.judge.wanted.keys()) {
      // A snapshot that was Ready must come back from the targets by itself.
      const isForgotten = snapshotOf(maps.spec, id) === undefined && !world.judge.taken.has(id);
      if (isForgotten) world.requestSnapshot(id);
    }
    for (const id of this.#deleted) maps.change({ kind: "delete-snapshot", id });
    world.growStripes();
  }

  /** Does the work of mds for ever. */
  async runMds(): Promise<void> {
    const { time, stripes, users } = this.#world;
    const [first, ...later] = stripes;
    for (;;) {
      await time.sleep(MDS_POLL_MS);
      if (time.nowMs < first.calmUntilMs) continue;
      for (const { maps } of later) {
        const change = stripeChangeOf(first.maps.spec, maps.spec);
        if (change !== undefined) maps.change(change);
      }
      for (const stripe of stripes) releaseRetired(stripe);
      const isUnused = users.length === 0 || isReverting(first.maps.spec);
      const isFree = isUnused && this.#repairer?.isDead !== false;
      const isLeased = stripes.some(({ maps }) => maps.spec.lease?.holder.startsWith("client"));
      if (isFree && !isLeased && hasSnapshotWork(first.maps.spec)) void this.#serveUnused();
    }
  }

  async #serveUnused(): Promise<void> {
    const world = this.#world;
    const client: SimClient = { node: "node-m", isDead: false };
    this.#repairer = client;
    const opened = await world.openAs(client, true);
    const isBusy = ({ snapshots, device }: OpenedStripes): boolean =>
      !snapshots.isDone && !snapshots.isBlocked && device.health.kind !== "failed";
    while (opened !== undefined && !client.isDead && isBusy(opened)) await world.time.sleep(200);
    if (client.isDead) return;
    await opened?.device.close();
    client.isDead = true;
  }

  /** Reads a block of a Ready snapshot from any target that serves it, without a lease. */
  async #readSnapshot(): Promise<void> {
    const world = this.#world;
    if (world.judge.taken.size === 0) return;
    const [id, { layer: name, contents }] = this.#dice.pick([...world.judge.taken]);
    const stripe = this.#dice.pick(world.stripes);
    const target = this.#dice.pick(stripe.targets);
    const content = contents[stripe.index];
    const block = this.#dice.pick([0, ...(content?.keys() ?? [])]);
    try {
      const connection = await connectSim(world.time, { node: "node-r", isDead: false }, target, 0);
      const layer = await connection.layers?.open(stripe.id as ObjectId, name);
      const data = layer?.state === "complete" ? await layer.read(block * BLOCK, BLOCK) : undefined;
      connection.close();
      if (data === undefined) return;
      world.count("snapshot-read");
      const values = content?.get(block) ?? [0];
      // No values: the copy that the judge saw had a known-bad block there.
      if (values.length === 0 || sectorsOf(data).join() === values.join()) return;
      world.violate(`changed: ${target.name} serves other data for ${id} in block ${block}`);
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError)) throw cause;
    }
  }
}

/** Removes a retired copy as mds does: only while a current copy answers and has its snapshots. */
function releaseRetired(stripe: SimStripe): void {
  const { maps, holders } = stripe;
  for (const { target: name, state, retiring } of maps.spec.copies) {
    const target = stripe.target(name);
    const isOutdated = target.disk.epoch > maps.spec.epoch || holders.includes(target);
    if (state !== "Out" || retiring !== true || target.isDown || isOutdated) continue;
    const layers = readyLayersOn(maps.spec, name);
    const canReplace = ({ isDown, disk }: SimTarget): boolean =>
      !isDown && layers.every((layer) => disk.chain.find(layer)?.state === "complete");
    if (!holders.some(canReplace)) continue;
    target.disk.wipe();
    maps.change({ kind: "forget", target: name });
  }
}
