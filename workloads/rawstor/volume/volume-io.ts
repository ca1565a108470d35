// Performs what the machine of workloads/core/rawstor/volume decides: asks copies, answers users.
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
import { CopyError } from "./copy-link.ts";
import type { CopyLink } from "./copy-link.ts";
import type { VolumeTime } from "./ports.ts";
import { pause } from "./ports.ts";

interface Pending {
  readonly request: VolumeRequest;
  /** Of a write. Copied when its caller is answered while copies still need it. */
  data: Uint8Array;
  /** Number of copies that are being asked; each may repeat the request. */
  sendCount: number;
  readonly isSync: boolean;
  /** What copies have read, by target. */
  readonly found: Map<string, Uint8Array>;
  resolve: (data: Uint8Array) => void;
  reject: (cause: RawstorError) => void;
}

/** What the machine needs of its owner. */
export interface IoParts {
  readonly state: VolumeState;
  readonly links: ReadonlyMap<string, CopyLink>;
  readonly time: VolumeTime;
  /** Time limit of requests that name none. */
  readonly timeoutMs: number;
  readonly onLeaveOut: (effect: Extract<VolumeEffect, { kind: "leave-out" }>) => void;
  readonly onDamaged: (targets: readonly string[], offset: number, lengthBytes: number) => void;
}

const NOTHING = new Uint8Array(0);
const FULL_RETRY_MS = 500;

/** Requests of users and of upkeep, side by side. */
export class VolumeIo {
  readonly #parts: IoParts;
  readonly #pending = new Map<OpId, Pending>();
  /** Requests that wait for free space, with the target that refused them. */
  readonly #refused = new Map<OpId, string>();
  #nextId: OpId = 1;

  constructor(parts: IoParts) {
    this.#parts = parts;
  }

  /** The target of the last current copy while requests wait for free space on it. */
  get fullTarget(): string | undefined {
    const [target] = this.#refused.values();
    return target;
  }

  /** Bytes read, or none. Rejects with RawstorError. */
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
    const { data = NOTHING, isSync = false, timeoutMs = this.#parts.timeoutMs } = options;
    return new Promise((resolve, reject) => {
      this.#pending.set(id, {
        request,
        data,
        isSync,
        sendCount: 0,
        found: new Map(),
        resolve,
        reject,
      });
      const deadlineAtMs = this.#parts.time.nowMs() + timeoutMs;
      this.take({ kind: "request", id, request, deadlineAtMs });
    });
  }

  /** Alone on the range once it resolves, until the returned function is called. */
  async lock(offset: number, lengthBytes: number): Promise<() => void> {
    const id = this.#nextId;
    await this.request({ kind: "lock", offset, lengthBytes });
    return () => this.take({ kind: "release", id });
  }

  take(input: VolumeInput): void {
    const { state, time } = this.#parts;
    for (const effect of stepVolume(state, input, time.nowMs()).effects) this.#perform(effect);
    if (input.kind !== "tick") return;
    for (const id of this.#pending.keys()) if (!isOpen(state, id)) this.#pending.delete(id);
  }

  #perform(effect: VolumeEffect): void {
    switch (effect.kind) {
      case "send":
        void this.#send(effect.id, effect.target);
        return;
      case "confirm":
        void this.#confirm(effect.target);
        return;
      case "leave-out":
        this.#parts.onLeaveOut(effect);
        return;
      case "answer":
        this.#answer(effect);
        return;
      case "reject": {
        const pending = this.#pending.get(effect.id);
        this.#forget(effect.id);
        pending?.reject(errorOf(effect.failure));
      }
    }
  }

  #answer({ id, target, damaged }: Extract<VolumeEffect, { kind: "answer" }>): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#forget(id);
    pending.resolve(pending.found.get(target ?? "") ?? NOTHING);
    const { request } = pending;
    if (damaged !== undefined && request.kind === "read") {
      this.#parts.onDamaged(damaged, request.offset, request.lengthBytes);
    }
  }

  /** A change that copies still have to make keeps its own copy of the data. */
  #forget(id: OpId): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    const isNeeded = isOpen(this.#parts.state, id);
    // @NOTE `slice` of a Buffer would be a view of the caller's memory.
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
      pending.sendCount += 1;
      try {
        await this.#askUntilRoom(id, link, pending);
      } finally {
        pending.sendCount -= 1;
        if (this.#refused.get(id) === target) this.#refused.delete(id);
      }
      this.take({ kind: "done", id, target, sentAtMs });
    } catch (cause: unknown) {
      const failure = failureOf(cause);
      if (failure === "fenced") this.take({ kind: "fenced" });
      else this.take({ kind: "failed", id, target, failure });
    }
  }

  /** Retries here, so that the copy stays in service for reads, discards and overwrites. */
  async #askUntilRoom(id: OpId, link: CopyLink, pending: Pending): Promise<void> {
    const { state, time } = this.#parts;
    const { target } = link;
    for (;;) {
      try {
        await ask(link, pending);
        return;
      } catch (cause: unknown) {
        if (failureOf(cause) !== "full" || !waitsForRoom(state, id, target)) throw cause;
        this.#refused.set(id, target);
        await pause(time, FULL_RETRY_MS);
        if (!waitsForRoom(state, id, target)) throw cause;
      }
    }
  }

  async #confirm(target: string): Promise<void> {
    const sentAtMs = this.#parts.time.nowMs();
    try {
      await this.#parts.links.get(target)?.run((object) => object.read(0, 512));
      this.take({ kind: "confirmed", target, sentAtMs });
    } catch (cause: unknown) {
      const failure = failureOf(cause);
      if (failure === "fenced") this.take({ kind: "fenced" });
      // Its answer is all that counts.
      else if (failure === "damaged") this.take({ kind: "confirmed", target, sentAtMs });
      else this.take({ kind: "lost", target, failure });
    }
  }
}

/** Whether the machine will still say something of a request, or have copies asked. */
function isOpen({ ops, held }: VolumeState, id: OpId): boolean {
  return ops.has(id) || held.has(id);
}

/** Whether the request is open, has no time limit, and the target has the only current copy. */
function waitsForRoom({ ops, members }: VolumeState, id: OpId, target: string): boolean {
  const op = ops.get(id);
  if (op?.deadlineAtMs !== Infinity || !op.asked.has(target)) return false;
  return [...members.values()].every((one) => one.target === target || one.state !== "Current");
}

async function ask(link: CopyLink, pending: Pending): Promise<void> {
  const { request, isSync: sync } = pending;
  switch (request.kind) {
    case "read": {
      const data = await link.read(request.offset, request.lengthBytes);
      if (data.byteLength < request.lengthBytes) {
        throw new CopyError("broken", link.target, "its object ends before the volume");
      }
      pending.found.set(link.target, data);
      return;
    }
    case "write":
      if (sync) await link.run((one) => one.write(request.offset, pending.data, { sync }));
      else await link.change((one) => one.write(request.offset, pending.data));
      return;
    case "discard":
      await link.change((one) => one.discard(request.offset, request.lengthBytes));
      return;
    case "flush":
      await link.flush();
      return;
    case "lock":
  }
}

/** What the machine is told of an error; anything that is none of a copy is a bug. */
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
