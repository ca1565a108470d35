// Decides from samples of the main thread whether the process must end, and which call is at fault.
//
// One sample proves nothing: under overload, some innocent call is always running. So, as in a
// profiler, each sample credits the running call with the time and the memory since the last one.
// Source: docs/design/calls.md.

/** A call ends its process only after it has blocked for this long, whatever its timeout. */
const BLOCKED_MS_MIN = 2_000;
/** The time limit of code that belongs to no open call, such as a timer. */
export const STRAY_MS = 30_000;
/** A longer gap counts only between two samples of one call. It may be the time of other calls. */
const GAP_MS_MAX = 500;
/** V8 has its own limit, about half of the container's, and aborts the process close to it. */
const HEAP_SHARE_MAX = 0.9;

/** What the samples have shown of one call. Only {@link Culprits} changes it. */
export interface Usage {
  /** The memory of the process when the call began. */
  readonly startBytes: number;
  /** The growth of the process while this call was running. */
  grownBytes: number;
}

/** One interrupt of the main thread. */
export interface Sample<Call> {
  readonly nowMs: number;
  /** The number of heartbeats. It stays the same during a block. */
  readonly beat: number;
  readonly usedBytes: number;
  /** The used share of V8's heap limit. */
  readonly heapShare: number;
  /** The call that has started the running code. */
  readonly running: Call | undefined;
  /** The end of that code's time limit, if its call is still open. */
  readonly dueAtMs: number | undefined;
}

/** Why the process must end. */
export interface Verdict<Call> {
  readonly cause: "blocked" | "exited" | "memory";
  readonly culprit: Call | undefined;
}

/** The open calls of one process, and the evidence against them. */
export class Culprits<Call extends Usage> {
  /** The owner adds each call at its start, and deletes it at its end. */
  readonly open = new Set<Call>();
  readonly #endBytes: number;
  readonly #blockedMsMax: number;
  /** The memory of the process before its first call. */
  readonly #idleBytes: number;
  /** Each call's share of the current block. The first sample after a heartbeat clears it. */
  readonly #blockedMs = new Map<Call | undefined, number>();
  #last: Pick<Sample<Call>, "nowMs" | "beat" | "usedBytes" | "running">;

  constructor(idleBytes: number, endBytes: number, blockedMsMax = Infinity) {
    this.#blockedMsMax = blockedMsMax;
    this.#idleBytes = idleBytes;
    this.#endBytes = endBytes;
    this.#last = { nowMs: 0, beat: -1, usedBytes: idleBytes, running: undefined };
  }

  /** Counts a sample. Returns undefined if the process may go on. */
  judge(sample: Sample<Call>): Verdict<Call> | undefined {
    const { nowMs, beat, usedBytes, heapShare, running, dueAtMs } = sample;
    const last = this.#last;
    this.#last = { nowMs, beat, usedBytes, running };
    if (beat !== last.beat) this.#blockedMs.clear();
    const gapMsMax = running !== undefined && running === last.running ? Infinity : GAP_MS_MAX;
    const gapMs = beat === last.beat ? Math.min(nowMs - last.nowMs, gapMsMax) : 0;
    const blockedMs = (this.#blockedMs.get(running) ?? 0) + gapMs;
    this.#blockedMs.set(running, blockedMs);
    if (running !== undefined) {
      const grownBytes = running.grownBytes + Math.max(0, usedBytes - last.usedBytes);
      running.grownBytes = Math.min(grownBytes, Math.max(0, usedBytes - running.startBytes));
    }
    if (usedBytes >= this.#endBytes || heapShare >= HEAP_SHARE_MAX) {
      const culprit = [running, ...this.open].find((one) => one && this.#hasGrownMost(one));
      // A heap that no single call has filled may be mostly garbage, which V8 will collect.
      if (culprit !== undefined || usedBytes >= this.#endBytes) return { cause: "memory", culprit };
    }
    const isLate =
      dueAtMs === undefined
        ? blockedMs >= STRAY_MS
        : blockedMs >= BLOCKED_MS_MIN && (nowMs >= dueAtMs || blockedMs >= this.#blockedMsMax);
    return isLate ? { cause: "blocked", culprit: running } : undefined;
  }

  /** Whether the evidence against a call is worth the cost of a stack trace. */
  isNotable(call: Call): boolean {
    const isSlow = (this.#blockedMs.get(call) ?? 0) >= BLOCKED_MS_MIN / 2;
    return isSlow || this.#hasGrownMost(call);
  }

  /** Whether a call ran during over half of the process's growth. After a slow leak, none did. */
  #hasGrownMost({ grownBytes }: Call): boolean {
    return grownBytes > Math.max(0, this.#last.usedBytes - this.#idleBytes) / 2;
  }
}
