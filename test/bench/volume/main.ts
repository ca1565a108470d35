// How fast a mounted volume is, beside what a pod would use without it: a file and a plain loop device
// on the same disk, in turns with volumes of one and of two copies. As root, with fio:
//   npm run bench -- volume [--seconds 2] [--rounds 5] [--data DIR]
// One JSON line per load: operations per second, medians of all rounds, and medians of the ratios
// within a round. Client, targets and load share the cores, so a ratio says what a volume costs on
// one machine, not what a network of them can do.
import type { ChildProcess } from "node:child_process";
import { execFile, spawn } from "node:child_process";
import { mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureHostPrograms } from "#hack/doors/host-packages.ts";

const SIZE_MIB = 128;
const SIZE_BYTES = SIZE_MIB << 20;
/** Ctrl-C ends the load, and what was started is cleared as ever. */
const interrupted = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => interrupted.abort());
const run = (program: string, args: readonly string[]) =>
  promisify(execFile)(program, args, { signal: interrupted.signal });

interface Load {
  readonly rw: "randread" | "randwrite";
  readonly bs: "4k" | "1m";
  readonly depth: number;
  /** Every write is durable before the next: what a database waits for. */
  readonly sync?: boolean;
}

const LOADS: readonly Load[] = [
  ...(["randread", "randwrite"] as const).flatMap((rw): readonly Load[] => [
    { rw, bs: "4k", depth: 1 },
    { rw, bs: "4k", depth: 32 },
    { rw, bs: "1m", depth: 1 },
    { rw, bs: "1m", depth: 4 },
  ]),
  { rw: "randwrite", bs: "4k", depth: 1, sync: true },
  { rw: "randwrite", bs: "4k", depth: 32, sync: true },
];

/** What is loaded, past the cache of this machine, which would hide what is behind it. */
interface Place {
  readonly name: "file" | "loop" | "oneCopy" | "twoCopies";
  readonly path: string;
}

/** Operations per second. */
async function measure({ path, name }: Place, load: Load, seconds: string): Promise<number> {
  const { rw, bs, depth, sync = false } = load;
  const { stdout } = await run("fio", [
    ...["--name=load", `--filename=${path}`, `--size=${SIZE_BYTES}`, "--output-format=json"],
    ...["--time_based", `--runtime=${seconds}`, "--thread", "--group_reporting"],
    ...["--ioengine=psync", `--numjobs=${depth}`, `--rw=${rw}`, `--bs=${bs}`, "--randseed=1"],
    ...["--direct=1", ...(sync ? ["--fdatasync=1"] : [])],
  ]);
  const { jobs } = JSON.parse(stdout) as {
    readonly jobs: readonly {
      readonly error: number;
      readonly read: { readonly iops: number };
      readonly write: { readonly iops: number };
    }[];
  };
  const [job] = jobs;
  if (job === undefined || job.error !== 0) throw new Error(`fio failed on ${name}: ${stdout}`);
  return job.read.iops + job.write.iops;
}

/** A volume in a process of its own, until `end`. */
async function startVolume(folder: string, copies: number) {
  const serve = join(import.meta.dirname, "serve.ts");
  const args = [serve, join(folder, `copies-${copies}`), String(copies), String(SIZE_BYTES)];
  // In a group of its own: the terminal interrupts this process only.
  const child: ChildProcess = spawn(process.execPath, args, {
    stdio: ["pipe", "pipe", "inherit"],
    detached: true,
  });
  const closed = new Promise((resolve) => child.once("close", resolve));
  const path = await new Promise<string>((resolve, reject) => {
    child.stdout?.once("data", (chunk: Buffer) => resolve(chunk.toString().trim()));
    child.once("exit", (code) => reject(new Error(`serve.ts ended with ${String(code)}`)));
  });
  const end = async (): Promise<void> => {
    child.stdin?.end();
    await closed;
  };
  return { path, end };
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
}

async function compare(places: readonly Place[], load: Load, rounds: number, seconds: string) {
  const all = new Map(places.map(({ name }) => [name, [] as number[]]));
  for (let round = 0; round < rounds; round += 1) {
    const order = round % 2 === 0 ? places : places.toReversed();
    for (const place of order) all.get(place.name)?.push(await measure(place, load, seconds));
  }
  const ratio = (a: Place["name"], b: Place["name"]): number => {
    const [over, under] = [all.get(a) ?? [], all.get(b) ?? []];
    return Number(median(over.map((value, at) => value / (under[at] ?? 0))).toPrecision(2));
  };
  const iops = Object.fromEntries(
    [...all].map(([name, values]) => [name, Math.round(median(values))]),
  );
  const ratios = {
    oneCopyToFile: ratio("oneCopy", "file"),
    oneCopyToLoop: ratio("oneCopy", "loop"),
    twoCopiesToLoop: ratio("twoCopies", "loop"),
    twoCopiesToOne: ratio("twoCopies", "oneCopy"),
  };
  console.log(JSON.stringify({ bench: "volume", ...load, iops, ratios }));
}

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "2" },
    rounds: { type: "string", default: "5" },
    data: { type: "string" },
  },
});
await ensureHostPrograms(hostRunner, console.error, [
  { program: "fio", package: "fio", purpose: "makes the load" },
]);
const folder = await mkdtemp(join(values.data ?? tmpdir(), "volume-bench-"));
const ends: (() => Promise<unknown>)[] = [];
try {
  const file = join(folder, "file");
  const backing = join(folder, "loop");
  for (const path of [file, backing]) {
    await writeFile(path, "");
    await truncate(path, SIZE_BYTES);
  }
  const loop = (await run("losetup", ["--find", "--show", backing])).stdout.trim();
  ends.push(() => promisify(execFile)("losetup", ["--detach", loop]));
  const places: Place[] = [
    { name: "file", path: file },
    { name: "loop", path: loop },
  ];
  for (const [name, copies] of [
    ["oneCopy", 1],
    ["twoCopies", 2],
  ] as const) {
    const { path, end } = await startVolume(folder, copies);
    ends.push(end);
    places.push({ name, path });
  }
  // Full of data: a hole is read and first written at another speed.
  for (const { name, path } of places) {
    console.error(`filling ${name}: ${path}`);
    const what = ["if=/dev/urandom", `of=${path}`, "bs=1M", `count=${SIZE_MIB}`];
    await run("dd", [...what, "conv=notrunc,fsync"]);
  }
  for (const load of LOADS) await compare(places, load, Number(values.rounds), values.seconds);
} finally {
  for (const end of ends.reverse()) await end();
  await rm(folder, { recursive: true, force: true });
}
