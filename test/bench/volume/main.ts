// How fast mounted volumes are, in turns with a file, a plain loop device and a mirror by QEMU on
// the same disk. As root, with fio:
//   npm run bench -- volume [--seconds 2] [--rounds 5] [--warm-up 3] [--data DIR]
//     [--only qemu,twoCopies]
// Each load first runs unmeasured on every device, so that code is compiled and caches are warm.
// One JSON line per load: operations per second, medians of all rounds, and medians of the ratios
// within a round. Client, targets and load share the cores, so a ratio says what a volume costs on
// one machine, not what a network of them can do.
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";

import { QEMU_PROGRAMS, startQemuMirror, type Defer } from "./qemu.ts";

const SIZE_MIB = 128;
const SIZE_BYTES = SIZE_MIB << 20;
/** Ctrl-C ends the load, and the usual cleanup still runs. */
const interrupted = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => interrupted.abort());
const run = (program: string, args: readonly string[]) =>
  promisify(execFile)(program, args, { signal: interrupted.signal });

interface Load {
  readonly rw: "randread" | "randwrite";
  readonly bs: "4k" | "1m";
  readonly depth: number;
  /** Whether every write is durable before the next one begins, as a database requires. */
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

/**
 * A target of the load. The load bypasses this machine's cache, which would hide the target's
 * speed.
 */
interface Place {
  readonly name: PlaceName;
  readonly path: string;
}

/** For each kind of device, a function that creates it in a folder and returns its path. */
const PLACES = {
  file: (folder) => sparseFile(join(folder, "file")),
  loop: startLoop,
  qemu: (folder, defer) => startQemuMirror(folder, SIZE_BYTES, defer),
  oneCopy: (folder, defer) => startVolume(join(folder, "one"), ["1"], defer),
  twoCopies: (folder, defer) => startVolume(join(folder, "two"), ["2"], defer),
  encrypted: (folder, defer) => startVolume(join(folder, "xts"), ["2", "bench passphrase"], defer),
} satisfies Record<string, (folder: string, defer: Defer) => Promise<string>>;
type PlaceName = keyof typeof PLACES;

const RATIOS: Readonly<Record<string, readonly [PlaceName, PlaceName]>> = {
  oneCopyToFile: ["oneCopy", "file"],
  oneCopyToLoop: ["oneCopy", "loop"],
  twoCopiesToLoop: ["twoCopies", "loop"],
  twoCopiesToOne: ["twoCopies", "oneCopy"],
  twoCopiesToQemu: ["twoCopies", "qemu"],
  encryptedToPlain: ["encrypted", "twoCopies"],
};

/** Operations per second. */
async function measure({ path, name }: Place, load: Load, seconds: string): Promise<number> {
  const { rw, bs, depth, sync = false } = load;
  // Writes that an earlier device left in the page cache must not be written back during this run.
  await run("sync", ["--file-system", folder]);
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

async function sparseFile(path: string): Promise<string> {
  await writeFile(path, "");
  await truncate(path, SIZE_BYTES);
  return path;
}

async function startLoop(folder: string, defer: Defer): Promise<string> {
  const backing = await sparseFile(join(folder, "loop"));
  const loop = (await run("losetup", ["--find", "--show", backing])).stdout.trim();
  defer(() => promisify(execFile)("losetup", ["--detach", loop]));
  return loop;
}

/** A volume in a process of its own. `kind` are the last arguments of serve.ts. */
async function startVolume(folder: string, kind: readonly string[], defer: Defer): Promise<string> {
  const args = [join(import.meta.dirname, "serve.ts"), folder, String(SIZE_BYTES), ...kind];
  // Use a separate process group, so that the terminal interrupts only this process.
  const child: ChildProcess = spawn(process.execPath, args, {
    stdio: ["pipe", "pipe", "inherit"],
    detached: true,
  });
  const closed = new Promise((resolve) => child.once("close", resolve));
  defer(() => {
    child.stdin?.end();
    return closed;
  });
  return await new Promise<string>((resolve, reject) => {
    child.stdout?.once("data", (chunk: Buffer) => resolve(chunk.toString().trim()));
    child.once("exit", (code) => reject(new Error(`serve.ts ended with ${String(code)}`)));
  });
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
  const ratio = (a: PlaceName, b: PlaceName): number => {
    const [over, under] = [all.get(a) ?? [], all.get(b) ?? []];
    return Number(median(over.map((value, at) => value / (under[at] ?? 0))).toPrecision(2));
  };
  const iops = Object.fromEntries(
    [...all].map(([name, values]) => [name, Math.round(median(values))]),
  );
  const ratios = Object.fromEntries(
    Object.entries(RATIOS)
      .filter(([, [a, b]]) => all.has(a) && all.has(b))
      .map(([name, [a, b]]) => [name, ratio(a, b)]),
  );
  console.log(JSON.stringify({ bench: "volume", ...load, iops, ratios }));
}

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "2" },
    rounds: { type: "string", default: "5" },
    "warm-up": { type: "string", default: "3" },
    data: { type: "string" },
    only: { type: "string", default: Object.keys(PLACES).join() },
  },
});
const names = values.only.split(",").map((name) => {
  if (name in PLACES) return name as PlaceName;
  throw new Error(`--only: ${name} is not one of ${Object.keys(PLACES).join(", ")}`);
});
await ensureHostPrograms(hostRunner, console.error, [
  { program: "fio", package: "fio", purpose: "makes the load" },
  ...(names.includes("qemu") ? QEMU_PROGRAMS : []),
]);
const folder = await mkdtemp(join(values.data ?? tmpdir(), "volume-bench-"));
const ends: (() => Promise<unknown>)[] = [];
try {
  const places: Place[] = [];
  for (const name of names) {
    places.push({ name, path: await PLACES[name](folder, (end) => ends.push(end)) });
  }
  // Fill the devices first, because holes are read and first written at a different speed.
  for (const { name, path } of places) {
    console.error(`filling ${name}: ${path}`);
    const what = ["if=/dev/urandom", `of=${path}`, "bs=1M", `count=${SIZE_MIB}`];
    await run("dd", [...what, "conv=notrunc,fsync"]);
  }
  const toWarmUp = Number(values["warm-up"]) > 0 ? places : [];
  for (const load of LOADS) {
    for (const place of toWarmUp) await measure(place, load, values["warm-up"]);
    await compare(places, load, Number(values.rounds), values.seconds);
  }
} finally {
  for (const end of ends.reverse()) await end();
  await rm(folder, { recursive: true, force: true });
}
