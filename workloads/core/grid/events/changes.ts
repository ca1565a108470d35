// Computes the changes of a write, entry by entry, and the events that they fire. Call it before
// the write is applied, and only if there may be listeners, because it reads the object again.
import type { ObjectChange, ObjectReader, ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { hasEnded, recordAsOf } from "#workloads/core/grid/store/index.ts";

import type { EventKind, EventTarget, GridEvent } from "./event.ts";
import { objectRules, targetsOf, type EventRule, type EventRules } from "./rules.ts";

/** The change that a write makes to one entry. */
export interface EntryChange {
  readonly key: string;
  readonly kind: Extract<EventKind, "Created" | "Updated" | "Deleted">;
}

/** The entries of an object before a write. */
export interface EntriesBefore {
  has(key: string): boolean;
  keys(): Iterable<string>;
}

/** The object, depth and time of an event's cause. */
export interface EventCause {
  readonly object: string | undefined;
  /** The depth of the event that caused the change; 0 if a client did. */
  readonly depth: number;
  readonly atMs: number;
}

/**
 * A write calls its targets once per changed entry, up to this many calls. Above this limit, it
 * calls each target once.
 */
export const EVENTS_PER_WRITE_MAX = 256;
/** The maximum number of entries that a call for a whole write names. */
const SAMPLE_MAX = 10;

/**
 * Whether this change shows that the object has triggers of its own, or had them before the write.
 */
export function hasTriggers(change: ObjectChange): boolean {
  return change.kind === "event" || (change.kind === "record" && change.record.hasEvent);
}

/** The object's entries from a shard's records, without those that have expired by now. */
export function entriesBefore(reader: ObjectReader, id: string, nowMs: number): EntriesBefore {
  const stored = reader.record(id);
  const record = stored && recordAsOf(stored, nowMs);
  if (record === undefined || record.tombstone) return { has: () => false, keys: () => [] };
  const { inline } = record;
  if (inline === undefined) {
    const isThere = (key: string): boolean => !hasEnded(stored?.expiry, key, nowMs);
    return {
      has: (key) => isThere(key) && reader.entry(id, key) !== undefined,
      keys: () => [...reader.keys(id)].filter(isThere),
    };
  }
  return {
    has: (key) => inline.some((entry) => entry.key === key),
    keys: () => inline.map(({ key }) => key),
  };
}

/** The change that a write makes to each entry it names, or for a delete to all entries. */
export function changesOf(before: EntriesBefore, write: ObjectWrite): readonly EntryChange[] {
  if (write.kind === "delete") {
    return [...before.keys()].map((key) => ({ key, kind: "Deleted" }));
  }
  const deleted = new Set(write.deletes);
  const changes: EntryChange[] = [];
  for (const key of new Set(write.sets.map((entry) => entry.key))) {
    if (deleted.has(key)) continue;
    changes.push({ key, kind: before.has(key) ? "Updated" : "Created" });
  }
  for (const key of deleted) if (before.has(key)) changes.push({ key, kind: "Deleted" });
  return changes;
}

/** The effect of one write on its object. */
export interface WriteSummary {
  readonly id: string;
  /** The version of the object after the write. */
  readonly version: number;
  readonly isDeleted: boolean;
  readonly changes: readonly EntryChange[];
}

/** Summarizes a write that is about to be applied; undefined if the write is silent. */
export function writeSummaryOf(
  before: EntriesBefore,
  write: ObjectWrite,
  version: number,
): WriteSummary | undefined {
  if (write.kind === "mutate" && write.terms?.isSilent === true) return undefined;
  const isDeleted = write.kind === "delete";
  return { id: write.id, version, isDeleted, changes: changesOf(before, write) };
}

/** Returns the events that these changes fire. `triggers` are the object's own encoded triggers. */
export function changeEvents(
  rules: EventRules,
  triggers: Uint8Array | undefined,
  changes: readonly EntryChange[],
  cause: EventCause,
): readonly GridEvent[] {
  const listening = [...rules.data, ...objectRules(triggers).data];
  const events: GridEvent[] = [];
  for (const { key, kind } of changes) {
    const found = targetsOf(listening, { kind, source: key, object: cause.object });
    for (const target of found) events.push({ ...blank(cause, kind), key, target });
    if (events.length > EVENTS_PER_WRITE_MAX) return summaries(listening, changes, cause);
  }
  return events;
}

/** Returns the events that the end of a function fires. */
export function endEvents(
  rules: EventRules,
  triggers: Uint8Array | undefined,
  end: FunctionEnd,
  cause: EventCause,
): readonly GridEvent[] {
  const listening: readonly EventRule[] = [...rules.functions, ...objectRules(triggers).functions];
  const kind = end.failed ? "Failed" : "Completed";
  const { fn, context, payload } = end;
  return targetsOf(listening, { kind, source: fn, object: cause.object }).map((target) => {
    return { ...blank(cause, kind), fn, context, payload, target };
  });
}

/** How a function ended. */
export interface FunctionEnd {
  readonly fn: string;
  readonly failed: boolean;
  /** Details about the failure. */
  readonly context: Readonly<Record<string, string>>;
  /** The function's answer. */
  readonly payload: Uint8Array | undefined;
}

function blank(cause: EventCause, kind: EventKind): Omit<GridEvent, "target"> {
  const { object, atMs, depth } = cause;
  const nothing = { key: undefined, fn: undefined, payload: undefined, context: {} };
  return { ...nothing, kind, depth: depth + 1, atMs, object };
}

/** The entries whose changes of one kind call one target. */
interface KeyGroup {
  readonly kind: EntryChange["kind"];
  readonly target: EventTarget;
  readonly keys: string[];
}

/**
 * Returns one summary event per target and kind, with the number of entries and some of their keys.
 */
function summaries(
  listening: readonly EventRule[],
  changes: readonly EntryChange[],
  cause: EventCause,
): readonly GridEvent[] {
  const groups = new Map<string, KeyGroup>();
  // A deletion may have 100,000 changes, so the group of a rule is looked up only once per kind.
  const rules = listening.map((rule) => ({ rule, byKind: new Map<EventKind, KeyGroup>() }));
  const groupOf = (kind: KeyGroup["kind"], target: EventTarget): KeyGroup => {
    const name = JSON.stringify([kind, target]);
    const group = groups.get(name) ?? { kind, target, keys: [] };
    groups.set(name, group);
    return group;
  };
  for (const { key, kind } of changes) {
    for (const { rule, byKind } of rules) {
      const [target] = targetsOf([rule], { kind, source: key, object: cause.object });
      if (target === undefined) continue;
      const group = byKind.get(kind) ?? groupOf(kind, target);
      byKind.set(kind, group);
      group.keys.push(key);
    }
  }
  return [...groups.values()].map(({ kind, target, keys }) => {
    if (keys.length === 1) return { ...blank(cause, kind), key: keys[0], target };
    const context = { keys: String(keys.length), sample: keys.slice(0, SAMPLE_MAX).join(",") };
    return { ...blank(cause, kind), context, target };
  });
}
