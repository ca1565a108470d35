// The rules for snapshots, checked on the simulated disks without the code under test:
// - `moment`: a snapshot shows one moment across all stripes, and that moment is after its request.
// - `missing`: every current copy has every snapshot that became Ready and was not deleted.
// - `changed`: such a snapshot has the same content on every current copy, for ever.
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { piecesOf, stripeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import type { History } from "../history.ts";
import type { Grain } from "../sim-chain.ts";
import type { SimDisk } from "../sim-disk.ts";
import type { SimTarget } from "../sim-target.ts";
import type { SimTime } from "../sim-time.ts";
import type { Shape, SimStripe } from "./stripe.ts";

const BLOCK = CHECKSUM_BLOCK_BYTES;
const SECTOR = 512;

/**
 * The distinct values in the sectors of each block, by block. A block of zeros has no entry, and a
 * known-bad one has no values.
 */
export type Content = ReadonlyMap<number, readonly number[]>;

/** The observed state of a snapshot when it became Ready. */
export interface Taken {
  readonly layer: string;
  readonly sizeBytes: number;
  /** The snapshot's content, indexed by stripe. */
  readonly contents: readonly Content[];
}

/** The parts of the world that the judge inspects and reports to. */
export interface JudgedWorld {
  readonly time: SimTime;
  readonly shape: Shape;
  readonly stripes: readonly [SimStripe, ...SimStripe[]];
  readonly history: History;
  readonly mayBeTorn: boolean;
  note(line: string): void;
  count(name: string): void;
  violate(what: string): void;
}

/** The distinct values that fill the sectors of a block: one, unless the block is torn. */
export function sectorsOf(block: Uint8Array): readonly number[] {
  const view = new DataView(block.buffer, block.byteOffset, block.byteLength);
  const values: number[] = [];
  for (let at = 0; at < BLOCK; at += SECTOR) {
    const value = view.getUint32(at, true);
    if (!values.includes(value)) values.push(value);
  }
  return values;
}

/** Follows the maps, and reports violations to the world. */
export class SnapshotJudge {
  /** When each snapshot that was not deleted was first requested, by id. */
  readonly wanted = new Map<string, number>();
  /** The snapshots that have been Ready. */
  readonly taken = new Map<string, Taken>();
  /** Those of `taken`, and those that were deleted since. */
  readonly everTaken = new Map<string, Taken>();
  /** Called after each change of the map of stripe 0. */
  onFirstChanged: (before: RawstorMapSpec) => void = () => undefined;
  readonly #world: JudgedWorld;

  constructor(world: JudgedWorld) {
    this.#world = world;
    for (const stripe of world.stripes) {
      stripe.maps.onChange = (before) => this.#onChange(stripe, before);
      stripe.maps.onTrouble = (trouble) => world.note(`stripe ${stripe.index} reports: ${trouble}`);
    }
  }

  requested(id: string): void {
    if (!this.wanted.has(id)) this.wanted.set(id, this.#world.time.nowMs);
  }

  deleted(id: string): void {
    this.wanted.delete(id);
    this.taken.delete(id);
  }

  /** Why a block may not hold these values at a moment after `sinceMs`; undefined if it may. */
  faultOf(block: number, values: readonly number[], sinceMs: number): string | undefined {
    const { history, mayBeTorn } = this.#world;
    if (values.length > 1 && !mayBeTorn) return `block ${block} is torn`;
    return values.map((value) => history.judge(block, value, sinceMs)).find(Boolean);
  }

  /** Checks all snapshots on these targets of a stripe, by default on all current copies. */
  verify(stripe: SimStripe, targets: readonly SimTarget[] = stripe.holders): void {
    for (const { name, disk } of targets) {
      for (const [id, { layer, contents }] of this.taken) {
        const found = contentOf(disk, layer);
        const block = found === undefined ? undefined : differenceOf(found, contents[stripe.index]);
        if (found === undefined) this.#world.violate(`missing: ${name} is current without ${id}`);
        else if (block !== undefined) {
          this.#world.violate(`changed: ${id} has changed on ${name} in block ${block}`);
        }
      }
    }
  }

  #onChange(stripe: SimStripe, before: RawstorMapSpec): void {
    const world = this.#world;
    const { spec } = stripe.maps;
    const line = describe(spec);
    if (line !== describe(before)) world.note(`stripe ${stripe.index}: ${line}`);
    for (const { id, state, layer = "", sizeBytes = 0 } of spec.snapshots ?? []) {
      if (stripe.index > 0 || !this.wanted.has(id)) continue;
      if (state === "Lost") world.violate(`lost: the map gives up ${id}`);
      if (state !== "Ready" || snapshotOf(before, id)?.state === "Ready") continue;
      const known = this.taken.get(id);
      if (known === undefined) this.#record(id, layer, sizeBytes);
      else if (known.layer !== layer) world.violate(`changed: ${id} was taken a second time`);
    }
    // The targets do not know yet that a rebuilt copy is current, so `holders` does not list it.
    const joined = spec.copies
      .filter(({ target, state }) => state === "Current" && stateOf(before, target) === "Syncing")
      .map(({ target }) => stripe.target(target))
      .filter(({ disk }) => !disk.isEmpty);
    if (joined.length > 0 && this.taken.size > 0) world.count("rebuilt-layers");
    this.verify(stripe, joined);
    if (stripe.index === 0) this.onFirstChanged(before);
  }

  #record(id: string, layer: string, sizeBytes: number): void {
    const world = this.#world;
    const contents = world.stripes.flatMap(({ holders, index }) => {
      const disk = holders[0]?.disk;
      const heldBytes = disk?.chain.find(layer)?.sizeBytes ?? 0;
      if (heldBytes < stripeBytesOf(world.shape.layout, sizeBytes, index)) return [];
      return contentOf(disk, layer) ?? [];
    });
    if (contents.length < world.stripes.length) {
      world.violate(`missing: ${id} is Ready without a whole layer on every stripe`);
      return;
    }
    const taken = { layer, sizeBytes, contents };
    this.taken.set(id, taken);
    this.everTaken.set(id, taken);
    world.count(world.stripes.length > 1 ? "ready-striped" : "ready");
    if (world.stripes[0].maps.spec.lease?.background === true) world.count("ready-by-mds");
    this.#checkMoment(id, taken);
    for (const stripe of world.stripes) this.verify(stripe);
  }

  /**
   * The moment lies after the request and after the start of every write that the snapshot shows.
   * So each block must hold what a read that began at the latest of those times may return.
   */
  #checkMoment(id: string, { contents, sizeBytes }: Taken): void {
    const { history, shape } = this.#world;
    const blocks = history.blocks.map((block) => {
      const [piece = { stripe: 0, offset: block * BLOCK }] =
        shape.layout === undefined ? [] : piecesOf(shape.layout, block * BLOCK, BLOCK);
      const held = contents[piece.stripe]?.get(piece.offset / BLOCK);
      return { block, values: (block * BLOCK < sizeBytes ? held : undefined) ?? [0] };
    });
    const starts = blocks.flatMap(({ block, values }) =>
      values.map((value) => history.beganAtMs(block, value)),
    );
    const momentMs = Math.max(this.wanted.get(id) ?? 0, ...starts);
    for (const { block, values } of blocks) {
      const wrong = this.faultOf(block, values, momentMs);
      if (wrong !== undefined) this.#world.violate(`moment: in ${id}, ${wrong}`);
    }
  }
}

/** Undefined unless the disk has the complete layer. */
function contentOf(disk: SimDisk | undefined, name: string): Content | undefined {
  const layer = disk?.chain.find(name);
  if (disk === undefined || layer?.state !== "complete") return undefined;
  return contentOfGrains(disk.chain.resolve(layer));
}

/** The content that these blocks make up. */
export function contentOfGrains(grains: Iterable<readonly [number, Grain]>): Content {
  const content = new Map<number, readonly number[]>();
  for (const [block, { data, checksum }] of grains) {
    const values = data === undefined ? [0] : sectorsOf(data);
    if (checksum !== undefined) content.set(block, []);
    else if (values.some((value) => value !== 0)) content.set(block, values);
  }
  return content;
}

/** A block in which two contents differ. */
export function differenceOf(one: Content, other: Content = new Map()): number | undefined {
  return [...one.keys(), ...other.keys()].find(
    (block) =>
      one.get(block)?.join() !== other.get(block)?.join() &&
      [one, other].every((content) => content.get(block)?.length !== 0),
  );
}

function stateOf({ copies }: RawstorMapSpec, name: string): string | undefined {
  return copies.find(({ target }) => target === name)?.state;
}

function describe(spec: RawstorMapSpec): string {
  const { epoch, lease, copies, sizeBytes, snapshots = [] } = spec;
  const revert = spec.reverts?.last;
  return [
    `epoch ${epoch}`,
    lease?.holder ?? "no lease",
    `${sizeBytes / BLOCK} blocks`,
    ...copies.map(({ target, state }) => `${target} ${state}`),
    ...snapshots.map(({ id, state, failure }) => `${id} ${state}${failure ? ` (${failure})` : ""}`),
    ...(revert === undefined ? [] : [`${revert.id} to ${revert.snapshotId} ${revert.state}`]),
  ].join(", ");
}
