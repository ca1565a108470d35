// A volume as a block device of this node: a FUSE server for the device, and a loop device on the
// one file that it serves. The loop device keeps that file open, so that the pair lives on without
// this process as long as another one holds the descriptor (keeper.ts).
import { closeSync } from "node:fs";

import type { Logger } from "#api/base/index.ts";
import type { Readiness } from "#workloads/platform/kernel/index.ts";
import {
  attachLoop,
  detachLoop,
  loopName,
  mountFuse,
  openFuse,
  openServedFile,
  resizeLoop,
} from "#workloads/platform/kernel/index.ts";
import type { BlockDevice } from "#workloads/rawstor/index.ts";

import { FuseServer, resendRequests } from "./fuse-server.ts";
import { withoutSpawns } from "./spawn-gate.ts";

/** What every attachment of a process shares. */
export interface AttachmentOptions {
  readonly readiness: Readiness;
  readonly log: Logger;
  readonly requestMs: number;
}

/** How long the kernel may take to end a file system whose last user has gone. */
const END_MS = 5000;

/** A volume that programs of this node can use. */
export class Attachment {
  /** Of the block device, such as /dev/loop0. */
  readonly path: string;
  /** What the kernel calls it. */
  readonly name: string;
  /** The descriptor of /dev/fuse that carries it. */
  readonly fuse: number;
  readonly #device: BlockDevice;
  readonly #server: FuseServer;

  private constructor(parts: {
    readonly path: string;
    readonly name: string;
    readonly fuse: number;
    readonly device: BlockDevice;
    readonly server: FuseServer;
  }) {
    this.path = parts.path;
    this.name = parts.name;
    this.fuse = parts.fuse;
    this.#device = parts.device;
    this.#server = parts.server;
  }

  /**
   * Makes a block device of `device`, which is this attachment's from now on; `name` is what the
   * kernel calls it. Throws KernelError.
   */
  static async create(
    device: BlockDevice,
    name: string,
    options: AttachmentOptions,
  ): Promise<Attachment> {
    const fuse = openFuse();
    let server: FuseServer | undefined;
    try {
      const mounted = await mountFuse(fuse, `rawstor:${name}`);
      try {
        server = new FuseServer({ ...options, fuse, device });
        const path = await withoutSpawns(() => attachServed(mounted, name));
        return new Attachment({ path, name, fuse, device, server });
      } finally {
        closeSync(mounted);
      }
    } catch (cause: unknown) {
      await server?.stop();
      closeSync(fuse);
      await device.close();
      throw cause;
    }
  }

  /**
   * Serves a block device on that another process has served: `fuse` is the descriptor that was
   * held for it, `path` and `name` are as they were, `isIdle` if nothing was left unanswered.
   * Undefined if the block device has gone, or must end because requests would never be answered;
   * `fuse` is the caller's then.
   */
  static async adopt(
    device: BlockDevice,
    held: {
      readonly fuse: number;
      readonly path: string;
      readonly name: string;
      readonly isIdle: boolean;
    },
    options: AttachmentOptions,
  ): Promise<Attachment | undefined> {
    const { fuse, path, name } = held;
    if (!resendRequests(fuse) && !held.isIdle) {
      const cause = "Linux is older than 6.9 and the last driver crashed";
      options.log.error(`${cause}: the volume fails; restart the pods that use it`);
      await device.close();
      return undefined;
    }
    const server = new FuseServer({ ...options, fuse, device });
    if ((await loopName(path)) === name) {
      return new Attachment({ path, name, fuse, device, server });
    }
    await server.stop();
    await device.close();
    return undefined;
  }

  get sizeBytes(): number {
    return this.#device.sizeBytes;
  }

  /** Why writes fail since; undefined while all is well. */
  get failure(): string | undefined {
    return this.#server.failure;
  }

  /** Takes over the size that the volume has now, and returns it. */
  async grow(): Promise<number> {
    const sizeBytes = await this.#device.resized();
    await resizeLoop(this.path);
    return sizeBytes;
  }

  /**
   * Leaves the block device as it is, for the next process: answers what runs, takes nothing new.
   * The descriptor stays open until this process ends.
   */
  async leave(): Promise<void> {
    await this.#server.stop();
    await this.#device.close();
  }

  /**
   * Ends the block device. Nothing may be mounted on it any more; whatever still uses it gets
   * errors.
   */
  async detach(): Promise<void> {
    await detachLoop(this.path, this.name);
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<void>((resolve) => (timer = setTimeout(resolve, END_MS)));
    await Promise.race([this.#server.ended, late]);
    clearTimeout(timer);
    await this.#server.stop();
    closeSync(this.fuse);
    await this.#device.close();
  }
}

async function attachServed(mounted: number, name: string): Promise<string> {
  const file = await openServedFile(mounted);
  try {
    return await attachLoop(file.fd, name);
  } finally {
    await file.close();
  }
}
