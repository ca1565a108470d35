// Random writes on the large volume and on a small one, in turns.
import type { WriteBlock } from "./ledger.ts";
import { burst } from "./load.ts";
import type { Result, Settings } from "./phase.ts";
import { Subject, writerOf } from "./subject.ts";
import { verify } from "./verify.ts";

const SMALL_BYTES = 512 * 2 ** 20;
const AIM_RATIO = 0.5;
const ROUNDS = 3;
/** The warm-up load. The counts of writes limit the disk space that a run takes. */
const WARM_UP = { depth: 32, count: 16_000, forMs: 5_000 };
const LOADS = [
  { depth: 32, count: 6_000, forMs: 2_000 },
  { depth: 1, count: 2_000, forMs: 2_000 },
] as const;

interface Side {
  readonly subject: Subject;
  readonly write: WriteBlock;
}

/** One result for each depth, on the sparse volume and with holes as slow as data. */
export async function writes(settings: Settings): Promise<readonly Result[]> {
  const [small, large] = await Promise.all([sideOf(SMALL_BYTES), sideOf(settings.sizeBytes)]);
  const rows = [];
  for (const { subject, write } of [small, large]) {
    await subject.slowDown("sparse");
    await burst(subject, write, WARM_UP);
  }
  for (const fill of ["sparse", "full"] as const) {
    for (const { subject } of [small, large]) await subject.slowDown(fill);
    for (const load of LOADS) rows.push({ fill, ...(await compare(small, large, load)) });
  }
  const { states, isWhole } = large.subject;
  const counts = await large.subject.diskCounts();
  const [ofSmall, ofLarge] = [await verify(small.subject), await verify(large.subject)];
  return rows.map((row) => ({
    aim: `at least ${String(AIM_RATIO)} of the rate on a small volume`,
    isMet: isWhole && row.ratio >= AIM_RATIO,
    figures: { ...row, states, ...counts },
    verifiedReplicas: Math.min(ofSmall.verifiedReplicas, ofLarge.verifiedReplicas),
    verifiedBlocks: ofSmall.verifiedBlocks + ofLarge.verifiedBlocks,
    lostBlocks: ofSmall.lostBlocks + ofLarge.lostBlocks,
  }));
}

async function sideOf(sizeBytes: number): Promise<Side> {
  const subject = await Subject.start(sizeBytes, 2);
  return { subject, write: writerOf(await subject.open()) };
}

async function compare(small: Side, large: Side, load: (typeof LOADS)[number]) {
  const rounds = [];
  for (let round = 0; round < ROUNDS; round++) {
    const onSmall = await burst(small.subject, small.write, load);
    rounds.push({ onSmall, onLarge: await burst(large.subject, large.write, load) });
  }
  return {
    depth: load.depth,
    ratio: Math.floor(1000 * median(rounds.map((one) => one.onLarge / one.onSmall))) / 1000,
    smallWritesPerSecond: Math.round(median(rounds.map((one) => one.onSmall))),
    largeWritesPerSecond: Math.round(median(rounds.map((one) => one.onLarge))),
  };
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}
