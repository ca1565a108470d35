// The I/O side of the volume state machine (workloads/core/rawstor/volume). It feeds requests to
// the machine, sends them to the replicas that the machine chooses, and calls the callers back.
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import type {
  OpId,
  VolumeEffect,
  VolumeFailure,
  VolumeInput,
  VolumeRequest,
  VolumeState,
} from "#workloads/core/rawstor/volume/index.ts";
import { ShortMap, stepVolume } from "#workloads/core/rawstor/volume/index.ts";

import { completeWith, NO_DATA, type BlockOperation } from "../block-request.ts";
import { RawstorError, type RawstorErrorCode } from "../errors.ts";
import { payloads } from "../payloads.ts";
import type { Completion } from "../running-calls.ts";
import { CopyError, type CopyLink } from "./copy-link.ts";
import { changeAroundDamage } from "./partial-write.ts";
import { ReplicaSend, type OnSent, type PendingRequest } from "./pending-request.ts";
import type { VolumeTime } from "./ports.ts";
import { readInHalves } from "./split-read.ts";

/** The dependencies of {@link VolumeIo}. */
export interface IoParts {
  readonly state: VolumeState;
  readonly links: ReadonlyMap<string, CopyLink>;
  readonly time: VolumeTime;
  /** The timeout of requests that do not specify their own. */
  readonly timeoutMs: number;
  /** Called each time a write or discard is about to be sent to a replica. */
  readonly onChange: (offset: number, lengthBytes: number) => void;
  readonly onLeaveOut: (effect: Extract<VolumeEffect, { kind: "leave-out" }>) => void;
  readonly onDamaged: (targets: readonly string[], offset: number, lengthBytes: number) => void;
}

const FULL_RETRY_MS = 500;

/** Runs user I/O and maintenance requests concurrently through one volume state machine. */
export class VolumeIo {
  readonly #parts: IoParts;
  readonly #pending = new ShortMap<OpId, PendingRequest>();
  /**
   * The requests that are being retried because a target is full, with the name of that target. An
   * entry is added on the first refusal and deleted when the retries end.
   */
  readonly #waitingForSpace = new Map<OpId, string>();
  /**
   * The effects that `handle` is performing, or undefined outside it. A callback may cause further
   * inputs; their effects are appended, so that all are performed in the state machine's order.
   */
  #effects: VolumeEffect[] | undefined;
  #nextId: OpId = 1;

  constructor(parts: IoParts) {
    this.#parts = parts;
  }

  /** True once another client has taken the volume over. */
  get isFenced(): boolean {
    return this.#parts.state.isFenced;
  }

  /** The name of the full target that requests are waiting for, or undefined if none is waiting. */
  get fullTarget(): string | undefined {
    const [target] = this.#waitingForSpace.values();
    return target;
  }

  /** Starts a request. `caller` gets the data of a read, or a RawstorError. */
  submit(operation: BlockOperation, timeoutMs: number, caller: Completion): void {
    const { kind, offset, lengthBytes } = operation;
    // A write may outlive its answer, after which the caller reuses `operation`.
    const request: VolumeRequest = kind === "flush" ? { kind } : { kind, offset, lengthBytes };
    this.#start(request, operation, timeoutMs, caller);
  }

  /**
   * Submits a request. Resolves to the data of a read, and to an empty array for other requests.
   * Rejects with RawstorError.
   */
  request(
    request: VolumeRequest,
    options: {
      readonly data?: Uint8Array;
      readonly isSync?: boolean;
      readonly timeoutMs?: number;
    } = {},
  ): Promise<Uint8Array> {
    const { data = NO_DATA, isSync = false, timeoutMs = this.#parts.timeoutMs } = options;
    return new Promise((resolve, reject) => {
      this.#start(request, { data, isSync }, timeoutMs, {
        complete: (error, result) => (error === undefined ? resolve(result) : reject(error)),
      });
    });
  }

  /** Acquires exclusive access to a byte range. Resolves to the function that releases the lock. */
  async lock(
    offset: number,
    lengthBytes: number,
    timeoutMs: number = this.#parts.timeoutMs,
  ): Promise<() => void> {
    const id = this.#nextId;
    await this.request({ kind: "lock", offset, lengthBytes }, { timeoutMs });
    return () => this.handle({ kind: "release", id });
  }

  /** Feeds one input to the state machine and performs the resulting effects. */
  handle(input: VolumeInput): void {
    const { state, time } = this.#parts;
    const { effects } = stepVolume(state, input, time.nowMs());
    if (this.#effects !== undefined) {
      for (const effect of effects) this.#effects.push(effect);
      return;
    }
    const queue = effects.slice();
    this.#effects = queue;
    try {
      for (const effect of queue) this.#perform(effect);
    } finally {
      this.#effects = undefined;
    }
    if (input.kind !== "tick") return;
    for (const id of this.#pending.keys()) if (!isUnfinished(state, id)) this.#pending.delete(id);
  }

  #start(
    request: VolumeRequest,
    { data, isSync }: Pick<BlockOperation, "data" | "isSync">,
    timeoutMs: number,
    caller: Completion,
  ): void {
    const id = this.#nextId;
    this.#nextId += 1;
    const deadlineAtMs = this.#parts.time.nowMs() + timeoutMs;
    this.#pending.set(id, {
      id,
      request,
      data,
      isSync,
      deadlineAtMs,
      sendCount: 0,
      result: NO_DATA,
      skipped: undefined,
      caller,
    });
    this.handle({ kind: "request", id, request, deadlineAtMs });
  }

  #perform(effect: VolumeEffect): void {
    switch (effect.kind) {
      case "send":
        this.#send(effect.id, effect.target);
        return;
      case "confirm":
        void this.#probe(effect.target);
        return;
      case "leave-out":
        this.#parts.onLeaveOut(effect);
        return;
      case "answer":
        this.#answer(effect);
        return;
      case "reject": {
        const pending = this.#pending.get(effect.id);
        this.#releaseBuffer(effect.id);
        if (effect.failure === "damaged" && this.#retryInHalves(pending)) return;
        pending?.caller.complete(errorOf(effect.failure), NO_DATA);
      }
    }
  }

  /** Repeats a read that met damage on every replica. False if it cannot be split any further. */
  #retryInHalves(pending: PendingRequest | undefined): boolean {
    if (pending?.request.kind !== "read") return false;
    const timeoutMs = pending.deadlineAtMs - this.#parts.time.nowMs();
    const halves = readInHalves(pending.request, (half) =>
      this.request({ kind: "read", ...half }, { timeoutMs }),
    );
    if (halves !== undefined) completeWith(pending.caller, halves);
    return halves !== undefined;
  }

  #answer({ id, damaged }: Extract<VolumeEffect, { kind: "answer" }>): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#releaseBuffer(id);
    const { request } = pending;
    if (pending.skipped !== undefined) return this.#answerAfterSkips(pending, pending.skipped);
    if (damaged !== undefined && request.kind === "read") {
      this.#parts.onDamaged(damaged, request.offset, request.lengthBytes);
    }
    pending.caller.complete(undefined, pending.result);
  }

  /** Fails a change if every current replica has skipped a block. Otherwise starts the repairs. */
  #answerAfterSkips(
    pending: PendingRequest,
    skipped: ReadonlyMap<number, readonly string[]>,
  ): void {
    const current = [...this.#parts.state.members.values()].filter(
      ({ state }) => state === "Current",
    );
    const isLost = [...skipped.values()].some((targets) =>
      current.every(({ target }) => targets.includes(target)),
    );
    for (const [at, targets] of skipped) this.#parts.onDamaged(targets, at, CHECKSUM_BLOCK_BYTES);
    pending.caller.complete(isLost ? errorOf("damaged") : undefined, NO_DATA);
  }

  /** Repeats a write or discard that a replica has refused for damage. */
  async #changeAroundDamage({
    link,
    pending,
    kind,
    offset,
    lengthBytes,
    isSync,
  }: ReplicaSend): Promise<void> {
    const data = (): Uint8Array | undefined => (kind === "write" ? pending.data : undefined);
    const isShared = this.#parts.state.members.size > 1;
    const blocks = await changeAroundDamage(link, { offset, lengthBytes, data, isSync, isShared });
    const skipped = (pending.skipped ??= new Map<number, readonly string[]>());
    for (const at of blocks) skipped.set(at, [...(skipped.get(at) ?? []), link.target]);
  }

  /**
   * Stops using the caller's buffer, which the caller may reuse once it has a result. A write that
   * may still be sent to a replica gets a private copy of its data.
   */
  #releaseBuffer(id: OpId): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    const isNeeded = isUnfinished(this.#parts.state, id);
    // A socket may still be sending from the caller's buffer, so no other request may get it.
    if (pending.sendCount > 0) payloads.forget(pending.data);
    // @NOTE `Buffer.slice` would not copy: it returns a view of the caller's memory.
    if (isNeeded || pending.sendCount > 0) pending.data = new Uint8Array(pending.data);
    if (!isNeeded) this.#pending.delete(id);
  }

  #send(id: OpId, target: string): void {
    const pending = this.#pending.get(id);
    const link = this.#parts.links.get(target);
    if (pending === undefined || link === undefined) {
      this.handle({ kind: "failed", id, target, failure: "gone" });
      return;
    }
    const { request } = pending;
    if (request.kind === "write" || request.kind === "discard") {
      this.#parts.onChange(request.offset, request.lengthBytes);
    }
    pending.sendCount += 1;
    link.submit(new ReplicaSend(pending, link, this.#parts.time.nowMs(), this.#onSent));
  }

  readonly #onSent: OnSent = (send, error, data) => {
    const { pending, link } = send;
    if (error !== undefined) return this.#onRefused(send, failureOf(error));
    if (send.kind === "read") {
      // The replica's object ends before the volume does.
      if (data.byteLength < send.lengthBytes) return this.#onRefused(send, "broken");
      if (this.#parts.state.ops.get(pending.id)?.pendingOn.has(link.target) === true)
        pending.result = data;
    }
    this.#reportDone(send);
  };

  /**
   * Retries while the replica is the only current one and is full. Reporting that failure to the
   * state machine would mark the replica as failed and stall discards and overwrites, which need no
   * free space.
   */
  #onRefused(send: ReplicaSend, failure: CopyError["failure"]): void {
    const { state, time } = this.#parts;
    const { pending, link } = send;
    if (failure === "damaged" && (send.kind === "write" || send.kind === "discard")) {
      this.#changeAroundDamage(send).then(
        () => this.#reportDone(send),
        (cause: unknown) => this.#reportFailure(send, failureOf(cause)),
      );
      return;
    }
    if (failure !== "full" || !waitsForSpace(state, pending.id, link.target)) {
      this.#reportFailure(send, failure);
      return;
    }
    this.#waitingForSpace.set(pending.id, link.target);
    time.schedule(FULL_RETRY_MS, () => {
      if (waitsForSpace(state, pending.id, link.target)) link.submit(send);
      else this.#reportFailure(send, failure);
    });
  }

  #reportDone(send: ReplicaSend): void {
    const { pending, link, sentAtMs } = send;
    this.#endSend(send);
    this.handle({ kind: "done", id: pending.id, target: link.target, sentAtMs });
  }

  #reportFailure(send: ReplicaSend, failure: CopyError["failure"]): void {
    this.#endSend(send);
    if (failure === "fenced") this.handle({ kind: "fenced" });
    else this.handle({ kind: "failed", id: send.pending.id, target: send.link.target, failure });
  }

  #endSend({ pending, link }: ReplicaSend): void {
    pending.sendCount -= 1;
    if (this.#waitingForSpace.get(pending.id) === link.target)
      this.#waitingForSpace.delete(pending.id);
  }

  /** Renews the read lease with a small read, which succeeds only if the replica is not fenced. */
  async #probe(target: string): Promise<void> {
    const sentAtMs = this.#parts.time.nowMs();
    try {
      await this.#parts.links.get(target)?.run((object) => object.read(0, 512));
      this.handle({ kind: "confirmed", target, sentAtMs });
    } catch (cause: unknown) {
      const failure = failureOf(cause);
      if (failure === "fenced") this.handle({ kind: "fenced" });
      // A checksum error also proves that the target still accepts this client's epoch.
      else if (failure === "damaged") this.handle({ kind: "confirmed", target, sentAtMs });
      else this.handle({ kind: "lost", target, failure });
    }
  }
}

/** Whether the state machine may still send or acknowledge the request. */
function isUnfinished({ ops, unacknowledged }: VolumeState, id: OpId): boolean {
  return ops.has(id) || unacknowledged.has(id);
}

/**
 * Whether a request should wait for free space on `target`: it is still in flight there, it has no
 * deadline, and no other replica is current.
 */
function waitsForSpace({ ops, members }: VolumeState, id: OpId, target: string): boolean {
  const op = ops.get(id);
  if (op?.deadlineAtMs !== Infinity || !op.pendingOn.has(target)) return false;
  return [...members.values()].every((one) => one.target === target || one.state !== "Current");
}

/** Returns the failure kind of a {@link CopyError}. Any other error is a bug and is rethrown. */
export function failureOf(cause: unknown): CopyError["failure"] {
  if (cause instanceof CopyError) return cause.failure;
  throw cause;
}

const CODES: Readonly<Record<VolumeFailure, readonly [RawstorErrorCode, string]>> = {
  timeout: ["RAWSTOR_TIMEOUT", "not enough copies have answered in time"],
  full: ["RAWSTOR_NO_SPACE", "the last copy's target is full"],
  broken: ["RAWSTOR_IO", "the disk of the last copy fails"],
  damaged: ["RAWSTOR_DAMAGED", "no copy has the range without damage"],
  "in-doubt": ["RAWSTOR_IN_DOUBT", "writes since the last flush may be lost"],
  fenced: ["RAWSTOR_FENCED", "another client has opened the volume"],
  aborted: ["RAWSTOR_CLOSED", "the volume is closed"],
};

function errorOf(failure: VolumeFailure): RawstorError {
  const [code, message] = CODES[failure];
  return new RawstorError(code, message);
}
