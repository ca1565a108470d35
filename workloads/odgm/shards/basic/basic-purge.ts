// The purge of a Basic shard. The shard keeps its tokens in a bounded table in memory, so the purge
// removes only tombstones.
import { purgeTombstones, type StoreWrite } from "#workloads/core/grid/store/index.ts";

import { formatWith } from "../call-format.ts";
import { isMoving, Purge, tombstoneBatches } from "../purge.ts";
import type { BasicSlots } from "./basic-slots.ts";
import type { BasicFormat } from "./format-gate.ts";
import type { WriteGate } from "./write-gate.ts";

/** The parts of a shard that its purge needs. */
export interface BasicPurgeHost {
  readonly gate: Pick<WriteGate, "isClosed">;
  readonly callFormat: BasicFormat;
  readonly slots: Pick<BasicSlots, "ledger" | "reader" | "serialize">;
  appliedIndex(): number;
  /** Whether the object has a write that the store does not show yet. */
  isPending(id: string): boolean;
  /** Adds the writes to the next commit, as one atomic operation. */
  add(writes: readonly Omit<StoreWrite, "index">[]): void;
}

/** Older releases would ignore the version floor, so the store's format is raised first. */
export function basicPurge(host: BasicPurgeHost): Purge {
  const { gate, callFormat, slots } = host;
  return new Purge({
    isAllowed: () => callFormat.has("purge") && !gate.isClosed,
    ledger: () => slots.ledger,
    appliedIndex: () => host.appliedIndex(),
    pass: () => tombstoneBatches(slots.reader),
    run: ({ tombstones }, done) => {
      // A move also raises the floor, so serialize with moves to read the floor that they stored.
      callFormat.pass(
        formatWith("purge"),
        () => slots.serialize(() => commit(host, tombstones), done),
        done,
      );
    },
  });
}

function commit(host: BasicPurgeHost, tombstones: readonly string[]): void {
  const { reader, ledger } = host.slots;
  if (host.gate.isClosed || isMoving(ledger)) return;
  const writes: Omit<StoreWrite, "index">[] = [];
  purgeTombstones(
    tombstones.filter((id) => !host.isPending(id)),
    {
      number: reader.number,
      get: (key) => reader.get(key),
      set: (key, value) => void writes.push({ key, value }),
    },
  );
  if (writes.length === 0) return;
  host.callFormat.use(formatWith("purge"));
  host.add(writes);
}
