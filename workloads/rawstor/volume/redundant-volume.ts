// An open volume with copies on several targets: joins the state machine of
// workloads/core/rawstor/volume, its copies, the map and upkeep into a block device.
import { copiesIn } from "#api/workload/volume-map.ts";
import { REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import type { VolumeRequest, VolumeState } from "#workloads/core/rawstor/volume/index.ts";
import { startVolume } from "#workloads/core/rawstor/volume/index.ts";

import type { DeviceHealth, RemoteDevice } from "../block-device.ts";
import { RawstorError } from "../errors.ts";
import { RunningCalls } from "../running-calls.ts";
import { CopyError } from "./copy-link.ts";
import { takeLease } from "./lease.ts";
import type { MembershipOptions } from "./membership.ts";
import { Membership } from "./membership.ts";
import { Mending } from "./mending.ts";
import { pause } from "./ports.ts";
import { takeOver } from "./takeover.ts";
import { Upkeep } from "./upkeep.ts";
import { failureOf, VolumeIo } from "./volume-io.ts";
import { waitReason } from "./wait-reason.ts";

/** How a volume is opened. */
export interface RedundantVolumeOptions extends MembershipOptions {
  /** Time limit of opening, of growing and of each step of upkeep. */
  readonly timeoutMs: number;
  /** Time limit of a read, write, flush or discard. Absent: it waits for copies and for space. */
  readonly requestTimeoutMs?: number;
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

/** An open volume; made by {@link openRedundantVolume}. */
export class RedundantVolume implements RemoteDevice {
  readonly #options: RedundantVolumeOptions;
  readonly #membership: Membership;
  readonly #io: VolumeIo;
  readonly #state: VolumeState;
  readonly #upkeep: Upkeep;
  readonly #mending: Mending;
  readonly #written = new Map<number, number>();
  readonly #calls: RunningCalls;
  readonly #stops: (() => void)[] = [];
  readonly #keeping: Promise<void>;
  /** Ends the pause of upkeep, so that a handover does not wait for it. */
  #wakeUpkeep: () => void = () => undefined;
  #isClosed = false;
  #hasLostWrites = false;
  #isLookingAtMap = false;
  /** The map may have been changed by others. */
  #isMapNews = false;

  /** `regions` have marks of the client before. */
  constructor(options: RedundantVolumeOptions, membership: Membership, regions: readonly number[]) {
    const { time } = options;
    this.#options = options;
    this.#membership = membership;
    this.#calls = new RunningCalls(time);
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

  /** Undefined if the volume is not attached, or mds is too old to know attachments. */
  get attachmentNumber(): number | undefined {
    return this.#membership.attachment?.number;
  }

  /** Another client has the volume: nothing works any more. */
  get isFenced(): boolean {
    return this.#state.isFenced;
  }

  /** Whether all copies are current, as large as they shall be, and mended where possible. */
  get isWhole(): boolean {
    return this.#upkeep.isDone && this.#mending.isDone;
  }

  get health(): DeviceHealth {
    if (this.isFenced) {
      const reason = "another client has opened the volume";
      return { kind: "failed", code: "RAWSTOR_FENCED", reason };
    }
    if (this.#hasLostWrites) {
      const reason = "every copy restarted and may have lost the writes since the last flush";
      return { kind: "failed", code: "RAWSTOR_IN_DOUBT", reason };
    }
    const forMs = this.#calls.waitingForMs;
    if (forMs === undefined) return { kind: "serving" };
    const reason = waitReason(this.#state, this.#membership, this.#io.fullTarget);
    return { kind: "waiting", forMs, reason };
  }

  async read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    // Until a flush has told so, its user takes the last writes for done.
    if (this.#state.isInDoubt) {
      throw new RawstorError("RAWSTOR_IN_DOUBT", "writes since the last flush may be lost");
    }
    if (lengthBytes <= READ_BYTES_MAX) {
      return this.#run(offset, lengthBytes, () =>
        this.#request({ kind: "read", offset, lengthBytes }),
      );
    }
    const whole = new Uint8Array(lengthBytes);
    await this.#inPieces(offset, lengthBytes, READ_BYTES_MAX, async (from, size) => {
      whole.set(
        await this.#request({ kind: "read", offset: from, lengthBytes: size }),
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
      await this.#request({ kind: "write", offset: from, lengthBytes }, { data: part, isSync });
      this.#mark(from, lengthBytes);
    });
  }

  async flush(): Promise<void> {
    await this.#run(0, 0, () => this.#request({ kind: "flush" }));
  }

  async discard(offset: number, lengthBytes: number): Promise<void> {
    await this.#run(offset, lengthBytes, async () => {
      // One after another, so that each has its time.
      for (let from = offset; from < offset + lengthBytes; from += DISCARD_BYTES_MAX) {
        const size = Math.min(DISCARD_BYTES_MAX, offset + lengthBytes - from);
        await this.#request({ kind: "discard", offset: from, lengthBytes: size });
        this.#mark(from, size);
      }
    });
  }

  async resized(): Promise<number> {
    await this.#refresh();
    const { time, timeoutMs } = this.#options;
    const untilMs = time.nowMs() + timeoutMs;
    while (this.#upkeep.isGrowing && this.#isInUse && time.nowMs() < untilMs) {
      await pause(time, GROWTH_MS);
    }
    return this.sizeBytes;
  }

  abort(): void {
    this.#calls.isClosed = true;
    this.#membership.isClosing = true;
    this.#membership.isClosed = true;
    for (const target of [...this.#membership.links.keys()]) this.#membership.unlink(target);
    this.#io.take({ kind: "abort" });
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#calls.close(() => this.abort());
    for (const stop of this.#stops) stop();
    this.#membership.isClosing = true;
    this.#wakeUpkeep();
    await this.#keeping;
    // After a loss the marks stay: they may be all that tells the next client of it.
    if (!this.isFenced && !this.#hasLostWrites) await this.#leaveClean();
    this.abort();
    const { options } = this.#membership;
    // The next client takes the lease whether it was given back or not.
    await options.maps.change({ kind: "close", holder: options.holder }).catch(() => undefined);
    options.maps.close();
  }

  /** Without marks the next client has nothing to compare. */
  async #leaveClean(): Promise<void> {
    while (await this.#upkeep.clean(() => true));
  }

  #run<T>(offset: number, lengthBytes: number, call: () => Promise<T>): Promise<T> {
    return this.#calls.run({ offset, lengthBytes, sizeBytes: this.sizeBytes }, call);
  }

  #request(
    request: VolumeRequest,
    options: { readonly data?: Uint8Array; readonly isSync?: boolean } = {},
  ): Promise<Uint8Array> {
    const { requestTimeoutMs: timeoutMs = Infinity } = this.#options;
    return this.#io.request(request, { ...options, timeoutMs });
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
      // Every piece must have ended before the caller may reuse its buffer.
      const failed = (await Promise.allSettled(pieces)).find((one) => one.status === "rejected");
      if (failed !== undefined) throw failed.reason;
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
    link.waitForReturn();
    try {
      await link.sync();
    } catch (cause: unknown) {
      if (failureOf(cause) === "fenced") this.#io.take({ kind: "fenced" });
      return false;
    }
    const { hasLost } = link;
    // Another copy may have what this one lost.
    if (hasLost && !this.#isLast) return false;
    link.settle();
    this.#hasLostWrites ||= hasLost;
    if (hasLost) this.#membership.isResumable = false;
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

  get #isInUse(): boolean {
    return !this.#calls.isClosed && !this.isFenced;
  }

  async #lookAtMap(): Promise<void> {
    if (this.#isLookingAtMap) return;
    this.#isLookingAtMap = true;
    if (this.#isMapNews) await this.#refresh();
    this.#followMoves();
    this.#isLookingAtMap = false;
  }

  /** A lock would queue behind a write that waits for free space, and hold up reads meanwhile. */
  get #mayKeepUp(): boolean {
    return !this.isFenced && this.#io.fullTarget === undefined;
  }

  async #keepUp(): Promise<void> {
    while (this.#isInUse) {
      await this.#lookAtMap();
      if (this.#mayKeepUp && (await this.#upkeep.step())) continue;
      if (this.#mayKeepUp && (await this.#mending.step())) continue;
      if (!this.#isInUse) return;
      await new Promise<void>((resolve) => {
        this.#wakeUpkeep = resolve;
        this.#options.time.schedule(UPKEEP_MS, resolve);
      });
    }
  }

  #tick(): void {
    // Locks of upkeep end in time, too, while the volume closes.
    if (this.#membership.isClosed) return;
    this.#io.take({ kind: "tick" });
    // Upkeep may be waiting, too, and the map may tell of a fence or of a target's new address.
    if (this.#calls.waitingForMs !== undefined) void this.#lookAtMap();
    this.#options.time.schedule(TICK_MS, () => this.#tick());
  }
}
