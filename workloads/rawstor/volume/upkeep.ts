import { backoffMs, errorMessage } from "#api/base/index.ts";
import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/volume-map.ts";
import { CHECKSUMS_RANGE_BYTES_MAX, REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import type { CopyLink } from "./copy-link.ts";
import { CopyError } from "./copy-link.ts";
import type { Piece } from "./equalize.ts";
import { differencesOf } from "./equalize.ts";
import type { Membership } from "./membership.ts";
import { pause } from "./ports.ts";
import type { VolumeIo } from "./volume-io.ts";

/** A copy that could not be brought back is tried again after so long, twice as long each time. */
const RETRY_MIN_MS = 1_000;
const RETRY_MAX_MS = 60_000;
/** A region that has not been written for so long loses its mark. */
const CLEAN_AFTER_MS = 30_000;
const CLEAN_AT_ONCE = 64;
const REPORT_MS = 5_000;
/** Data that is compared at a time. */
const COMPARE_BYTES = Math.min(64 << 20, CHECKSUMS_RANGE_BYTES_MAX);

/** What upkeep works on. */
export interface UpkeepParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  /** When each region was written last; those without a mark are not in it. */
  readonly written: Map<number, number>;
  /** Bytes per second that may be copied. */
  readonly rebuildBytesPerSecond: number;
  /** Copies that failed: as when a request fails there. */
  readonly onFailed: (target: string, cause: CopyError) => void;
}

/**
 * What an open volume does beside the requests of its user: brings copies back, grows, lets copies
 * go, and takes marks off regions that are equal everywhere. One step at a time, the next one when
 * the last is done.
 */
export class Upkeep {
  readonly #parts: UpkeepParts;
  readonly #failures = new Map<string, { readonly count: number; readonly untilMs: number }>();
  #reportedAtMs = -Infinity;

  constructor(parts: UpkeepParts) {
    this.#parts = parts;
  }

  /** Does the first thing that is to be done; false if there was none. */
  async step(): Promise<boolean> {
    if (this.#parts.membership.isRecoveryUntold) await this.#parts.membership.complain(undefined);
    const { spec, options } = this.#parts.membership;
    const { copies, growToBytes = 0, sizeBytes } = spec;
    if (growToBytes > sizeBytes && this.#isDue("grow")) {
      return this.#try("grow", () => this.#grow(growToBytes));
    }
    if (!this.#parts.membership.isRecorded && this.#isDue("record")) {
      return this.#try("record", () => this.#record());
    }
    const stale = copies.find(
      (copy) => copy.state !== "Current" && copy.retiring !== true && this.#isDue(copy.target),
    );
    if (stale !== undefined) return this.#try(stale.target, () => this.#bringIn(stale));
    const retiring = copies.find((copy) => this.#mayGo(copy));
    if (retiring !== undefined) return this.#try(retiring.target, () => this.#letGo(retiring));
    const idleSinceMs = options.time.nowMs() - CLEAN_AFTER_MS;
    return this.clean((writtenAtMs) => writtenAtMs <= idleSinceMs);
  }

  /** Whether anything is left but marks. */
  get isDone(): boolean {
    const { copies, growToBytes = 0, sizeBytes } = this.#parts.membership.spec;
    const isWell = copies.every(({ state, retiring }) =>
      retiring === true ? state === "Out" : state === "Current",
    );
    return growToBytes <= sizeBytes && isWell;
  }

  /** Whether the volume is about to be larger; false once an attempt has failed. */
  get isGrowing(): boolean {
    const { growToBytes = 0, sizeBytes } = this.#parts.membership.spec;
    return growToBytes > sizeBytes && !this.#failures.has("grow");
  }

  /** Takes marks off regions that were written when `isIdle` says so; false if there was none. */
  async clean(isIdle: (writtenAtMs: number) => boolean): Promise<boolean> {
    const { written, io } = this.#parts;
    const regions = [...written].flatMap(([region, atMs]) => (isIdle(atMs) ? [region] : []));
    const some = regions.slice(0, CLEAN_AT_ONCE);
    if (some.length === 0) return false;
    const locks: (() => void)[] = [];
    try {
      // In order, so that two that lock several do not wait for each other.
      for (const region of some.sort((a, b) => a - b)) {
        locks.push(await io.lock(region * REGION_BYTES, REGION_BYTES));
      }
      const links = this.#admitted();
      await Promise.all(links.map((link) => link.flush()));
      // Such a copy lacks answered writes, and the map may not say so yet.
      if (links.some((link) => link.hasLost)) return false;
      await Promise.all(links.map((link) => link.run((object) => object.clean(some))));
      for (const region of some) written.delete(region);
    } catch (cause: unknown) {
      this.#fail(cause);
      return false;
    } finally {
      for (const release of locks) release();
    }
    return true;
  }

  #isDue(target: string): boolean {
    const { time } = this.#parts.membership.options;
    return time.nowMs() >= (this.#failures.get(target)?.untilMs ?? -Infinity);
  }

  async #try(what: string, run: () => Promise<void>): Promise<boolean> {
    const { membership } = this.#parts;
    try {
      await run();
      this.#failures.delete(what);
      return true;
    } catch (cause: unknown) {
      const count = (this.#failures.get(what)?.count ?? 0) + 1;
      const delayMs = backoffMs({ baseMs: RETRY_MIN_MS, maxMs: RETRY_MAX_MS }, count - 1);
      this.#failures.set(what, { count, untilMs: membership.options.time.nowMs() + delayMs });
      this.#fail(cause);
      if (!membership.isClosing) {
        await this.#report({ trouble: errorMessage(cause).slice(0, 1024) });
      }
      return false;
    }
  }

  /** A request that failed has told the machine itself; what is neither is a bug. */
  #fail(cause: unknown): void {
    if (cause instanceof CopyError) this.#parts.onFailed(cause.target, cause);
    else if (!(cause instanceof RawstorError)) throw cause;
  }

  #admitted(): readonly CopyLink[] {
    const { membership } = this.#parts;
    return [...membership.links.values()].filter(({ target }) => membership.admitted.has(target));
  }

  /** Else the next client would not rely on a copy whose target was restarted. */
  async #record(): Promise<void> {
    const { membership, onFailed } = this.#parts;
    const { holder } = membership.options;
    const answer = await membership.change({ kind: "renew", holder }, onFailed);
    if (answer.kind === "refused") throw new RawstorError("RAWSTOR_REFUSED", answer.message);
  }

  async #grow(toBytes: number): Promise<void> {
    const { membership, onFailed } = this.#parts;
    const { volume, holder } = membership.options;
    await Promise.all(
      this.#admitted().map(async (link) => {
        await link.runOnTarget((target) => target.resize(volume, toBytes)).catch(asNoFault);
        link.reopen();
      }),
    );
    await membership.change({ kind: "grown", holder, sizeBytes: toBytes }, onFailed);
  }

  /** Fills a copy that lacks writes, while the volume is used. */
  async #bringIn(copy: MapCopy): Promise<void> {
    const { membership, io, onFailed } = this.#parts;
    const { holder, volume } = membership.options;
    const { target } = copy;
    if (copy.state === "Syncing") {
      // It failed while it was filled: it begins anew.
      await membership.change({ kind: "leave-out", holder, target }, onFailed);
    }
    membership.unlink(target);
    const link = membership.linkTo(copy);
    await link.greet();
    const joined = await membership.change({ kind: "join", holder, target }, onFailed);
    if (joined.kind === "refused") throw new RawstorError("RAWSTOR_REFUSED", joined.message);
    const { sizeBytes } = membership.spec;
    await link.runOnTarget(async (one) => {
      const present = await one.open(volume);
      if (present === undefined) await one.allocate(volume, sizeBytes);
      else if (present.sizeBytes < sizeBytes) await one.resize(volume, sizeBytes);
    });
    link.reopen();
    const token = await this.#admit(link, sizeBytes);
    await this.#fill(link, sizeBytes, (piece, data) =>
      link.change((object) => object.fill(token, piece.offset, data)),
    );
    await link.flush();
    await membership.change({ kind: "synced", holder, target }, onFailed);
    io.take({ kind: "members", ...membership.members });
    await link.run((object) => object.endFill(token));
    await this.#report(undefined);
  }

  /** From now on the copy takes every write; nothing is under way when that begins. */
  async #admit(link: CopyLink, sizeBytes: number) {
    const { membership, io } = this.#parts;
    const release = await io.lock(0, sizeBytes);
    try {
      const token = await link.run((object) => object.startFill());
      membership.admitted.add(link.target);
      io.take({ kind: "members", ...membership.members });
      return token;
    } finally {
      release();
    }
  }

  async #fill(
    link: CopyLink,
    sizeBytes: number,
    write: (piece: Piece, data: Uint8Array) => Promise<void>,
  ): Promise<void> {
    const { membership, io, rebuildBytesPerSecond } = this.#parts;
    const { time } = membership.options;
    for (let offset = 0; offset < sizeBytes; offset += COMPARE_BYTES) {
      const lengthBytes = Math.min(COMPARE_BYTES, sizeBytes - offset);
      if (membership.isClosing) throw new RawstorError("RAWSTOR_CLOSED", "the volume is closing");
      const source = this.#source(link.target);
      for (const piece of await differencesOf(source, link, { offset, lengthBytes })) {
        // Read as a user reads: from any current copy, and mended where one is damaged.
        await write(piece, await io.request({ kind: "read", ...piece }));
        await pause(time, (piece.lengthBytes / rebuildBytesPerSecond) * 1_000);
        await this.#reportProgress(piece.offset, sizeBytes);
      }
    }
  }

  #source(target: string): CopyLink {
    const { membership } = this.#parts;
    const [copy] = copiesIn(membership.spec, "Current").filter((one) => one.target !== target);
    const link = copy === undefined ? undefined : membership.links.get(copy.target);
    if (link !== undefined) return link;
    throw new CopyError("gone", target, "there is no current copy to fill it from");
  }

  /** A copy goes once there are enough others that stay. */
  #mayGo({ target, state, retiring }: MapCopy): boolean {
    if (retiring !== true || state === "Out" || !this.#isDue(target)) return false;
    const { spec } = this.#parts.membership;
    const others = copiesIn(spec, "Current").filter((one) => one.retiring !== true);
    return state === "Syncing" || others.length >= spec.policy.copies;
  }

  /** Its object is released by mds. */
  async #letGo({ target }: MapCopy): Promise<void> {
    const { membership, io, onFailed } = this.#parts;
    const { holder } = membership.options;
    const out = await membership.change({ kind: "leave-out", holder, target }, onFailed);
    if (out.kind === "refused") throw new RawstorError("RAWSTOR_REFUSED", out.message);
    io.take({ kind: "members", ...membership.members });
  }

  async #reportProgress(doneBytes: number, totalBytes: number): Promise<void> {
    const nowMs = this.#parts.membership.options.time.nowMs();
    if (nowMs < this.#reportedAtMs + REPORT_MS) return;
    this.#reportedAtMs = nowMs;
    await this.#report({ totalBytes, doneBytes });
  }

  /** Progress is for people: the work goes on if it cannot be told. */
  async #report(work: Parameters<Membership["options"]["maps"]["report"]>[0]): Promise<void> {
    if (this.#parts.membership.isComplaining) return;
    try {
      await this.#parts.membership.options.maps.report(work);
    } catch {
      this.#reportedAtMs = -Infinity;
    }
  }
}

/** A target without room to grow has everything all the same: its copy stays. */
function asNoFault(cause: unknown): never {
  if (cause instanceof CopyError && (cause.failure === "full" || cause.failure === "broken")) {
    throw new RawstorError("RAWSTOR_NO_SPACE", `cannot grow: ${cause.message}`, { cause });
  }
  throw cause;
}
