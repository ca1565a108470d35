// Measures how much a snapshot slows the writes that follow it, on one ost over loopback.
//   npm run bench -- layers [--pairs 3] [--mebibytes 512]
// Each pair makes the same writes to a full object without a snapshot and right after one. No block
// is written twice, so every write after the snapshot has to copy, which is the worst case. A JSON
// line gives the median ratio of the rates, until the last answer and until a final flush.
import { parseArgs } from "node:util";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { deletionsEnded, ID, openCopy, startTarget } from "#test/conformance/ost/layer-copy.ts";
import { Scratch, stopOst } from "#test/conformance/ost/ost-process.ts";
import type { TargetObject } from "#workloads/core/rawstor/ost/index.ts";

const MIB = 1 << 20;

interface Load {
  readonly order: "random" | "sequential";
  readonly blockBytes: number;
  readonly depth: number;
  /**
   * The number of writes. They fill half of the journal, so that a checkpoint competes with them.
   */
  readonly count: number;
}

const loads: readonly Load[] = [
  { order: "random", blockBytes: 4096, depth: 1, count: 12_000 },
  { order: "random", blockBytes: 4096, depth: 32, count: 30_000 },
  { order: "sequential", blockBytes: 4096, depth: 1, count: 12_000 },
  { order: "sequential", blockBytes: MIB, depth: 4, count: 256 },
];

function offsetsOf({ order, blockBytes, count }: Load, sizeBytes: number): readonly number[] {
  const { next } = seededRng(1);
  const all = Array.from({ length: sizeBytes / blockBytes }, (_, index) => ({
    offset: index * blockBytes,
    rank: order === "random" ? next() : index,
  }));
  return all
    .sort((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ offset }) => offset);
}

/** Writes per second, until the last answer and until they are durable. */
async function measure(object: TargetObject, load: Load, offsets: readonly number[]) {
  const data = Buffer.alloc(load.blockBytes, 7);
  const queue = offsets.values();
  const startedAtMs = performance.now();
  const rate = (): number => (offsets.length * 1000) / (performance.now() - startedAtMs);
  const worker = async (): Promise<void> => {
    for (const offset of queue) await object.write(offset, data);
  };
  await Promise.all(Array.from({ length: load.depth }, worker));
  const answered = rate();
  await object.flush();
  return { answered, flushed: rate() };
}

function median(values: readonly number[]): number {
  return Number(values.toSorted((a, b) => a - b)[values.length >> 1]?.toFixed(2));
}

const { values } = parseArgs({
  options: {
    pairs: { type: "string", default: "3" },
    mebibytes: { type: "string", default: "512" },
  },
});
const sizeBytes = Number(values.mebibytes) * MIB;
const scratch = new Scratch();
try {
  const ost = await startTarget(scratch, scratch.folder());
  const { target, object, layers } = await openCopy(ost.port, sizeBytes);
  for (let at = 0; at < sizeBytes; at += MIB) await object.write(at, Buffer.alloc(MIB, 1));
  await object.flush();
  let sequence = 0;
  for (const load of loads) {
    const offsets = offsetsOf(load, sizeBytes);
    const pairs = [];
    for (let pair = 0; pair < Number(values.pairs); pair++) {
      const without = await measure(object, load, offsets);
      sequence += 1;
      await layers.create(ID, { name: "bench", sequence, sizeBytes, state: "complete" });
      pairs.push({ without, after: await measure(object, load, offsets) });
      await layers.delete(ID, "bench");
      await deletionsEnded(layers);
    }
    const figures = {
      iopsWithout: Math.round(median(pairs.map(({ without }) => without.answered))),
      iopsAfter: Math.round(median(pairs.map(({ after }) => after.answered))),
      ratio: median(pairs.map(({ after, without }) => after.answered / without.answered)),
      ratioFlushed: median(pairs.map(({ after, without }) => after.flushed / without.flushed)),
    };
    console.log(JSON.stringify({ bench: "layers", ...load, ...figures }));
  }
  target.close();
  await stopOst(ost);
} finally {
  await scratch.clear();
}
