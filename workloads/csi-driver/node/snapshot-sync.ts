// Writes back a volume's file system before the volume's client takes a snapshot. The file system
// is not frozen, because a crash of the driver would leave it frozen.
import type { Served } from "./adoption.ts";
import { isAnswering, writeBack } from "./write-back.ts";

const PROBE_MS = 5_000;

/** The write-backs that snapshots have started on this node, at most one per volume. */
export class SnapshotSyncs {
  readonly #running = new Map<string, Promise<void>>();
  #isStopped = false;

  /**
   * Rejects if the volume's copies do not answer or the write-back fails. A write-back that has
   * outlasted an earlier snapshot is awaited first, because it may not cover the latest writes.
   */
  async run(served: Served): Promise<void> {
    const { volumeId } = served.held;
    while (this.#running.has(volumeId)) await Promise.allSettled([this.#running.get(volumeId)]);
    const running = this.#writeBack(served).finally(() => this.#running.delete(volumeId));
    this.#running.set(volumeId, running);
    await running;
  }

  /**
   * Refuses new write-backs and waits for the running ones. A driver that exits during a write-back
   * fails that volume, because a sync cannot be interrupted.
   */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.allSettled(this.#running.values());
  }

  async #writeBack(served: Served): Promise<void> {
    if (!(await isAnswering(served, PROBE_MS))) throw new Error("the copies do not answer");
    if (this.#isStopped) throw new Error("the node's driver is restarting");
    await writeBack(served);
  }
}
