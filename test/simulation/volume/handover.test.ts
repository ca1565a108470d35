// Three nodes compete for an attached volume while targets, the network and mds fail. A node's
// caches are valid only while no other node has had the volume since it mounted it.
import { expect, it } from "@jest/globals";

import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { Dice } from "#controllers/runtime/testing/index.ts";

import { FAULTS } from "./faults.ts";
import { VolumeWorld } from "./world.ts";

const SEEDS = 25;
const STEPS = 16;
const NODES = ["node-a", "node-b", "node-x"];
const NAMES = ["crash", "stall", "partition", "mds-away", "lease-ended"];
const faults = FAULTS.filter(({ name }) => NAMES.includes(name));

/** The drivers of the nodes and the operator. Counts what has happened in `seen`. */
class Nodes {
  /** The number of each node's mount, as its keeper has it. */
  readonly #mounts = new Map<string, number>();
  readonly #world: VolumeWorld;
  readonly #seen: Set<string>;
  #last: string | undefined;
  /** The node that has mounted the volume and has neither detached nor been revoked. */
  #owner: string | undefined;

  constructor(world: VolumeWorld, seen: Set<string>) {
    this.#world = world;
    this.#seen = seen;
  }

  /** Stages the volume, or restarts the driver of a node that has it mounted. */
  async start(node: string): Promise<void> {
    const { violations } = this.#world;
    const number = this.#mounts.get(node);
    const attach: AttachRequest =
      number === undefined ? { kind: "new" } : { kind: "resume", number };
    const got = await this.#open(node, attach);
    this.#seen.add(`${attach.kind} ${got === undefined ? "refused" : "granted"}`);
    if (got === undefined) {
      if (number === undefined) this.stop(node);
      return;
    }
    if (number !== undefined && (this.#last !== node || got !== number)) {
      violations.push(`${node} resumed after ${this.#last}`);
    }
    if ((this.#owner ?? node) !== node) violations.push(`${node} took it from ${this.#owner}`);
    this.#mounts.set(node, got);
    this.#last = this.#owner = node;
  }

  /** Unstages the volume on this node. */
  stop(node: string): void {
    const { maps } = this.#world;
    this.#kill(node);
    const number = this.#mounts.get(node) ?? attachmentOf(maps.spec)?.number ?? 0;
    maps.change({ kind: "detach", node, number });
    this.#mounts.delete(node);
    if (this.#owner === node) this.#owner = undefined;
  }

  /** The node keeps its mount, and its client keeps running. */
  revoke(): void {
    const { node = "", number = 0 } = attachmentOf(this.#world.maps.spec) ?? {};
    this.#world.maps.change({ kind: "revoke", node, number });
    this.#owner = undefined;
  }

  async #open(node: string, attach: AttachRequest): Promise<number | undefined> {
    const { time, users } = this.#world;
    this.#kill(node);
    let isOver = false;
    const opening = this.#world.open(node, attach).catch((cause: unknown) => {
      if (!/mds is away|answer was lost/.test(String(cause))) throw cause;
    });
    await Promise.all([
      opening.finally(() => (isOver = true)),
      time.run(time.nowMs + 120_000, () => isOver),
    ]);
    return users.at(-1)?.volume?.attachmentNumber;
  }

  #kill(node: string): void {
    const own = this.#world.users.filter(({ client }) => client.node === node);
    for (const user of own) this.#world.kill(user);
  }
}

async function simulate(seed: number, seen: Set<string>): Promise<readonly string[]> {
  const dice = new Dice(seed);
  const world = new VolumeWorld(dice.fork(), Infinity);
  const nodes = new Nodes(world, seen);
  for (let step = 0; step < STEPS; step += 1) {
    if (dice.chance(0.4)) dice.pick(faults).strike(world, dice);
    if (dice.chance(0.2)) nodes.revoke();
    if (dice.chance(0.15)) nodes.stop(dice.pick(NODES));
    await nodes.start(dice.pick(NODES));
    for (const user of world.users) for (let n = 0; n < 3; n += 1) void world.request(user);
    await world.time.run(world.time.nowMs + dice.int(10, 3_000));
  }
  return world.violations;
}

it("no node takes an attached volume, and none resumes after another one", async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    expect({ seed, violations: await simulate(seed, seen) }).toEqual({ seed, violations: [] });
  }
  expect([...seen].sort()).toEqual([
    "new granted",
    "new refused",
    "resume granted",
    "resume refused",
  ]);
}, 120_000);
