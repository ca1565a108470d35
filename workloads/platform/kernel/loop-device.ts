// Loop devices: a file as a block device, with direct I/O. Even opening, closing and asking for the
// status of one may read or write the file, so all of it waits in the thread pool: this process may
// be the one that serves the file.
import { constants } from "node:fs";
import { open } from "node:fs/promises";

import { blockingCall } from "./blocking-calls.ts";
import { KernelError, mustLater } from "./libc.ts";

const CONFIGURE = 0x4c0a;
const CLEAR = 0x4c01;
const SET_STATUS = 0x4c04;
const GET_STATUS = 0x4c05;
const SET_CAPACITY = 0x4c07;
const GET_FREE = 0x4c82;
const GET_SIZE_BYTES = 0x8008_1272;
const FLAG_AUTOCLEAR = 4;
const FLAG_DIRECT_IO = 16;
const CONFIG_BYTES = 304;
const FLAGS_AT = 8 + 52;
const NAME_AT = 8 + 56;
/** Maximum length of the name that the kernel keeps, without its terminating zero. */
export const LOOP_NAME_BYTES_MAX = 63;
/** Attaching is retried, because another program may take the free device first. */
const ATTEMPTS = 16;
const SECTOR_BYTES = 512;
const STATUS_BYTES = 232;

/**
 * Attaches an open file under a name of at most {@link LOOP_NAME_BYTES_MAX} bytes, and returns the
 * path of the block device. The file may be closed then. Throws KernelError.
 */
export async function attachLoop(
  file: number,
  name: string,
  sectorBytes: number = SECTOR_BYTES,
): Promise<string> {
  const config = Buffer.alloc(CONFIG_BYTES);
  config.writeUInt32LE(file, 0);
  config.writeUInt32LE(sectorBytes, 4);
  config.writeUInt32LE(FLAG_DIRECT_IO, FLAGS_AT);
  config.write(name, NAME_AT, LOOP_NAME_BYTES_MAX, "latin1");
  for (let attempt = 1; ; attempt += 1) {
    const path = await freeDevice();
    try {
      await configure(path, config);
      return path;
    } catch (cause: unknown) {
      const isTaken = cause instanceof KernelError && cause.errno === "EBUSY";
      if (!isTaken || attempt === ATTEMPTS) throw cause;
    }
  }
}

async function configure(path: string, config: Buffer): Promise<void> {
  const call = (fd: number): Promise<number> =>
    mustLater(`attach ${path}`, "ioctlBytes", fd, CONFIGURE, config);
  // Attached through a read-only descriptor, the device would be read-only.
  await withDevice(path, call, constants.O_RDWR);
}

async function freeDevice(): Promise<string> {
  const number = await withDevice("/dev/loop-control", (fd) =>
    mustLater("find a free loop device", "ioctl", fd, GET_FREE, 0),
  );
  return `/dev/loop${String(number)}`;
}

/** Rejects with KernelError if the kernel does not know LOOP_CONFIGURE. Attaches nothing. */
export async function tryLoopConfigure(): Promise<void> {
  const config = Buffer.alloc(CONFIG_BYTES);
  config.writeInt32LE(-1, 0);
  try {
    await configure(await freeDevice(), config);
  } catch (cause: unknown) {
    // A kernel that knows the request rejects the descriptor.
    if (!(cause instanceof KernelError && cause.errno === "EBADF")) throw cause;
  }
}

/** The size of a block device as its users see it. */
export async function deviceBytes(path: string): Promise<number> {
  const size = Buffer.alloc(8);
  await withDevice(path, (fd) =>
    mustLater(`size of ${path}`, "ioctlBytes", fd, GET_SIZE_BYTES, size),
  );
  return Number(size.readBigUInt64LE());
}

/** Writes a block device's data back from the kernel's cache. */
export async function syncDevice(path: string): Promise<void> {
  await withDevice(path, (fd) => mustLater(`sync ${path}`, "fsync", fd));
}

/** The minor device number of the file system that holds the attached file. */
export async function backingMinor(path: string): Promise<number> {
  const device = (await withDevice(path, (fd) => statusOf(path, fd))).readUInt32LE(0);
  return (device & 0xff) | ((device >>> 12) & 0xf_ff00);
}

/** The name under which a device was attached, or undefined if it is free or not there. */
export async function loopName(path: string): Promise<string | undefined> {
  try {
    return await withDevice(path, async (fd) => nameIn(await statusOf(path, fd)));
  } catch (cause: unknown) {
    if (isFree(cause)) return undefined;
    throw cause;
  }
}

/**
 * Makes the device detach its file when its last user closes it, so that a mounted device leaves no
 * remains if its node stops abruptly. The device must be in use.
 */
export async function detachLoopWithLastUser(path: string): Promise<void> {
  await withDevice(path, async (fd) => {
    const status = await statusOf(path, fd);
    status.writeUInt32LE(status.readUInt32LE(52) | FLAG_AUTOCLEAR, 52);
    await mustLater(`configure ${path}`, "ioctlBytes", fd, SET_STATUS, status);
  });
}

/**
 * Detaches the file, at once or when the last user closes the device. Has no effect if the device
 * is free or has a different name by now.
 */
export async function detachLoop(path: string, name: string): Promise<void> {
  try {
    await withDevice(path, async (fd) => {
      if (!(await mayDetach(path, fd, name))) return;
      await mustLater(`detach ${path}`, "ioctl", fd, CLEAR, 0);
    });
  } catch (cause: unknown) {
    if (!isFree(cause)) throw cause;
  }
}

/** The status of a device cannot be read once the FUSE connection of its file was aborted. */
async function mayDetach(path: string, fd: number, name: string): Promise<boolean> {
  try {
    return nameIn(await statusOf(path, fd)) === name;
  } catch (cause: unknown) {
    if (cause instanceof KernelError && ["ENOTCONN", "ECONNABORTED"].includes(cause.errno))
      return true;
    throw cause;
  }
}

async function statusOf(path: string, fd: number): Promise<Buffer> {
  const status = Buffer.alloc(STATUS_BYTES);
  await mustLater(`status of ${path}`, "ioctlBytes", fd, GET_STATUS, status);
  return status;
}

function nameIn(status: Buffer): string {
  const name = status.subarray(56, 56 + LOOP_NAME_BYTES_MAX + 1);
  return name.toString("latin1", 0, name.indexOf(0));
}

function isFree(cause: unknown): boolean {
  if (cause instanceof KernelError) return cause.errno === "ENXIO";
  return (cause as NodeJS.ErrnoException).code === "ENOENT";
}

/**
 * Resizes the device to the file's new size. Before Linux 6.17, that is the size that the kernel
 * has cached.
 */
export async function resizeLoop(path: string): Promise<void> {
  await withDevice(path, (fd) => mustLater(`resize ${path}`, "ioctl", fd, SET_CAPACITY, 0));
}

async function withDevice<T>(
  path: string,
  use: (fd: number) => Promise<T>,
  flags: number = constants.O_RDONLY,
): Promise<T> {
  const device = await blockingCall(() => open(path, flags));
  try {
    return await use(device.fd);
  } finally {
    await blockingCall(() => device.close());
  }
}
