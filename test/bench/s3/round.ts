// One round against one store. It fails unless the store returns what it was given.
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { assert } from "#api/base/index.ts";
import { cpuSeconds } from "#test/bench/operator/proc.ts";
import { ensureCondaProgram } from "#test/support/conda.ts";

import { BUCKET, KEY, REGION, type Subject } from "./subject.ts";

const SMALL = { name: "16KiB", bytes: 16 << 10, count: 400 };
const LARGE = { name: "16MiB", bytes: 16 << 20, count: 4 };
/** s5cmd uploads these in two parts. The gateway caches their lists of chunks, but no bytes. */
const RANGED = { prefix: "ranged/", bytes: 64 << 20, count: 4, ranges: 3200 };
const WORKERS = 32;
const LISTINGS = 25;
const run = promisify(execFile);

/** The result of one operation in one round. */
export interface Sample {
  readonly operation: string;
  /** Objects or ranges that were written, read or listed. */
  readonly perSecond: number;
  readonly cpuSeconds: Readonly<Record<string, number>>;
}

/** Returns a function that gives the CPU time of each part since this call. */
function startCpuMeter(pids: Subject["pids"]): () => Sample["cpuSeconds"] {
  const cpuOf = (part: string): number =>
    (pids[part] ?? []).reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const before = Object.keys(pids).map((part) => [part, cpuOf(part)] as const);
  return () =>
    Object.fromEntries(before.map(([part, was]) => [part, Number((cpuOf(part) - was).toFixed(2))]));
}

async function s5cmd(
  { port, pids }: Subject,
  { operation, objects }: { readonly operation: string; readonly objects: number },
  args: readonly string[],
): Promise<Sample> {
  const program = await ensureCondaProgram("s5cmd", "s5cmd=2.3.0");
  const env = {
    AWS_ACCESS_KEY_ID: KEY.id,
    AWS_SECRET_ACCESS_KEY: KEY.secret,
    AWS_REGION: REGION,
    AWS_EC2_METADATA_DISABLED: "true",
  };
  const flags = ["--endpoint-url", `http://127.0.0.1:${port}`, "--numworkers", String(WORKERS)];
  const usedCpu = startCpuMeter(pids);
  const startedAtMs = performance.now();
  const { stdout } = await run(program, [...flags, ...args], { env, maxBuffer: 1 << 26 });
  const perSecond = (objects * 1000) / (performance.now() - startedAtMs);
  const lines = stdout.trim().split("\n").length;
  assert(lines === objects, `${operation} names ${lines} of ${objects} objects`);
  return { operation, perSecond, cpuSeconds: usedCpu() };
}

/** Gives every store the objects whose ranges each round reads. */
export async function putRanged(subjects: readonly Subject[], folder: string): Promise<void> {
  const { prefix, bytes, count: objects } = RANGED;
  const files = join(folder, prefix);
  mkdirSync(files);
  for (let at = 0; at < objects; at += 1) writeFileSync(`${files}${at}.bin`, randomBytes(bytes));
  const put = ["cp", `${files}*`, `s3://${BUCKET}/${prefix}`];
  for (const subject of subjects) await s5cmd(subject, { operation: "PUT", objects }, put);
}

async function getRanges({ port, pids }: Subject, folder: string): Promise<Sample> {
  const { prefix, ranges } = RANGED;
  const program = join(import.meta.dirname, "ranges.ts");
  const args = [program, port, prefix, join(folder, prefix), ranges, WORKERS].map(String);
  const env = { AWS_EC2_METADATA_DISABLED: "true" };
  const usedCpu = startCpuMeter(pids);
  const { stdout } = await run(process.execPath, args, { env });
  return { operation: "GET range 4KiB", perSecond: ranges / Number(stdout), cpuSeconds: usedCpu() };
}

/** Writes and reads new random objects, because Garage stores equal blocks once, and lists them. */
export async function runRound(subject: Subject, folder: string, round: number): Promise<Sample[]> {
  const samples: Sample[] = [];
  const placeOf = (name: string): string => `s3://${BUCKET}/${round}/${name}/`;
  for (const { name, bytes, count: objects } of [SMALL, LARGE]) {
    const [sent, received] = [join(folder, "sent"), join(folder, "received")];
    const files = Array.from({ length: objects }, (_, at) => `${at}.bin`);
    mkdirSync(sent);
    for (const file of files) writeFileSync(join(sent, file), randomBytes(bytes));
    const put = ["cp", `${sent}/*`, placeOf(name)];
    samples.push(await s5cmd(subject, { operation: `PUT ${name}`, objects }, put));
    const get = ["cp", `${placeOf(name)}*`, `${received}/`];
    samples.push(await s5cmd(subject, { operation: `GET ${name}`, objects }, get));
    for (const file of files) {
      const isSame = readFileSync(join(sent, file)).equals(readFileSync(join(received, file)));
      assert(isSame, `${file} is returned as it was written`);
    }
    for (const one of [sent, received]) rmSync(one, { recursive: true });
  }
  samples.push(await getRanges(subject, folder));
  const commands = join(folder, "commands");
  writeFileSync(commands, `ls ${placeOf(SMALL.name)}*\n`.repeat(LISTINGS));
  const listing = { operation: "LIST", objects: LISTINGS * SMALL.count };
  return [...samples, await s5cmd(subject, listing, ["run", commands])];
}
