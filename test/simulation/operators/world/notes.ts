// One replicated collection, driven by its spec alone, for scenarios.
import { expect } from "@jest/globals";

import type { OdgmCollection, OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { KINDS, type KubeObject, type Live } from "#controllers/runtime/index.ts";
import { conditionsOf, simulate } from "#controllers/runtime/testing/index.ts";

import { oaasSimulation } from "../oaas.ts";
import { COLLECTIONS, NAMESPACE } from "./kinds.ts";
import { all, one } from "./look.ts";
import type { World } from "./world.ts";

const KEY = { namespace: NAMESPACE, name: "notes" };
/** The number of partitions of the collection. */
export const PARTITIONS = 4;

/** The actions and observations that are available to a script. */
export class Notes {
  readonly world: World;
  /** The data that members still held when their disks were deleted. */
  readonly discarded: string[] = [];
  /** The fewest pods that were up at any moment. */
  fewestUp = Number.POSITIVE_INFINITY;
  readonly #shape: Partial<OdgmCollectionSpec>;

  constructor(world: World, shape: Partial<OdgmCollectionSpec>) {
    this.world = world;
    this.#shape = shape;
    world.fleet.witness((deed) => {
      if (deed.kind === "discarded") this.discarded.push(...deed.holdings);
    });
  }

  apply(spec: Partial<OdgmCollectionSpec>): void {
    const { sim } = this.world;
    sim.server.userApply(COLLECTIONS, {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: KEY,
      spec: {
        collection: "notes.Note",
        partitions: PARTITIONS,
        nodes: 3,
        ...this.#shape,
        ...spec,
      },
    } as KubeObject);
  }

  get live(): Live<OdgmCollection> {
    const found = one(this.world.sim.server, COLLECTIONS, KEY);
    if (found === undefined) throw new Error("there is no collection");
    return found;
  }

  told(type: string): string {
    const found = conditionsOf(this.live).find((condition) => condition.type === type);
    return `${found?.status ?? "absent"} ${found?.reason ?? ""}`;
  }

  /** Lets time pass, and looks at the pods every half second. */
  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 500) {
      await this.world.sim.clock.advance(500);
      this.fewestUp = Math.min(this.fewestUp, this.pods().length);
    }
  }

  pods(): readonly string[] {
    return all(this.world.sim.server, KINDS.Pod)
      .filter((pod) => pod.status?.phase === "Running")
      .map((pod) => pod.metadata.name)
      .sort();
  }

  claims(): number {
    return all(this.world.sim.server, KINDS.PersistentVolumeClaim).length;
  }

  /** Partitions per member ordinal, by what the members say. */
  holders(): readonly number[] {
    return [...this.world.fleet.stores.values()]
      .filter(({ format }) => format !== undefined)
      .sort((a, b) => (a.format?.ordinal ?? 0) - (b.format?.ordinal ?? 0))
      .map(
        (store) => this.world.fleet.holdings(store).filter((holding) => holding !== "meta").length,
      );
  }
}

/** Brings up the collection on three nodes, runs the script, and returns the violations. */
export async function runNotes(
  { seed, shape }: { readonly seed: number; readonly shape: Partial<OdgmCollectionSpec> },
  script: (notes: Notes) => Promise<void>,
): Promise<void> {
  const { violations } = await simulate(
    oaasSimulation({
      seed,
      async script(world) {
        const notes = new Notes(world, shape);
        notes.apply({});
        await world.sim.clock.advance(60_000);
        expect(notes.told("Ready")).toBe("True Available");
        expect(notes.told("FullyReplicated")).toBe("True Available");
        await script(notes);
        expect(notes.discarded).toEqual([]);
      },
    }),
  );
  expect(violations).toEqual([]);
}
