// Opens /dev/fuse and mounts a file system on it that has no path. Its one regular file can be
// opened only by this process, so no program on the host can access it and hang while its server is
// down.
import { closeSync, constants, openSync } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";

import { blockingCall } from "./blocking-calls.ts";
import { callNow, must, mustLater } from "./libc.ts";

const FSOPEN = 430;
const FSCONFIG = 431;
const FSMOUNT = 432;
const CLOEXEC = 1;
const CMD_FLAG = 0;
const CMD_STRING = 1;
const CMD_CREATE = 6;
const ATTRIBUTES = 0x02 | 0x04 | 0x08; // nosuid, nodev, noexec

/** Opens a new, non-blocking FUSE connection to the kernel. The caller closes it. */
export function openFuse(): number {
  return openSync("/dev/fuse", constants.O_RDWR | constants.O_NONBLOCK);
}

/** Begins to configure a FUSE file system. The caller closes the result. Throws KernelError. */
export function openFuseContext(): number {
  return must("open a fuse file system", "fsopen", FSOPEN, "fuse", CLOEXEC);
}

/**
 * Creates the file system behind `fuse` and returns a descriptor of its one file, for {@link
 * openServedFile}. Start the server after this call, because until then there are no requests to
 * read. Throws KernelError.
 */
export async function mountFuse(fuse: number, name: string): Promise<number> {
  const context = openFuseContext();
  try {
    const settings = { source: name, fd: String(fuse), rootmode: "100600", user_id: "0" };
    for (const [key, value] of Object.entries({ ...settings, group_id: "0" })) {
      must(`fuse ${key}`, "fsconfig", FSCONFIG, context, CMD_STRING, key, value, 0);
    }
    must("fuse allow_other", "fsconfig", FSCONFIG, context, CMD_FLAG, "allow_other", null, 0);
    await mustLater("mount fuse", "fsconfig", FSCONFIG, context, CMD_CREATE, null, null, 0);
    return must("mount fuse", "fsmount", FSMOUNT, context, CLOEXEC, ATTRIBUTES);
  } finally {
    closeSync(context);
  }
}

/**
 * Opens the file for direct I/O; the server must answer meanwhile. The file system ends when
 * `mounted` and the handle are closed and nothing else has the file open.
 */
export function openServedFile(mounted: number): Promise<FileHandle> {
  const path = `/proc/self/fd/${String(mounted)}`;
  return blockingCall(() => open(path, constants.O_RDWR | constants.O_DIRECT));
}

/**
 * Opens the control file that aborts a FUSE connection: a write to it fails all present and future
 * requests. It has no effect once the connection has ended, even if the number is used again.
 * `connection` is the minor device number of the file system. The caller closes the result.
 */
export function openFuseAbort(connection: number): number {
  const context = must("open fusectl", "fsopen", FSOPEN, "fusectl", CLOEXEC);
  try {
    must("mount fusectl", "fsconfig", FSCONFIG, context, CMD_CREATE, null, null, 0);
    const root = must("mount fusectl", "fsmount", FSMOUNT, context, CLOEXEC, ATTRIBUTES);
    try {
      const path = `/proc/self/fd/${String(root)}/${String(connection)}/abort`;
      return openSync(path, constants.O_WRONLY);
    } finally {
      closeSync(root);
    }
  } finally {
    closeSync(context);
  }
}

/**
 * Reads one request into `buffer` without waiting. Returns its length, 0 if no request is pending,
 * or undefined if the file system has ended.
 */
export function readFuse(fuse: number, buffer: Uint8Array): number | undefined {
  for (;;) {
    const result = callNow("read", fuse, buffer, buffer.byteLength);
    if (result > 0) return result;
    if (result === -EAGAIN) return 0;
    // ENOENT means that the request was withdrawn, and EINTR that a signal arrived. In both cases
    // the next request is read.
    if (result !== -ENOENT && result !== -EINTR) return undefined;
  }
}
const ENOENT = 2;
const EINTR = 4;
const EAGAIN = 11;
