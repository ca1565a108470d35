// An open volume with copies on several targets: the machine of workloads/core/volume, the copies
// it talks to, the map, and upkeep, put together as a block device.
import type { MapRefusal } from "#api/workload/volume-map.ts";
import { copiesIn } from "#api/workload/volume-map.ts";
import { REGION_BYTES } from "#workloads/core/ost/index.ts";
import type { VolumeState } from "#workloads/core/volume/index.ts";
import { startVolume } from "#workloads/core/volume/index.ts";

import type { BlockDevice } from "../block-device.ts";
import type { RawstorErrorCode } from "../errors.ts";
import { RawstorError } from "../errors.ts";
import { CopyError } from "./copy-link.ts";
import type { MembershipOptions } from "./membership.ts";
import { Membership } from "./membership.ts";
import { Mending } from "./mending.ts";
import type { VolumeView } from "./ports.ts";
import { pause } from "./ports.ts";
import { takeOver } from "./takeover.ts";
import { Upkeep } from "./upkeep.ts";
import { failureOf, VolumeIo } from "./volume-io.ts";

/** How a volume is opened. */
export interface RedundantVolumeOptions extends MembershipOptions {
  /** Longest time of a request, and of opening. */
  readonly timeoutMs: number;
  /** Bytes per second that copies are filled with. */
  readonly rebuildBytesPerSecond: number;
}

const TICK_MS = 500;
const UPKEEP_MS = 1_000;
const REVIVE_MS = 500;
const GROWTH_MS = 100;
/** Largest read of one copy; longer ones come from several side by side. */
const READ_BYTES_MAX = 1 << 20;
const WRITE_BYTES_MAX = 16 << 20;
const DISCARD_BYTES_MAX = 1 << 30;

/** Takes the volume over and opens it. Throws {@link RawstorError}. */
export async function openRedundantVolume(
  options: RedundantVolumeOptions,
): Promise<RedundantVolume> {
  const deadlineAtMs = options.time.nowMs() + options.timeoutMs;
  const membership = new Membership(options, await takeLease(options, deadlineAtMs));
  try {
    const regions = await takeOver(membership, deadlineAtMs);
    return new RedundantVolume(options, membership, regions);
  } catch (cause: unknown) {
    membership.isClosed = true;
    for (const target of [...membership.links.keys()]) membership.unlink(target);
    await options.maps.change({ kind: "close", holder: options.holder }).catch(() => undefined);
    throw cause;
  }
}

const OPEN_CODES: Partial<Record<MapRefusal | "Missing", RawstorErrorCode>> = {
  Missing: "RAWSTOR_NOT_FOUND",
  InUse: "RAWSTOR_BUSY",
};

async function takeLease(
  options: RedundantVolumeOptions,
  deadlineAtMs: number,
): Promise<VolumeView> {
  const { maps, holder, node, isBackground, time } = options;
  for (;;) {
    let why = "the map service does not answer";
    try {
      const answer = await maps.change({ kind: "open", holder, node, isBackground });
      if (answer.kind === "ok") return answer.view;
      const code = OPEN_CODES[answer.reason];
      if (code !== undefined) throw new RawstorError(code, answer.message);
      why = answer.message;
    } catch (cause: unknown) {
      if (cause instanceof RawstorError || time.nowMs() >= deadlineAtMs) throw cause;
    }
    if (time.nowMs() >= deadlineAtMs) throw new RawstorError("RAWSTOR_UNREACHABLE", why);
    await pause(time, REVIVE_MS);
  }
}

/** See the head of this file; opened by {@link openRedundantVolume}. */
export class RedundantVolume implements BlockDevice {
  readonly #options: RedundantVolumeOptions;
  readonly #membership: Membership;
  readonly #io: VolumeIo;
  readonly #state: VolumeState;
  readonly #upkeep: Upkeep;
  readonly #mending: Mending;
  readonly #written = new Map<number, number>();
  readonly #running = new Set<Promise<unknown>>();
  readonly #stops: (() => void)[] = [];
  readonly #keeping: Promise<void>;
  #isClosed = false;
  /** The map may have been changed by others. */
  #isMapNews = false;

  /** `regions` have marks of the client before. */
  constructor(options: RedundantVolumeOptions, membership: Membership, regions: readonly number[]) {
    const { time } = options;
    this.#options = options;
    this.#membership = membership;
    this.#state = startVolume(membership.members, time.nowMs());
    this.#io = new VolumeIo({
      state: this.#state,
      links: membership.links,
      time,
      timeoutMs: options.timeoutMs,
      onLeaveOut: ({ target }) => void this.#leaveOut(target),
      onDamaged: (targets, offset, lengthBytes) =>
        void this.#mending.mend(targets, offset, lengthBytes),
    });
    this.#mending = new Mending({
      membership,
      io: this.#io,
      onWritten: ({ offset, lengthBytes }) => this.#mark(offset, lengthBytes),
      onFailed: this.#onFailed,
    });
    this.#upkeep = new Upkeep({
      membership,
      io: this.#io,
      written: this.#written,
      rebuildBytesPerSecond: options.rebuildBytesPerSecond,
      onFailed: this.#onFailed,
    });
    for (const region of regions) this.#written.set(region, -Infinity);
    this.#stops.push(options.maps.watch(() => (this.#isMapNews = true)));
    this.#tick();
    this.#keeping = this.#keepUp();
  }

  get sizeBytes(): number {
    return this.#membership.spec.sizeBytes;
  }

  /** Another client has the volume: nothing works any more. */
  get isFenced(): boolean {
    return this.#state.isFenced;
  }

  /** Whether all copies are current, as large as they shall be, and mended where possible. */
  get isWhole(): boolean {
    return this.#upkeep.isDone && this.#mending.isDone;
  }

  async read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    // Until a flush has told so, its user takes the last writes for done.
    if (this.#state.isInDoubt) {
      throw new RawstorError("RAWSTOR_IN_DOUBT", "writes since the last flush may be lost");
    }
    if (lengthBytes <= READ_BYTES_MAX) {
      return this.#run(offset, lengthBytes, () =>
        this.#io.request({ kind: "read", offset, lengthBytes }),
      );
    }
    const whole = new Uint8Array(lengthBytes);
    await this.#inPieces(offset, lengthBytes, READ_BYTES_MAX, async (from, size) => {
      whole.set(
        await this.#io.request({ kind: "read", offset: from, lengthBytes: size }),
        from - offset,
      );
    });
    return whole;
  }

  async write(
    offset: number,
    data: Uint8Array,
    options: { readonly sync?: boolean } = {},
  ): Promise<void> {
    const isSync = options.sync ?? false;
    await this.#inPieces(offset, data.byteLength, WRITE_BYTES_MAX, async (from, lengthBytes) => {
      const part = data.subarray(from - offset, from - offset + lengthBytes);
      await this.#io.request({ kind: "write", offset: from, lengthBytes }, { data: part, isSync });
      this.#mark(from, lengthBytes);
    });
  }

  async flush(): Promise<void> {
    await this.#run(0, 0, () => this.#io.request({ kind: "flush" }));
  }

  async discard(offset: number, lengthBytes: number): Promise<void> {
    await this.#run(offset, lengthBytes, async () => {
      // One after another, so that each has its time.
      for (let from = offset; from < offset + lengthBytes; from += DISCARD_BYTES_MAX) {
        const size = Math.min(DISCARD_BYTES_MAX, offset + lengthBytes - from);
        await this.#io.request({ kind: "discard", offset: from, lengthBytes: size });
        this.#mark(from, size);
      }
    });
  }

  async resized(): Promise<number> {
    await this.#refresh();
    const { time, timeoutMs } = this.#options;
    const untilMs = time.nowMs() + timeoutMs;
    while (this.#upkeep.isGrowing && !this.#isClosed && !this.isFenced && time.nowMs() < untilMs) {
      await pause(time, GROWTH_MS);
    }
    return this.sizeBytes;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await Promise.allSettled(this.#running);
    for (const stop of this.#stops) stop();
    this.#membership.isClosing = true;
    await this.#keeping;
    if (!this.isFenced) await this.#leaveClean();
    const { links, options } = this.#membership;
    this.#membership.isClosed = true;
    for (const target of [...links.keys()]) this.#membership.unlink(target);
    // The next client takes the lease whether it was given back or not.
    await options.maps.change({ kind: "close", holder: options.holder }).catch(() => undefined);
    options.maps.close();
  }

  /** Without marks the next client has nothing to compare. */
  async #leaveClean(): Promise<void> {
    while (await this.#upkeep.clean(() => true));
  }

  #run<T>(offset: number, lengthBytes: number, call: () => Promise<T>): Promise<T> {
    if (this.#isClosed) {
      return Promise.reject(new RawstorError("RAWSTOR_CLOSED", "the volume is closed"));
    }
    if (offset < 0 || offset + lengthBytes > this.sizeBytes) {
      const range = `${String(lengthBytes)} bytes at ${String(offset)}`;
      const message = `${range} reach beyond the end at ${String(this.sizeBytes)}`;
      return Promise.reject(new RawstorError("RAWSTOR_NO_SPACE", message));
    }
    const running = call();
    this.#running.add(running);
    const over = (): void => void this.#running.delete(running);
    running.then(over, over);
    return running;
  }

  #inPieces(
    offset: number,
    lengthBytes: number,
    pieceBytes: number,
    run: (offset: number, lengthBytes: number) => Promise<void>,
  ): Promise<void> {
    return this.#run(offset, lengthBytes, async () => {
      const pieces: Promise<void>[] = [];
      for (let from = offset; from < offset + lengthBytes; from += pieceBytes) {
        pieces.push(run(from, Math.min(pieceBytes, offset + lengthBytes - from)));
      }
      await Promise.all(pieces);
    });
  }

  #mark(offset: number, lengthBytes: number): void {
    const nowMs = this.#options.time.nowMs();
    const last = Math.floor((offset + Math.max(1, lengthBytes) - 1) / REGION_BYTES);
    for (let region = Math.floor(offset / REGION_BYTES); region <= last; region += 1) {
      this.#written.set(region, nowMs);
    }
  }

  readonly #onFailed = (target: string, cause: CopyError): void => {
    const failure = failureOf(cause);
    if (failure === "fenced") this.#io.take({ kind: "fenced" });
    else if (failure !== "damaged") this.#io.take({ kind: "lost", target, failure });
  };

  /** Has the map go on without a copy; one that it does not let go of is waited for. */
  async #leaveOut(target: string): Promise<void> {
    const { holder, time } = this.#options;
    try {
      while (!this.#membership.isClosed && !this.isFenced) {
        const answer = await this.#membership.change(
          { kind: "leave-out", holder, target },
          this.#onFailed,
        );
        if (answer.kind === "ok") {
          this.#io.take({ kind: "members", ...this.#membership.members });
          await this.#membership.complain(undefined);
          return;
        }
        if (answer.reason !== "LastCopy") {
          this.#io.take({ kind: "fenced" });
          return;
        }
        if (this.#isLast) this.#io.take({ kind: "kept", target });
        if (await this.#isBack(target)) {
          await this.#membership.complain(undefined);
          return;
        }
        await this.#membership.complain(answer.message);
        await pause(time, REVIVE_MS);
      }
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError) || cause.code !== "RAWSTOR_CLOSED") throw cause;
    }
  }

  /** Whether the map has one current copy only. */
  get #isLast(): boolean {
    return copiesIn(this.#membership.spec, "Current").length === 1;
  }

  async #isBack(target: string): Promise<boolean> {
    const link = this.#membership.links.get(target);
    if (link === undefined) return true;
    try {
      await link.run((object) => object.flush());
    } catch (cause: unknown) {
      if (failureOf(cause) === "fenced") this.#io.take({ kind: "fenced" });
      return false;
    }
    const { hasLost } = link;
    // Another copy may have what this one lost.
    if (hasLost && !this.#isLast) return false;
    link.settle();
    this.#io.take({ kind: "back", target, hasLost });
    return true;
  }

  /** Learns what others have changed in the map. */
  async #refresh(): Promise<void> {
    this.#isMapNews = false;
    try {
      if ((await this.#membership.refresh(this.#onFailed)) === "fenced")
        this.#io.take({ kind: "fenced" });
    } catch {
      // The service is away; what is known holds on.
      this.#isMapNews = true;
    }
  }

  /** A recreated target has another address and perhaps an empty disk: it is asked at once. */
  #followMoves(): void {
    const { spec, links } = this.#membership;
    for (const { target, address, state } of spec.copies) {
      const link = links.get(target);
      if (link?.moveTo(address) !== true || state !== "Current") continue;
      link.flush().catch((cause: unknown) => {
        if (!(cause instanceof CopyError)) throw cause;
        if (links.get(target) === link) this.#onFailed(target, cause);
      });
    }
  }

  async #keepUp(): Promise<void> {
    while (!this.#isClosed && !this.isFenced) {
      if (this.#isMapNews) await this.#refresh();
      this.#followMoves();
      if (!this.isFenced && (await this.#upkeep.step())) continue;
      if (!this.isFenced && (await this.#mending.step())) continue;
      await pause(this.#options.time, UPKEEP_MS);
    }
  }

  #tick(): void {
    // Locks of upkeep end in time, too, while the volume closes.
    if (this.#membership.isClosed) return;
    this.#io.take({ kind: "tick" });
    this.#options.time.schedule(TICK_MS, () => this.#tick());
  }
}
