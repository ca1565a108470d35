// The world in which users keep their storage in Git.
import type { Dice, SimWorld } from "#controllers/runtime/testing/index.ts";

import { RawstorWorld } from "./rawstor.ts";
import { Services } from "./services.ts";
import { Tenants } from "./tenants.ts";

/** Disks, the programs on them, and their users. */
export class GitWorld extends RawstorWorld {
  readonly services: Services;
  readonly tenants: Tenants;
  /** Listeners that are called just before the index erases a bucket. */
  readonly erasures: (() => void)[] = [];

  constructor(sim: SimWorld, dice: Dice) {
    super(sim, dice);
    this.services = new Services(sim, this.disks, dice.fork());
    this.tenants = new Tenants(sim, dice.fork());
  }
}
