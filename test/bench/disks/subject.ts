// The volume under test: real target processes on simulated disks, and mds in this process.
import { setTimeout as delay } from "node:timers/promises";

import { assert } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { Target, VolumeBed } from "#test/conformance/mds/volume-bed.ts";
import { ID, startVolumeBed } from "#test/conformance/mds/volume-bed.ts";
import { openVolume, type BlockDevice, type OpenedVolume } from "#workloads/rawstor/index.ts";

import { inParallel } from "./in-parallel.ts";
import { BLOCK_BYTES, contentOf, Ledger, type WriteBlock } from "./ledger.ts";

const ACCESS_MS = 10;
/** One block is written beforehand in every 64 MiB, or closer together on a small volume. */
const SPREAD_BYTES = 64 * 2 ** 20;
const SPREAD_BLOCKS_MIN = 256;

/** Writes through a client in this process. */
export function writerOf(volume: BlockDevice): WriteBlock {
  return (block, version) => volume.write(block * BLOCK_BYTES, contentOf(block, version));
}

/** Seconds since a reading of `performance.now`, to one decimal. */
export function secondsSince(startedAtMs: number): number {
  return Math.round((performance.now() - startedAtMs) / 100) / 10;
}

/** Prints progress with the age of the phase. */
export function say(step: string): void {
  console.error(`  ${String(secondsSince(0))} s: ${step}`);
}

/** A volume, and the record of all writes to it. */
export class Subject {
  readonly bed: VolumeBed;
  readonly ledger = new Ledger();
  readonly #rng = seededRng(1);

  private constructor(bed: VolumeBed) {
    this.bed = bed;
  }

  /** Resolves with data spread over the volume, no client, empty caches and disks without delay. */
  static async start(sizeBytes: number, copies: number, spareTargets = 0): Promise<Subject> {
    const bed = await startVolumeBed(copies, sizeBytes, { hasSimulatedDisks: true, spareTargets });
    const subject = new Subject(bed);
    say(`spreading data over ${String(sizeBytes / 2 ** 30)} GiB`);
    const volume = await subject.open();
    const length = Math.max(sizeBytes / SPREAD_BYTES, SPREAD_BLOCKS_MIN);
    const stride = Math.floor(sizeBytes / BLOCK_BYTES / length);
    const blocks = Array.from({ length }, (_, index) => index * stride).values();
    await inParallel(32, async () => {
      for (const block of blocks) await subject.ledger.write(writerOf(volume), block);
    });
    await volume.flush();
    say("closing the volume");
    await volume.close();
    await Promise.all(bed.targets.map((target) => target.stop().then(() => target.start())));
    let { states } = subject;
    bed.store.watch(() => {
      if (states !== subject.states) say(`replicas are ${(states = subject.states)}`);
    });
    say("prepared");
    return subject;
  }

  get isWhole(): boolean {
    return this.bed.spec().copies.every(({ state }) => state === "Current");
  }

  get states(): string {
    return this.bed
      .spec()
      .copies.map(({ state }) => state)
      .join(" ");
  }

  target(index: number): Target {
    const target = this.bed.targets[index];
    assert(target !== undefined, "the bed has this target");
    return target;
  }

  /** Opens the volume with the client's defaults. */
  open(): Promise<OpenedVolume> {
    return openVolume({ mds: this.bed.mds, volumeId: ID, node: "t0" });
  }

  writeAtRandom(write: WriteBlock): Promise<void> {
    const blockCount = this.bed.spec().sizeBytes / BLOCK_BYTES;
    for (;;) {
      const block = Math.floor(this.#rng.next() * blockCount);
      if (!this.ledger.unsettled.has(block)) return this.ledger.write(write, block);
    }
  }

  /** Gives the disks their latency. On a `full` volume, holes are read as slowly as data. */
  async slowDown(fill: "sparse" | "full"): Promise<void> {
    const speed = { syncMs: ACCESS_MS, readMs: ACCESS_MS, hasColdHoles: fill === "full" };
    await Promise.all(this.bed.targets.map(({ disk }) => disk.setSpeed(speed)));
  }

  /** Ends the delays, so that work that is not measured ends soon. */
  async speedUp(): Promise<void> {
    await Promise.all(this.bed.targets.map(({ disk }) => disk.setSpeed({ syncMs: 0, readMs: 0 })));
  }

  /** Whether all replicas became current before the deadline, a value of `performance.now`. */
  async becomesWhole(deadlineAtMs: number): Promise<boolean> {
    while (!this.isWhole && performance.now() < deadlineAtMs) await delay(50);
    return this.isWhole;
  }

  /** The counters of each target since it started. Throws if the simulation has had no effect. */
  async diskCounts(): Promise<Readonly<Record<string, readonly number[]>>> {
    const all = await Promise.all(this.bed.targets.map(({ disk }) => disk.counts()));
    assert(
      all.some(({ syncs, coldReads }) => syncs > 0 && coldReads > 0),
      "the simulated disks see the syncs and reads of the targets",
    );
    return { syncs: all.map((one) => one.syncs), coldReads: all.map((one) => one.coldReads) };
  }
}
