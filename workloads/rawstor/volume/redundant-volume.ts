// A replicated volume as a block device. This file connects the volume state machine
// (workloads/core/rawstor/volume) to the replicas, the volume map and the background maintenance.
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { ExportClientsChange } from "#api/workload/rawstor/volume/volume-export.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";
import { startVolume, type VolumeState } from "#workloads/core/rawstor/volume/index.ts";

import type { DeviceHealth, RemoteDevice } from "../block-device.ts";
import { completeWith, NO_DATA, SubmittedBlocks, type BlockOperation } from "../block-request.ts";
import { RawstorError } from "../errors.ts";
import { RunningCalls } from "../running-calls.ts";
import { CopyError } from "./copy-link.ts";
import { isOnePiece, performInPieces } from "./large-requests.ts";
import { takeLease } from "./lease.ts";
import { Membership, type MembershipOptions } from "./membership.ts";
import { BlockRepair } from "./block-repair.ts";
import { pause, type ChangeAnswer } from "./ports.ts";
import type { RegionSet } from "./region-set.ts";
import { Resync } from "./resync.ts";
import { unlessOnlySlow } from "./slow-replica.ts";
import { StripeLayers } from "./stripe-layers.ts";
import { StripeRevert } from "./stripe-revert.ts";
import { takeOver } from "./takeover.ts";
import { Throttle } from "./throttle.ts";
import { Maintenance } from "./maintenance.ts";
import { failureOf, VolumeIo } from "./volume-io.ts";
import { waitReason } from "./wait-reason.ts";

/** The options of {@link openRedundantVolume}. */
export interface RedundantVolumeOptions extends MembershipOptions {
  /** The timeout for opening the volume, for waiting on growth, and for maintenance requests. */
  readonly timeoutMs: number;
  /**
   * The timeout of a read, write, flush or discard. If absent, a request waits indefinitely for
   * replicas to return and for free space.
   */
  readonly requestTimeoutMs?: number;
  /** The rate limit of a rebuild, unless the volume map has one. */
  readonly rebuildBytesPerSecond: number;
}

const TICK_MS = 500;
const MAINTENANCE_IDLE_MS = 1_000;
const RECOVERY_POLL_MS = 500;
const GROWTH_POLL_MS = 100;
/**
 * How often a rebuild tries a request that gets no answer before the rebuild has to start again.
 */
const REBUILD_ATTEMPTS = 3;

/**
 * Opens a volume: acquires its lease, fences the previous client and resyncs the replicas. Throws
 * {@link RawstorError}, and then tries to give the lease back. If the map service fails until the
 * deadline, it throws that service's last error.
 */
export async function openRedundantVolume(
  options: RedundantVolumeOptions,
  deadlineAtMs: number = options.time.nowMs() + options.timeoutMs,
): Promise<RedundantVolume> {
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

/**
 * An open replicated volume, created by {@link openRedundantVolume}. `health` reports its state:
 * - `serving`: requests complete promptly.
 * - `waiting`: a request has been pending for a second or more, for example on a replica or on mds.
 * - `failed`: another client has fenced this one, or acknowledged writes may have been lost. The
 *   state is permanent; the volume must be opened again.
 */
export class RedundantVolume extends SubmittedBlocks implements RemoteDevice {
  /** The layers that hold the volume's snapshots. `openStripes` gives them to a `SnapshotTaker`. */
  readonly layers: StripeLayers;
  readonly #options: RedundantVolumeOptions;
  readonly #membership: Membership;
  readonly #io: VolumeIo;
  readonly #state: VolumeState;
  readonly #maintenance: Maintenance;
  readonly #blockRepair: BlockRepair;
  readonly #resync: Resync;
  readonly #calls: RunningCalls;
  readonly #unsubscribes: (() => void)[] = [];
  readonly #maintenanceLoop: Promise<void>;
  /** Ends the maintenance loop's idle sleep, so that `close` does not have to wait for it. */
  #wakeMaintenance: () => void = () => undefined;
  #isClosed = false;
  /**
   * Whether the last current replica has returned without its unflushed writes. It is never reset.
   */
  #hasLostWrites = false;
  #isCheckingMap = false;
  /**
   * True if mds may have a newer volume map than this client. Set by the map watch and by a failed
   * reload; reset when a reload starts.
   */
  #isMapStale = false;

  /** `pending` are the regions that the takeover has not resynced. */
  constructor(options: RedundantVolumeOptions, membership: Membership, pending: RegionSet) {
    super();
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
      onChange: this.#recordWrite,
      onLeaveOut: ({ target }) => void this.#leaveOut(target),
      onDamaged: (targets, offset, lengthBytes) =>
        void this.#blockRepair.repair(targets, offset, lengthBytes),
    });
    const onFailed = unlessOnlySlow(membership.links, this.#onFailed);
    const throttle = new Throttle({
      time,
      bytesPerSecond: () => membership.spec.healingBytesPerSecond ?? options.rebuildBytesPerSecond,
      isClosing: () => membership.isClosing,
      attempts: REBUILD_ATTEMPTS,
    });
    const onReadFailed = this.#onFailed;
    this.#resync = new Resync({ membership, io: this.#io, pending, onFailed, onReadFailed });
    this.#blockRepair = new BlockRepair({
      membership,
      io: this.#io,
      onWritten: ({ offset, lengthBytes }) => this.#recordWrite(offset, lengthBytes),
      onFailed,
    });
    this.layers = new StripeLayers({
      throttle,
      membership,
      io: this.#io,
      resync: this.#resync,
      failure: () => (this.health.kind === "failed" ? this.health.reason : undefined),
      onFailed,
    });
    this.#maintenance = new Maintenance({
      membership,
      io: this.#io,
      resync: this.#resync,
      layers: this.layers,
      blockRepair: this.#blockRepair,
      throttle,
      onFailed,
    });
    this.#unsubscribes.push(options.maps.watch(() => (this.#isMapStale = true)));
    this.#tick();
    this.#maintenanceLoop = this.#runMaintenance();
  }

  /** The volume map as this client last saw it. */
  get spec(): RawstorMapSpec {
    return this.#membership.spec;
  }

  get sizeBytes(): number {
    return this.#membership.spec.sizeBytes;
  }

  /**
   * The number of the node's attachment. Undefined if there is none or mds is too old to send it.
   */
  get attachmentNumber(): number | undefined {
    return this.#membership.attachment?.number;
  }

  /** The volume's encryption according to the map and the targets. */
  get encryption(): RawstorMapSpec["encryption"] {
    return this.#membership.encryption;
  }

  /**
   * Stores a wrapped data key in the map and on the replicas. Returns the key that is in effect.
   */
  async storeKey(wrappedKey: string): Promise<string> {
    if (this.spec.encryption?.wrappedKey === undefined) {
      const { holder } = this.#options;
      await this.#membership.change({ kind: "key", holder, wrappedKey }, this.#onFailed);
    }
    const stored = this.spec.encryption?.wrappedKey;
    if (stored !== undefined && !this.isFenced) return stored;
    throw new RawstorError("RAWSTOR_FENCED", "mds refused to store the volume's key");
  }

  /** The epoch of the last loss of writes under an export, or 0. */
  get lostWritesEpoch(): number {
    return this.#membership.lostWritesEpoch;
  }

  /** Commits a change as the holder of the lease, and waits for that while mds is unreachable. */
  change(change: Omit<ExportClientsChange, "holder">): Promise<ChangeAnswer> {
    return this.#membership.change({ ...change, holder: this.#options.holder }, this.#onFailed);
  }

  /** Begins a new epoch, with which the replicas store the present map. */
  async renew(): Promise<void> {
    await this.#membership.change({ kind: "renew", holder: this.#options.holder }, this.#onFailed);
  }

  /** Gives the stripe the content of one of its layers; see {@link StripeRevert}. */
  async revertTo(layer: string, onProgress: (offset: number) => Promise<void>): Promise<void> {
    const membership = this.#membership;
    const onFailed = unlessOnlySlow(membership.links, this.#onFailed);
    const parts = { membership, io: this.#io, onWritten: this.#recordWrite, onFailed };
    await new StripeRevert({ ...parts, device: this }).run(layer, onProgress);
    const { health } = this;
    if (health.kind === "failed") throw new RawstorError(health.code, health.reason);
  }

  /** True once another client has taken the volume over. All requests fail from then on. */
  get isFenced(): boolean {
    return this.#state.isFenced;
  }

  /** Whether the takeover's resync has ended. Closing before that leaves dirty marks behind. */
  get isResynced(): boolean {
    return this.#resync.isDone;
  }

  /** Whether no rebuild, growth, retirement or block repair remains to be done. */
  get isFullyRepaired(): boolean {
    return this.#maintenance.isDone && this.#blockRepair.isDone && this.layers.isDone;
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

  /** All reads, writes, discards and flushes of the volume's user enter here. */
  submit(request: BlockRequest): void {
    if (request.kind !== "read" || this.#resync.isDone) return this.#start(request);
    const { offset, lengthBytes } = request;
    const resolve = (): Promise<void> =>
      this.#resync.resolve(offset, lengthBytes, this.#requestTimeoutMs);
    completeWith(
      {
        complete: (error) =>
          error === undefined ? this.#start(request) : request.complete(error, NO_DATA),
      },
      this.#calls.run({ offset, lengthBytes, sizeBytes: this.sizeBytes }, resolve),
    );
  }

  #start(request: BlockRequest): void {
    // Writes were lost and no flush has reported it yet. A read would silently return old data.
    if (this.#state.isInDoubt && request.kind === "read") {
      const error = new RawstorError("RAWSTOR_IN_DOUBT", "writes since the last flush may be lost");
      request.complete(error, NO_DATA);
      return;
    }
    const call = this.#calls.accept(request, this.sizeBytes);
    if (call === undefined) return;
    if (isOnePiece(request)) this.#io.submit(request, this.#requestTimeoutMs, call);
    else completeWith(call, this.#performInPieces(request));
  }

  async resized(): Promise<number> {
    await this.#refreshMap();
    const { time, timeoutMs } = this.#options;
    const untilMs = time.nowMs() + timeoutMs;
    while (this.#maintenance.isGrowing && this.#isInUse && time.nowMs() < untilMs) {
      await pause(time, GROWTH_POLL_MS);
    }
    return this.sizeBytes;
  }

  abort(): void {
    this.#calls.isClosed = true;
    this.#membership.isClosing = true;
    this.#membership.isClosed = true;
    for (const target of [...this.#membership.links.keys()]) this.#membership.unlink(target);
    this.#io.handle({ kind: "abort" });
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#calls.close(() => this.abort());
    for (const stop of this.#unsubscribes) stop();
    this.#membership.isClosing = true;
    this.#wakeMaintenance();
    await this.#maintenanceLoop;
    await this.#maintenance.rebuildEnded();
    // Keep the dirty marks after lost writes: the next client may need them to detect the loss.
    if (!this.isFenced && !this.#hasLostWrites) await this.#maintenance.cleaner.clearAll();
    this.abort();
    const { options } = this.#membership;
    // A failure to release the lease is harmless, because the next client takes the lease anyway.
    await options.maps.change({ kind: "close", holder: options.holder }).catch(() => undefined);
    options.maps.close();
  }

  get #requestTimeoutMs(): number {
    return this.#options.requestTimeoutMs ?? Infinity;
  }

  #performInPieces(operation: BlockOperation): Promise<Uint8Array> {
    const submit = (piece: BlockRequest): void =>
      this.#io.submit(piece, this.#requestTimeoutMs, piece);
    return performInPieces({ submit }, operation, () => this.spec.snapshots !== undefined);
  }

  readonly #recordWrite = (offset: number, lengthBytes: number): void => {
    this.#maintenance.cleaner.record(offset, lengthBytes);
  };

  readonly #onFailed = (target: string, cause: CopyError): void => {
    const failure = failureOf(cause);
    if (failure === "fenced") this.#io.handle({ kind: "fenced" });
    else if (failure !== "damaged") this.#io.handle({ kind: "lost", target, failure });
  };

  /**
   * Removes a failed replica from the volume map. If no other replica can replace it, reports the
   * stall and keeps trying until the replica recovers, can be removed, or the volume is closed or
   * fenced.
   */
  async #leaveOut(target: string): Promise<void> {
    const { holder, time } = this.#options;
    try {
      while (!this.#membership.isClosed && !this.isFenced) {
        const answer = await this.#membership.change(
          { kind: "leave-out", holder, target },
          this.#onFailed,
        );
        if (answer.kind === "ok") {
          this.#io.handle({ kind: "members", ...this.#membership.members });
          await this.#membership.reportStall(undefined);
          return;
        }
        if (answer.reason !== "LastCopy") {
          this.#io.handle({ kind: "fenced" });
          return;
        }
        if (this.#hasOneCurrentCopy) this.#io.handle({ kind: "kept", target });
        if (await this.#tryRecover(target)) {
          await this.#membership.reportStall(undefined);
          return;
        }
        await this.#membership.reportStall(answer.message);
        await pause(time, RECOVERY_POLL_MS);
      }
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError) || cause.code !== "RAWSTOR_CLOSED") throw cause;
    }
  }

  get #hasOneCurrentCopy(): boolean {
    return copiesIn(this.#membership.spec, "Current").length === 1;
  }

  /**
   * Probes a failed replica with a sync, and puts it back into service if it answers. Returns true
   * if the replica has recovered or has left the map meanwhile.
   */
  async #tryRecover(target: string): Promise<boolean> {
    const link = this.#membership.links.get(target);
    if (link === undefined) return true;
    link.markRequired();
    try {
      await link.sync();
    } catch (cause: unknown) {
      if (failureOf(cause) === "fenced") this.#io.handle({ kind: "fenced" });
      return false;
    }
    const { hasLostWrites } = link;
    // Accept lost writes only on the last current replica: another one may still have them.
    if (hasLostWrites && !this.#hasOneCurrentCopy) return false;
    if (hasLostWrites && (await this.#membership.recordLostWrites(this.#onFailed)) === "fenced") {
      this.#io.handle({ kind: "fenced" });
      return false;
    }
    link.markComplete();
    this.#hasLostWrites ||= hasLostWrites;
    if (hasLostWrites) this.#membership.isResumable = false;
    this.#io.handle({ kind: "back", target, hasLostWrites });
    // A syncing replica may have the writes that were lost, in ranges that it has already compared.
    for (const copy of hasLostWrites ? copiesIn(this.spec, "Syncing") : []) {
      this.#io.handle({ kind: "lost", target: copy.target, failure: "gone" });
    }
    return true;
  }

  /** Reloads the volume map, and fences this client if it has lost the lease. */
  async #refreshMap(): Promise<void> {
    this.#isMapStale = false;
    try {
      if ((await this.#membership.refresh(this.#onFailed)) === "fenced")
        this.#io.handle({ kind: "fenced" });
    } catch {
      // mds is unreachable. Keep using the known map and reload it later.
      this.#isMapStale = true;
    }
  }

  /**
   * Applies changed target addresses from the volume map. A current replica with a new address is
   * probed at once with a flush, because its target may have been recreated with an empty disk.
   */
  #followAddressChanges(): void {
    const { spec, links } = this.#membership;
    for (const { target, address, state } of spec.copies) {
      const link = links.get(target);
      if (link?.setAddress(address) !== true || state !== "Current") continue;
      link.flush().catch((cause: unknown) => {
        if (!(cause instanceof CopyError)) throw cause;
        if (links.get(target) === link) this.#onFailed(target, cause);
      });
    }
  }

  get #isInUse(): boolean {
    return !this.#calls.isClosed && !this.isFenced;
  }

  async #checkMap(): Promise<void> {
    if (this.#isCheckingMap) return;
    this.#isCheckingMap = true;
    if (this.#isMapStale) await this.#refreshMap();
    this.#followAddressChanges();
    this.#isCheckingMap = false;
    this.layers.tick();
  }

  /**
   * Maintenance stops when the client is fenced, and pauses while a write waits for free space: its
   * range locks would queue behind that write and block reads.
   */
  get #mayRunMaintenance(): boolean {
    return !this.isFenced && this.#io.fullTarget === undefined;
  }

  async #runMaintenance(): Promise<void> {
    while (this.#isInUse) {
      await this.#checkMap();
      if (this.#mayRunMaintenance && (await this.#maintenance.step())) continue;
      if (this.#mayRunMaintenance && (await this.#blockRepair.step())) continue;
      if (this.#mayRunMaintenance && this.#isInUse) await this.#maintenance.cleaner.step();
      if (!this.#isInUse) return;
      await new Promise<void>((resolve) => {
        this.#wakeMaintenance = resolve;
        this.#options.time.schedule(MAINTENANCE_IDLE_MS, resolve);
      });
    }
  }

  #tick(): void {
    // Keep ticking while the volume is closing, so that maintenance locks can still time out.
    if (this.#membership.isClosed) return;
    this.#io.handle({ kind: "tick" });
    // While I/O is stalled, the maintenance loop may be blocked too. Check the map here, because it
    // may show a takeover or a target's new address. A rebuild must not delay a snapshot either.
    if (this.#calls.waitingForMs !== undefined || this.#isMapStale) void this.#checkMap();
    this.layers.tick();
    this.#options.time.schedule(TICK_MS, () => this.#tick());
  }
}
