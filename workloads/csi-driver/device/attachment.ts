// Exposes a volume as a block device of this node: a FUSE server for the device, and a loop device
// on the one file that it serves. The loop device keeps that file open, so both outlive this
// process as long as another process holds the descriptor (keeper.ts).
import { closeSync } from "node:fs";

import { errorMessage, type Logger } from "#api/base/index.ts";
import {
  attachLoop,
  backingMinor,
  blockingCall,
  detachLoop,
  deviceBytes,
  KernelError,
  loopName,
  mountFuse,
  openFuse,
  openFuseAbort,
  openServedFile,
  resizeLoop,
} from "#workloads/platform/kernel/index.ts";
import type { BlockDevice } from "#workloads/rawstor/index.ts";

import { guarded } from "./exit-guard.ts";
import { FuseServer, resendRequests, type FuseServerOptions } from "./fuse-server.ts";
import { withoutSpawns } from "./spawn-gate.ts";

/** The resources that all attachments of a process share. */
export type AttachmentOptions = Omit<FuseServerOptions, "fuse" | "device">;

/** How long the kernel may take to end a file system whose last user has gone. */
const END_MS = 5000;

/** A volume that programs of this node can use. */
export class Attachment {
  /** The path of the block device, such as /dev/loop0. */
  readonly path: string;
  /** The kernel's name of the loop device. */
  readonly name: string;
  /** The descriptor of /dev/fuse through which the volume is served. */
  readonly fuse: number;
  readonly #device: BlockDevice;
  readonly #server: FuseServer;
  #abort: number | undefined;
  #guardsEnded: Promise<void> = Promise.resolve();
  #hasEnded = false;

  private constructor(parts: {
    readonly path: string;
    readonly name: string;
    readonly fuse: number;
    readonly device: BlockDevice;
    readonly server: FuseServer;
    readonly abort: number | undefined;
  }) {
    this.path = parts.path;
    this.name = parts.name;
    this.fuse = parts.fuse;
    this.#device = parts.device;
    this.#server = parts.server;
    this.#abort = parts.abort;
    void parts.server.ended.then(() => (this.#hasEnded = true));
  }

  /**
   * Creates a block device that the kernel knows as `name`, and takes ownership of `device`. Throws
   * KernelError.
   */
  static async create(
    device: BlockDevice & { readonly sectorBytes?: number },
    name: string,
    options: AttachmentOptions,
  ): Promise<Attachment> {
    const fuse = openFuse();
    let server: FuseServer | undefined;
    try {
      const mounted = await mountFuse(fuse, `rawstor:${name}`);
      try {
        server = new FuseServer({ ...options, fuse, device });
        const path = await withoutSpawns(() => attachServed(mounted, name, device));
        const abort = await openAbort(path, options.log);
        return new Attachment({ path, name, fuse, device, server, abort });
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
   * Takes over a block device that another process has served. `fuse` is the descriptor that was
   * kept open for it, and `path` and `name` are unchanged. `isIdle` is true if that process
   * answered every request. Returns undefined if the block device is gone, or must be ended because
   * some requests would never be answered; the caller then still owns `fuse`.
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
      const cause = "the last driver crashed, and Linux is older than 6.9 or has ended the device";
      options.log.error(`${cause}: the volume fails; restart the pods that use it`);
      await device.close();
      return undefined;
    }
    const server = new FuseServer({ ...options, fuse, device });
    let adopted: Attachment | undefined;
    try {
      // Rejects if the previous driver has aborted the connection.
      if ((await loopName(path)) !== name) return undefined;
      const abort = await openAbort(path, options.log);
      adopted = new Attachment({ path, name, fuse, device, server, abort });
      return adopted;
    } finally {
      if (adopted === undefined) await server.stop().then(() => device.close());
    }
  }

  get sizeBytes(): number {
    return this.#device.sizeBytes;
  }

  /** Why the block device has failed, which is final; undefined while it works. */
  get failure(): string | undefined {
    return this.#server.failure ?? (this.#hasEnded ? "the block device has ended" : undefined);
  }

  /**
   * Runs `use`, in which a thread or a child of this process waits for the block device. If the
   * process ends meanwhile, the block device fails so that it can exit (exit-guard.ts).
   */
  guarded<T>(use: () => Promise<T>): Promise<T> {
    const abort = this.#abort;
    if (abort === undefined) return use();
    const running = guarded({ abort, name: this.name }, use);
    this.#guardsEnded = Promise.allSettled([this.#guardsEnded, running]).then(() => undefined);
    return running;
  }

  /** Resizes the block device to the volume's current size, and returns that size. */
  async grow(): Promise<number> {
    const sizeBytes = await this.#device.resized();
    if ((await deviceBytes(this.path)) === sizeBytes) return sizeBytes;
    this.#server.announceSize();
    await resizeLoop(this.path);
    await checkSize(this.path, sizeBytes);
    return sizeBytes;
  }

  /**
   * Leaves the block device to the next process: answers the running requests and takes no more.
   * The descriptor stays open until this process ends, and the caller closes the device.
   */
  stop(): Promise<void> {
    return this.#server.stop();
  }

  /** Removes the block device, which must be unmounted. Any remaining users get errors. */
  async detach(): Promise<void> {
    await this.guarded(() => detachLoop(this.path, this.name));
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<void>((resolve) => (timer = setTimeout(resolve, END_MS)));
    await Promise.race([this.#server.ended, late]);
    clearTimeout(timer);
    await this.#server.stop();
    closeSync(this.fuse);
    const abort = this.#abort;
    this.#abort = undefined;
    // An operation that still runs refers to the descriptor by its number.
    if (abort !== undefined) void this.#guardsEnded.then(() => closeSync(abort));
    await this.#device.close();
  }
}

async function attachServed(
  mounted: number,
  name: string,
  { sizeBytes, sectorBytes }: { readonly sizeBytes: number; readonly sectorBytes?: number },
): Promise<string> {
  const file = await openServedFile(mounted);
  try {
    // Before Linux 6.17 a loop device takes the cached size, which is 0 until the first stat.
    await blockingCall(() => file.stat());
    const path = await attachLoop(file.fd, name, sectorBytes);
    try {
      await checkSize(path, sizeBytes);
    } catch (cause: unknown) {
      await detachLoop(path, name);
      throw cause;
    }
    return path;
  } finally {
    await blockingCall(() => file.close());
  }
}

/** A volume works without its control file, which a security policy may deny. */
async function openAbort(path: string, log: Logger): Promise<number | undefined> {
  try {
    return openFuseAbort(await backingMinor(path));
  } catch (cause: unknown) {
    const effect = "a driver that ends while it mounts or unmounts this volume may hang";
    log.warn(`cannot open fusectl: ${effect}`, { error: errorMessage(cause) });
    return undefined;
  }
}

async function checkSize(path: string, sizeBytes: number): Promise<void> {
  const found = await deviceBytes(path);
  if (found === sizeBytes) return;
  const text = `${path} has ${String(found)} bytes, but its volume has ${String(sizeBytes)}`;
  throw new KernelError("KERNEL_CALL", text);
}
