// Trigger rules say which changes of a class call which functions. They come from the triggers of
// the class. Objects can have additional triggers of their own (oprc.ObjectEvent).
import { fromBinary } from "@bufbuild/protobuf";

import type { ObjectEvent, TriggerTarget as ObjectTarget } from "#api/gen/oprc-data_pb.ts";
import { ObjectEventSchema } from "#api/gen/oprc-data_pb.ts";
import type { ClassBody, Trigger, TriggerTarget } from "#api/oaas/v1alpha1/index.ts";
import { effectiveEvents } from "#api/oaas/v1alpha1/index.ts";

import type { EventKind, EventTarget } from "./event.ts";

/** One target and the events that call it. */
export interface EventRule {
  /** The name of the entry or function that fires the rule. */
  readonly source: string;
  /** True if the rule also matches entries whose names begin with `source`. */
  readonly isPrefix: boolean;
  readonly kinds: ReadonlySet<EventKind>;
  readonly target: EventTarget;
}

/** The triggers of a class. */
export interface EventRules {
  readonly data: readonly EventRule[];
  readonly functions: readonly EventRule[];
}

/** A placeholder for a target's object, which means the object on which the event occurred. */
const SOURCE = "$source";

/**
 * Serializes the part of a class that defines its events. Equal triggers give equal text. Returns
 * "" if the class has no events, not even from the triggers of objects.
 */
export function rulesText(cls: string, body: ClassBody): string {
  if (!effectiveEvents(body.events).enabled) return "";
  return JSON.stringify({ cls, triggers: body.triggers ?? [] });
}

/** Parses a text from {@link rulesText}. Returns undefined if events are disabled. */
export function parseRules(text: string): EventRules | undefined {
  if (text === "") return undefined;
  // The text comes from `rulesText`, so it needs no validation.
  const { cls, triggers } = JSON.parse(text) as {
    readonly cls: string;
    readonly triggers: readonly Trigger[];
  };
  const data: EventRule[] = [];
  const functions: EventRule[] = [];
  for (const { source, target } of triggers) {
    const kinds = new Set<EventKind>(source.events);
    const rule = { kinds, isPrefix: false, target: eventTarget(cls, target) };
    const { key, function: fn } = source;
    if (key?.endsWith("*") === true)
      data.push({ ...rule, source: key.slice(0, -1), isPrefix: true });
    else if (key !== undefined) data.push({ ...rule, source: key });
    if (fn !== undefined) functions.push({ ...rule, source: fn });
  }
  return { data, functions };
}

/** The target that a trigger or timer of this class calls. */
export function eventTarget(cls: string, target: TriggerTarget): EventTarget {
  return {
    cls: target.class ?? cls,
    partition: target.partition ?? 0,
    object: target.object,
    fn: target.function,
    options: Object.fromEntries((target.options ?? []).map(({ name, value }) => [name, value])),
  };
}

/**
 * Returns the targets that an event of an entry or function calls, with those of the class's
 * triggers first.
 */
export function targetsOf(
  rules: readonly EventRule[],
  event: {
    readonly kind: EventKind;
    readonly source: string;
    readonly object: string | undefined;
  },
): readonly EventTarget[] {
  const found: EventTarget[] = [];
  for (const { source, isPrefix, kinds, target } of rules) {
    const isMeant = isPrefix ? event.source.startsWith(source) : event.source === source;
    if (!isMeant || !kinds.has(event.kind)) continue;
    found.push(target.object === SOURCE ? { ...target, object: event.object } : target);
  }
  return found;
}

/** Whether the event calls one of these targets, which the triggers of its class declare. */
export function isDeclaredTarget(
  declared: readonly EventTarget[],
  event: { readonly target: EventTarget; readonly object: string | undefined },
): boolean {
  const called = targetText(event.target);
  return declared.some((target) => {
    const object = target.object === SOURCE ? event.object : target.object;
    return targetText({ ...target, object }) === called;
  });
}

function targetText({ cls, partition, object = "", fn, options }: EventTarget): string {
  const names = Object.keys(options).sort();
  return JSON.stringify([cls, partition, object, fn, names.map((name) => [name, options[name]])]);
}

/** The triggers of one object as rules; none if the bytes are not an oprc.ObjectEvent. */
export function objectRules(bytes: Uint8Array | undefined): EventRules {
  const data: EventRule[] = [];
  const functions: EventRule[] = [];
  const add = (
    to: EventRule[],
    source: string,
    lists: readonly (readonly [EventKind, readonly ObjectTarget[]])[],
  ): void => {
    for (const [kind, targets] of lists) {
      for (const target of targets) {
        const kinds = new Set([kind]);
        to.push({ source, isPrefix: false, kinds, target: objectTarget(target) });
      }
    }
  };
  if (bytes === undefined) return { data, functions };
  const triggers = decodeTriggers(bytes);
  for (const [key, trigger] of Object.entries(triggers?.dataTrigger ?? {})) {
    const { onCreate, onUpdate, onDelete } = trigger;
    add(data, key, [
      ["Created", onCreate],
      ["Updated", onUpdate],
      ["Deleted", onDelete],
    ]);
  }
  for (const [fn, { onComplete, onError }] of Object.entries(triggers?.funcTrigger ?? {})) {
    add(functions, fn, [
      ["Completed", onComplete],
      ["Failed", onError],
    ]);
  }
  return { data, functions };
}

/** Decodes the triggers of an object; undefined if a client has sent malformed bytes. */
export function decodeTriggers(bytes: Uint8Array): ObjectEvent | undefined {
  try {
    return fromBinary(ObjectEventSchema, bytes);
  } catch {
    return undefined;
  }
}

function objectTarget(target: ObjectTarget): EventTarget {
  const object = target.objectId === "" ? undefined : target.objectId;
  return {
    cls: target.clsId,
    partition: target.partitionId,
    object,
    fn: target.fnId,
    options: { ...target.reqOptions },
  };
}
