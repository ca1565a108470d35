// The changes of a group's state that one commit writes, and the kinds of records that they
// concern. Keys are texts; see `keyText`.
import { unitAt } from "#api/base/index.ts";
import { ChangeMap, type StoreValue } from "#workloads/core/grid/store/index.ts";

/** The kind of all records of objects. The shard's own records sort first, and have lower ones. */
export const OBJECTS = 256;
const SHARD_BYTES = 4;

/** The newest value of a key, and its hash in the state's digest. */
export interface SetValue extends StoreValue {
  readonly hash: bigint;
}

/** A key's removal. */
export interface Removed {
  readonly value: undefined;
  readonly index: number;
}

/** The kind of the record with this key; see workloads/core/grid/store/keys.ts. */
export function kindOf(text: string): number {
  return unitAt(text, SHARD_BYTES) === 0 ? unitAt(text, SHARD_BYTES + 1) : OBJECTS;
}

/**
 * The newest change of each key. A scan makes a {@link ChangeMap} sort all its later keys, and
 * scans of the time indexes are frequent. So each kind has its own map, and the others stay cheap.
 */
export class StateChanges {
  /** `first` is a lower bound of the kind's keys, and above those of all lower kinds. */
  readonly #kinds = new Map<number, { first: string; changes: ChangeMap<SetValue | Removed> }>();

  get isEmpty(): boolean {
    return this.#kinds.size === 0;
  }

  get(text: string): SetValue | Removed | undefined {
    return this.#kinds.get(kindOf(text))?.changes.get(text);
  }

  set(text: string, change: SetValue | Removed): void {
    const kind = kindOf(text);
    let part = this.#kinds.get(kind);
    if (part === undefined) {
      const rest = kind === OBJECTS ? "\u0001" : String.fromCharCode(0, kind);
      part = { first: text.slice(0, SHARD_BYTES) + rest, changes: new ChangeMap() };
      this.#kinds.set(kind, part);
    }
    part.changes.set(text, change);
  }

  forEach(visit: (change: SetValue | Removed, text: string) => void): void {
    for (const { changes } of this.#kinds.values()) changes.forEach(visit);
  }

  keys(): string[] {
    return [...this.#kinds.values()].flatMap(({ changes }) => [...changes.keys()]);
  }

  /** The changed keys with `start` <= key < `end`, in no particular order. */
  keysIn(start: string, end: string): string[] {
    return [...this.#kinds].flatMap(([kind, { first, changes }]) => {
      const isBefore = kind !== OBJECTS && first < start.slice(0, first.length);
      return isBefore || first >= end ? [] : changes.keysIn(start, end);
    });
  }
}
