// Compares the S3 gateway with Garage, both with three copies and syncs. Linux only.
//   npm run bench -- s3 [--rounds 3]
// The stores take turns, after one round that warms them up. It prints a JSON line for each
// operation: the median rates, the ratio of each round, and the servers' CPU seconds per round.
import { mkdtempSync, rmSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { removeBundles } from "#test/bench/odgm/subject.ts";

import { startGarage } from "./garage.ts";
import { startOurs } from "./ours.ts";
import { putRanged, runRound, type Sample } from "./round.ts";
import type { Defer } from "./subject.ts";

const NAMES = ["ours", "garage"] as const;

function median(values: readonly number[]): number {
  return Number(values.toSorted((a, b) => a - b)[values.length >> 1]?.toFixed(2));
}

function summarize(samples: readonly Sample[]): object {
  const cpu = Object.keys(samples[0]?.cpuSeconds ?? {}).map(
    (part) => [part, median(samples.map(({ cpuSeconds }) => cpuSeconds[part] ?? 0))] as const,
  );
  const perSecond = median(samples.map((sample) => sample.perSecond));
  return { perSecond, cpuSeconds: Object.fromEntries(cpu) };
}

function report(samples: Readonly<Record<(typeof NAMES)[number], readonly Sample[]>>): void {
  for (const operation of new Set(samples.ours.map((sample) => sample.operation))) {
    const isOf = (sample: Sample): boolean => sample.operation === operation;
    const [ours, garage] = [samples.ours.filter(isOf), samples.garage.filter(isOf)];
    const ratios = ours.map(({ perSecond }, at) =>
      Number((perSecond / (garage[at]?.perSecond ?? NaN)).toFixed(2)),
    );
    const figures = { ours: summarize(ours), garage: summarize(garage) };
    console.log(JSON.stringify({ operation, ratio: median(ratios), ratios, ...figures }));
  }
}

const { values } = parseArgs({ options: { rounds: { type: "string", default: "3" } } });
const rounds = Number(values.rounds);
if (!Number.isSafeInteger(rounds) || rounds < 1) {
  throw new Error(`--rounds must be a positive integer, not "${values.rounds}"`);
}
const folder = mkdtempSync(join(tmpdir(), "bench-s3-"));
const steps: Parameters<Defer>[0][] = [];
const defer: Defer = (step) => void steps.unshift(step);
try {
  const subjects = {
    garage: await startGarage(folder, defer),
    ours: await startOurs(folder, defer),
  };
  await putRanged(Object.values(subjects), folder);
  const samples = { ours: [] as Sample[], garage: [] as Sample[] };
  for (let round = 0; round <= rounds; round += 1) {
    for (const name of round % 2 === 0 ? NAMES : NAMES.toReversed()) {
      const measured = await runRound(subjects[name], folder, round);
      const rates = measured.map(({ perSecond }) => perSecond.toFixed(1)).join(" ");
      console.error(`round ${round}, ${name}: ${rates}; load ${loadavg()[0]?.toFixed(1) ?? ""}`);
      // Round 0 warms up.
      samples[name].push(...(round > 0 ? measured : []));
    }
  }
  report(samples);
} finally {
  for (const step of steps) await step();
  rmSync(folder, { recursive: true });
  removeBundles();
}
