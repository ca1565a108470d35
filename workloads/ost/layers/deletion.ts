// Finishes the deletion of layers in the background, one layer at a time. A layer hands its blocks
// to its older neighbour in small batches and frees each batch before the next, so a deletion needs
// only a few MiB of room. A spare file holds that room for a disk that is completely full.
import { setTimeout as delay } from "node:timers/promises";

import type { Logger } from "#api/base/index.ts";
import { keepersOf } from "#workloads/core/rawstor/ost/index.ts";
import { FilesError } from "#workloads/platform/files/index.ts";

import type { DiskState } from "../disk/disk-state.ts";
import { OstError } from "../errors.ts";
import { groupCount } from "../disk/layout.ts";
import type { Chain } from "./chain.ts";
import type { Layer } from "./layer.ts";
import { removeFile } from "./layer-files.ts";
import { trimReservation } from "./reservation.ts";
import type { Spare } from "./spare.ts";

/** A batch ends with the group that reaches this many blocks; an index page counts as one. */
const BATCH_BLOCKS = 256;
const RETRY_MS = 1_000;

/** The dependencies of layer deletions. */
export interface DeletionParts {
  readonly chains: () => Iterable<Chain>;
  /** Durably takes a layer out of its chain, and resolves with the path that is left to remove. */
  readonly detach: (chain: Chain, layer: Layer) => Promise<string>;
  /** Resolves when no journal record from before the call can be replayed. */
  readonly checkpoint: () => Promise<void>;
  readonly spare: Spare;
  readonly state: DiskState;
  readonly logger: Logger;
}

/** Works from each `wake` until no layer is being deleted, or until `stop`. */
export class Deletions {
  readonly #parts: DeletionParts;
  readonly #stop = new AbortController();
  /** The promise of `#run`, defined only while it is working. */
  #running: Promise<void> | undefined;

  constructor(parts: DeletionParts) {
    this.#parts = parts;
  }

  /** Looks for layers that are being deleted. */
  wake(): void {
    this.#running ??= this.#run();
  }

  /** Resolves when the current batch has ended. The next start resumes the rest. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  get #isOver(): boolean {
    return this.#stop.signal.aborted || this.#parts.state.state !== "Serving";
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    await Promise.resolve(); // Lets `wake` set `#running` first.
    for (let due = this.#due(); due.length > 0; due = this.#due()) {
      let hasFailed = false;
      for (const { chain, layer } of due)
        hasFailed = !(await this.#attempt(chain, layer)) || hasFailed;
      if (!hasFailed) continue;
      await delay(RETRY_MS, undefined, { signal }).catch((cause: unknown) => {
        if (!signal.aborted) throw cause;
      });
    }
    this.#running = undefined;
  }

  #due(): readonly { readonly chain: Chain; readonly layer: Layer }[] {
    if (this.#isOver) return [];
    return [...this.#parts.chains()].flatMap((chain) =>
      chain.layers.filter(({ state }) => state === "deleting").map((layer) => ({ chain, layer })),
    );
  }

  /** Tries to delete a layer. Returns false if that has failed and must be repeated. */
  async #attempt(chain: Chain, layer: Layer): Promise<boolean> {
    const { state, logger, spare, checkpoint } = this.#parts;
    try {
      // Otherwise a replay would bring back freed blocks, for which the disk may have no room.
      await checkpoint();
      await spare.spendOn(() => this.#delete(chain, layer));
      if (!this.#isOver) spare.keep();
      return true;
    } catch (cause: unknown) {
      if (!(cause instanceof FilesError || cause instanceof OstError)) throw cause;
      state.noteFailure(cause);
      // The layer is gone: its object was released, or only the spare file found no room.
      if (!chain.layers.includes(layer)) return true;
      const fields = { object: chain.live.id, layer: layer.name, error: cause.message };
      logger.warn("the deletion of a layer failed and will be repeated", fields);
      return false;
    }
  }

  async #delete(chain: Chain, layer: Layer): Promise<void> {
    let batch: number[] = [];
    let blocks = 0;
    try {
      for (let group = 0; group < groupCount(layer.sizeBytes); group++) {
        if (!layer.hasGroup(group)) continue;
        if (this.#isOver || !isNeeded(chain, layer)) break;
        blocks += 1 + (await chain.handOver(layer, group));
        batch.push(group);
        if (blocks < BATCH_BLOCKS) continue;
        await layer.punch(batch);
        [batch, blocks] = [[], 0];
      }
    } catch (cause: unknown) {
      await layer.punch(batch);
      throw cause;
    }
    if (!this.#isOver) await this.#finish(chain, layer);
  }

  /** Removes a layer that has nothing left to hand over. Otherwise `#run` comes back to it. */
  async #finish(chain: Chain, layer: Layer): Promise<void> {
    const path = await chain.locks.exclusive(async () => {
      // A filling layer may have been inserted below it since it was found to be the oldest.
      if (!chain.layers.includes(layer)) return undefined;
      if (isNeeded(chain, layer) && !layer.isEmpty) return undefined;
      const hidden = await this.#parts.detach(chain, layer);
      await trimReservation(chain);
      return hidden;
    });
    // Removing a large file is slow, so it must not hold up the writes.
    if (path !== undefined) await removeFile(path);
  }
}

/** Whether an older layer may read blocks from this one. */
function isNeeded(chain: Chain, layer: Layer): boolean {
  return keepersOf(chain.layers, chain.layers.indexOf(layer)).length > 0;
}
