// Preloaded into each of our processes, where it counts work when counts.ts asks for it. Until then
// it only counts syncs, so it does not slow the timed rounds. The hooks are never removed, because
// V8 does not return to its former speed after them.
import fs from "node:fs";
import type { Profiler } from "node:inspector";
import { Session } from "node:inspector/promises";
import { syncBuiltinESMExports } from "node:module";
import { createServer, Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { GCProfiler, getHeapStatistics, promiseHooks } from "node:v8";
import { isMainThread } from "node:worker_threads";

import type { Counts, Pass } from "./counts.ts";

/**
 * The functions whose calls are counted. An encoding turns the state of an object, or a change of
 * it, into bytes or back. The bundler may append a number to a name.
 */
const COUNTED: readonly (readonly [file: string, name: RegExp, "encodings" | "records"])[] = [
  ["core/grid/store/record.ts", /^(en|de)codeRecord\d*$/, "encodings"],
  ["core/grid/store/replies.ts", /^encodeObjectResponse\d*$/, "encodings"],
  ["core/grid/store/requests.ts", /^decodeBatchRequest\d*$/, "encodings"],
  ["core/grid/store/runner-call.ts", /^(en|de)codeRunner(Call|Answer)\d*$/, "encodings"],
  ["core/grid/store/overlay.ts", /^apply$/, "records"],
];

const { BENCH_PROBES: folder = "" } = process.env;
const totals = { bytes: 0, promises: 0, encodings: 0, messages: 0, records: 0, syncs: 0 };

/** Makes each call of a method add one to a total. */
function countCalls(owner: object, method: string, total: keyof typeof totals): void {
  const original: unknown = Reflect.get(owner, method);
  if (typeof original !== "function") throw new Error(`there is no ${method} to count`);
  Reflect.set(owner, method, function (this: unknown, ...args: unknown[]): unknown {
    totals[total] += 1;
    return Reflect.apply(original, this, args);
  });
}

/** These hooks leave the optimizing compiler on, so batches keep about their usual size. */
function hookWork(): () => Counts {
  for (const method of ["_write", "_writev"]) countCalls(Socket.prototype, method, "messages");
  promiseHooks.onInit(() => (totals.promises += 1));
  let collections = new GCProfiler();
  let freedBytes = 0;
  collections.start();
  return () => {
    for (const { beforeGC, afterGC } of collections.stop().statistics) {
      freedBytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
    }
    collections = new GCProfiler();
    collections.start();
    const { promises, messages, syncs } = totals;
    const bytes = freedBytes + getHeapStatistics().used_heap_size;
    return { bytes, promises, messages, syncs };
  };
}

/** A function of a module cannot be replaced, so V8's coverage counts the calls. */
async function hookEncodings(): Promise<() => Promise<Counts>> {
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.startPreciseCoverage", { callCount: true });
  return async () => {
    const { result } = await session.post("Profiler.takePreciseCoverage");
    for (const script of result) countIn(script);
    return { encodings: totals.encodings, records: totals.records };
  };
}

function countIn({ url, functions }: Profiler.ScriptCoverage): void {
  for (const { functionName, ranges } of functions) {
    const { startOffset = 0, count = 0 } = ranges[0] ?? {};
    for (const [file, name, total] of COUNTED) {
      if (name.test(functionName) && sourceAt(url, startOffset).endsWith(file))
        totals[total] += count;
    }
  }
}

/** The file from which a place of a script comes. In a bundle, a comment names each file. */
function sourceAt(url: string, offset: number): string {
  if (!url.endsWith(".mjs")) return url;
  const bundled = fs.readFileSync(new URL(url), "utf8");
  const start = bundled.lastIndexOf("\n// ", offset) + 1;
  return bundled.slice(start, bundled.indexOf("\n", start));
}

/** Answers the name of a pass with the totals of that pass. The first request sets its hooks. */
function listen(): void {
  for (const method of ["fdatasync", "fdatasyncSync"]) countCalls(fs, method, "syncs");
  syncBuiltinESMExports();
  const hooks = { work: hookWork, encodings: hookEncodings };
  const readers: Partial<Record<Pass, () => Counts | Promise<Counts>>> = {};
  const answer = async (socket: Socket): Promise<void> => {
    const pass = (await text(socket.iterator({ destroyOnReturn: false }))) as Pass;
    const read = (readers[pass] ??= await hooks[pass]());
    socket.end(JSON.stringify(await read()));
  };
  const server = createServer({ allowHalfOpen: true }, (socket) => void answer(socket));
  server.listen(join(folder, `${process.pid}`)).unref();
}

if (isMainThread) listen();
