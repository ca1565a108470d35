import { hasRemains } from "./mst-objects.ts";
import type { MstShardOptions } from "./mst-settings.ts";
import { MstShard } from "./mst-shard.ts";

/** What all of them share. */
export type MstShardHost = Pick<
  MstShardOptions,
  "store" | "committer" | "log" | "node" | "isDamaged" | "awaitsClock" | "onChange" | "time"
>;

/** One of them, as a generation has it. */
export type MstShardPart = Omit<MstShardOptions, keyof MstShardHost>;

/**
 * The Mst shards of one member: those that it serves, and those that others have now, until nothing
 * of them is left here.
 */
export class MstShards {
  readonly #host: MstShardHost;
  readonly #here = new Map<number, MstShard>();
  readonly #leaving = new Map<number, MstShard>();

  constructor(host: MstShardHost) {
    this.#host = host;
  }

  /** The shard, made when first needed; one that is there goes by this from now on. */
  serve(part: MstShardPart): MstShard {
    const { partition, settings, group } = part;
    const known = this.#here.get(partition) ?? this.#leaving.get(partition);
    this.#leaving.delete(partition);
    known?.configure(settings, group);
    const shard = known ?? new MstShard({ ...this.#host, ...part });
    this.#here.set(partition, shard);
    return shard;
  }

  /** Others have the partition: what is here of it goes. `part` is asked for if there is any. */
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

  /** Ends what is being removed; it goes on after the next start. */
  close(): void {
    for (const shard of this.#leaving.values()) shard.close();
  }
}
