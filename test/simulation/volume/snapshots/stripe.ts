// One stripe of the simulated volume: its map and three targets of its own.
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import type { StripeLayout } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { stripeBytesOf, stripeIdOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";

import { currentTargets, type FaultWorld } from "../faults.ts";
import { SimMaps } from "../sim-maps.ts";
import { SimTarget, type SimClient } from "../sim-target.ts";
import type { SimTime } from "../sim-time.ts";

/** The id of the volume, which is also that of stripe 0. */
export const VOLUME_ID = "v";

/** The layout of a simulated volume. */
export interface Shape {
  /** Undefined for a volume without stripes. */
  readonly layout: StripeLayout | undefined;
  readonly sizeBytes: number;
  readonly copies: number;
}

/** The clients of the volume, which all stripes share. */
interface Clients extends Pick<FaultWorld, "time" | "users" | "kill"> {
  open(node: string): Promise<unknown>;
}

/** The faults of `../faults.ts` strike a stripe as if it were a whole volume. */
export class SimStripe implements FaultWorld {
  readonly id: string;
  readonly index: number;
  readonly time: SimTime;
  readonly targets: readonly SimTarget[];
  readonly maps: SimMaps;
  calmUntilMs = 0;
  fragileUntilMs = 0;
  readonly #world: Clients;

  constructor(world: Clients, index: number, { layout, copies, ...shape }: Shape, dice: Dice) {
    this.#world = world;
    this.id = stripeIdOf(VOLUME_ID, index);
    this.index = index;
    this.time = world.time;
    const names = ["a", "b", "c"].map((host) => `${host}${index}`);
    this.targets = names.map((name) => new SimTarget(name, this.time, dice.fork()));
    const sizeBytes = stripeBytesOf(layout, shape.sizeBytes, index);
    for (const target of this.targets.slice(0, copies)) target.disk.sizeBytes = sizeBytes;
    const made = newMap({
      sizeBytes,
      policy: { copies, minCopies: copies === 3 ? 2 : 1, failureDomain: "Host" },
      copies: names.slice(0, copies).map((target) => ({ target, address: target })),
    });
    const stripe =
      layout === undefined ? {} : { stripe: { volumeId: VOLUME_ID, index, ...layout } };
    const nodes = Object.fromEntries(names.map((name) => [name, `node-${name.charAt(0)}`]));
    const parts = { time: this.time, dice: dice.fork() };
    this.maps = new SimMaps({ ...made, ...stripe, epoch: 1 }, nodes, parts);
    this.maps.reportsAtOnce = true;
  }

  get users(): FaultWorld["users"] {
    return this.#world.users;
  }

  /** The targets of the current copies, except those whose disk was lost unnoticed. */
  get holders(): readonly SimTarget[] {
    const current = currentTargets(this);
    return this.targets.filter(({ name, disk }) => current.includes(name) && !disk.isEmpty);
  }

  /**
   * Whether a current copy has lost its disk unnoticed. If the others then lose power, only a
   * person can bring the volume back, by promoting a copy.
   */
  get hasLostDisk(): boolean {
    return this.holders.length < currentTargets(this).length;
  }

  target(name: string): SimTarget {
    const found = this.targets.find((one) => one.name === name);
    if (found === undefined) throw new Error(`stripe ${this.index} has no target ${name}`);
    return found;
  }

  async open(node: string): Promise<void> {
    await this.#world.open(node);
  }

  kill(user: { readonly client: SimClient }): void {
    this.#world.kill(user);
  }
}
