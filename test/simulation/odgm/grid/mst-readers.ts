import type { Rng } from "#api/base/index.ts";
import { NO_DEMAND, type ReadDemand } from "#workloads/core/grid/call-metadata/index.ts";
import type { MstShard } from "#workloads/odgm/shards/mst/mst-shard.ts";

import type { MstMachine } from "./mst-machine.ts";
import { servingAt, valueOf, type Owned } from "./mst-owned.ts";

/** An answer to a write of a client's own object; no value: it was deleted. */
interface Told {
  readonly owned: Owned;
  readonly value: number | undefined;
  readonly atMs: number;
}

/** The replica from which a reader reads. */
interface Place {
  readonly machine: MstMachine;
  readonly shard: MstShard;
}

const WAIT_MS = 2_000;
const BOUNDS_MS = [150, 600, 3_000];
/** The maximum drift of clocks, and the time that passes while a replica reads its clock. */
const DRIFT = 1.02;
const LOOK_MS = 1;

/**
 * Readers of a simulated Mst partition. Some carry the mark of their session's last write, and some
 * accept no data older than a bound. A replica that answers must meet these guarantees.
 */
export class MstReaders {
  private readonly told: Told[] = [];
  private readonly rng: Rng;
  private readonly violation: (text: string) => void;
  private readonly count: (what: string) => void;

  constructor(around: {
    readonly rng: Rng;
    violation(text: string): void;
    count(what: string): void;
  }) {
    this.rng = around.rng;
    this.violation = around.violation;
    this.count = around.count;
  }

  /** A write was acknowledged by one replica; its client goes on to read from another one. */
  wrote(told: Told, by: MstShard, next: MstMachine | undefined): void {
    this.told.push(told);
    const shard = next === undefined ? undefined : servingAt(next, told.owned.id);
    // A mark belongs to one partition, so the partition to which the object moves cannot check it.
    if (next === undefined || shard?.partition !== by.partition) return;
    this.read({ machine: next, shard }, { ...NO_DEMAND, marks: [by.mark] }, () => {
      this.count("session-read");
      this.check(told, { machine: next, shard }, "session");
    });
  }

  /** Reads all objects on this machine. */
  look(machine: MstMachine | undefined): void {
    const boundMs = BOUNDS_MS[Math.floor(this.rng.next() * BOUNDS_MS.length)] ?? 0;
    for (const shard of machine?.shards ?? []) {
      if (machine === undefined || shard === undefined) continue;
      const at = { machine, shard };
      this.read(at, { ...NO_DEMAND, boundMs }, (atMs) => {
        this.count("bounded-read");
        const sinceMs = atMs - boundMs * DRIFT - LOOK_MS;
        for (const told of this.told) {
          if (told.atMs < sinceMs) this.check(told, at, `staleness of ${boundMs} ms`);
        }
      });
    }
  }

  private read(
    { machine, shard }: Place,
    demand: ReadDemand,
    answered: (atMs: number) => void,
  ): void {
    const { loop } = machine;
    loop?.arrive(() => {
      shard.whenReadable({ ...demand, waitMs: WAIT_MS }, (failure) => {
        if (failure === undefined) answered(loop.atMs);
      });
    });
  }

  private check({ owned, value }: Told, { machine, shard }: Place, promise: string): void {
    // The object may have moved while the reader waited.
    if (servingAt(machine, owned.id) !== shard) return;
    const { node } = machine;
    const shown = valueOf(shard, owned.id);
    const isGone = shown === undefined;
    // A deletion that was asked for may have happened, with or without an answer.
    const isRight = value === undefined ? isGone : isGone ? owned.isBusy : shown >= value;
    if (isRight) return;
    this.violation(`${promise}: ${node} shows ${shown} of ${owned.id}, told was ${value}`);
  }
}
