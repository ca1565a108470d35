// Handles reads and writes of one object on the shard that owns it.
import { assertNever } from "#api/base/index.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import type { HiddenEntries } from "#workloads/core/grid/entries/index.ts";
import {
  hiddenAccess,
  hidesRows,
  pageWithDefaults,
  withDefaults,
  withHiddenRows,
  withoutHidden,
} from "#workloads/core/grid/entries/index.ts";
import type { Addressed, Entry, ObjectWrite } from "#workloads/core/grid/store/index.ts";
import {
  ALL_TABLES,
  EMPTY_RESPONSE,
  encodeCursor,
  encodeFailedCondition,
  encodeObjectResponse,
  encodeValueEnvelope,
  encodeValueResponse,
  responseWithNumbers,
  tableBounds,
  tableOf,
} from "#workloads/core/grid/store/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import { refuse, toFailure } from "../base/errors.ts";
import type { ServedCollection } from "../member/collection.ts";
import { classState } from "../meta/class-settings.ts";
import { readTables, tooManyRows } from "../shards/objects.ts";
import type {
  ObjectView,
  Shard,
  StoredObject,
  ValuesPage,
  WriteOptions,
  WriteOutcome,
} from "../shards/shard.ts";
import { refuseHidden } from "./class-state.ts";
import type { ObjectRead } from "./decode.ts";

/** The objects of a shard, together with the entries that are hidden from one caller. */
export interface ObjectAccess<View = ObjectView> {
  readonly collection: ServedCollection;
  readonly shard: View;
  readonly hidden: HiddenEntries;
}

/** Returns the responses to a read. Throws NO_OBJECT, ACCESS_DENIED or TOO_MANY_ROWS. */
export function answerRead(given: ObjectAccess, read: ObjectRead): readonly Uint8Array[] {
  const { collection, shard } = given;
  const hidden = withHiddenRows(given.hidden, () => readTables(shard, read.id));
  const access = { collection, shard, hidden };
  switch (read.kind) {
    case "object": {
      const omitsHidden = hidden.size === 0 ? undefined : (name: string) => hidesRows(name, hidden);
      const object = shard.get(read.id, read.withoutRows ? ALL_TABLES : omitsHidden);
      if (object === undefined) throw refuse("NO_OBJECT", "object not found");
      if (object.hasTooManyRows === true) throw tooManyRows(read.id);
      return [encodeObject(access, { id: read.id, object })];
    }
    case "value":
      return [encodeValueResponse({ key: read.key, ...readValue(access, read) })];
    case "values":
      return listValues(access, read);
  }
}

/** The response to a read of an object without its rows; undefined if it does not exist. */
export function readWithoutRows(access: ObjectAccess, id: string): Uint8Array | undefined {
  const object = access.shard.get(id, ALL_TABLES);
  return object && encodeObject(access, { id, object });
}

/** If the caller named the object by a numeric id, adds the numeric fields to the responses. */
export function forCaller({ id, isNumbered }: Addressed, respond: Responder): Responder {
  if (isNumbered === undefined || id === undefined) return respond;
  return {
    ok: (responses, extras) =>
      respond.ok(
        responses.map((response) => responseWithNumbers(response, id)),
        extras,
      ),
    fail: (failure) => respond.fail(failure),
  };
}

/** A write, with the shard that executes it. */
export interface ShardWrite extends ObjectAccess<Shard> {
  readonly write: ObjectWrite;
  readonly options: WriteOptions;
}

/** Executes the write and answers once it is durable. May throw the errors of the store. */
export function answerWrite(work: ShardWrite, respond: Responder): void {
  const { collection, shard, hidden, write, options } = work;
  shard.write(write, options, (outcome) => {
    try {
      const response = responseOf({ collection, shard, hidden, id: write.id }, outcome);
      const mark = { ...shard.mark, cls: collection.name, partition: shard.partition };
      respond.ok([response], { mark, repeated: outcome.kind === "done" && outcome.repeated });
    } catch (cause: unknown) {
      respond.fail(toFailure(cause));
    }
  });
}

/** Encodes the response to a successful write. Throws the refusal for any other outcome. */
export function responseOf(
  at: ObjectAccess<Pick<Shard, "partition">> & { readonly id: string },
  outcome: WriteOutcome,
): Uint8Array {
  switch (outcome.kind) {
    case "done": {
      const { object } = outcome;
      if (object === undefined) return EMPTY_RESPONSE;
      return encodeObject(at, { id: at.id, object });
    }
    case "version-mismatch": {
      const { expected, actual } = outcome;
      const text =
        expected === actual
          ? `version mismatch: version ${actual} has different content on this replica`
          : `version mismatch: expected ${expected}, got ${actual}`;
      throw refuse("VERSION_MISMATCH", text);
    }
    case "condition-failed":
      return encodeFailedCondition(outcome.key);
    case "crdt-merge":
      throw refuse(
        "CRDT_UNSUPPORTED",
        `entry "${outcome.key}": merging CRDT maps is not supported`,
      );
    case "entry-missing": {
      const object = `class ${at.collection.name}: object "${at.id}" does not exist`;
      const text =
        outcome.key === SYSTEM_ENTRY
          ? `${object}, and only a method can create it, because an index names a migration`
          : `${object}, and cannot be created without entry "${outcome.key}"`;
      throw refuse("INVALID_ENTRY", text);
    }
    case "refused":
      throw outcome.failure;
    case "growth-refused":
      throw refuse("STORAGE_FULL", "the disk of this partition is full: only deletes are accepted");
    default:
      return assertNever(outcome);
  }
}

function encodeObject(
  { collection, shard, hidden }: ObjectAccess<Pick<Shard, "partition">>,
  item: { readonly id: string; readonly object: StoredObject },
): Uint8Array {
  const { id, object } = item;
  return encodeObjectResponse({
    cls: collection.name,
    partition: shard.partition,
    id,
    ...object,
    entries: withoutHidden(withDefaults(object.entries, defaultsOf(collection)), hidden),
  });
}

function defaultsOf(collection: ServedCollection): readonly Entry[] {
  return classState(collection.spec)?.defaults ?? NONE;
}

const NONE: readonly Entry[] = [];

/**
 * Checks that an object exists without reading all of it. An object created empty has version 0.
 */
function exists(shard: ObjectView, id: string): boolean {
  const { version } = shard.listValues(id, { prefix: "", after: undefined, limit: 1 });
  return version > 0 || shard.get(id) !== undefined;
}

/** Reads one entry. If the object exists but lacks the entry, returns the entry's default. */
function readValue(
  { collection, shard, hidden }: ObjectAccess,
  { id, key }: Extract<ObjectRead, { kind: "value" }>,
): ReturnType<ObjectView["getValue"]> {
  if (hiddenAccess(key, hidden) !== undefined) throw refuseHidden(collection.name, key, hidden);
  const found = shard.getValue(id, key);
  if (found.value !== undefined || found.version === undefined) return found;
  const value = defaultsOf(collection).find((entry) => entry.key === key)?.value;
  // A deleted object has a version too, so the version alone does not prove that it exists.
  return value === undefined || !exists(shard, id) ? found : { ...found, value };
}

function listValues(
  access: ObjectAccess,
  read: Extract<ObjectRead, { kind: "values" }>,
): readonly Uint8Array[] {
  const { id, page } = read;
  const { hidden, shard } = access;
  const { version, ...stored } = shard.listValues(id, page);
  const defaults = defaultsOf(access.collection);
  const isPlain = defaults.length === 0 || (version === 0 && !exists(shard, id));
  const { entries, more } = isPlain ? stored : pageWithDefaults(stored, defaults, page);
  const seen = withoutHidden(entries, hidden);
  const after = entries.at(-1)?.key;
  // All entries are hidden. An empty page has no cursor and would end the listing, so read on.
  if (seen.length === 0 && more && after !== undefined) {
    return listValues(access, { ...read, page: pageAfterHidden(page, after) });
  }
  const last = seen.length - 1;
  const { start, end, reverse } = page;
  const ranged = start !== undefined || end !== undefined || reverse === true;
  return seen.map(({ key, value }, at) => {
    const hasCursor = more && at === last;
    const nextCursor = hasCursor ? encodeCursor({ kind: "values", id, reverse }, key) : undefined;
    return encodeValueEnvelope({ key, value, version, nextCursor, ranged });
  });
}

/** The page after this hidden entry. If it is a row, the page skips the rest of its table. */
function pageAfterHidden(page: ValuesPage, key: string): ValuesPage {
  const table = tableOf(key);
  if (table === undefined) return { ...page, after: key };
  const { start, end } = tableBounds(table);
  return page.reverse === true ? { ...page, end: start } : { ...page, start: end };
}
