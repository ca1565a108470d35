import { hasRemains } from "./mst-objects.ts";
import type { MstShardOptions } from "./mst-settings.ts";
import { MstShard } from "./mst-shard.ts";

/** The options that all Mst shards of a member share. */
export type MstShardHost = Pick<
  MstShardOptions,
  "store" | "committer" | "log" | "node" | "isDamaged" | "awaitsClock" | "onChange" | "time"
>;

/** The options of one shard, which the current generation determines. */
export type MstShardPart = Omit<MstShardOptions, keyof MstShardHost>;

/** This member's Mst shards, including reassigned ones that still hold data. */
export class MstShards {
  readonly #host: MstShardHost;
  readonly #here = new Map<number, MstShard>();
  readonly #leaving = new Map<number, MstShard>();

  constructor(host: MstShardHost) {
    this.#host = host;
  }

  /** Returns the shard, creating it if needed. An existing shard adopts the new options. */
  serve(part: MstShardPart): MstShard {
    const { partition, settings, group } = part;
    const known = this.#here.get(partition) ?? this.#leaving.get(partition);
    this.#leaving.delete(partition);
    known?.configure(settings, group);
    const shard = known ?? new MstShard({ ...this.#host, ...part });
    this.#here.set(partition, shard);
    return shard;
  }

  /** Deletes the data of a reassigned partition. `part` is called only if there is such data. */
  leave(
    { partition, number }: Pick<MstShardPart, "partition" | "number">,
    part: () => MstShardPart,
  ): void {
    if (this.#leaving.has(partition)) return;
    const known = this.#here.get(partition);
    if (known === undefined && !hasRemains(this.#host.store, number)) return;
    const shard = known ?? new MstShard({ ...this.#host, ...part() });
    this.#here.delete(partition);
    this.#leaving.set(partition, shard);
    shard.leave(() => {
      this.#leaving.delete(partition);
      shard.close();
    });
  }

  /** Stops the running deletions. They resume after the next start. */
  close(): void {
    for (const shard of this.#leaving.values()) shard.close();
  }
}
