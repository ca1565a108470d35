// Routes the calls that the product binds through koffi through the model.
import koffi from "koffi";

import type { Medium } from "./medium.ts";
import { unsupported, type DiskFiles } from "./system.ts";

type Preadv2 = (fd: number, iov: Buffer, count: number, at: number, flags: number) => number;
type Fallocate = (fd: number, mode: number, offset: number, length: number) => number;

const RWF_NOWAIT = 8;
const FALLOC_FL_PUNCH_HOLE = 2;
const EAGAIN = 11;
/** Calls that would reach the disk without the model. */
const BYPASSES =
  /^(pread|pwrite|f(data)?sync|sync|readahead|posix_fadvise|copy_file_range|sendfile|io_|aio_)/;

/** Must run before the product binds its functions. */
export function interceptLibcCalls(medium: Medium, files: DiskFiles): void {
  const { load } = koffi;
  const patched = (path: string | null): object => {
    const library = load(path);
    const func = (...declaration: [string]): unknown => {
      const real = library.func(...declaration);
      const { name } = real.info;
      if (name === "preadv2") return cachedRead(real, medium, files);
      if (name === "fallocate") return allocation(real, medium, files);
      return BYPASSES.test(name) ? unsupported(name) : real;
    };
    return Object.create(library, { func: { value: func } }) as object;
  };
  Object.assign(koffi, { load: patched });
}

function cachedRead(real: Preadv2, medium: Medium, files: DiskFiles): Preadv2 {
  return (fd, iov, count, at, flags) => {
    const access = files.accessOf(fd, at, Number(iov.readBigUInt64LE(8)));
    if (access === undefined) return real(fd, iov, count, at, flags);
    if (count !== 1 || flags !== RWF_NOWAIT) unsupported("preadv2 that waits or has many buffers");
    const cachedBytes = medium.cachedBytes(access);
    if (cachedBytes === 0) {
      koffi.errno(EAGAIN);
      return -1;
    }
    const shortened = Buffer.from(iov);
    shortened.writeBigUInt64LE(BigInt(cachedBytes), 8);
    // Without the flag, so that the answer does not depend on the machine's own cache.
    return real(fd, shortened, 1, at, 0);
  };
}

function allocation(real: Fallocate, medium: Medium, files: DiskFiles): Fallocate {
  return (fd, mode, offset, length) => {
    const isPunch = (mode & FALLOC_FL_PUNCH_HOLE) !== 0;
    const access = isPunch ? files.accessOf(fd, offset, length) : undefined;
    const result = real(fd, mode, offset, length);
    if (result === 0 && access !== undefined) medium.punched(access);
    return result;
  };
}
