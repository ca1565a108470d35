// The volumes that are block devices of this node: at most one device per volume, each attached to
// the node in its map and held by the keeper, and all taken over from the previous process.
import { createHash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";
import {
  isLinuxAtLeast,
  LOOP_NAME_BYTES_MAX,
  Readiness,
} from "#workloads/platform/kernel/index.ts";
import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";
import type { VolumeKeys } from "#workloads/rawstor/index.ts";

import { Attachment, type AttachmentOptions } from "../device/attachment.ts";
import type { KeeperClient } from "../keeper/client.ts";
import type { Held } from "../keeper/held.ts";
import { unavailable } from "../refusals.ts";
import { adopt, numberOf, type Lost, type Served } from "./adoption.ts";
import { deviceFailure, observeHealth, type MountHealth } from "./health.ts";
import { MapRecords } from "./map-records.ts";
import { pathsOfDevice, readMounts, type MountPoint } from "./mount-table.ts";
import { SnapshotSyncs } from "./snapshot-sync.ts";
import type { Attachments, OpenVolume, VolumeContext } from "./source-ports.ts";
import type { DeadMount } from "./volume-store.ts";
import {
  deadMountsOf,
  endedFields,
  podPathsOf,
  stagingPathOf,
  VolumeStore,
} from "./volume-store.ts";
import { isDoneWithin } from "./within.ts";
import { writeBackUnused } from "./write-back.ts";

/** The dependencies and settings of a node's volumes. */
export interface NodeVolumesOptions {
  readonly keeper: KeeperClient;
  readonly open: OpenVolume;
  /** The attachments at mds; absent if there is no mds. */
  readonly attachments?: Attachments | undefined;
  readonly log: Logger;
  /** The file in which the next driver finds the state that the keeper does not hold, if any. */
  readonly storeFile?: string;
  /**
   * The minimum time for which the map shows a failure, so that the operator can record an Event.
   * The default is five seconds.
   */
  readonly shownMs?: number;
  /**
   * The maximum time that a call waits for a volume whose copies do not answer. The default is ten
   * seconds.
   */
  readonly patienceMs?: number;
  /** How often failures and attachments are compared with the maps. Default: five seconds. */
  readonly lookMs?: number;
  /** How often the keeper is sent the volumes that it lacks. Default: 20 seconds. */
  readonly keeperMs?: number;
}

/** The interval of the driver's contact with the keeper, which also refills a restarted keeper. */
const KEEPER_MS = 20_000;
const RETRY_MS = 1000;
const KEEPER_START_MS = 120_000;
/**
 * The time limit of each optional step of the handover to the next driver, during which all volumes
 * stall.
 */
const LEAVE_STEP_MS = 2000;
const UNSYNCED = "writes that were not synced may be lost";

interface Adopting {
  readonly kind: "adopting";
  readonly held: Held;
  readonly done: Promise<void>;
}

/** The volumes of this node. Calls that change one volume must not overlap. */
export class NodeVolumes {
  readonly snapshotSyncs: SnapshotSyncs = new SnapshotSyncs();
  readonly #options: NodeVolumesOptions;
  readonly #readiness = new Readiness();
  readonly #volumes = new Map<string, Served | Lost | Adopting>();
  /** The contexts of volumes that are being opened. */
  readonly #opening = new Set<{ readonly context: VolumeContext }>();
  /** Volumes that are being detached: the end of their block device is no failure. */
  readonly #ending = new Set<string>();
  /**
   * Serializes health checks and unmounts: a running check of a mount would make its unmount fail
   * with EBUSY.
   */
  readonly #looks = new KeyedSerialQueue();
  readonly #records: MapRecords | undefined;
  readonly #store: VolumeStore;
  /** The time at which each volume was last staged or seen in a pod. */
  readonly #usedAtMs = new Map<string, number>();
  readonly #timers: NodeJS.Timeout[];
  #isLooking = false;
  #stopped = false;

  constructor(options: NodeVolumesOptions) {
    this.#options = options;
    this.#records = options.attachments && new MapRecords(options.attachments, options.log);
    this.#store = new VolumeStore(options.storeFile, options.log);
    this.#timers = [setInterval(() => void this.#remind(), options.keeperMs ?? KEEPER_MS).unref()];
  }

  /** See {@link NodeVolumesOptions.patienceMs}. */
  get patienceMs(): number {
    return this.#options.patienceMs ?? 10_000;
  }

  /** The ids of the volumes that wait to be taken over from the previous process. */
  get adopting(): readonly string[] {
    return [...this.#volumes].flatMap(([id, { kind }]) => (kind === "adopting" ? [id] : []));
  }

  /**
   * Begins to adopt the volumes that the keeper holds, and resolves once it has their list. It
   * waits a while for the keeper, because both start at the same time on a new node.
   */
  async restore(): Promise<void> {
    const kept = await this.#firstList(performance.now() + KEEPER_START_MS);
    const mounts = await readMounts();
    for (const { held, failure } of await this.#store.load()) {
      if (kept.some(({ volumeId }) => volumeId === held.volumeId)) continue;
      // The file is outdated if an older driver ran meanwhile, or if it could not be written.
      const isReused = kept.some(({ path }) => path === held.path);
      if (isReused) await this.#store.set(held, { hasEnded: true });
      if (failure === undefined && (isReused || pathsOfDevice(mounts, held.path).length === 0)) {
        await this.#store.delete(held.volumeId);
      } else await this.#lose(held, failure ?? "neither a driver nor the keeper held the volume");
    }
    for (const held of kept) {
      this.#volumes.set(held.volumeId, { kind: "adopting", held, done: this.#adopt(held) });
    }
    // Start checking only now, or every attachment of the node would have looked unused.
    this.#timers.push(setInterval(() => void this.#look(), this.#options.lookMs ?? 5000).unref());
    void this.#look();
  }

  /**
   * Attaches a volume that has no block device on this node. Returns undefined if the volume does
   * not exist.
   */
  async attach(
    volumeId: string,
    context: VolumeContext,
    stagingPath?: string,
    keys?: VolumeKeys,
  ): Promise<Served | undefined> {
    const opening = { context };
    this.#opening.add(opening);
    let number: Pick<Held, "attachmentNumber"> = {};
    try {
      const device = await this.#open(volumeId, context, { kind: "new" }, keys);
      if (device === undefined) return undefined;
      number = numberOf(device);
      const name = nameOf(volumeId);
      const attachment = await Attachment.create(device, name, this.#settings(volumeId));
      const { fuse: fd, path } = attachment;
      const key = device.dataKey === undefined ? {} : { dataKey: device.dataKey() };
      const held = { name, pid: process.pid, fd, path, volumeId, context, ...number, ...key };
      await this.#options.keeper.hold(held).catch(async (cause: unknown) => {
        await attachment.detach();
        throw cause;
      });
      await this.#store.set(held, { stagingPath, failure: undefined, hasEnded: false });
      const served: Served = { kind: "served", held, device, attachment };
      this.#volumes.set(volumeId, served);
      this.#options.log.info("attached", { volumeId, path, ...number });
      await this.#reportDeadMounts(held);
      return served;
    } catch (cause: unknown) {
      const known = this.#volumes.get(volumeId);
      // Pods still have a dead mount, so the attachment, which may be a new one by now, keeps
      // showing the failure.
      if (known?.kind === "lost") await this.#lose({ ...known.held }, known.reason);
      else await this.#records?.release({ context, ...number });
      throw cause;
    } finally {
      this.#opening.delete(opening);
    }
  }

  /** The volume, if this node has it. Throws UNAVAILABLE if its adoption takes long. */
  async find(volumeId: string): Promise<Served | Lost | undefined> {
    const first = this.#volumes.get(volumeId);
    if (first?.kind === "adopting") await isDoneWithin(this.patienceMs, first.done);
    const known = this.#volumes.get(volumeId);
    if (known?.kind !== "adopting") return known;
    throw unavailable(`the restarted driver waits for mds or the copies of ${volumeId}`);
  }

  /** Whether the volume's mount works; undefined if this node does not have the volume. */
  async health(volumeId: string, mounts?: readonly MountPoint[]): Promise<MountHealth | undefined> {
    const known = this.#volumes.get(volumeId);
    switch (known?.kind) {
      case undefined:
        return undefined;
      case "adopting":
        return { kind: "waiting", reason: "the restarted driver waits for mds or the copies" };
      case "lost":
        return { kind: "failed", reason: known.reason };
      case "served": {
        const { failure } = this.#store.get(volumeId) ?? {};
        if (failure !== undefined) return { kind: "failed", reason: failure };
        const table = mounts ?? (await readMounts());
        const health = await this.#looks.run(volumeId, () =>
          observeHealth(known, this.#isServed(known) ? table : []),
        );
        return health.kind === "failed" && this.#ending.has(volumeId)
          ? { kind: "serving" }
          : health;
      }
    }
  }

  /** The mounts of earlier block devices of the volume that pods still have. */
  async deadMounts(volumeId: string): Promise<readonly DeadMount[]> {
    const stored = this.#store.get(volumeId);
    if (stored === undefined || stored.deadMounts.length === 0) return [];
    return deadMountsOf(stored, await readMounts());
  }

  /** Restarts the time after which the volume counts as unused. */
  touch(volumeId: string): void {
    if (this.#volumes.has(volumeId)) this.#usedAtMs.set(volumeId, performance.now());
  }

  /** The staging paths, by volume id, of the volumes that no pod has had for `limitMs`. */
  unused(mounts: readonly MountPoint[], limitMs: number): ReadonlyMap<string, string> {
    const found = new Map<string, string>();
    for (const [volumeId, { kind }] of this.#volumes) {
      const stored = this.#store.get(volumeId);
      if (kind === "adopting" || stored === undefined) continue;
      const usedAtMs = this.#usedAtMs.get(volumeId);
      const users = [...podPathsOf(stored, mounts), ...deadMountsOf(stored, mounts)];
      if (usedAtMs === undefined || users.length > 0) this.touch(volumeId);
      else if (performance.now() - usedAtMs >= limitMs) {
        found.set(volumeId, stagingPathOf(stored, mounts));
      }
    }
    return found;
  }

  /**
   * Logs that the mount has failed, and shows it in the map long enough for an Event. Returns false
   * if mds has not accepted the report yet. The volume stays failed, also for the next driver,
   * until it is detached.
   */
  async announceFailure({ held }: Served | Lost, cause: string): Promise<boolean> {
    const { volumeId } = held;
    const failure = this.#store.get(volumeId)?.failure ?? cause;
    await this.#store.set(held, { failure });
    this.#options.log.error(`the mount has failed: ${UNSYNCED}`, { volumeId, reason: failure });
    const shownMs = this.#options.shownMs ?? 5000;
    const isShown = await this.#records?.show(held, `${failure}; ${UNSYNCED}`, shownMs);
    // If the attachment has no number, mds may be too old to store failures.
    return isShown !== false || held.attachmentNumber === undefined;
  }

  /**
   * Calls `unmount`, then ends the block device and the attachment. Remaining users get errors.
   * With `failure`, the volume stays attached as a lost one if pods have dead mounts of it.
   */
  async detach(
    volumeId: string,
    unmount: (attachment?: Attachment) => Promise<void>,
    failure?: string,
  ): Promise<void> {
    const known = await this.find(volumeId);
    if (this.#stopped) throw unavailable(`the driver is ending; the next one takes ${volumeId}`);
    this.#ending.add(volumeId);
    try {
      await this.#looks.run(volumeId, () => Promise.resolve());
      await unmount(known?.kind === "served" ? known.attachment : undefined);
      if (known?.kind === "served") {
        // After the drop this process has the last descriptor, so closing it ends the file system.
        await this.#options.keeper.drop(known.held.name);
        await known.attachment.detach();
      }
      if (known !== undefined && failure !== undefined) {
        // Drop the number, so that reports go to this node's attachment even after a failed attach.
        const { attachmentNumber: _, ...held } = known.held;
        await this.#lose(held, failure);
        if ((await this.deadMounts(volumeId)).length > 0) return;
      }
      this.#volumes.delete(volumeId);
      this.#usedAtMs.delete(volumeId);
      await this.#store.delete(volumeId);
    } finally {
      this.#ending.delete(volumeId);
    }
    if (known === undefined) return;
    await this.#records?.release(known.held);
    this.#options.log.info("detached", { volumeId, path: known.held.path });
  }

  /** Writes back the file systems that no pod uses: the node may be shutting down. */
  async writeBack(): Promise<void> {
    await Promise.all(this.#served().map((one) => writeBackUnused(one, this.#options.log)));
  }

  /** Stops detaching volumes, and leaves the aborted devices for the next driver to report. */
  async abandon(abortedNames: readonly string[]): Promise<void> {
    this.#stopped = true;
    const failure = "the driver had to exit while it mounted or wrote back the volume";
    const aborted = this.#served().filter(({ held }) => abortedNames.includes(held.name));
    await Promise.all(aborted.map(({ held }) => this.#store.set(held, { failure })));
  }

  /**
   * Lifts the rate limits of all volumes, because the driver is about to exit. A volume fails if a
   * sync, or before Linux 6.9 any request, outlasts the driver.
   */
  endLimits(): void {
    for (const one of this.#volumes.values()) {
      if (one.kind === "served") one.device.suspendLimits?.();
    }
  }

  /** Leaves every volume to the next process. The attachments stay. */
  async leave(): Promise<void> {
    this.endLimits();
    this.#stopped = true;
    for (const timer of this.#timers) clearInterval(timer);
    const adoptions = [...this.#volumes.values()].map(async (one) => {
      if (one.kind === "adopting") await one.done;
    });
    await isDoneWithin(LEAVE_STEP_MS, Promise.all(adoptions));
    const left = await Promise.allSettled(this.#served().map((one) => this.#leave(one)));
    await this.#readiness.close();
    const failed = left.find((one) => one.status === "rejected");
    if (failed !== undefined) throw failed.reason;
  }

  /** Requests that wait for a copy stay unanswered; the kernel sends them to the next driver. */
  async #leave(served: Served): Promise<void> {
    const { held, device, attachment } = served;
    const stopping = attachment.stop();
    if (!isLinuxAtLeast(6, 9)) await stopping;
    else if (!(await isDoneWithin(LEAVE_STEP_MS, stopping))) {
      const failure = deviceFailure(served);
      if (failure !== undefined) await this.#options.keeper.hold({ ...held, failure });
      return;
    }
    // Update the keeper before the slow close, or the volume would fail on an older kernel.
    await this.#options.keeper.hold({ ...held, isIdle: true, failure: deviceFailure(served) });
    await isDoneWithin(LEAVE_STEP_MS, device.close());
  }

  #served(): readonly Served[] {
    const all = [...this.#volumes.values()].filter((one) => one.kind === "served");
    return all.filter((one) => this.#isServed(one));
  }

  /** Whether the volume is still served. False as soon as its detach begins. */
  #isServed(served: Served): boolean {
    const { volumeId } = served.held;
    return this.#volumes.get(volumeId) === served && !this.#ending.has(volumeId);
  }

  #settings(volumeId: string): AttachmentOptions {
    return { readiness: this.#readiness, log: this.#options.log.child({ volumeId }) };
  }

  async #firstList(untilMs: number): Promise<readonly Held[]> {
    for (;;) {
      try {
        return await this.#options.keeper.list();
      } catch (cause: unknown) {
        if (this.#stopped || performance.now() > untilMs) throw cause;
        await delay(RETRY_MS);
      }
    }
  }

  readonly #open: OpenVolume = (volumeId, context, attach, keys) =>
    this.#options.open(volumeId, context, attach, keys, async () => {
      // A volume that is being adopted has a cache; one that is being attached has none yet.
      const known = await this.find(volumeId);
      if (known?.kind !== "served") return;
      if (this.#ending.has(volumeId)) throw new Error("the volume is being unstaged");
      await this.snapshotSyncs.run(known);
    });

  async #adopt(held: Held): Promise<void> {
    const { keeper } = this.#options;
    const settings = this.#settings(held.volumeId);
    const stored = this.#store.get(held.volumeId);
    // An ended device is not the one that the keeper holds.
    const failure = (stored?.hasEnded === true ? undefined : stored?.failure) ?? held.failure;
    const parts = { keeper, open: this.#open, settings, isStopped: () => this.#stopped };
    const adopted = await adopt({ ...held, failure }, parts);
    if (adopted === undefined) return;
    await this.#store.set(adopted.held, { failure, hasEnded: false });
    if (adopted.kind === "lost") await this.#lose(adopted.held, adopted.reason);
    else this.#volumes.set(held.volumeId, adopted);
  }

  async #lose(held: Held, reason: string): Promise<void> {
    const stored = this.#store.get(held.volumeId) ?? { held, deadMounts: [] };
    await this.#store.set(held, endedFields(stored, await readMounts(), reason));
    this.#volumes.set(held.volumeId, { kind: "lost", held, reason });
  }

  /** The attachment of a working device shows a failure for as long as a pod has a dead mount. */
  async #reportDeadMounts(held: Held): Promise<void> {
    const stored = this.#store.get(held.volumeId);
    if (stored === undefined || stored.deadMounts.length === 0) return;
    const [dead] = await this.deadMounts(held.volumeId);
    const text = dead === undefined ? "" : `${dead.reason} (only older pods, as at ${dead.path})`;
    const isReported = (await this.#records?.report(held, text)) !== false;
    if (dead !== undefined || !isReported || this.#store.get(held.volumeId) !== stored) return;
    await this.#store.set(held, { deadMounts: [] });
  }

  async #look(): Promise<void> {
    if (this.#isLooking || this.#records === undefined) return;
    this.#isLooking = true;
    try {
      await this.#records.sweep(() => [
        ...this.#opening,
        ...[...this.#volumes.values()].map(({ held }) => held),
      ]);
      const all = [...this.#volumes];
      const mounts = all.length === 0 ? [] : await readMounts();
      for (const [volumeId, known] of all) {
        const health = await this.health(volumeId, mounts);
        if (this.#volumes.get(volumeId) !== known) continue;
        const hasFailed = health?.kind === "failed";
        if (hasFailed) await this.#records.report(known.held, `${health.reason}; ${UNSYNCED}`);
        if (known.kind !== "served") continue;
        if (hasFailed) await this.#remind();
        else if (this.#isServed(known)) await this.#reportDeadMounts(known.held);
      }
    } catch (cause: unknown) {
      this.#options.log.warn("cannot check the mounts", { error: errorMessage(cause) });
    } finally {
      this.#isLooking = false;
    }
  }

  /** Sends new failures to the keeper, and all volumes if the keeper was replaced. */
  async #remind(): Promise<void> {
    try {
      const kept = new Map((await this.#options.keeper.list()).map((one) => [one.name, one]));
      for (const served of this.#served()) {
        const [found, failure] = [kept.get(served.held.name), deviceFailure(served)];
        if (found !== undefined && found.failure === failure) continue;
        if (this.#stopped || !this.#isServed(served)) continue;
        await this.#options.keeper.hold({ ...served.held, failure });
      }
    } catch (cause: unknown) {
      const effect = "a crash of this driver would fail the volumes of this node";
      this.#options.log.error(`no keeper: ${effect}`, { error: errorMessage(cause) });
    }
  }
}

/** The kernel's name for the volume's loop device. */
function nameOf(volumeId: string): string {
  if (volumeId.length <= LOOP_NAME_BYTES_MAX) return volumeId;
  return createHash("sha256").update(volumeId).digest("hex").slice(0, LOOP_NAME_BYTES_MAX);
}
