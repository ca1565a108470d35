// The formulas of idempotency keys. A rerun that makes the same calls gets the same keys. Stored
// results and records depend on these formulas, so a change needs a new call format.
import { hash, randomUUID } from "node:crypto";

import { isRecord } from "#api/base/index.ts";
import type { KeyAliases } from "#api/workload/oaas/calls/derived-keys.ts";

import { heldId, keyNamespaceOf, shortDigest } from "../../../call-context.ts";
import type { LaterKeys } from "../../api/deferred-effects.ts";
import type { ObjectRef } from "../../api/object-ref.ts";
import type { MethodCall } from "../method-call.ts";

const ID_LENGTH_MAX = 100;

/** 16 bytes that identify these parts. */
export function digestOf(parts: readonly (string | number)[]): Buffer {
  return hash("sha256", JSON.stringify(parts), "buffer").subarray(0, 16);
}

/** The UUID (version 8) that identifies these parts, a form of key that providers accept. */
export function uuidOf(parts: readonly (string | number)[]): string {
  const bytes = digestOf(parts);
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x80, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/** The text that identifies an argument in the slots of a stored call. */
export function argumentOf({ call }: MethodCall, json: string): string {
  return call.terms?.seed === undefined ? json : canonicalJson(json);
}

/** The aliases of a durable call's nested calls, whose keys are derived if the call has a seed. */
export function storedAliasesOf({ call }: MethodCall): KeyAliases | undefined {
  return call.terms?.seed === undefined ? undefined : { derived: { key: "", isSeeded: true } };
}

/** The keys of the sends and alarms of one run; undefined if its call has no seed. */
export function laterKeysOf({ call }: MethodCall): LaterKeys | undefined {
  const seed = call.terms?.seed;
  if (seed === undefined) return undefined;
  const count = counter();
  return (parts, json) => {
    const equal = uuidOf([...parts, canonicalJson(json)]);
    return uuidOf([seed, "later", equal, count(equal)]);
  };
}

/**
 * An id of a call that is the same in all its runs; undefined if it cannot run again. The partition
 * is left out here and in keys, because that of a Hashed object changes when its slot moves.
 */
export function identityOf({ world, ref, name, call }: MethodCall): string | undefined {
  const id = call.terms?.rawId ?? call.id ?? heldId();
  if (id === undefined) return undefined;
  return digestOf([keyNamespaceOf(world), ref.cls, ref.id, name, id]).toString("base64url");
}

/** The keys of one nested call. */
export interface CallKeys {
  readonly key: string;
  readonly aliases?: KeyAliases | undefined;
}

/** The key under which a target of the newest format records a new call. */
export function newestKeyOf({ key, aliases }: CallKeys): string {
  const derived = aliases?.derived?.key ?? "";
  return derived === "" ? key : derived;
}

/** Returns a function that gives each nested call of an ordinary run its keys. */
export function keysOf(
  ctx: MethodCall,
): (target: ObjectRef, method: string, json: string) => CallKeys {
  const id = ctx.call.id ?? heldId();
  if (id === undefined) return () => ({ key: randomUUID() });
  const count = counter();
  const { terms } = ctx.call;
  const { formerId = terms?.rawId ?? ctx.call.id } = ctx.call;
  const identity = identityOf(ctx);
  const source = sourceOf(ctx);
  return (target, method, json) => {
    const tail = `${count("")}.${shortDigest(`${target} ${method} ${json}`)}`;
    const first = formerId && unscopedKey(formerId, tail);
    // An older runner may rerun the same call, so use the keys that it would compute.
    if (terms?.hasScopedKeys !== true) {
      const key = unscopedKey(id, tail);
      return { key, aliases: { first: first === key ? undefined : first } };
    }
    const call = digestOf([target.cls, target.id, method, json]).toString("base64url");
    const key = `${identity}.${call}.${count(call)}`;
    if (source === undefined) return { key, aliases: { first } };
    const equal = uuidOf([...source, target.cls, target.id, method, canonicalJson(json)]);
    const derived = { key: `${equal}-${count(equal)}`, isSeeded: !terms.hasCanonicalKeys };
    return { key, aliases: { first, derived } };
  };
}

/** The parts from which an ordinary call derives keys; undefined if it has only raw keys. */
function sourceOf({ world, ref, name, call }: MethodCall): readonly string[] | undefined {
  const { hasCanonicalKeys, seed } = call.terms ?? {};
  if (hasCanonicalKeys !== true) return seed === undefined ? undefined : [seed];
  if (call.id === undefined) return undefined;
  // Clients of two namespaces may choose one key, and their calls may reach one target.
  return [keyNamespaceOf(world), ref.cls, ref.id, name, call.id];
}

/** Returns a function that numbers the uses of each name, from 1. */
function counter(): (name: string) => number {
  const counts = new Map<string, number>();
  return (name) => {
    const next = (counts.get(name) ?? 0) + 1;
    counts.set(name, next);
    return next;
  };
}

/** The same JSON, with the fields of every object in one order. */
function canonicalJson(json: string): string {
  if (!json.includes("{")) return json;
  return JSON.stringify(JSON.parse(json), (_name, value: unknown) =>
    isRecord(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
}

/**
 * The key of a send that its author has named. All calls of the sending class share it. Below a
 * restored caller, the target may know the send under the key of the original namespace.
 */
export function authorsKeys(
  { world, ref }: MethodCall,
  { cls, id }: ObjectRef,
  method: string,
  key: string,
): CallKeys {
  const keyIn = (namespace: string): string =>
    digestOf(["send", namespace, ref.cls, cls, id, method, key]).toString("base64url");
  const original = keyNamespaceOf(world);
  const aliases = original === world.namespace ? undefined : { first: keyIn(original) };
  return { key: keyIn(world.namespace), aliases };
}

function unscopedKey(id: string, tail: string): string {
  return `${id.length > ID_LENGTH_MAX ? shortDigest(id) : id}.${tail}`;
}
