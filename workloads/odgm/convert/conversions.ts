import { BasicShard } from "../shards/basic/basic-shard.ts";
import type { Shard } from "../shards/shard.ts";
import { Conversion, type ConversionHost } from "./conversion.ts";
import { hasGroup, hasRecords } from "./records.ts";

/** A partition that the generation assigns to a Raft group of which this member is the founder. */
export interface FoundedPartition {
  /** Collection and partition, for the log. */
  readonly name: string;
  /** The shard number. */
  readonly number: number;
  /** The shard that has served the partition so far in this process, if any. */
  readonly served: Shard | undefined;
  /** Returns the partition's Basic shard, and opens it if necessary. */
  readonly openBasic: () => Shard;
  /** Opens the converted partition as a Raft shard. */
  readonly openGroup: () => Shard;
  /** Routes the partition's calls to that shard. */
  readonly route: () => void;
}

/** The running conversions of one collection on this member. */
export class Conversions {
  readonly #host: ConversionHost;
  /** Conversions by shard number. `basicShardOf` adds one and removes it when the group leads. */
  readonly #running = new Map<number, Conversion>();

  constructor(host: ConversionHost) {
    this.#host = host;
  }

  /**
   * Returns the Basic shard that serves the partition until it is converted, and starts its
   * conversion if necessary. Returns undefined if the group can be opened: it exists already, or
   * the partition has never held Basic data.
   */
  basicShardOf(partition: FoundedPartition): Shard | undefined {
    const { name, number, served } = partition;
    const running = this.#running.get(number);
    if (running !== undefined) return running.shard;
    const stored = { store: this.#host.store, number };
    const isBasic = served === undefined ? hasRecords(stored) : served instanceof BasicShard;
    if (!isBasic || hasGroup(stored)) return undefined;
    const shard = partition.openBasic();
    if (!(shard instanceof BasicShard)) return undefined;
    const log = this.#host.log.child({ group: name });
    const conversion = new Conversion({ ...this.#host, log }, shard);
    this.#running.set(number, conversion);
    void conversion.run(partition.openGroup, () => {
      this.#running.delete(number);
      partition.route();
    });
    return shard;
  }

  close(): void {
    for (const conversion of this.#running.values()) conversion.close();
  }
}
