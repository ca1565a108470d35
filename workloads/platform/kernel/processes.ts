// Takes descriptors from another process, and sets how the kernel treats a process that its own
// file systems depend on.
import { closeSync, readFileSync } from "node:fs";

import { callNow, must } from "./libc.ts";

const CAP_SYS_RESOURCE = 24n;
const PIDFD_OPEN = 434;
const PIDFD_GETFD = 438;
const SET_IO_FLUSHER = 57;
const GET_IO_FLUSHER = 58;

/**
 * Duplicates descriptor `fd` of process `pid`, which keeps its own. This needs the right to trace
 * that process. The caller closes the duplicate. Throws KernelError.
 */
export function takeDescriptor(pid: number, fd: number): number {
  const process_ = must(`find process ${String(pid)}`, "pidfd", PIDFD_OPEN, pid, 0, 0);
  try {
    const what = `take descriptor ${String(fd)} of process ${String(pid)}`;
    return must(what, "pidfd", PIDFD_GETFD, process_, fd, 0);
  } finally {
    closeSync(process_);
  }
}

/**
 * Whether this thread is an I/O flusher, whose allocations never reclaim memory by writing to a
 * file system.
 */
export function isIoFlusher(): boolean {
  return callNow("prctl", GET_IO_FLUSHER, 0, 0, 0, 0) === 1;
}

/**
 * Makes this thread an I/O flusher. From now on it, and the threads and programs that it starts,
 * allocate memory without waiting for file systems, one of which may wait for this process. Returns
 * false without CAP_SYS_RESOURCE.
 */
export function becomeIoFlusher(): boolean {
  return callNow("prctl", SET_IO_FLUSHER, 1, 0, 0, 0) === 0;
}

/** Whether this process has CAP_SYS_RESOURCE. */
export function mayUseReservedResources(): boolean {
  const words = /^CapEff:\s*([0-9a-f]+)$/m.exec(readFileSync("/proc/self/status", "utf8"));
  return ((BigInt(`0x${words?.[1] ?? "0"}`) >> CAP_SYS_RESOURCE) & 1n) === 1n;
}
