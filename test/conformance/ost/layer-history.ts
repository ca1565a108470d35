// A random history of writes, snapshots, deletions and rebuilds on one copy, and the check that no
// complete layer has ever changed. The tests of crashes and power cuts share it.
import { errorMessage } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { TargetLayers } from "#workloads/core/rawstor/ost/index.ts";

import { deletionsEnded, ID, openLayer, type Copy } from "./layer-copy.ts";

const BLOCK = 4096;
/** The initial size: two groups, of which the second is incomplete. */
export const START_BYTES = (2 << 20) + 100 * BLOCK;
const GROWTH_BYTES = 30 * BLOCK;
/**
 * Changes stay at or after this offset, so that they often overlap and cross the group boundary.
 */
const BUSY_FROM = (2 << 20) - 100 * BLOCK;
const WRITERS = 4;

/** A requested layer. Times are milliseconds since the epoch, rounded to the safe side. */
interface Known {
  readonly name: string;
  readonly sequence: number;
  readonly content: Buffer;
  completeAtMs: number;
  deleteSentAtMs: number;
  deletedAtMs: number;
}

/** Drives a copy and remembers what each of its layers must contain. */
export class LayerHistory {
  readonly #next: () => number;
  readonly #known: Known[] = [];
  #live = Buffer.alloc(0);
  #version = 0;

  constructor(seed: number) {
    this.#next = seededRng(seed).next;
  }

  /** Runs some rounds. After a crash it goes on from what the live object contains. */
  async run(copy: Copy, rounds: number): Promise<void> {
    this.#live = Buffer.from(await copy.object.read(0, 64 << 20));
    for (const { name, state } of await copy.layers.list(ID)) {
      if (state === "filling") await this.#delete(copy, name);
    }
    for (let round = 0; round < rounds; round++) {
      await this.#change(copy);
      await this.#snapshot(copy);
      const kept = this.#kept();
      const victim = kept.length > 2 ? kept[this.#below(kept.length)] : undefined;
      if (victim !== undefined) await this.#delete(copy, victim.name);
      if (round % 2 === 1) await Promise.all([this.#rebuild(copy), this.#change(copy)]);
      if (round % 4 === 2) await this.#grow(copy);
    }
    await this.#change(copy);
  }

  /**
   * Lists the faults of a copy that lost power at `cutAtMs`, including those that appear after
   * further writes.
   */
  async problemsOf(copy: Copy, cutAtMs: number): Promise<readonly string[]> {
    const before = await this.#compare(copy.layers, cutAtMs);
    const { byteLength } = await copy.object.read(BUSY_FROM, 64 << 20);
    await copy.object.write(BUSY_FROM, Buffer.alloc(byteLength, 0xee));
    await deletionsEnded(copy.layers);
    return [...before, ...(await this.#compare(copy.layers, cutAtMs))];
  }

  async #compare(layers: TargetLayers, cutAtMs: number): Promise<readonly string[]> {
    const listed = await layers.list(ID);
    const problems: string[] = [];
    for (const { name, content, completeAtMs, deleteSentAtMs, deletedAtMs } of this.#known) {
      const state = listed.find((layer) => layer.name === name)?.state ?? "deleting";
      const isDue = completeAtMs <= cutAtMs && deleteSentAtMs > cutAtMs;
      if (isDue && state !== "complete") problems.push(`layer ${name} is lost`);
      if (deletedAtMs <= cutAtMs && state !== "deleting") problems.push(`layer ${name} came back`);
      if (state !== "complete") continue;
      const found = await (await openLayer(layers, name)).read(0, 64 << 20).catch(errorMessage);
      if (typeof found === "string") problems.push(`layer ${name}: ${found}`);
      else if (!content.equals(found)) problems.push(`layer ${name} has changed`);
    }
    return problems;
  }

  /** Concurrent writers with a part of the object each, so that they never overlap. */
  async #change({ object }: Copy): Promise<void> {
    const share = Math.floor((this.#live.byteLength - BUSY_FROM) / WRITERS);
    const change = async (from: number, room: number): Promise<void> => {
      const lengthBytes = Math.min(room, [100, BLOCK, BLOCK, 3 * BLOCK, room][this.#below(5)] ?? 0);
      const offset = from + this.#below(room - lengthBytes + 1);
      const isDiscard = this.#below(4) === 0;
      const data = isDiscard ? Buffer.alloc(lengthBytes) : this.#data(lengthBytes);
      this.#live.set(data, offset);
      await (isDiscard ? object.discard(offset, lengthBytes) : object.write(offset, data));
    };
    const writer = async (index: number): Promise<void> => {
      for (let n = 0; n < 3; n++) await change(BUSY_FROM + index * share, share);
    };
    await Promise.all(Array.from({ length: WRITERS }, (_, index) => writer(index)));
    // A write that is too large for a journal record.
    if (this.#below(3) === 0) await change(BUSY_FROM, share * WRITERS);
  }

  async #snapshot({ layers }: Copy): Promise<void> {
    const layer = this.#remember((this.#known.length + 1) * 100, Buffer.from(this.#live));
    await layers.create(ID, { ...layer, sizeBytes: this.#live.byteLength, state: "complete" });
    layer.completeAtMs = Date.now() + 1;
  }

  /**
   * Inserts a layer above a random one, and fills it with content of its own, as a rebuild does.
   */
  async #rebuild({ layers }: Copy): Promise<void> {
    const kept = this.#kept();
    const below = kept[this.#below(kept.length)];
    if (below === undefined) return;
    const sequence = below.sequence + 1;
    if (this.#known.some((one) => one.sequence === sequence)) return;
    const content = Buffer.from(below.content);
    content.set(this.#data(80 * BLOCK), BUSY_FROM + this.#below(100) * BLOCK);
    const known = this.#remember(sequence, content);
    await layers.create(ID, { ...known, sizeBytes: content.byteLength, state: "filling" });
    const layer = await openLayer(layers, known.name);
    // The second fill overwrites blocks that the layer holds already.
    await layer.fill(BUSY_FROM, this.#data(5 * BLOCK));
    await layer.fill(BUSY_FROM, content.subarray(BUSY_FROM));
    await layer.complete();
    known.completeAtMs = Date.now() + 1;
  }

  async #delete({ layers }: Copy, name: string): Promise<void> {
    const known = this.#known.find((one) => one.name === name);
    if (known === undefined) throw new Error(`the history has no layer ${name}`);
    known.deleteSentAtMs = Math.min(known.deleteSentAtMs, Date.now());
    await layers.delete(ID, name);
    known.deletedAtMs = Date.now() + 1;
  }

  async #grow({ target }: Copy): Promise<void> {
    this.#live = Buffer.concat([this.#live, Buffer.alloc(GROWTH_BYTES)]);
    await target.resize(ID, this.#live.byteLength);
  }

  #remember(sequence: number, content: Buffer): Known {
    const never = { completeAtMs: Infinity, deleteSentAtMs: Infinity, deletedAtMs: Infinity };
    const known = { name: `layer-${String(sequence)}`, sequence, content, ...never };
    this.#known.push(known);
    return known;
  }

  #kept(): readonly Known[] {
    return this.#known.filter(
      (one) => one.completeAtMs < Infinity && one.deleteSentAtMs === Infinity,
    );
  }

  /** Bytes that no other change has written, and that differ from block to block. */
  #data(lengthBytes: number): Buffer {
    this.#version += 1;
    return Buffer.alloc(lengthBytes, `version ${String(this.#version).padStart(5, "0")}`);
  }

  #below(limit: number): number {
    return Math.floor(this.#next() * limit);
  }
}
