// The vocabulary of the kernel's FUSE protocol, as far as one regular file needs it: requests and
// replies as values. Integers are in the byte order of the host; Linux on x86-64 and arm64 is
// little-endian. Source: include/uapi/linux/fuse.h of Linux, protocol 7.31 to 7.45.

/** The size of the header of every request. */
export const REQUEST_HEAD_BYTES = 40;
/** The size of the header of every reply. */
export const REPLY_HEAD_BYTES = 16;
/** The maximum size of a READ or a WRITE. */
export const TRANSFER_BYTES_MAX = 1 << 20;
/** The size of the read buffer. The kernel requires one that can hold the largest request. */
export const REQUEST_BYTES_MAX = TRANSFER_BYTES_MAX + 4096;

/** Linux error numbers that a reply carries. */
export const fuseErrno = {
  EPERM: 1,
  EIO: 5,
  EINVAL: 22,
  ENOSPC: 28,
  ENOSYS: 38,
  EPROTO: 71,
  EOPNOTSUPP: 95,
} as const;

/** Operations by the kernel's numbers; others are refused as unknown. */
export const opcodes = {
  forget: 2,
  getattr: 3,
  setattr: 4,
  open: 14,
  read: 15,
  write: 16,
  statfs: 17,
  release: 18,
  fsync: 20,
  flush: 25,
  init: 26,
  interrupt: 36,
  destroy: 38,
  batchForget: 42,
  fallocate: 43,
} as const;

/** One FUSE request. The reply must repeat `unique` exactly. */
export type FuseRequest = { readonly unique: bigint } & (
  | {
      readonly kind: "init";
      readonly major: number;
      readonly minor: number;
      readonly flags: bigint;
    }
  | { readonly kind: "attributes" | "open" | "statfs" | "sync" }
  | { readonly kind: "read"; readonly offset: number; readonly lengthBytes: number }
  /** `data` is a view into the bytes that were decoded. */
  | { readonly kind: "write"; readonly offset: number; readonly data: Uint8Array }
  /** After this request, the range must read as zeros. */
  | { readonly kind: "zero"; readonly offset: number; readonly lengthBytes: number }
  /** A request that only needs an empty reply of success. */
  | { readonly kind: "release" }
  /** A request that has no reply. */
  | { readonly kind: "silent" }
  | { readonly kind: "refused"; readonly errno: number }
);
