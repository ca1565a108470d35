// Idempotency keys for the nested calls of an ordinary method. A rerun that makes the same calls
// gets the same keys.
import { createHash, randomUUID } from "node:crypto";

import { heldId, shortDigest } from "../../../call-context.ts";
import type { ObjectRef } from "../../api/object-ref.ts";
import type { MethodCall } from "../method-call.ts";

const ID_LENGTH_MAX = 100;

/** 16 bytes that identify these parts. */
export function digestOf(parts: readonly (string | number)[]): Buffer {
  return createHash("sha256").update(JSON.stringify(parts)).digest().subarray(0, 16);
}

/**
 * An id of a call that is the same in all its runs; undefined if it cannot run again. The partition
 * is left out here and in keys, because that of a Hashed object changes when its slot moves.
 */
export function identityOf({ world, ref, name, call }: MethodCall): string | undefined {
  const id = call.id ?? heldId();
  if (id === undefined) return undefined;
  return digestOf([world.namespace, ref.cls, ref.id, name, id]).toString("base64url");
}

/** The keys of one nested call. */
export interface CallKeys {
  readonly key: string;
  /** See `FORMER_KEY_HEADER`. */
  readonly formerKey?: string | undefined;
}

/** Returns a function that gives each nested call of one run its keys. */
export function keysOf(
  what: MethodCall,
): (target: ObjectRef, method: string, json: string) => CallKeys {
  const id = what.call.id ?? heldId();
  if (id === undefined) return () => ({ key: randomUUID() });
  const counts = new Map<string, number>();
  const count = (name: string): number => {
    const next = (counts.get(name) ?? 0) + 1;
    counts.set(name, next);
    return next;
  };
  const { formerId = what.call.id, terms } = what.call;
  const identity = identityOf(what);
  return (target, method, json) => {
    const tail = `${count("")}.${shortDigest(`${target} ${method} ${json}`)}`;
    const formerKey = formerId && unscopedKey(formerId, tail);
    // An older runner may rerun the same call, so use the keys that it would compute.
    if (terms?.hasScopedKeys !== true) return { key: unscopedKey(id, tail), formerKey };
    const call = digestOf([target.cls, target.id, method, json]).toString("base64url");
    return { key: `${identity}.${call}.${count(call)}`, formerKey };
  };
}

/** The key of a send that its author has named. All calls of the sending class share it. */
export function authorsKey(
  { world, ref }: MethodCall,
  { cls, id }: ObjectRef,
  method: string,
  key: string,
): string {
  return digestOf(["send", world.namespace, ref.cls, cls, id, method, key]).toString("base64url");
}

function unscopedKey(id: string, tail: string): string {
  return `${id.length > ID_LENGTH_MAX ? shortDigest(id) : id}.${tail}`;
}
