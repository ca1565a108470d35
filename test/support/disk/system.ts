// The operating-system functions that the preloaded disk needs: facts about descriptors, and
// delays.
import { constants, fstatSync, readFileSync, readlinkSync, writeSync } from "node:fs";
import { promisify } from "node:util";

import koffi from "koffi";

import type { Access } from "./medium.ts";
import { fileIdOf } from "./messages.ts";

const SEEK_DATA = 3;
const F_SETFD = 2;
const EXIT_UNSUPPORTED = 70;
/** The most concurrent sleeping calls that koffi allows. */
const SLEEPERS_MAX = 4096;

koffi.config({ max_async_calls: SLEEPERS_MAX });
const libc = koffi.load(null);
const usleep = libc.func("int usleep(unsigned int microseconds)");
const usleepAsync: (microseconds: number, done: (cause: unknown) => void) => unknown = usleep.async;
const usleepInPool = promisify(usleepAsync);
const lseek: (fd: number, offset: number, whence: number) => number = libc.func(
  "int64_t lseek(int fd, int64_t offset, int whence)",
);

/** Blocks the event loop, as a synchronous call does. */
export function blockLoop(delayMs: number): void {
  if (delayMs > 0) usleep(Math.round(delayMs * 1000));
}

/** Blocks one thread of libuv's pool, as an asynchronous call does. */
export async function blockPoolThread(delayMs: number): Promise<void> {
  await usleepInPool(Math.round(delayMs * 1000));
}

/** Ends the process, because the product would take an exception for a failure of its disk. */
export function unsupported(call: string): never {
  writeSync(2, `test/support/disk does not model ${call}; add it there\n`);
  process.exit(EXIT_UNSUPPORTED);
}

/** Lets the descriptor survive an `execve`. */
export function keepAcrossExec(fd: number): void {
  libc.func("int fcntl(int fd, int command, int flags)")(fd, F_SETFD, 0);
}

/** Whether the descriptor bypasses the page cache. */
export function isDirect(fd: number): boolean {
  const flags = /flags:\s*(\d+)/.exec(readFileSync(`/proc/self/fdinfo/${String(fd)}`, "utf8"));
  return (Number.parseInt(flags?.[1] ?? "0", 8) & constants.O_DIRECT) !== 0;
}

/** Tells the files of one folder from all other descriptors. */
export class DiskFiles {
  readonly #folder: string;
  readonly #isInside = new Map<string, boolean>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** The id of the open file or folder; undefined if it is not on the disk. */
  idOf(fd: number): string | undefined {
    const id = fileIdOf(fstatSync(fd));
    let isInside = this.#isInside.get(id);
    if (isInside === undefined) {
      isInside = `${readlinkSync(`/proc/self/fd/${String(fd)}`)}/`.startsWith(`${this.#folder}/`);
      this.#isInside.set(id, isInside);
    }
    return isInside ? id : undefined;
  }

  /** Undefined if the file is not on the disk. */
  accessOf(fd: number, position: number, lengthBytes: number): Access | undefined {
    const file = this.idOf(fd);
    // This moves the file offset, which requests with a position do not use.
    const hasData = (from: number, count: number): boolean => {
      const next = lseek(fd, from, SEEK_DATA);
      return next >= 0 && next < from + count;
    };
    return file === undefined ? undefined : { file, position, lengthBytes, hasData };
  }
}
