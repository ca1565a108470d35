// Calls that a method leaves behind: they are written with the state of its object, all of it or
// nothing, and happen once each.
import type { LaterCall } from "../object-client.ts";
import { OaaSError } from "./errors.ts";
import type { ObjectRef } from "./object-ref.ts";

/** When a call is to be made: so many milliseconds from now, or at a time. */
export type When = { readonly after: number } | { readonly at: Date | number };

const DELAY_MS_MAX = 315_360_000_000;

/** What one call of a method has sent, and how it has changed its alarms. */
export class Later {
  readonly #calls = new Map<string, LaterCall>();

  /** In their order. */
  get calls(): readonly LaterCall[] {
    return [...this.#calls.values()];
  }

  send(ref: ObjectRef, method: string, payload: unknown, when: When | undefined): void {
    const key = crypto.randomUUID();
    this.#put(`send ${key}`, when, targetCall(ref, method, payload, key));
  }

  /** An object has one alarm for each method. */
  setAlarm(ref: ObjectRef, method: string, payload: unknown, when: When): void {
    const call = targetCall(ref, method, payload, crypto.randomUUID());
    this.#put(`alarm ${method}`, when, call);
  }

  cancelAlarm(method: string): void {
    this.#put(`alarm ${method}`, undefined, undefined);
  }

  #put(name: string, when: When | undefined, call: LaterCall["call"]): void {
    // The last one of a name counts, at its place.
    this.#calls.delete(name);
    this.#calls.set(name, { name, afterMs: when === undefined ? 0 : delayOf(when), call });
  }
}

function targetCall(
  ref: ObjectRef,
  fn: string,
  payload: unknown,
  key: string,
): NonNullable<LaterCall["call"]> {
  const target = { class: ref.cls, partition: ref.partition, object: ref.id };
  const bytes = payload === undefined ? new Uint8Array(0) : Buffer.from(JSON.stringify(payload));
  return { ref: target, fn, payload: bytes, key };
}

function delayOf(when: When): number {
  const ms = "after" in when ? when.after : Number(when.at) - Date.now();
  if (Number.isFinite(ms) && ms <= DELAY_MS_MAX) return Math.max(0, ms);
  throw new OaaSError(`${JSON.stringify(when)} is not a time within ten years: give after or at`);
}
