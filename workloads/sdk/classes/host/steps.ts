// The steps of one attempt of a durable call. A step that an earlier attempt has recorded returns
// its record and does not run. Steps are found by name, not by position, so an attempt may take
// another path than the one before it.
//
// A record is three lines: its kind, a type note and JSON.
//   value     what the step returned
//   refused   the message of the OaaSError that it threw
//   failed    null; a nested call failed for another reason, and its idempotency key is used up
import { AsyncLocalStorage } from "node:async_hooks";
import { createHash } from "node:crypto";

import { errorMessage } from "#api/base/index.ts";
import type { DurableAttempt } from "#api/workload/durable.ts";
import {
  STEP_BYTES_MAX,
  STEP_NAME_BYTES_MAX,
  STEPS_BYTES_MAX,
  STEPS_MAX,
} from "#api/workload/durable.ts";
import { activeTraceParent, inSpan } from "#workloads/platform/tracing/spans.ts";

import { FailedCall, isOaaSError, OaaSError } from "../errors.ts";
import type { Trace } from "./method-call.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import { encodeArgument } from "../state/payloads.ts";
import { decodeValue } from "../state/revive.ts";
import { encodeValue } from "../state/values.ts";
import type { HostWorld } from "../api/world.ts";

/** The names of nested calls begin with this, so the names of an author's steps must not. */
const NESTED_PREFIX = "$";

/** The step whose function is running. */
const enclosing = new AsyncLocalStorage<RunningStep>();

interface RunningStep {
  readonly steps: Steps;
  readonly name: string;
  /** The steps and nested calls that have ended inside it with a result, at any depth. */
  readonly inner: string[];
}

/** Runs `run` unless an earlier attempt has; `key` is an idempotency key for a provider. */
export type Step = <T>(name: string, run: (key: string) => T) => Promise<Awaited<T>>;

/** One attempt of a durable call. */
export interface StepsCall extends DurableAttempt {
  readonly world: HostWorld;
  readonly ref: ObjectRef;
  readonly id: string;
  readonly trace: Trace;
}

type Kind = "value" | "refused" | "failed";
type Effect = (key: string) => unknown;

/** The steps of one attempt. */
export class Steps {
  readonly #call: StepsCall;
  /** The records of earlier attempts and of this one. */
  readonly #records: Map<string, Uint8Array>;
  /** The steps that this attempt has begun. One that fails without a result gives its name back. */
  readonly #taken = new Set<string>();
  /** Steps that are running and have no record yet. They count toward STEPS_MAX. */
  #running = 0;
  #isClosed = false;

  private constructor(call: StepsCall, records: ReadonlyMap<string, Uint8Array>) {
    this.#call = call;
    this.#records = new Map(records);
  }

  /** Loads what earlier attempts have recorded. */
  static async open(call: StepsCall): Promise<Steps> {
    const { world, ref, id, attempt } = call;
    return new Steps(call, attempt === 1 ? new Map() : await world.listSteps(ref, id));
  }

  /** A step of the author. Throws for a name that this attempt has used. */
  async step(name: string, effect: Effect): Promise<unknown> {
    assertStepName(name);
    const label = `step ${JSON.stringify(name)}`;
    if (this.#taken.has(name)) {
      throw new Error(`${label} is used twice in one call: in a loop, put an id into the name`);
    }
    const running: RunningStep = { steps: this, name, inner: [] };
    const run: Effect = (key) => enclosing.run(running, traced(name, effect), key);
    return await this.#holding(name, () => this.#once(name, label, run), running.inner);
  }

  /**
   * A nested call. It is named after its target, method and argument, and the step around it, so
   * neither skipped steps nor the order of concurrent calls change its key. Equal calls are
   * numbered.
   */
  async invoke(target: ObjectRef, method: string, payload: unknown): Promise<unknown> {
    const { world } = this.#call;
    const around = enclosing.getStore();
    const argument = encodeArgument(payload, method, () => undefined).payload.toString();
    // The partition is left out: that of a Hashed object changes when its slot moves.
    const parts = [around?.steps === this ? around.name : "", target.cls, target.id, method];
    const call = `${NESTED_PREFIX}${digestOf([...parts, argument]).toString("base64url")}`;
    let count = 1;
    while (this.#taken.has(`${call}.${count}`)) count += 1;
    // The target remembers a failure under its key, so the next try needs another one.
    let tries = 1;
    while (this.#kindOf(`${call}.${count}.${tries}`) === "failed") tries += 1;
    const name = `${call}.${count}.${tries}`;
    const label = `the call of ${method} on ${target}`;
    const effect: Effect = (key) =>
      world.invoke(target, method, payload, key).catch(async (cause: unknown) => {
        if (cause instanceof FailedCall) await this.#record(name, label, "failed", null);
        throw cause;
      });
    return await this.#holding(`${call}.${count}`, () => this.#once(name, label, effect));
  }

  /** The attempt has ended. Its code may still be running, and must begin no further effect. */
  close(): void {
    this.#isClosed = true;
  }

  /**
   * A step that fails without a result gives back its name and the `inner` ones. If the method
   * tries it again, these find their records, as they would in the next attempt.
   */
  async #holding(
    name: string,
    run: () => Promise<unknown>,
    inner: readonly string[] = [],
  ): Promise<unknown> {
    const around = enclosing.getStore();
    this.#taken.add(name);
    try {
      return await run();
    } catch (cause: unknown) {
      if (!isOaaSError(cause)) for (const one of [name, ...inner]) this.#taken.delete(one);
      throw cause;
    } finally {
      if (around?.steps === this && this.#taken.has(name)) around.inner.push(name, ...inner);
    }
  }

  /** The first attempt also gets the decoded record, so that every attempt sees the same value. */
  async #once(name: string, label: string, effect: Effect): Promise<unknown> {
    this.#assertRunning(label);
    if (!this.#records.has(name)) await this.#run(name, label, effect);
    const [kind, note = "", json = ""] = linesOf(this.#records.get(name));
    const value = decodeValue(json, note);
    if (kind === "refused") throw new OaaSError(String(value));
    return value;
  }

  async #run(name: string, label: string, effect: Effect): Promise<void> {
    if (this.#records.size + this.#running >= STEPS_MAX) {
      throw this.#abort(
        new Error(`${label}: one call has at most ${STEPS_MAX} steps and nested calls`),
      );
    }
    this.#running += 1;
    try {
      const [kind, value] = await settled(effect, this.#keyOf(name));
      await this.#record(name, label, kind, value);
    } finally {
      this.#running -= 1;
    }
  }

  async #record(name: string, label: string, kind: Kind, value: unknown): Promise<void> {
    const { world, ref, id } = this.#call;
    this.#assertRunning(label);
    try {
      const warn = (message: string): void => world.warn(message, ref);
      const { json, note } = encodeValue(value, `result of ${label}`, { warn });
      const record = Buffer.from(`${kind}\n${note}\n${json}`);
      this.#assertFits(label, name, record);
      await world.recordStep(ref, id, name, record);
      this.#records.set(name, record);
    } catch (cause: unknown) {
      throw this.#abort(cause);
    }
  }

  /**
   * Fails the attempt even if the method catches the error. It could not tell a step that was not
   * recorded from one that did not happen, and might compensate for the wrong one.
   */
  #abort(cause: unknown): Error {
    const error = cause instanceof Error ? cause : new Error(errorMessage(cause), { cause });
    return (this.#call.trace.failure ??= error);
  }

  #assertRunning(label: string): void {
    const { failure } = this.#call.trace;
    if (failure !== undefined) throw failure;
    if (!this.#isClosed) return;
    throw new Error(`${label} came after the method had ended: await it before the method returns`);
  }

  #assertFits(label: string, name: string, record: Uint8Array): void {
    if (record.length > STEP_BYTES_MAX) {
      const size = `${record.length} bytes, and at most ${STEP_BYTES_MAX} are allowed`;
      throw new Error(`the result of ${label} has ${size}: return only what the method needs`);
    }
    let bytes = Buffer.byteLength(name) + record.length;
    for (const [other, { length }] of this.#records) bytes += Buffer.byteLength(other) + length;
    if (bytes <= STEPS_BYTES_MAX) return;
    throw new Error(`${label}: the steps of one call store at most ${STEPS_BYTES_MAX} bytes`);
  }

  #kindOf(name: string): string | undefined {
    return linesOf(this.#records.get(name))[0];
  }

  /**
   * Callers choose call ids and may reuse them once the result has expired, so the time of
   * acceptance is part of the key. It has the form of a UUID (version 8), which providers accept.
   */
  #keyOf(name: string): string {
    const { world, ref, id, acceptedAtMs } = this.#call;
    const bytes = digestOf([world.namespace, ref.cls, ref.id, id, acceptedAtMs, name]);
    bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x80, 6);
    bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
    return bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  }
}

/** What `this.step` is in a method that is not durable. */
export function refusingStep(method: string): Step {
  return () => {
    throw new Error(`step needs a durable method: put @method({ durable: true }) on ${method}`);
  };
}

/** The effect in a span of its own. A step that returns its record does not run, and has none. */
function traced(name: string, effect: Effect): Effect {
  const parent = activeTraceParent();
  if (parent === undefined) return effect;
  return (key) => inSpan({ name: `step ${name}`, kind: "Internal", parent }, () => effect(key));
}

/** An OaaSError is a result, so that a retry cannot succeed where the method has compensated. */
async function settled(effect: Effect, key: string): Promise<readonly [Kind, unknown]> {
  try {
    return ["value", await effect(key)];
  } catch (cause: unknown) {
    if (isOaaSError(cause)) return ["refused", cause.message];
    throw cause;
  }
}

function assertStepName(name: unknown): void {
  const isText = typeof name === "string" && name !== "" && name.isWellFormed();
  if (isText && Buffer.byteLength(name) <= STEP_NAME_BYTES_MAX && !name.startsWith(NESTED_PREFIX)) {
    return;
  }
  const rule = `1 to ${STEP_NAME_BYTES_MAX} bytes that does not begin with "${NESTED_PREFIX}"`;
  throw new Error(`the name of a step must be a text of ${rule}`);
}

function linesOf(record: Uint8Array | undefined): readonly string[] {
  return record === undefined ? [] : Buffer.from(record).toString().split("\n");
}

function digestOf(parts: readonly (string | number)[]): Buffer {
  return createHash("sha256").update(JSON.stringify(parts)).digest().subarray(0, 16);
}
