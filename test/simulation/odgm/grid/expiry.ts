// Objects with times to live in a grid of Raft groups, while the clock of one machine jumps.
import type { GroupId } from "#workloads/core/grid/raft/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { RaftShard } from "#workloads/odgm/shards/raft/raft-shard.ts";

import { unrotten } from "./events.ts";
import type { Machine } from "./machine.ts";
import type { World } from "./world.ts";

/** A time to live that is longer than a run, and shorter than most jumps of a clock. */
export const LONG_TTL_MS = 3_600_000;
/** A time to live that ends within a run. */
export const SHORT_TTL_MS = 500;
/**
 * How late an object may expire: the sweep's interval plus the allowed difference between clocks.
 */
export const LATE_MS_MAX = 12_000;
const WRITE_MS = 700;

interface Timed {
  readonly group: GroupId;
  readonly id: string;
  readonly isLong: boolean;
}

/** Sets one entry of an object, and the object's time to live. */
export function timedWrite(id: string, key: string, ttlMs: number): ObjectWrite {
  const sets = [{ key, value: new Uint8Array(0) }];
  return { kind: "mutate", id, sets, deletes: [], create: true, terms: { ttlMs } };
}

/**
 * Writes objects with a time to live through the leaders, and reports those that expire early or
 * never.
 */
export class ExpiryWatch {
  private readonly world: World;
  private readonly machines: () => readonly Machine[];
  private readonly written: Timed[] = [];
  private count = 0;
  private stopWriting = (): void => undefined;

  constructor(world: World, machines: () => readonly Machine[]) {
    this.world = world;
    this.machines = machines;
  }

  /** Whether the group has acknowledged such an object. */
  has(group: GroupId): boolean {
    return this.written.some((one) => one.group === group);
  }

  /** Writes now, and again until `stop`. Long and short times take turns. */
  start(): void {
    const isLong = this.count % 2 === 0;
    this.count += 1;
    for (const { member, process, loop } of this.machines()) {
      const id = `timed-${this.count}-${member}`;
      loop?.arrive(() => {
        for (const [group, shard] of process?.shards ?? [])
          this.write(shard, { group, id, isLong });
      });
    }
    this.stopWriting = this.world.after(WRITE_MS, () => this.start());
  }

  stop(): void {
    this.stopWriting();
  }

  /** The objects of the group that these replicas show wrongly, once the short times are over. */
  misjudged(group: GroupId, machines: readonly Machine[]): readonly string[] {
    return unrotten(machines).flatMap(({ member, process }) => {
      const shard = process?.shards.get(group);
      if (shard === undefined) return [];
      return this.written
        .filter((one) => one.group === group && one.isLong !== (shard.get(one.id) !== undefined))
        .map(({ id, isLong }) => `${group}/${id} ${isLong ? "ended early" : "stays"} at ${member}`);
    });
  }

  private write(shard: RaftShard, timed: Timed): void {
    if (shard.lead.kind !== "here") return;
    const write = timedWrite(timed.id, "v", timed.isLong ? LONG_TTL_MS : SHORT_TTL_MS);
    shard.write(write, { mayGrow: true, view: false }, ({ kind }) => {
      if (kind === "done") this.written.push(timed);
    });
  }
}
