// The stored objects of a TestWorld. As in odgm, a write and a read without rows cost the same
// however many rows the object has.
import {
  EFFECT_BYTES_MAX,
  EFFECT_TOO_LARGE,
  LATER_MAX,
} from "#api/workload/oaas/calls/write-limits.ts";
import { compareText } from "#workloads/core/grid/store/index.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";

import { ObjectError } from "../../errors.ts";
import type { Batch, EntryPage, EntryRange, EntryState, ObjectState } from "../../object-client.ts";
import { isRowKey } from "../state/row-keys.ts";
import { isInRange } from "../state/rows.ts";
import { batchBytes } from "../state/write-size.ts";

/** The size of a page for which the request names none. */
const PAGE = 100;

interface Value {
  readonly value: Uint8Array;
  readonly note?: string;
}

interface MemoryObject {
  version: bigint;
  readonly values: Map<string, Value>;
  /** The keys of `values` without "/". */
  readonly fields: Set<string>;
  /** All keys of `values`, in byte order. */
  readonly keys: string[];
}

/** Objects by the text of their reference. */
export class MemoryObjects {
  readonly #objects = new Map<string, MemoryObject>();
  /** The last version of each deleted object, from which a recreated object continues. */
  readonly #tombstones = new Map<string, bigint>();

  read(name: string, withoutRows: boolean): ObjectState | undefined {
    const found = this.#objects.get(name);
    if (found === undefined) return undefined;
    const entries = new Map<string, Uint8Array>();
    const notes = new Map<string, string>();
    for (const key of withoutRows ? found.fields : found.values.keys()) {
      const { value, note } = found.values.get(key) ?? {};
      if (value !== undefined) entries.set(key, value);
      if (note !== undefined) notes.set(key, note);
    }
    return { version: found.version, entries, notes };
  }

  get names(): readonly string[] {
    return [...this.#objects.keys()];
  }

  /** 0 if the object does not exist. */
  versionOf(name: string): number {
    return Number(this.#objects.get(name)?.version ?? 0n);
  }

  readEntry(name: string, key: string): EntryState {
    const found = this.#objects.get(name);
    return { version: found?.version ?? 0n, value: undefined, ...found?.values.get(key) };
  }

  /** The cursor is the last key of the page before. */
  list(name: string, range: EntryRange): EntryPage {
    const { keys = [], values } = this.#objects.get(name) ?? {};
    const { prefix = "", start = "", reverse = false, limit = PAGE } = range;
    const last = range.cursor === undefined ? undefined : Buffer.from(range.cursor).toString();
    const isBelow = (key: string): boolean =>
      compareText(key, prefix) < 0 || compareText(key, start) < 0;
    let from = countWhile(keys, isBelow);
    let to = countWhile(keys, (key) => isBelow(key) || isInRange(key, range));
    if (last !== undefined && reverse) to = countWhile(keys, (key) => compareText(key, last) < 0);
    else if (last !== undefined) from = countWhile(keys, (key) => compareText(key, last) <= 0);
    const page = reverse
      ? keys.slice(Math.max(from, to - limit), to).reverse()
      : keys.slice(from, Math.min(to, from + limit));
    const entries = page.flatMap((key) => {
      const found = values?.get(key);
      return found === undefined ? [] : [{ key, ...found }];
    });
    return { entries, cursor: page.length < limit ? undefined : Buffer.from(page.at(-1) ?? "") };
  }

  /** Throws {@link ObjectError} for a wrong version, and for a write beyond the limits of odgm. */
  write(name: string, batch: Batch): void {
    assertWithinLimits(batch);
    this.#assertVersion(name, batch.expectedVersion);
    const object: MemoryObject = this.#objects.get(name) ?? {
      version: this.#tombstones.get(name) ?? 0n,
      values: new Map(),
      fields: new Set(),
      keys: [],
    };
    this.#objects.set(name, object);
    object.version += 1n;
    const { values, fields, keys } = object;
    const placeOf = (key: string): number => countWhile(keys, (at) => compareText(at, key) < 0);
    for (const [key, data] of Object.entries(batch.set ?? {})) {
      if (!values.has(key)) keys.splice(placeOf(key), 0, key);
      if (!isRowKey(key)) fields.add(key);
      const [value, note] = [Buffer.from(data), batch.notes?.get(key)];
      values.set(key, note === undefined ? { value } : { value, note });
    }
    for (const key of batch.delete ?? []) {
      if (values.delete(key)) keys.splice(placeOf(key), 1);
      fields.delete(key);
    }
  }

  delete(name: string, expectedVersion: bigint | undefined): void {
    this.#assertVersion(name, expectedVersion);
    const found = this.#objects.get(name);
    if (found !== undefined) this.#tombstones.set(name, found.version + 1n);
    this.#objects.delete(name);
  }

  #assertVersion(name: string, expected: bigint | undefined): void {
    const version = this.#objects.get(name)?.version ?? 0n;
    if (expected === undefined || expected === version) return;
    throw new ObjectError(
      "VERSION_MISMATCH",
      `${name}: version is ${version}, not ${expected}`,
      {},
    );
  }
}

/** The number of keys for which `holds` is true. It must be true for the first ones only. */
function countWhile(keys: readonly string[], holds: (key: string) => boolean): number {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(keys[middle] ?? "")) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Throws for a write beyond the limits. A method's own write, which expects a version, has the
 * limit of a call with an idempotency key.
 */
function assertWithinLimits(batch: Batch): void {
  if ((batch.later?.length ?? 0) > LATER_MAX) {
    throw new ObjectError("INVALID_ARGUMENT", `one write queues at most ${LATER_MAX} calls`, {});
  }
  if (batch.expectedVersion === undefined || batchBytes(batch) <= EFFECT_BYTES_MAX) return;
  const fields = { details: { isWriteTooLarge: true } };
  const cause = new GrpcFailure(
    status.INVALID_ARGUMENT,
    "INVALID_REQUEST",
    EFFECT_TOO_LARGE,
    fields,
  );
  throw new ObjectError("INVALID_ARGUMENT", EFFECT_TOO_LARGE, { cause });
}
