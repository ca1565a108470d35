// Calls into the C library that wait in the thread pool or that Node lacks, through koffi. Linux
// only; bound at first use, so that importing this elsewhere is harmless. Every call gives errno
// with its result, from the thread that made it.
import koffi from "koffi";

import { PlatformError } from "#api/base/index.ts";

import { blockingCall } from "./blocking-calls.ts";

/**
 * KERNEL_CALL means that a system call has failed, and `errno` says why. KERNEL_UNSUPPORTED means
 * that the system is not Linux, or too old.
 */
export type KernelErrorCode = "KERNEL_CALL" | "KERNEL_UNSUPPORTED";

/** The error of a failed system call. */
export class KernelError extends PlatformError {
  override readonly name = "KernelError";
  override readonly code: KernelErrorCode;
  /** The error's name, such as EBUSY; empty if no system call was made. */
  readonly errno: string;

  constructor(code: KernelErrorCode, message: string, errno = "") {
    super(message);
    this.code = code;
    this.errno = errno;
  }
}

type Argument = number | bigint | string | Uint8Array | null;
type Bound = (...args: readonly Argument[]) => number;
type Async = { readonly async: (...args: readonly unknown[]) => void };

const PROTOTYPES = {
  mount: "int mount(str source, str target, str type, uint64_t flags, str data)",
  umount2: "int umount2(str target, int flags)",
  fsync: "int fsync(int fd)",
  syncfs: "int syncfs(int fd)",
  ioctl: "int ioctl(int fd, uint64_t request, uint64_t argument)",
  ioctlBytes: "int ioctl(int fd, uint64_t request, void *argument)",
  read: "int64_t read(int fd, void *buffer, size_t count)",
  statvfs: "int statvfs(str path, void *status)",
  getxattr: "int64_t getxattr(str path, str name, void *value, size_t size)",
  setsockopt: "int setsockopt(int fd, int level, int name, void *value, uint size)",
  prctl: "int prctl(int option, uint64_t a, uint64_t b, uint64_t c, uint64_t d)",
  fsopen: "int64_t syscall(int64_t number, str type, uint flags)",
  fsconfig: "int64_t syscall(int64_t number, int fd, uint command, str key, str value, int aux)",
  fsmount: "int64_t syscall(int64_t number, int fd, uint flags, uint attributes)",
  pidfd: "int64_t syscall(int64_t number, int first, int second, uint flags)",
} as const;

/** The names of the supported system calls. */
export type KernelCall = keyof typeof PROTOTYPES;

const bound = new Map<KernelCall, Bound>();
let self: ReturnType<typeof koffi.load> | undefined;

function bind(call: KernelCall): Bound {
  const known = bound.get(call);
  if (known !== undefined) return known;
  if (process.platform !== "linux") {
    throw new KernelError("KERNEL_UNSUPPORTED", `${call} needs Linux, not ${process.platform}`);
  }
  self ??= koffi.load(null);
  const made = self.func(PROTOTYPES[call]) as unknown as Bound;
  bound.set(call, made);
  return made;
}

/** Makes a system call on this thread. Returns -errno if it fails. */
export function callNow(call: KernelCall, ...args: readonly Argument[]): number {
  const result = Number(bind(call)(...args));
  return result < 0 ? -koffi.errno() : result;
}

/** Makes a system call on this thread. Throws {@link KernelError} if it fails. */
export function must(what: string, call: KernelCall, ...args: readonly Argument[]): number {
  const result = callNow(call, ...args);
  if (result < 0) throw kernelError(what, -result);
  return result;
}

/**
 * Runs a call in the thread pool, as needed if it waits for a file system that this very process
 * may serve. A call that a signal interrupts is repeated. Rejects with {@link KernelError}.
 */
export async function mustLater(
  what: string,
  call: KernelCall,
  ...args: readonly Argument[]
): Promise<number> {
  for (;;) {
    try {
      return await blockingCall(() => callInPool(what, call, args));
    } catch (cause: unknown) {
      if (!(cause instanceof KernelError && cause.errno === "EINTR")) throw cause;
    }
  }
}

function callInPool(what: string, call: KernelCall, args: readonly Argument[]): Promise<number> {
  return new Promise((resolve, reject) => {
    (bind(call) as unknown as Async).async(...args, (cause: unknown, value: number | bigint) => {
      const result = Number(value);
      if (cause !== null) reject(new KernelError("KERNEL_CALL", `${what}: ${String(cause)}`));
      else if (result < 0) reject(kernelError(what, koffi.errno()));
      else resolve(result);
    });
  });
}

/** Creates the error for an errno value. */
export function kernelError(what: string, errno: number): KernelError {
  const name = Object.entries(koffi.os.errno).find(([, value]) => value === errno)?.[0];
  const shown = name ?? `errno ${String(errno)}`;
  return new KernelError("KERNEL_CALL", `${what}: ${shown}`, shown);
}
