// Measures the time, CPU, memory and disk that the members of an index use during a phase.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { loadavg } from "node:os";
import { join } from "node:path";

import { cpuSeconds } from "#test/bench/operator/proc.ts";
import type { IndexBed } from "#test/conformance/s3/index-bed.ts";

const SAMPLE_MS = 500;

const tenths = (value: number): number => Math.round(value * 10) / 10;

/** The space that the files below a folder occupy. */
export function diskMiB(folder: string): number {
  const blocks = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.blocks ?? 0)
    .reduce((sum, count) => sum + count, 0);
  return Math.round(blocks / 2048);
}

async function termOf(bed: IndexBed): Promise<number> {
  const shards = await Promise.all(bed.grid.pods.map(({ ordinal }) => bed.shardOf(ordinal)));
  return Math.max(...shards.map((shard) => Number(shard?.raft?.term ?? 0)));
}

/** Runs a phase, and prints its figures with the peaks of each member as one JSON line. */
export async function measure<Figures extends object>(
  bed: IndexBed,
  phase: string,
  run: () => Promise<Figures>,
): Promise<Figures> {
  const peaks = { anonymousMiB: [0, 0, 0], residentMiB: [0, 0, 0], diskMiB: [0, 0, 0] };
  const cpuByPid = new Map<number, number>();
  const sample = (): void => {
    for (const { ordinal, odgm, dataDir } of bed.grid.pods) {
      const { pid, exitCode, signalCode } = odgm.child;
      if (pid === undefined || exitCode !== null || signalCode !== null) continue;
      const status = readFileSync(`/proc/${pid}/status`, "utf8");
      const mebibytes = (field: string): number =>
        Math.round(Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1] ?? 0) / 1024);
      const raise = (list: number[], value: number): void => {
        list[ordinal] = Math.max(list[ordinal] ?? 0, value);
      };
      raise(peaks.anonymousMiB, mebibytes("RssAnon"));
      raise(peaks.residentMiB, mebibytes("VmRSS"));
      raise(peaks.diskMiB, diskMiB(dataDir));
      cpuByPid.set(pid, cpuSeconds(pid));
    }
  };
  const membersCpu = (): number => {
    sample();
    return [...cpuByPid.values()].reduce((sum, seconds) => sum + seconds, 0);
  };
  const firstTerm = await termOf(bed);
  const start = { members: membersCpu(), client: cpuSeconds(process.pid), ms: performance.now() };
  const timer = setInterval(sample, SAMPLE_MS);
  const figures = await run().finally(() => clearInterval(timer));
  const cost = {
    seconds: tenths((performance.now() - start.ms) / 1000),
    membersCpuSeconds: tenths(membersCpu() - start.members),
    clientCpuSeconds: tenths(cpuSeconds(process.pid) - start.client),
    elections: (await termOf(bed)) - firstTerm,
    load: tenths(loadavg()[0] ?? 0),
  };
  console.log(JSON.stringify({ phase, ...figures, ...cost, ...peaks }));
  return figures;
}
