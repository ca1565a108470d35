// The conditions that must hold once the faults have ended and the volume has had time to recover.
import { isReverting } from "#api/workload/rawstor/volume/revert-state.ts";
import { readyLayers } from "#api/workload/rawstor/volume/volume-snapshots.ts";

import type { SimDisk } from "../sim-disk.ts";
import { wholenessOf } from "../world.ts";
import type { SimStripe } from "./stripe.ts";
import type { SnapshotWorld } from "./world.ts";

/** Describes each piece of work that has not finished yet. The list is empty if all is done. */
export function unfinished(world: SnapshotWorld): readonly string[] {
  const { spec } = world.stripes[0].maps;
  const { wanted, taken } = world.judge;
  const entries = spec.snapshots ?? [];
  const open = entries
    .filter(({ id, state }) => state !== "Ready" || !wanted.has(id))
    .map(({ id, state, failure = "" }) => `progress: ${id} stays ${state} ${failure}`);
  const forgotten = [...wanted.keys()]
    .filter((id) => !taken.has(id) || !entries.some((one) => one.id === id))
    .map((id) => `progress: ${id} is not Ready`);
  const ready = readyLayers(spec);
  const stripes = world.stripes.flatMap((stripe) => [
    ...wholenessOf(stripe),
    ...leaksOf(stripe, ready),
    ...damageOf(stripe, ready),
  ]);
  const isMixed = isReverting(spec) || world.revertJudge.isMixed;
  return [...open, ...forgotten, ...stripes, ...(isMixed ? ["progress: the revert stays"] : [])];
}

/** Whether a block is damaged on all current copies. */
export function hasLostBlock({ holders }: SimStripe): boolean {
  const [first, ...others] = holders.map(({ disk }) => [
    ...[...disk.damaged].map(String),
    ...disk.chain.layers.flatMap(({ name }) => damagedIn(disk, name).map((at) => `${name} ${at}`)),
  ]);
  return (first ?? []).some((block) => others.every((list) => list.includes(block)));
}

/** The map and the current copies of a stripe have the layers of stripe 0, and no others. */
function leaksOf({ holders, maps, index }: SimStripe, ready: readonly string[]): readonly string[] {
  const listed = (maps.spec.snapshots ?? []).map(({ layer }) => layer);
  const places = [
    { name: `the map of stripe ${index}`, layers: listed },
    ...holders.map(({ name, disk }) => ({
      name,
      layers: disk.chain.layers.map((one) => one.name),
    })),
  ];
  return places
    .filter(({ layers }) => layers.toSorted().join() !== ready.toSorted().join())
    .map(({ name, layers }) => `leak: ${name} has [${layers.join()}], not [${ready.join()}]`);
}

/** No snapshot is damaged on one current copy in a block that is intact on another. */
function damageOf({ holders }: SimStripe, ready: readonly string[]): readonly string[] {
  return ready.flatMap((name) => {
    const lists = holders.map(({ disk }) => damagedIn(disk, name));
    // Damage that a layer reads from the live object is mended there, if a live object has it.
    const mendable = holders
      .flatMap(({ disk }) => damagedIn(disk, name).filter((block) => isInLayer(disk, name, block)))
      .filter((block) => lists.some((one) => !one.includes(block)));
    return mendable.map((block) => `damage: block ${block} of layer ${name} is not mended`);
  });
}

function isInLayer({ chain: { layers } }: SimDisk, name: string, block: number): boolean {
  const index = layers.findIndex((one) => one.name === name);
  return layers.slice(index).some(({ grains }) => grains.has(block));
}

function damagedIn({ chain }: SimDisk, name: string): readonly number[] {
  const layer = chain.find(name);
  const content = layer === undefined ? [] : [...chain.resolve(layer)];
  return content.flatMap(([block, { isDamaged }]) => (isDamaged ? [block] : []));
}
