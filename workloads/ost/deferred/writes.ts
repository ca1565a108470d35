// The first write to a group waits for the disk three times: for its dirty mark, for its write
// intent and for its checksum page. On a large volume nearly every random write is a first write. A
// write without sync need not be durable, so the target logs it (log.ts), answers it, and applies
// it when its group is ready. Marks and intents thus stay exact, and many writes share each sync.
//
// Every other request first waits for the deferred writes of its groups, and a flush for all.
import type { Segment } from "../disk/layout.ts";
import type { LoggedWrite } from "./log.ts";

interface Queue {
  /** The writes in the order in which they were answered; never empty. */
  readonly writes: LoggedWrite[];
  /** The attempt to apply them. Undefined after it has failed, until a request needs the group. */
  applying: Promise<void> | undefined;
}

/** The operations that {@link DeferredWrites} needs from its object. */
export interface DeferredParts {
  /** Applies a write and clears it in the log. After a rejection it is called again. */
  readonly apply: (write: LoggedWrite) => Promise<void>;
  /** Reports the failure of an attempt for which no request was waiting. */
  readonly onFailed: (cause: unknown) => void;
}

/** The deferred writes of one object. */
export class DeferredWrites {
  readonly #parts: DeferredParts;
  readonly #queues = new Map<number, Queue>();
  /** The groups whose last attempt failed. `#applyAll` adds and deletes entries. */
  readonly #failed = new Set<number>();

  constructor(parts: DeferredParts) {
    this.#parts = parts;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  /**
   * Whether a write could not be applied. In that case no further writes should be acknowledged
   * before they are applied.
   */
  get isStuck(): boolean {
    return this.#failed.size > 0;
  }

  has(group: number): boolean {
    return this.#queues.has(group);
  }

  /**
   * Queues a write within one group. `preparing` is the preparation of the group, which the write
   * did not wait for.
   */
  add(group: number, write: LoggedWrite, preparing?: Promise<void>): void {
    const known = this.#queues.get(group);
    if (known !== undefined) {
      known.writes.push(write);
      return;
    }
    const queue: Queue = { writes: [write], applying: undefined };
    this.#queues.set(group, queue);
    queue.applying = this.#applyAll(group, queue, preparing);
    queue.applying.catch(this.#parts.onFailed);
  }

  /**
   * Waits for the deferred writes in the segments' groups, or in all groups if no segments are
   * given. Returns undefined if there are none. Otherwise resolves when those writes are applied,
   * or rejects with the error that prevents it.
   */
  settle(segments?: readonly Segment[]): Promise<void> | undefined {
    if (this.#queues.size === 0) return undefined;
    const groups = segments?.map(({ group }) => group) ?? [...this.#queues.keys()];
    const waits = groups.flatMap((group) => {
      const queue = this.#queues.get(group);
      return queue === undefined ? [] : [(queue.applying ??= this.#applyAll(group, queue))];
    });
    return waits.length <= 1 ? waits[0] : Promise.all(waits).then(() => undefined);
  }

  async #applyAll(group: number, queue: Queue, preparing?: Promise<void>): Promise<void> {
    try {
      await preparing;
      for (let [write] = queue.writes; write !== undefined; [write] = queue.writes) {
        await this.#parts.apply(write);
        queue.writes.shift();
      }
      this.#queues.delete(group);
      this.#failed.delete(group);
    } catch (cause: unknown) {
      queue.applying = undefined;
      this.#failed.add(group);
      throw cause;
    }
  }
}
