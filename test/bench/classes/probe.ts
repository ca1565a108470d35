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
import { pathToFileURL } from "node:url";
import { GCProfiler, getHeapStatistics, promiseHooks } from "node:v8";
import { isMainThread } from "node:worker_threads";

import type { Counts, Pass } from "./counts.ts";

/** The functions that turn the state of an object, or a change of it, into bytes or back. */
const CODECS: readonly (readonly [file: string, name: RegExp])[] = [
  ["core/grid/store/record.ts", /^(en|de)codeRecord$/],
  ["core/grid/store/replies.ts", /^encodeObjectResponse$/],
  ["core/grid/store/requests.ts", /^decodeBatchRequest$/],
  ["core/grid/store/runner-call.ts", /^(en|de)codeRunner(Call|Answer)$/],
];

const { BENCH_PROBES: folder = "", BENCH_SOURCES: sources = "" } = process.env;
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
async function hookWork(): Promise<() => Counts> {
  const overlay = pathToFileURL(join(sources, "workloads/core/grid/store/overlay.ts"));
  const { Overlay } = (await import(overlay.href)) as { Overlay: { prototype: object } };
  countCalls(Overlay.prototype, "apply", "records");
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
    const { promises, messages, records, syncs } = totals;
    const bytes = freedBytes + getHeapStatistics().used_heap_size;
    return { bytes, promises, messages, records, syncs };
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
    for (const script of result) totals.encodings += encodingsIn(script);
    return { encodings: totals.encodings };
  };
}

function encodingsIn({ url, functions }: Profiler.ScriptCoverage): number {
  const [, name] = CODECS.find(([file]) => url.endsWith(file)) ?? [];
  const codecs = functions.filter(({ functionName }) => name?.test(functionName));
  return codecs.reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0);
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
