// Tells when descriptors that Node's event loop cannot watch have something to read. One thread of
// the pool waits for all of them.
import { closeSync } from "node:fs";

import { must, mustLater } from "./libc.ts";

const EPOLL_CLOEXEC = 0x80000;
const ADD = 1;
const REMOVE = 2;
const EPOLLIN = 1;
const EPOLLET = 0x8000_0000;
/** The kernel packs the event on x86-64 only. */
const DATA_AT = process.arch === "x64" ? 4 : 8;
const EVENT_BYTES = DATA_AT + 8;
const EVENTS_MAX = 64;
/** The thread looks up this often, so that the process can end. */
const WAIT_MS = 500;

/** Watches until it is closed. */
export class Readiness {
  readonly #epoll = must("epoll_create1", "epoll_create1", EPOLL_CLOEXEC);
  readonly #events = Buffer.alloc(EVENT_BYTES * EVENTS_MAX);
  readonly #watched = new Map<number, () => void>();
  #running: Promise<void> | undefined;

  /**
   * Calls `onReadable` whenever something new has come since, not for what is left from before:
   * read until there is nothing. `fd` stays the caller's.
   */
  watch(fd: number, onReadable: () => void): void {
    const event = Buffer.alloc(EVENT_BYTES);
    event.writeUInt32LE((EPOLLIN | EPOLLET) >>> 0, 0);
    event.writeInt32LE(fd, DATA_AT);
    must("epoll_ctl", "epoll_ctl", this.#epoll, ADD, fd, event);
    this.#watched.set(fd, onReadable);
    this.#running ??= this.#run();
  }

  /** Before `fd` is closed. */
  unwatch(fd: number): void {
    if (!this.#watched.delete(fd)) return;
    must("epoll_ctl", "epoll_ctl", this.#epoll, REMOVE, fd, Buffer.alloc(EVENT_BYTES));
  }

  async #run(): Promise<void> {
    while (this.#watched.size > 0) {
      const count = await mustLater(
        "epoll_wait",
        "epoll_wait",
        this.#epoll,
        this.#events,
        EVENTS_MAX,
        WAIT_MS,
      );
      for (let index = 0; index < count; index += 1) {
        this.#watched.get(this.#events.readInt32LE(index * EVENT_BYTES + DATA_AT))?.();
      }
    }
    this.#running = undefined;
  }

  /** Waits for the thread. Nothing may be watched any more. */
  async close(): Promise<void> {
    await this.#running;
    closeSync(this.#epoll);
  }
}
