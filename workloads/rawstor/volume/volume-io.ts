// The I/O side of the volume state machine (workloads/core/rawstor/volume). It feeds requests to
// the machine, sends them to the replicas that the machine chooses, and settles the callers'
// promises.
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import type {
  OpId,
  VolumeEffect,
  VolumeFailure,
  VolumeInput,
  VolumeRequest,
  VolumeState,
} from "#workloads/core/rawstor/volume/index.ts";
import { stepVolume } from "#workloads/core/rawstor/volume/index.ts";

import type { RawstorErrorCode } from "../errors.ts";
import { RawstorError } from "../errors.ts";
import { payloads } from "../payloads.ts";
import { CopyError } from "./copy-link.ts";
import type { CopyLink } from "./copy-link.ts";
import { changeAroundDamage } from "./partial-write.ts";
import type { VolumeTime } from "./ports.ts";
import { pause } from "./ports.ts";
import { readInHalves } from "./split-read.ts";

/** The buffers and promise callbacks of a request, which the state machine knows only by its id. */
interface PendingRequest {
  readonly request: VolumeRequest;
  /**
   * The payload of a write. It is the caller's buffer until the caller gets a result. If a replica
   * may still be sent the write after that, `#releaseBuffer` replaces it with a private copy.
   */
  data: Uint8Array;
  /** The number of replicas to which this request is in flight. Each may resend `data` on retry. */
  sendCount: number;
  readonly isSync: boolean;
  readonly deadlineAtMs: number;
  /** The data that a read returned, by the name of the target that served it. */
  readonly readResults: Map<string, Uint8Array>;
  /**
   * The damaged blocks that a write or discard covers in part, by offset, each with the targets
   * that had to skip it. Undefined until `#changeAroundDamage` has run.
   */
  skipped?: Map<number, readonly string[]>;
  resolve: (data: Uint8Array) => void;
  reject: (cause: RawstorError) => void;
}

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

const EMPTY = new Uint8Array(0);
const FULL_RETRY_MS = 500;

/** Runs user I/O and maintenance requests concurrently through one volume state machine. */
export class VolumeIo {
  readonly #parts: IoParts;
  readonly #pending = new Map<OpId, PendingRequest>();
  /**
   * The requests that are being retried because a target is full, with the name of that target. An
   * entry is added on the first refusal and deleted when the retries end.
   */
  readonly #waitingForSpace = new Map<OpId, string>();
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
    const id = this.#nextId;
    this.#nextId += 1;
    const { data = EMPTY, isSync = false, timeoutMs = this.#parts.timeoutMs } = options;
    const deadlineAtMs = this.#parts.time.nowMs() + timeoutMs;
    return new Promise((resolve, reject) => {
      this.#pending.set(id, {
        request,
        data,
        isSync,
        deadlineAtMs,
        sendCount: 0,
        readResults: new Map(),
        resolve,
        reject,
      });
      this.handle({ kind: "request", id, request, deadlineAtMs });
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
    for (const effect of stepVolume(state, input, time.nowMs()).effects) this.#perform(effect);
    if (input.kind !== "tick") return;
    for (const id of this.#pending.keys()) if (!isUnfinished(state, id)) this.#pending.delete(id);
  }

  #perform(effect: VolumeEffect): void {
    switch (effect.kind) {
      case "send":
        void this.#send(effect.id, effect.target);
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
        pending?.reject(errorOf(effect.failure));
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
    halves?.then(pending.resolve, pending.reject);
    return halves !== undefined;
  }

  #answer({ id, target, damaged }: Extract<VolumeEffect, { kind: "answer" }>): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#releaseBuffer(id);
    if (pending.skipped !== undefined) return this.#answerAfterSkips(pending, pending.skipped);
    pending.resolve(pending.readResults.get(target ?? "") ?? EMPTY);
    const { request } = pending;
    if (damaged !== undefined && request.kind === "read") {
      this.#parts.onDamaged(damaged, request.offset, request.lengthBytes);
    }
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
    if (isLost) pending.reject(errorOf("damaged"));
    else pending.resolve(EMPTY);
    for (const [at, targets] of skipped) this.#parts.onDamaged(targets, at, CHECKSUM_BLOCK_BYTES);
  }

  /** Repeats a write or discard that a replica has refused for damage. Rethrows other failures. */
  async #changeAroundDamage(
    link: CopyLink,
    pending: PendingRequest,
    cause: unknown,
  ): Promise<void> {
    const { request, isSync } = pending;
    const isChange = request.kind === "write" || request.kind === "discard";
    if (!isChange || failureOf(cause) !== "damaged") throw cause;
    const data = (): Uint8Array | undefined =>
      request.kind === "write" ? pending.data : undefined;
    const isShared = this.#parts.state.members.size > 1;
    const blocks = await changeAroundDamage(link, { ...request, data, isSync, isShared });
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

  async #send(id: OpId, target: string): Promise<void> {
    const sentAtMs = this.#parts.time.nowMs();
    const pending = this.#pending.get(id);
    const link = this.#parts.links.get(target);
    try {
      if (pending === undefined || link === undefined) {
        throw new CopyError("gone", target, "not connected");
      }
      const { request } = pending;
      if (request.kind === "write" || request.kind === "discard") {
        this.#parts.onChange(request.offset, request.lengthBytes);
      }
      pending.sendCount += 1;
      try {
        await this.#sendRetryingWhileFull(id, link, pending);
      } catch (cause: unknown) {
        await this.#changeAroundDamage(link, pending, cause);
      } finally {
        pending.sendCount -= 1;
        if (this.#waitingForSpace.get(id) === target) this.#waitingForSpace.delete(id);
      }
      this.handle({ kind: "done", id, target, sentAtMs });
    } catch (cause: unknown) {
      const failure = failureOf(cause);
      if (failure === "fenced") this.handle({ kind: "fenced" });
      else this.handle({ kind: "failed", id, target, failure });
    }
  }

  /**
   * Sends a request to a replica, and retries while that replica is the only current one and is
   * full. Reporting the failure to the state machine instead would mark the replica as failed and
   * stall discards and overwrites, which need no free space.
   */
  async #sendRetryingWhileFull(id: OpId, link: CopyLink, pending: PendingRequest): Promise<void> {
    const { state, time } = this.#parts;
    const { target } = link;
    for (;;) {
      try {
        await sendToCopy(link, pending);
        return;
      } catch (cause: unknown) {
        if (failureOf(cause) !== "full" || !waitsForSpace(state, id, target)) throw cause;
        this.#waitingForSpace.set(id, target);
        await pause(time, FULL_RETRY_MS);
        if (!waitsForSpace(state, id, target)) throw cause;
      }
    }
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

async function sendToCopy(link: CopyLink, pending: PendingRequest): Promise<void> {
  const { request, isSync: sync } = pending;
  switch (request.kind) {
    case "read": {
      const data = await link.read(request.offset, request.lengthBytes);
      if (data.byteLength < request.lengthBytes) {
        throw new CopyError("broken", link.target, "its object ends before the volume");
      }
      pending.readResults.set(link.target, data);
      return;
    }
    case "write":
      if (sync) await link.run((one) => one.write(request.offset, pending.data, { sync }));
      else await link.runChange((one) => one.write(request.offset, pending.data));
      return;
    case "discard":
      await link.runChange((one) => one.discard(request.offset, request.lengthBytes));
      return;
    case "flush":
      await link.flush();
      return;
    case "lock":
  }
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
