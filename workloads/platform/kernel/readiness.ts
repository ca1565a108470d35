// Reports when a descriptor that is neither a socket nor a pipe is readable. The event loop itself
// polls it, so this works even when every thread of the pool is busy.
import koffi from "koffi";

interface Watched {
  readonly handle: ReturnType<typeof koffi.node.poll>;
  readonly notify: () => void;
  isPaused: boolean;
}

const READABLE = { readable: true };

/** Watches descriptors until it is closed. */
export class Readiness {
  readonly #watched = new Map<number, Watched>();

  /**
   * Calls `onReadable` in every turn of the event loop in which `fd` is readable, and when it has
   * failed. A caller that cannot read now must {@link pause}. The caller keeps `fd`.
   */
  watch(fd: number, onReadable: () => void): void {
    const notify = (): void => {
      try {
        onReadable();
      } catch (cause: unknown) {
        // koffi does not pass exceptions of this callback on to Node.
        setImmediate(() => {
          throw cause;
        });
      }
    };
    const handle = koffi.node.poll(fd, READABLE, notify);
    this.#watched.set(fd, { handle, notify, isPaused: false });
  }

  /** Stops the calls for `fd` until {@link resume}. */
  pause(fd: number): void {
    const watched = this.#watched.get(fd);
    if (watched === undefined || watched.isPaused) return;
    watched.isPaused = true;
    watched.handle.stop();
  }

  /** Ends a pause; does nothing if there is none. */
  resume(fd: number): void {
    const watched = this.#watched.get(fd);
    if (watched?.isPaused !== true) return;
    watched.isPaused = false;
    watched.handle.start(READABLE, watched.notify);
  }

  /** Must be called before `fd` is closed. */
  unwatch(fd: number): void {
    this.#watched.get(fd)?.handle.close();
    this.#watched.delete(fd);
  }

  /** Stops watching all descriptors. */
  close(): Promise<void> {
    for (const fd of [...this.#watched.keys()]) this.unwatch(fd);
    return Promise.resolve();
  }
}
