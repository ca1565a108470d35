// Finds the objects of a shard that may have expired data; see workloads/core/grid/store/expiry.ts.
import type {
  ScanOrder,
  StoreItem,
  StoreRange,
  StoreValue,
} from "#workloads/core/grid/store/index.ts";
import { dueIdOf, dueKey } from "#workloads/core/grid/store/index.ts";

import type { GroupReader } from "../raft/group.ts";
import { objectReader, type ObjectSource } from "./objects.ts";

/** Maximum objects in one batch of a sweep, which takes a few milliseconds of the event loop. */
const EXPIRED_MAX = 200;
/** A batch also ends with the object that brings it to this many entries. */
const EXPIRED_ENTRIES_MAX = 10_000;

/** An expiry index record that is due. */
export interface Due {
  readonly key: Uint8Array;
  readonly id: string;
}

/** The first expiry index records that are due at this time. */
export function dueObjects(
  source: { readonly number: number; scan(range: StoreRange): Iterable<StoreItem> },
  nowMs: number,
  limit: number,
): readonly Due[] {
  const { number } = source;
  const due: Due[] = [];
  const range = { start: dueKey(number, 0, ""), end: dueKey(number, nowMs + 1, "") };
  for (const { key } of source.scan(range)) {
    due.push({ key: new Uint8Array(key), id: dueIdOf(key) });
    if (due.length === limit) break;
  }
  return due;
}

/** The due objects that one sweep step removes. `isFull` means that more may be due. */
export function dueBatch(
  source: ObjectSource,
  nowMs: number,
): { readonly due: readonly Due[]; readonly isFull: boolean } {
  const due = dueObjects(source, nowMs, EXPIRED_MAX);
  let entries = 0;
  for (const [at, { id }] of due.entries()) {
    entries += objectReader(source).record(id)?.entryCount ?? 0;
    if (entries >= EXPIRED_ENTRIES_MAX) return { due: due.slice(0, at + 1), isFull: true };
  }
  return { due, isFull: due.length === EXPIRED_MAX };
}

/** The applied state of a group, read at the current time of its state machine. */
export function timedSource(
  group: { readonly state: GroupReader },
  machine: { readonly nowMs: number },
): ObjectSource {
  return new TimedSource(group, machine);
}

/** A class, because V8 puts the getters of a literal into the old generation, with their scope. */
class TimedSource implements ObjectSource {
  readonly #group: { readonly state: GroupReader };
  readonly #machine: { readonly nowMs: number };

  constructor(group: { readonly state: GroupReader }, machine: { readonly nowMs: number }) {
    this.#group = group;
    this.#machine = machine;
  }

  get number(): number {
    return this.#group.state.number;
  }

  get nowMs(): number {
    return this.#machine.nowMs;
  }

  get(key: Uint8Array): StoreValue | undefined {
    return this.#group.state.get(key);
  }

  scan(range: StoreRange, order?: ScanOrder): Iterable<StoreItem> {
    return this.#group.state.scan(range, order);
  }
}
