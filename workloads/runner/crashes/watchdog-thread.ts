// The thread that keeps running while a class's code blocks the main thread. When the heartbeat
// stops or memory grows, it interrupts the main thread through the inspector, and watchdog.ts
// decides there. The thread decides only when the main thread cannot be interrupted in time.
import { once } from "node:events";
import { Worker } from "node:worker_threads";

import type { ProcessLimits } from "./process-limits.ts";

/** The message of the log line that says why a process ends. */
export const CRASH_MESSAGE = "the process ends";

/** Numbers that both threads see, each in an array of length 1. */
export interface SharedCells {
  /** The main thread counts its heartbeats. */
  readonly beats: Int32Array;
  /** The main thread says how long it may ignore an interrupt; -1 under a debugger. */
  readonly patienceMs: Int32Array;
  /** The watchdog thread stores the memory of the process at every check. */
  readonly usedKib: Uint32Array;
  /** The main thread sets 1 when it has answered its calls and waits to be killed. */
  readonly isOver: Int32Array;
}

interface ThreadData extends SharedCells, ProcessLimits {
  /** Takes a sample in the main thread. Its value has the log fields for a later kill. */
  readonly expression: string;
  readonly message: string;
}

const SAMPLE = "oaas.watchdog";

/** Creates cells that hold 0. */
export function newCells(): SharedCells {
  const cell = (): SharedArrayBuffer => new SharedArrayBuffer(4);
  return {
    beats: new Int32Array(cell()),
    patienceMs: new Int32Array(cell()),
    usedKib: new Uint32Array(cell()),
    isOver: new Int32Array(cell()),
  };
}

/** Starts the thread, and resolves after its first check. `sample` runs in each interrupt. */
export async function startThread(
  cells: SharedCells,
  limit: ProcessLimits,
  sample: () => object | undefined,
): Promise<void> {
  Object.defineProperty(globalThis, Symbol.for(SAMPLE), { value: sample });
  // The name keeps this frame from being taken for the author's code.
  const expression = `globalThis[Symbol.for("${SAMPLE}")]()\n//# sourceURL=node:watchdog`;
  const workerData: ThreadData = { ...cells, ...limit, expression, message: CRASH_MESSAGE };
  const worker = new Worker(`(${String(watch)})(require("node:worker_threads").workerData)`, {
    eval: true,
    workerData,
    // The thread must not load the modules that the user preloads.
    env: {},
    execArgv: [],
    resourceLimits: { maxYoungGenerationSizeMb: 1 },
  });
  await once(worker, "message");
  worker.unref();
}

/**
 * The program of the thread.
 * @NOTE It runs from its source text, so that no bundle needs another entry point. It can therefore
 * use nothing else from this file.
 */
function watch(data: ThreadData): void {
  const { existsSync, readFileSync, writeSync } = process.getBuiltinModule("node:fs");
  const { Session } = process.getBuiltinModule("node:inspector");
  const { beats, patienceMs, usedKib, isOver, endBytes, killBytes, expression, message } = data;
  const [CHECK_MS, STALL_MS, STATUS] = [100, 400, "/proc/self/status"];
  /** The fastest growth that the checks keep up with. */
  const BYTES_PER_MS = 3_000_000;
  const stepBytes = Math.min(endBytes / 32, 64_000_000);
  const hasStatus = existsSync(STATUS);
  let [beat, stalledMs, unansweredMs, sampledBytes, isSampling] = [0, 0, 0, Infinity, false];
  let named: object | undefined;

  const usedBytes = (): number => {
    const kib = hasStatus && /^RssAnon:\s*(\d+)/m.exec(readFileSync(STATUS, "latin1"))?.[1];
    return typeof kib === "string" ? Number(kib) * 1024 : process.memoryUsage.rss();
  };
  const kill = (cause: string): void => {
    const head = { level: "error", time: new Date().toISOString(), service: "class", cause };
    try {
      if (isOver[0] === 0) writeSync(2, `${JSON.stringify({ ...head, ...named, message })}\n`);
    } finally {
      process.kill(process.pid, "SIGKILL");
    }
  };
  const sample = (): void => {
    isSampling = true;
    // A session that stays connected would make Node wait for it at the exit.
    const session = new Session();
    session.connectToMainThread();
    session.post("Runtime.evaluate", { expression, returnByValue: true }, (error, answer) => {
      named = error === null ? (answer.result.value as object | undefined) : undefined;
      setImmediate(() => session.disconnect());
      isSampling = false;
    });
  };
  const check = (waitedMs: number): void => {
    const [bytes, limitMs] = [usedBytes(), Atomics.load(patienceMs, 0)];
    Atomics.store(usedKib, 0, bytes / 1024);
    // The planned waits are summed, so that a suspended machine does not count as a block.
    stalledMs = beat === Atomics.load(beats, 0) && limitMs >= 0 ? stalledMs + waitedMs : 0;
    if (beat !== Atomics.load(beats, 0)) named = undefined;
    beat = Atomics.load(beats, 0);
    if (Atomics.load(isOver, 0) === 1 || bytes >= killBytes) kill("memory");
    unansweredMs = isSampling && stalledMs > 0 ? unansweredMs + waitedMs : 0;
    if (limitMs > 0 && unansweredMs > limitMs) kill("blocked");
    sampledBytes = Math.min(sampledBytes, bytes);
    const hasGrown = bytes >= Math.min(sampledBytes + stepBytes, endBytes);
    if (!isSampling && (hasGrown || stalledMs >= STALL_MS)) {
      sampledBytes = bytes;
      sample();
    }
    const safeMs = Math.max(2, (killBytes - bytes) / BYTES_PER_MS);
    const waitMs = Math.ceil(Math.min(hasGrown ? 10 : CHECK_MS, safeMs));
    setTimeout(check, waitMs, waitMs);
  };
  check(0);
  process.getBuiltinModule("node:worker_threads").parentPort?.postMessage("started");
}
