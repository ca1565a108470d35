import { errorReasons, type Logger } from "#api/base/index.ts";
import type { Grid } from "#api/gen/oaas-admin_pb.ts";
import type { GroupId } from "#workloads/core/grid/raft/index.ts";
import { PARTITIONS_MAX } from "#workloads/core/grid/meta/index.ts";
import type { Store, StoreRange } from "#workloads/core/grid/store/index.ts";
import { afterShard, shardKey } from "#workloads/core/grid/store/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { copyOf, stateNumbers } from "../raft/keys.ts";
import { damagedKeyOf } from "../raft/log.ts";
import type { Committer } from "../storage/committer.ts";

/** The number of records that one commit deletes under each prefix. */
const SLICE = 500;

/** The dependencies of a {@link PositionEraser}. */
export interface EraserHost {
  readonly store: Pick<Store, "scan" | "commit">;
  readonly committer: Pick<Committer, "drain">;
  readonly log: Logger;
}

/**
 * Erases the records of the deleted classes of a grid in the background, a slice per commit. It
 * stores no progress: each generation and each start check all unused positions again, which also
 * finds records that a call wrote while its class was being deleted.
 */
export class PositionEraser {
  readonly #host: EraserHost;
  readonly #runs = new SerialQueue();
  #isClosed = false;

  constructor(host: EraserHost) {
    this.#host = host;
  }

  /**
   * Erases the data at the positions that `grid` has assigned and that no class uses any more.
   * Never rejects.
   */
  erase({ classes, nextPosition }: Grid): Promise<void> {
    const used = new Set(classes.map(({ position }) => position));
    const unused = Array.from({ length: nextPosition }, (_, at) => at).filter(
      (at) => !used.has(at),
    );
    return this.#runs.run(async () => {
      try {
        await this.#host.committer.drain();
        for (const position of unused) await this.#erasePosition(position);
      } catch (cause: unknown) {
        const error = errorReasons(cause);
        this.#host.log.error("a deleted class was not erased; the next start retries", { error });
      }
    });
  }

  /** Stops after the current slice. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#runs.drained();
  }

  async #erasePosition(position: number): Promise<void> {
    const { store, log } = this.#host;
    let records = 0;
    while (!this.#isClosed) {
      const keys = rangesOf(position).flatMap((range) => this.#firstKeys(range));
      if (keys.length === 0) {
        if (records > 0) log.info("deleted class erased", { position, records });
        return;
      }
      await store.commit(keys.map((key) => ({ key, value: undefined, index: 0 })));
      records += keys.length;
    }
  }

  #firstKeys(range: StoreRange): readonly Uint8Array[] {
    const keys: Uint8Array[] = [];
    try {
      for (const { key } of this.#host.store.scan(range, { limit: SLICE })) keys.push(copyOf(key));
    } catch (cause: unknown) {
      // A record whose value is damaged can still be deleted.
      const damaged = damagedKeyOf(cause);
      if (damaged === undefined) throw cause;
      keys.push(damaged);
    }
    return keys;
  }
}

/** All keys of a position, under both prefixes that the state of a Raft group can have. */
function rangesOf(position: number): readonly StoreRange[] {
  return stateNumbers((position * PARTITIONS_MAX) as GroupId).map((first) => ({
    start: shardKey(first),
    end: afterShard(first + PARTITIONS_MAX - 1),
  }));
}
