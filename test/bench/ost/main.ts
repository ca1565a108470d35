// Measures the speed of one ost with one client, over loopback and with a warm page cache. Prints
// one JSON line per figure.
//   npm run bench -- ost [--seconds 3] [--spin 0] [--data DIR] [--beside HOST:PORT]
// 1 MiB at depth 32 must not fail. With --beside, another server of the published protocol that
// runs on these cores takes turns with ours, and the ratios are printed: medians of interleaved
// pairs, above 1 where ours is faster. An object is made there and released.
import { spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";

import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { OstClient, type RemoteObject } from "#workloads/rawstor/index.ts";

const OBJECT_BYTES = 256 << 20;
const id = "0190aaaa-bbbb-7ccc-8ddd-000000000001" as ObjectId;

interface Load {
  readonly operation: "read" | "write" | "write-sync";
  readonly blockBytes: number;
  readonly depth: number;
}

const loads: readonly Load[] = (["read", "write", "write-sync"] as const).flatMap((operation) => [
  { operation, blockBytes: 4096, depth: 1 },
  { operation, blockBytes: 4096, depth: 32 },
  { operation, blockBytes: 1 << 20, depth: 1 },
  { operation, blockBytes: 1 << 20, depth: 32 },
]);

/** The loads to compare, which are those that decide the choice of a target. */
const compared: readonly Load[] = (["read", "write"] as const).flatMap((operation) => [
  { operation, blockBytes: 4096, depth: 1 },
  { operation, blockBytes: 4096, depth: 32 },
  { operation, blockBytes: 1 << 20, depth: 1 },
  { operation, blockBytes: 1 << 20, depth: 4 },
]);
const PAIRS = 5;

/** Runs random aligned I/O at a fixed queue depth for the given time. */
async function run(object: RemoteObject, load: Load, seconds: number) {
  const { operation, blockBytes, depth } = load;
  const data = Buffer.alloc(blockBytes, 7);
  const latenciesMs: number[] = [];
  const startedAtMs = performance.now();
  const endAtMs = startedAtMs + seconds * 1000;
  let state = 12345;
  const worker = async (): Promise<void> => {
    for (;;) {
      const before = performance.now();
      if (before >= endAtMs) return;
      state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
      const offset = (state % (OBJECT_BYTES / blockBytes)) * blockBytes;
      if (operation === "read") await object.read(offset, blockBytes);
      else await object.write(offset, data, { sync: operation === "write-sync" });
      latenciesMs.push(performance.now() - before);
    }
  };
  await Promise.all(Array.from({ length: depth }, worker));
  const elapsedSeconds = (performance.now() - startedAtMs) / 1000;
  latenciesMs.sort((a, b) => a - b);
  const percentile = (share: number) =>
    Math.round((latenciesMs[Math.floor(latenciesMs.length * share)] ?? 0) * 1000);
  const iops = latenciesMs.length / elapsedSeconds;
  return {
    iops: Math.round(iops),
    megabytesPerSecond: Math.round((iops * blockBytes) / 1e6),
    p50Us: percentile(0.5),
    p99Us: percentile(0.99),
  };
}

async function startServer(dataDir: string, spin: string) {
  const main = join(import.meta.dirname, "..", "..", "..", "workloads", "ost", "main.ts");
  const flags = ["--format", "--listen", "127.0.0.1:0", "--spin-microseconds", spin];
  const child = spawn(process.execPath, [main, "--data", dataDir, ...flags], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const port = await new Promise<number>((resolve, reject) => {
    let text = "";
    child.stderr.on("data", (chunk: Buffer) => {
      text += chunk.toString();
      const match = /serving host=\S+ port=(\d+)/.exec(text);
      if (match !== null) resolve(Number(match[1]));
    });
    child.once("exit", () => {
      reject(new Error(text));
    });
  });
  return { child, port };
}

/** Creates a new object on a server and fills it with data. */
async function prepare(address: { readonly host: string; readonly port: number }) {
  const client = new OstClient({ address });
  await client.release(id);
  await client.allocate(id, OBJECT_BYTES);
  const object = await client.open(id);
  if (object === undefined) throw new Error("the object was just made");
  for (let at = 0; at < OBJECT_BYTES; at += 1 << 20)
    await object.write(at, Buffer.alloc(1 << 20, 1));
  await object.flush();
  return {
    object,
    close: async () => {
      object.close();
      await client.release(id);
      client.close();
    },
  };
}

async function compare(ours: RemoteObject, theirs: RemoteObject, seconds: number): Promise<void> {
  for (const load of compared) {
    const pairs: { readonly ours: number; readonly theirs: number; readonly ratio: number }[] = [];
    for (let pair = 0; pair < PAIRS; pair++) {
      const order = pair % 2 === 0 ? [ours, theirs] : [theirs, ours];
      const iops = new Map<RemoteObject, number>();
      for (const object of order) iops.set(object, (await run(object, load, seconds)).iops);
      const [a = 0, b = 0] = [iops.get(ours), iops.get(theirs)];
      pairs.push({ ours: a, theirs: b, ratio: a / b });
    }
    const median = pairs.sort((a, b) => a.ratio - b.ratio)[PAIRS >> 1];
    if (median === undefined) throw new Error("no pairs");
    const { ratio, ...iops } = median;
    console.log(
      JSON.stringify({ bench: "ost", ...load, ...iops, ratio: Number(ratio.toFixed(2)) }),
    );
  }
}

const { values } = parseArgs({
  options: {
    seconds: { type: "string" },
    spin: { type: "string", default: "0" },
    data: { type: "string" },
    beside: { type: "string" },
  },
});
const [, host = "", theirPort = ""] = /^(.+):(\d+)$/.exec(values.beside ?? "") ?? [];
if (values.beside !== undefined && host === "") {
  throw new Error(`--beside ${values.beside}: not HOST:PORT`);
}
const dataDir = values.data ?? (await mkdtemp(join(tmpdir(), "ost-bench-")));
const { child, port } = await startServer(dataDir, values.spin);
try {
  const ours = await prepare({ host: "127.0.0.1", port });
  if (values.beside === undefined) {
    for (const load of loads) {
      const figures = await run(ours.object, load, Number(values.seconds ?? 3));
      console.log(JSON.stringify({ bench: "ost", ...load, spin: Number(values.spin), ...figures }));
    }
  } else {
    const theirs = await prepare({ host, port: Number(theirPort) });
    await compare(ours.object, theirs.object, Number(values.seconds ?? 1));
    await theirs.close();
  }
  await ours.close();
} finally {
  const ended = new Promise((resolve) => child.once("close", resolve));
  child.kill("SIGTERM");
  await ended;
  if (values.data === undefined) await rm(dataDir, { recursive: true, force: true });
}
