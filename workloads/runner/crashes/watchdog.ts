// Ends a process whose code blocks, exits or exhausts memory, and tells each caller whether its
// call was the cause. JavaScript cannot stop one function safely, so the whole process is replaced.
//
// A sample interrupts arbitrary code, even Node's own. Unless that code will never continue, it
// therefore does no I/O and runs no regular expression, which reading the text of a stack would.
// Source: docs/design/calls.md.
import { url as debuggerUrl } from "node:inspector";
import { getCallSites } from "node:util";
import { getHeapStatistics } from "node:v8";

import { Crash_Cause } from "#api/gen/oaas-stream_pb.ts";
import { DEFAULT_FUNCTION_TIMEOUT_MS } from "#api/oaas/v1alpha1/function-spec.funcs.ts";
import { SUSPECT_HEADER } from "#api/workload/oaas/calls/suspects.ts";
import type { GrpcServer } from "#workloads/platform/grpc/index.ts";
import { heldUpMsOf } from "#workloads/sdk/classes/host/call-timer.ts";
import { sourceOf } from "#workloads/sdk/classes/host/failure.ts";
import { stepDueAtMs } from "#workloads/sdk/classes/host/steps/bodies.ts";
import { notNow } from "#workloads/sdk/errors.ts";
import type { CallWatcher } from "#workloads/sdk/serve.ts";

import { classLogger } from "../unhandled.ts";
import { Culprits, STRAY_MS, type Verdict } from "./culprits.ts";
import type { ProcessLimits } from "./process-limits.ts";
import { fieldsOf, origins, type Origin } from "./origin.ts";
import { CRASH_MESSAGE, newCells, startThread, type SharedCells } from "./watchdog-thread.ts";

const BEAT_MS = 200;
/** Closing a socket with unread calls resets it, so the callers first get this long to read. */
const LINGER_MS = 100;
/** A deadline ends the process only if it has left the method this share of its timeout. */
const FAIR_SHARE = 3 / 4;
/** Enough to reach the author's frame from deep inside a library. */
const FRAMES_MAX = 100;
/** A call keeps the stacks of this many samples, because some have no frame of the author's. */
const STACKS_MAX = 16;
/** The frames of an interrupt itself: its expression, its callback, `sample` and `isIdle`. */
const OWN_FRAMES = 4;

const CAUSES = {
  blocked: { cause: Crash_Cause.BLOCKED, deed: "has blocked its process beyond its time limit" },
  exited: { cause: Crash_Cause.EXITED, deed: "has called process.exit" },
  memory: { cause: Crash_Cause.MEMORY, deed: "has exhausted the memory of its process" },
} as const;

/** Starts the watchdog of this process. Call it once. `onFirstCall` runs before that call does. */
export async function startWatchdog(
  limit: ProcessLimits,
  onFirstCall: () => void,
): Promise<CallWatcher> {
  const cells = newCells();
  let watchdog: Watchdog | undefined = undefined;
  await startThread(cells, limit, () => watchdog?.sample());
  watchdog = new Watchdog(cells, limit, onFirstCall);
  return watchdog;
}

class Watchdog implements CallWatcher {
  readonly #log = classLogger();
  readonly #cells: SharedCells;
  readonly #culprits: Culprits<Origin>;
  /** Cleared by the first call. */
  #onFirstCall: (() => void) | undefined;
  /** Set by `serving`. */
  #server: GrpcServer | undefined;
  /** Set by `#answer`, and never reset. */
  #isEnding = false;
  /** The time of the last heartbeat, and the time up to which `#creditStall` has counted. */
  #beatAtMs = Number.POSITIVE_INFINITY;
  #creditedAtMs = 0;

  constructor(
    cells: SharedCells,
    { endBytes, blockedMsMax }: ProcessLimits,
    onFirstCall: () => void,
  ) {
    this.#cells = cells;
    this.#onFirstCall = onFirstCall;
    this.#culprits = new Culprits(this.#usedBytes, endBytes, blockedMsMax);
  }

  serving(server: GrpcServer): void {
    this.#server = server;
    this.#beat();
    setInterval(() => this.#beat(), BEAT_MS).unref();
    process.on("exit", () => {
      const [culprit, line] = [origins.getStore(), sourceOf([currentStack()])];
      // Otherwise the platform itself exits, after a signal.
      if ((culprit ?? line) !== undefined) this.#answer({ cause: "exited", culprit }, line);
    });
  }

  readonly run: CallWatcher["run"] = (call, context, handle) => {
    this.#onFirstCall?.();
    this.#onFirstCall = undefined;
    const origin: Origin = {
      function: call.function,
      object: call.object,
      open: { call, context },
      stacks: [],
      startBytes: this.#usedBytes,
      grownBytes: 0,
    };
    // If no sample catches the call before the process ends, no other line will name it.
    if (context.header(SUSPECT_HEADER) !== undefined) {
      this.#log.warn("a suspect of an earlier crash runs", fieldsOf(origin));
    }
    const { patienceMs } = this.#cells;
    const knownMs = patienceMs[0] ?? 0;
    if (knownMs >= 0 && call.remainingMs > knownMs) patienceMs[0] = bounded(call.remainingMs);
    this.#culprits.open.add(origin);
    const close = (): void => {
      origin.open = undefined;
      this.#culprits.open.delete(origin);
    };
    const answer = origins.run(origin, handle);
    answer.then(close, close);
    return answer;
  };

  /** Runs inside an interrupt. Returns the log fields of the running call, if that is notable. */
  sample(): object | undefined {
    if (this.#isEnding) return undefined;
    const running = origins.getStore();
    this.#creditStall(running);
    const heap = getHeapStatistics();
    const verdict = this.#culprits.judge({
      nowMs: performance.now(),
      beat: Atomics.load(this.#cells.beats, 0),
      usedBytes: this.#usedBytes,
      heapShare: heap.used_heap_size / heap.heap_size_limit,
      running,
      dueAtMs: running?.open && dueAtMsOf(running.open),
    });
    const isNotable = running !== undefined && this.#culprits.isNotable(running);
    if (isNotable) running.stacks = [currentStack(), ...running.stacks].slice(0, STACKS_MAX);
    if (verdict?.cause === "blocked") {
      if (debuggerUrl() === undefined)
        this.#end(verdict, [currentStack(), ...(running?.stacks ?? [])]);
    } else if (verdict !== undefined) {
      // Outside a call, the interrupted code may be the server's, halfway through a frame.
      if (running !== undefined || isIdle()) this.#end(verdict, verdict.culprit?.stacks ?? []);
    }
    return isNotable ? fieldsOf(running) : undefined;
  }

  get #usedBytes(): number {
    return (this.#cells.usedKib[0] ?? 0) * 1024;
  }

  /** Tells the other open calls how long the running code has kept them from running. */
  #creditStall(running: Origin | undefined): void {
    const nowMs = performance.now();
    if (nowMs - this.#beatAtMs < 2 * BEAT_MS) return;
    const stalledMs = nowMs - Math.max(this.#beatAtMs, this.#creditedAtMs);
    this.#creditedAtMs = nowMs;
    for (const { open } of this.#culprits.open) {
      if (open === undefined || open === running?.open) continue;
      open.call.heldUpMs = (open.call.heldUpMs ?? 0) + stalledMs;
    }
  }

  #beat(): void {
    this.#beatAtMs = performance.now();
    let longestMs = STRAY_MS;
    for (const { open } of this.#culprits.open) {
      longestMs = Math.max(longestMs, open?.call.remainingMs ?? 0);
    }
    // A breakpoint looks like a block.
    this.#cells.patienceMs[0] = debuggerUrl() === undefined ? bounded(longestMs) : -1;
    Atomics.add(this.#cells.beats, 0, 1);
  }

  /** Never returns. The other thread kills the process, because an exit would run more code. */
  #end(verdict: Verdict<Origin>, stacks: readonly Error[]): void {
    try {
      this.#answer(verdict, sourceOf(stacks));
    } finally {
      Atomics.store(this.#cells.isOver, 0, 1);
      Atomics.wait(this.#cells.isOver, 0, 1);
    }
  }

  #answer({ cause: name, culprit }: Verdict<Origin>, line: string | undefined): void {
    this.#isEnding = true;
    const { cause, deed } = CAUSES[name];
    if (culprit?.open !== undefined) {
      const object = culprit.object === undefined ? "" : ` of ${JSON.stringify(culprit.object)}`;
      const place = line === undefined ? "" : `, at ${line}`;
      const text = `${culprit.function}${object} ${deed}${place}`;
      const crash = { cause, isCulprit: true, line: line ?? "" };
      culprit.open.context.fail(notNow(text, { details: { crash } }));
    }
    // Other callers learn nothing about the culprit, which may be another customer's call.
    const subject = culprit === undefined ? "code of this class" : "another call";
    const text = `the call was interrupted, because ${subject} ${deed}`;
    // A caller takes the causes other than memory as proof of innocence, so they need a culprit.
    const isCleared = culprit !== undefined;
    const crash = isCleared || name === "memory" ? { cause, isCleared } : {};
    this.#server?.abandon(notNow(text, { details: { crash } }));
    this.#log.error(CRASH_MESSAGE, { cause: name, ...fieldsOf(culprit), line });
    Atomics.wait(this.#cells.isOver, 0, 0, LINGER_MS);
  }
}

/**
 * The end of the time limit of the running step, or else of the method. An impatient caller must
 * not end the process, so the method then gets its whole timeout, although no answer will be read.
 */
function dueAtMsOf({ call, context }: NonNullable<Origin["open"]>): number {
  const { dueAtMs = context.deadlineAtMs, ownMs = DEFAULT_FUNCTION_TIMEOUT_MS } =
    call.timeLimit ?? {};
  const givenMs = call.remainingMs - heldUpMsOf(call);
  const lackingMs = givenMs < ownMs * FAIR_SHARE ? ownMs - givenMs : 0;
  return Math.min(dueAtMs + lackingMs, stepDueAtMs());
}

/** Fits a duration into a shared cell. */
function bounded(durationMs: number): number {
  return Math.min(durationMs, 2 ** 31 - 1);
}

/** Records the current stack. V8 makes its text only when that is read. */
function currentStack(): Error {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = FRAMES_MAX;
  const site = new Error("the current stack");
  Error.stackTraceLimit = stackTraceLimit;
  return site;
}

/** Whether the current interrupt has found the main thread waiting for events. */
function isIdle(): boolean {
  return getCallSites({ sourceMap: false }).length <= OWN_FRAMES;
}
