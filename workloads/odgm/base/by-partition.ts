import { InFlight } from "#api/base/index.ts";

interface Partition {
  readonly collection: { readonly name: string };
  readonly shard: { readonly partition: number };
}

/**
 * Entries that come and go with calls, apart for each partition. One map would need a new text as
 * the key of every lookup, and hashing that costs more than three lookups of known texts.
 */
export class ByPartition<Value extends NonNullable<unknown>> {
  readonly #classes = new Map<string, Map<number, InFlight<string, Value>>>();

  at({ collection, shard }: Partition): InFlight<string, Value> {
    let partitions = this.#classes.get(collection.name);
    if (partitions === undefined) this.#classes.set(collection.name, (partitions = new Map()));
    let entries = partitions.get(shard.partition);
    if (entries === undefined) partitions.set(shard.partition, (entries = new InFlight()));
    return entries;
  }

  *values(): Iterable<Value> {
    for (const partitions of this.#classes.values()) {
      for (const entries of partitions.values()) yield* entries.values();
    }
  }
}
