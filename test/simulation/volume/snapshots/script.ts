// Building blocks of tests that script what happens to a volume with snapshots.
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { Dice } from "#controllers/runtime/testing/index.ts";

import { unfinished } from "./outcome.ts";
import type { SimStripe } from "./stripe.ts";
import { Workload } from "./workload.ts";
import { SnapshotWorld } from "./world.ts";

/** The blocks in a chunk of a scripted volume. */
export const CHUNK_BLOCKS = 32;
const WAIT_MS = 240_000;

/** A world without random faults. Its methods let time pass until their work is done. */
export class Script {
  readonly world: SnapshotWorld;
  readonly workload: Workload;
  readonly dice: Dice;
  readonly first: SimStripe;

  constructor(stripes: number, copies: number, seed = 1, sizeBytes = 4 << 20) {
    this.dice = new Dice(seed);
    const layout = stripes === 1 ? undefined : { count: stripes, chunkBytes: CHUNK_BLOCKS * 4096 };
    this.world = new SnapshotWorld(this.dice.fork(), { layout, copies, sizeBytes });
    this.workload = new Workload(this.world, this.dice.fork());
    [this.first] = this.world.stripes;
  }

  /** Throws if the condition does not come true within four minutes. */
  async until(isDone: () => boolean): Promise<void> {
    const { time, lines } = this.world;
    await time.run(time.nowMs + WAIT_MS, isDone);
    if (!isDone()) throw new Error(`the wait has not ended after:\n${lines.slice(-8).join("\n")}`);
  }

  async pass(delayMs: number): Promise<void> {
    await this.world.time.run(this.world.time.nowMs + delayMs);
  }

  async open(node = "node-x"): Promise<void> {
    await this.#finish(this.world.open(node));
  }

  /** Writes blocks once a client has the volume. Returns early if that client dies. */
  async write(block: number, count = 1): Promise<void> {
    const { users } = this.world;
    await this.until(() => users.at(-1)?.opened !== undefined);
    const client = users.at(-1)?.client;
    await this.#finish(this.workload.write(block, count), () => client?.isDead === true);
  }

  /** Grows the volume, and lets its users see the new size. */
  async grow(moreBytes: number): Promise<void> {
    this.world.sizeBytes += moreBytes;
    this.world.growStripes();
    await this.#finish(this.world.resizeUsers());
  }

  async snapshot(id: string): Promise<void> {
    this.world.requestSnapshot(id);
    await this.until(() => this.stateOf(id) === "Ready");
  }

  async delete(id: string): Promise<void> {
    this.world.deleteSnapshot(id);
    await this.until(() => this.stateOf(id) === undefined);
  }

  stateOf(id: string): string | undefined {
    return snapshotOf(this.first.maps.spec, id)?.state;
  }

  copyStateOf(name: string): string | undefined {
    return this.first.maps.spec.copies.find(({ target }) => target === name)?.state;
  }

  /** Adds a copy of stripe 0 on the free target c0. */
  addCopy(): void {
    this.first.maps.change({ kind: "add", copy: { target: "c0", address: "c0" } });
  }

  /** Lets the volume come to rest, and returns every violation and all that stays unfinished. */
  async faults(): Promise<readonly string[]> {
    const { world } = this;
    const untilMs = world.time.nowMs + WAIT_MS;
    while (world.time.nowMs < untilMs && unfinished(world).length > 0) await this.pass(2_000);
    for (const stripe of world.stripes) world.judge.verify(stripe);
    return [...world.violations, ...unfinished(world)];
  }

  async #finish(call: Promise<unknown>, isAbandoned = (): boolean => false): Promise<void> {
    const state = { isOver: false };
    const ended = call.finally(() => (state.isOver = true));
    ended.catch(() => undefined); // It is awaited below.
    await this.until(() => state.isOver || isAbandoned());
    if (state.isOver) await ended;
  }
}
