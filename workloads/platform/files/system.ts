// Hides the differences between Linux, where the servers run, and macOS and Windows, where `oaas
// dev` runs a store. There the lock is kept, but space is not reserved and the optimizations are
// left out.
import { fstatSync, ftruncateSync } from "node:fs";

import koffi from "koffi";

import { FilesError, toFilesError } from "./errors.ts";
import * as libc from "./libc.ts";
import * as network from "./network.ts";

const ERROR_LOCK_VIOLATION = 33;
const WINDOWS_MAP_BYTES = 16 * 2 ** 20;

const isLinux = (): boolean => process.platform === "linux";
const isWindows = (): boolean => process.platform === "win32";

/**
 * Locks the open file without waiting; false if another holds the lock. The lock ends when the
 * file is closed or the process ends. Throws FILES_IO, FILES_UNSUPPORTED.
 */
export function lockExclusive(fd: number): boolean {
  return isWindows() ? lockOnWindows(fd) : libc.lockExclusive(fd);
}

function lockOnWindows(fd: number): boolean {
  const handleOf = koffi.load(null).func("intptr_t uv_get_osfhandle(int fd)");
  const kernel = koffi.load("kernel32.dll");
  const lastError = kernel.func("uint32_t __stdcall GetLastError()");
  const lockFile = kernel.func(
    "int __stdcall LockFile(intptr_t, uint32_t, uint32_t, uint32_t, uint32_t)",
  );
  // Locking the first byte stands for locking the whole file.
  if (lockFile(handleOf(fd), 0, 0, 1, 0) !== 0) return true;
  const code = Number(lastError());
  if (code === ERROR_LOCK_VIOLATION) return false;
  throw new FilesError("FILES_IO", `LockFile: error ${code}`);
}

/**
 * Grows the file to hold the range. On Linux the range gets its blocks, so that later writes there
 * cannot fail for lack of space. Throws FILES_NO_SPACE, FILES_IO, FILES_UNSUPPORTED.
 */
export function reserveSpace(fd: number, offset: number, length: number): void {
  if (isLinux()) {
    libc.reserveSpace(fd, offset, length);
    return;
  }
  try {
    if (fstatSync(fd).size < offset + length) ftruncateSync(fd, offset + length);
  } catch (cause: unknown) {
    throw toFilesError("reserve", cause);
  }
}

/**
 * Reads from the page cache without waiting, and returns the number of bytes. Returns undefined if
 * no bytes are cached, or on systems other than Linux.
 */
export function readCached(fd: number, buffer: Uint8Array, position: number): number | undefined {
  return isLinux() ? libc.readCached(fd, buffer, position) : undefined;
}

/**
 * Returns the first position from `position` on that may hold data, or Infinity. On systems other
 * than Linux, returns `position`.
 */
export function nextData(fd: number, position: number): number {
  return isLinux() ? libc.nextData(fd, position) : position;
}

/** On Linux, takes the pages of a file out of this process's read-only maps of it. */
export function releaseMapped(path: string): void {
  if (isLinux()) libc.releaseMapped(path);
}

/**
 * Returns the type of the network file system at this path. Returns undefined for a local disk, or
 * on systems other than Linux.
 */
export function networkFileSystem(path: string): string | undefined {
  return isLinux() ? network.networkFileSystem(path) : undefined;
}

/** Windows has no fsync for folders. */
export function canSyncDirectories(): boolean {
  return !isWindows();
}

/** The initial size of a memory map that can grow. Windows makes a file as large as its map. */
export function initialMapBytes(wanted: number): number {
  return isWindows() ? Math.min(wanted, WINDOWS_MAP_BYTES) : wanted;
}
