// The few system calls that Node does not offer, through koffi: flock, fallocate, preadv2, madvise
// and lseek. Bound at first use. Only flock exists on macOS, too; system.ts decides which calls
// each system gets.
import { readFileSync, realpathSync } from "node:fs";

import koffi from "koffi";

import { FilesError, type FilesErrorCode } from "./errors.ts";

interface Libc {
  readonly fallocate: (fd: number, mode: number, offset: number, length: number) => number;
  readonly preadv2: (fd: number, iov: Buffer, count: number, at: number, flags: number) => number;
  readonly lseek: (fd: number, offset: number, whence: number) => number;
  readonly madvise: (start: number, length: number, advice: number) => number;
}

const LOCK_EX = 2;
const LOCK_NB = 4;
const FALLOC_FL_KEEP_SIZE = 1;
const FALLOC_FL_PUNCH_HOLE = 2;
const RWF_NOWAIT = 8;
const MADV_DONTNEED = 4;
const SEEK_DATA = 3;

let bound: Libc | undefined;
let flock: ((fd: number, operation: number) => number) | undefined;

function libc(): Libc {
  if (bound !== undefined) return bound;
  if (process.platform !== "linux") {
    throw new FilesError("FILES_UNSUPPORTED", `fallocate needs Linux, not ${process.platform}`);
  }
  const self = koffi.load(null);
  bound = {
    fallocate: self.func("int fallocate(int fd, int mode, int64_t offset, int64_t length)"),
    preadv2: self.func(
      "int64_t preadv2(int fd, const void *iov, int count, int64_t offset, int flags)",
    ),
    lseek: self.func("int64_t lseek(int fd, int64_t offset, int whence)"),
    madvise: self.func("int madvise(uintptr_t start, size_t length, int advice)"),
  };
  return bound;
}

const codes: Readonly<Record<string, FilesErrorCode>> = {
  ENOSPC: "FILES_NO_SPACE",
  EDQUOT: "FILES_NO_SPACE",
  ENOTSUP: "FILES_UNSUPPORTED",
  EOPNOTSUPP: "FILES_UNSUPPORTED",
};

function failure(call: string): FilesError {
  const errno = koffi.errno();
  const name = Object.entries(koffi.os.errno).find(([, value]) => value === errno)?.[0];
  const code = codes[name ?? ""] ?? "FILES_IO";
  return new FilesError(code, `${call}: ${name ?? `errno ${String(errno)}`}`);
}

/**
 * Takes an exclusive advisory lock on the open file, without waiting. True if it is held now, false
 * if another open file description holds it. The lock is released with the last descriptor, so a
 * killed process leaves none. Throws FILES_IO, FILES_UNSUPPORTED.
 */
export function lockExclusive(fd: number): boolean {
  flock ??= koffi.load(null).func("int flock(int fd, int operation)");
  for (;;) {
    if (flock(fd, LOCK_EX | LOCK_NB) === 0) return true;
    const errno = koffi.errno();
    if (errno === koffi.os.errno["EAGAIN"]) return false;
    if (errno !== koffi.os.errno["EINTR"]) throw failure("flock");
  }
}

function fallocate(call: string, fd: number, mode: number, offset: number, length: number): void {
  const libc_ = libc();
  while (libc_.fallocate(fd, mode, offset, length) !== 0) {
    if (koffi.errno() !== koffi.os.errno["EINTR"]) throw failure(call);
  }
}

/**
 * Gives the range back to the file system; it reads as zeros afterwards and the file keeps its
 * size. Durable only after fdatasync. Throws FILES_IO, FILES_UNSUPPORTED.
 */
export function punchHole(fd: number, offset: number, length: number): void {
  fallocate("punch hole", fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, length);
}

/**
 * Makes sure that the range has blocks, growing the file if need be: later writes there cannot fail
 * for lack of space. Throws FILES_NO_SPACE, FILES_IO, FILES_UNSUPPORTED.
 */
export function reserveSpace(fd: number, offset: number, length: number): void {
  fallocate("reserve", fd, 0, offset, length);
}

/**
 * The first position from `position` on that is not in a hole, or Infinity if there is none. A file
 * system without holes answers `position`. It moves the file's offset. Throws FILES_IO.
 */
export function nextData(fd: number, position: number): number {
  const found = libc().lseek(fd, position, SEEK_DATA);
  if (found >= 0) return found;
  if (koffi.errno() === koffi.os.errno["ENXIO"]) return Infinity;
  if (koffi.errno() === koffi.os.errno["EINVAL"]) return position;
  throw failure("lseek");
}

const iov = Buffer.alloc(16);

/**
 * Reads from the page cache only, never waiting for the disk. Returns the number of bytes read from
 * `position` on (short at the end of the file or of the cached part), or undefined if nothing is
 * cached or the file system cannot tell. Costs 1.5 us; `buffer` must be writable memory.
 */
export function readCached(fd: number, buffer: Uint8Array, position: number): number | undefined {
  const { preadv2 } = libc();
  if (buffer.byteLength === 0) return 0;
  iov.writeBigUInt64LE(BigInt(koffi.address(buffer)), 0);
  iov.writeBigUInt64LE(BigInt(buffer.byteLength), 8);
  const count = preadv2(fd, iov, 1, position, RWF_NOWAIT);
  if (count >= 0) return count;
  const errno = koffi.errno();
  if (errno === koffi.os.errno["EIO"]) throw failure("preadv2");
  return undefined;
}

/**
 * Drops the pages of a file from this process's read-only memory maps of it. They stay in the page
 * cache, and the next access to a page maps it again. Such a map must not be unmapped meanwhile:
 * its addresses could be reused. Costs about a millisecond for each 32 MiB that were mapped.
 */
export function releaseMapped(path: string): void {
  const { madvise } = libc();
  const name = ` ${realpathSync(path)}`;
  for (const line of readFileSync("/proc/self/maps", "utf8").split("\n")) {
    const [, start = "", end = ""] = /^([0-9a-f]+)-([0-9a-f]+) r--s /.exec(line) ?? [];
    if (start === "" || !line.endsWith(name)) continue;
    const address = Number.parseInt(start, 16);
    if (madvise(address, Number.parseInt(end, 16) - address, MADV_DONTNEED) !== 0) {
      throw failure("madvise");
    }
  }
}
