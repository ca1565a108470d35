// The volumes that are block devices of this node: at most one device per volume, each held by the
// keeper, all taken over from the process before.
import { createHash } from "node:crypto";
import { closeSync } from "node:fs";

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import { CSI_ABSENCE_SECONDS, CSI_REQUEST_SECONDS } from "#api/workload/csi.ts";
import {
  LOOP_NAME_BYTES_MAX,
  Readiness,
  takeDescriptor,
} from "#workloads/platform/kernel/index.ts";
import type { BlockDevice } from "#workloads/rawstor/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import { Attachment } from "../device/attachment.ts";
import type { KeeperClient } from "../keeper/client.ts";
import type { Held } from "../keeper/held.ts";

/** Of a volume, as CSI has it. */
export type VolumeContext = Readonly<Record<string, string>>;

/** Opens the data of a volume; undefined if there is no such volume. */
export type OpenVolume = (
  volumeId: string,
  context: VolumeContext,
  /** It is a block device of this node already. */
  isResumed: boolean,
) => Promise<BlockDevice | undefined>;

/** What the volumes of a node need. */
export interface NodeVolumesOptions {
  readonly keeper: KeeperClient;
  readonly open: OpenVolume;
  readonly log: Logger;
}

/** The keeper hears of us this often, and gets back what a new one lacks. */
const KEEPER_MS = 20_000;
const RETRY_MS = 1000;
const KEEPER_START_MS = 120_000;

interface Attached {
  readonly held: Held;
  readonly attachment: Attachment;
}

/** See the head of the file. Calls for one volume must not overlap. */
export class NodeVolumes {
  readonly #options: NodeVolumesOptions;
  readonly #readiness = new Readiness();
  readonly #volumes = new Map<string, Promise<Attached | undefined>>();
  readonly #timer: NodeJS.Timeout;
  #stopped = false;

  constructor(options: NodeVolumesOptions) {
    this.#options = options;
    this.#timer = setInterval(() => void this.#remind(), KEEPER_MS).unref();
  }

  /**
   * Goes on with what the keeper holds. Resolves when it knows what that is; both start at the same
   * time on a new node, so that it waits for a while.
   */
  async restore(): Promise<void> {
    const until = performance.now() + KEEPER_START_MS;
    for (const held of await this.#firstList(until)) {
      this.#volumes.set(held.volumeId, this.#adopt(held));
    }
  }

  async #firstList(until: number): Promise<readonly Held[]> {
    for (;;) {
      try {
        return await this.#options.keeper.list();
      } catch (cause: unknown) {
        if (this.#stopped || performance.now() > until) throw cause;
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
  }

  /** The block device of a volume, made if there is none. Undefined: there is no such volume. */
  async attach(volumeId: string, context: VolumeContext): Promise<Attachment | undefined> {
    const known = await this.#volumes.get(volumeId);
    if (known !== undefined) return known.attachment;
    const device = await this.#options.open(volumeId, context, false);
    if (device === undefined) return undefined;
    const name = nameOf(volumeId);
    const attachment = await Attachment.create(device, name, this.#settings(volumeId));
    const { fuse, path } = attachment;
    const held = { name, pid: process.pid, fd: fuse, path, volumeId, context };
    try {
      await this.#options.keeper.hold(held);
    } catch (cause: unknown) {
      await attachment.detach();
      throw cause;
    }
    this.#volumes.set(volumeId, Promise.resolve({ held, attachment }));
    this.#options.log.info("attached", { volumeId, path });
    return attachment;
  }

  /** The block device of a volume, if it has one. */
  async find(volumeId: string): Promise<Attachment | undefined> {
    return (await this.#volumes.get(volumeId))?.attachment;
  }

  /** Ends the block device of a volume. Nothing may be mounted on it. */
  async detach(volumeId: string): Promise<void> {
    const known = await this.#volumes.get(volumeId);
    if (known !== undefined) {
      // Ours is the last descriptor then, so that its end is the end of the file system.
      await this.#options.keeper.drop(known.held.name);
      await known.attachment.detach();
      this.#options.log.info("detached", { volumeId, path: known.held.path });
    }
    this.#volumes.delete(volumeId);
  }

  /** Leaves every volume to the next process: what was asked is answered, nothing new is taken. */
  async leave(): Promise<void> {
    this.#stopped = true;
    clearInterval(this.#timer);
    const all = await Promise.all(this.#volumes.values());
    await Promise.all(all.map((one) => this.#leave(one)));
    await this.#readiness.close();
  }

  async #leave(known: Attached | undefined): Promise<void> {
    if (known === undefined) return;
    await known.attachment.leave();
    await this.#options.keeper.hold({ ...known.held, isIdle: true });
  }

  #settings(volumeId: string) {
    return {
      readiness: this.#readiness,
      log: this.#options.log.child({ volumeId }),
      requestMs: CSI_REQUEST_SECONDS * 1000,
    };
  }

  /** Reads and writes wait meanwhile; if it cannot be, they fail. */
  async #adopt(held: Held): Promise<Attached | undefined> {
    const { log, keeper } = this.#options;
    const { volumeId, name, path, isIdle = false } = held;
    let fuse: number | undefined;
    try {
      fuse = takeDescriptor(held.pid, held.fd);
      const mine = { ...held, pid: process.pid, fd: fuse, isIdle: false };
      const device = await this.#reopen(held);
      // One that is being replaced gets it later.
      await keeper.hold(mine).catch(() => undefined);
      const settings = this.#settings(volumeId);
      const attachment =
        device && (await Attachment.adopt(device, { fuse, path, name, isIdle }, settings));
      if (attachment !== undefined) {
        log.info("took over", { volumeId, path });
        return { held: mine, attachment };
      }
      log.warn("a volume has gone meanwhile", { volumeId, path });
    } catch (cause: unknown) {
      log.error("cannot take over", { volumeId, path, error: errorMessage(cause) });
    }
    // With the last descriptor the file system ends.
    if (fuse !== undefined) closeSync(fuse);
    await keeper.drop(name).catch(() => undefined); // It closes what it holds when we are gone.
    return undefined;
  }

  async #reopen(held: Held): Promise<BlockDevice | undefined> {
    const until = performance.now() + CSI_ABSENCE_SECONDS * 1000;
    for (;;) {
      try {
        return await this.#options.open(held.volumeId, held.context, true);
      } catch (cause: unknown) {
        const isTaken = cause instanceof RawstorError && cause.code === "RAWSTOR_FENCED";
        if (isTaken || this.#stopped || performance.now() > until) throw cause;
        const error = errorMessage(cause);
        this.#options.log.warn("cannot open yet", { volumeId: held.volumeId, error });
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
  }

  /** A keeper that was replaced holds nothing. */
  async #remind(): Promise<void> {
    try {
      const names = new Set((await this.#options.keeper.list()).map(({ name }) => name));
      for (const known of await Promise.all(this.#volumes.values())) {
        if (known !== undefined && !names.has(known.held.name)) {
          await this.#options.keeper.hold(known.held);
        }
      }
    } catch (cause: unknown) {
      const effect = "a crash of this driver would fail the volumes of this node";
      this.#options.log.error(`no keeper: ${effect}`, { error: errorMessage(cause) });
    }
  }
}

/** What the kernel calls the loop device. */
function nameOf(volumeId: string): string {
  if (volumeId.length <= LOOP_NAME_BYTES_MAX) return volumeId;
  return createHash("sha256").update(volumeId).digest("hex").slice(0, LOOP_NAME_BYTES_MAX);
}
