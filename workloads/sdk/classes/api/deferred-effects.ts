// What a method leaves to be done when it returns: calls, alarms and the deletion of its object.
// All of it is written with the state or not at all, and each call happens once.
import { LATER_MS_MAX } from "#api/workload/oaas/calls/write-limits.ts";

import type { LaterCall, TargetCall } from "../../object-client.ts";
import type { Alarms } from "../state/alarms.ts";
import { ALARM_OPTION } from "../state/alarms.ts";
import { OaaSError } from "../errors.ts";
import type { ObjectRef } from "./object-ref.ts";
import { encodeArgument } from "../state/payloads.ts";
import { isPlainObject } from "../state/values.ts";
import type { World } from "./world.ts";

/**
 * The time of an alarm or a delayed send: `after` so many milliseconds, or `at` a Date or at
 * milliseconds since 1970. A time in the past means now. An invalid time, or one that is more than
 * ten years away, causes an {@link OaaSError}.
 */
export type When = { readonly after: number } | { readonly at: Date | number };

/** A method that a send or an alarm names. */
export interface Target {
  readonly action: "send" | "setAlarm" | "cancelAlarm";
  readonly ref: ObjectRef;
  readonly method: string;
}

/** What one call of a method has sent, and how it has changed its alarms. */
export class Later {
  readonly #ref: ObjectRef;
  readonly #world: Pick<World, "warn">;
  readonly #calls = new Map<string, LaterCall>();
  readonly #alarms: Map<string, unknown>;
  readonly #targets: Target[] = [];
  readonly #check: ((action: string) => void) | undefined;
  #isDestroyed = false;
  #isClosed = false;
  /** Read at the first `at`, so that calls for one time get one delay and keep their order. */
  #nowMs: number | undefined;
  /** The calls with `at`. Delays count from the commit, so `close` subtracts the time spent. */
  readonly #timed = new Set<LaterCall>();

  /** `alarms`: those that the object has when the method begins. `check` may refuse an action. */
  constructor(
    ref: ObjectRef,
    world: Pick<World, "warn">,
    alarms: Alarms = new Map(),
    check?: (action: string) => void,
  ) {
    this.#check = check;
    this.#ref = ref;
    this.#world = world;
    this.#alarms = new Map(alarms);
  }

  /** In their order. */
  get calls(): readonly LaterCall[] {
    return [...this.#calls.values()];
  }

  /** The alarms that the object has afterwards. */
  get alarms(): Alarms {
    return this.#alarms;
  }

  /** The methods that must exist for the calls to be made. */
  get targets(): readonly Target[] {
    return this.#targets;
  }

  get isDestroyed(): boolean {
    return this.#isDestroyed;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  send(ref: ObjectRef, method: string, payload: unknown, when: When | undefined): void {
    this.#assertOpen(`send of ${method} to ${ref}`);
    const call = this.#callOf(ref, method, payload);
    this.#put(`send ${call.key}`, when, call);
    this.#targets.push({ action: "send", ref, method });
  }

  /** An object has one alarm for each method. */
  setAlarm(method: string, payload: unknown, when: When): void {
    this.#assertOpen(`setAlarm of ${method}`);
    if (this.#isDestroyed) throw new Error(`setAlarm of ${method}: the object is being destroyed`);
    const call = this.#callOf(this.#ref, method, payload);
    const id = crypto.randomUUID();
    this.#put(`alarm ${method}`, when, {
      ...call,
      options: { ...call.options, [ALARM_OPTION]: id },
    });
    this.#alarms.set(method, id);
    this.#targets.push({ action: "setAlarm", ref: this.#ref, method });
  }

  cancelAlarm(method: string): void {
    this.#assertOpen(`cancelAlarm of ${method}`);
    this.#put(`alarm ${method}`, undefined, undefined);
    // A listed alarm can be cancelled after its method was removed from the class.
    if (this.#alarms.delete(method)) return;
    this.#targets.push({ action: "cancelAlarm", ref: this.#ref, method });
  }

  destroy(): void {
    this.#assertOpen("destroy");
    for (const method of [...this.#alarms.keys()]) this.cancelAlarm(method);
    this.#isDestroyed = true;
  }

  /** The method has returned: anything further would be lost, so it throws. */
  close(): void {
    this.#isClosed = true;
    if (this.#nowMs === undefined) return;
    const passedMs = Math.max(0, Date.now() - this.#nowMs);
    for (const [name, one] of this.#calls) {
      if (!this.#timed.delete(one)) continue;
      const afterMs = Math.max(0, one.afterMs - passedMs);
      this.#calls.set(name, { name, afterMs, call: one.call });
    }
  }

  #assertOpen(action: string): void {
    if (this.#isClosed) {
      throw new Error(
        `${action} came after the method had ended: await it before the method returns`,
      );
    }
    this.#check?.(action);
  }

  #callOf(ref: ObjectRef, fn: string, argument: unknown): TargetCall {
    const target = { class: ref.cls, partition: ref.partition, object: ref.id };
    const encoded = encodeArgument(argument, fn, (text) => this.#world.warn(text, this.#ref));
    return { ref: target, fn, ...encoded, key: crypto.randomUUID() };
  }

  #put(name: string, when: When | undefined, call: LaterCall["call"]): void {
    const afterMs = when === undefined ? 0 : this.#delayOf(when);
    // The last one of a name counts, at its place.
    this.#calls.delete(name);
    const later = { name, afterMs, call };
    this.#calls.set(name, later);
    if (when !== undefined && !("after" in when)) this.#timed.add(later);
  }

  /** The source of a class is compiled without a type check, and a time often comes from JSON. */
  #delayOf(when: When): number {
    if (typeof when !== "object" || when === null || !("after" in when || "at" in when)) {
      throw new OaaSError(`${shown(when)} is not a time: give { after } or { at }`);
    }
    const ms = "after" in when ? when.after : Number(when.at) - (this.#nowMs ??= Date.now());
    if (ms > LATER_MS_MAX) throw new OaaSError(`${shown(when)} is not a time within ten years`);
    if (Number.isFinite(ms)) return Math.max(0, ms);
    throw new OaaSError(
      "after" in when
        ? `after must be a number of milliseconds, and is ${shown(when.after)}`
        : `at must be a Date or a number, and is ${shown(when.at)}: convert a text with new Date()`,
    );
  }
}

function shown(value: unknown): string {
  return typeof value === "string" || isPlainObject(value) ? JSON.stringify(value) : String(value);
}
