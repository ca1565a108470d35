import { encodeExactJson } from "#api/workload/oaas/classes/exact-json.ts";
import { evaluate, type Flow, type FlowStep } from "#api/workload/oaas/flow/index.ts";
import { backoffMs, errorMessage } from "#api/base/index.ts";

/** The inputs with which a flow starts. */
export interface FlowStart {
  /** The flow's id, which prefixes the keys of its calls. */
  readonly id: string;
  /** The wire id of the flow's class. */
  readonly cls: string;
  readonly partition: number;
  /** The object; undefined if the flow was called on the class. */
  readonly object: string | undefined;
  /** Payload of the call. */
  readonly input: unknown;
  /** The object's entries; undefined if the flow does not read them. */
  readonly state: unknown;
}

/** A call that a step makes. */
export interface FlowCall {
  readonly step: string;
  readonly cls: string;
  readonly partition: number;
  /** The object to call; undefined for a function of the class. */
  readonly object: string | undefined;
  readonly fn: string;
  /** The payload as JSON; undefined if there is none. */
  readonly payload: string | undefined;
  /** The idempotency key, which identifies a repetition of the call. */
  readonly key: string;
  readonly timeoutMs: number | undefined;
  /** The delay before the call is made. */
  readonly delayMs: number;
}

/** The outcome of a step's call: a JSON result, or a failure that may be retried. */
export type StepEnd =
  | { readonly ok: true; readonly result: unknown }
  | { readonly ok: false; readonly message: string };

/** How a flow ended. */
export type FlowEnd =
  | { readonly kind: "done"; readonly output: unknown }
  | { readonly kind: "failed"; readonly message: string };

/**
 * The progress of a flow: the calls to make now, and its final answer. The data pod makes the calls
 * and reports their results. A flow that starts again under the same id makes the same calls under
 * the same keys.
 */
export class FlowProgress {
  readonly #flow: Flow;
  readonly #start: FlowStart;
  readonly #results: Record<string, { readonly result: unknown }> = Object.create(null) as Record<
    string,
    { readonly result: unknown }
  >;
  readonly #attempts = new Map<string, number>();
  #running = 0;
  #fault: string | undefined;

  constructor(flow: Flow, start: FlowStart) {
    this.#flow = flow;
    this.#start = start;
  }

  /**
   * Returns the calls to make now. Call it once at the start, and again after each call has ended.
   */
  next(): readonly FlowCall[] {
    if (this.#fault !== undefined) return [];
    const ready = this.#flow.steps.filter(
      ({ name, after }) =>
        !this.#attempts.has(name) && after.every((before) => Object.hasOwn(this.#results, before)),
    );
    const calls: FlowCall[] = [];
    for (const step of ready) {
      const call = this.#begin(step);
      if (call !== undefined) calls.push(call);
    }
    return this.#fault === undefined ? calls : this.#giveBack(calls);
  }

  /** Records the end of a call. Returns the same call if it must be retried. */
  ended(call: FlowCall, end: StepEnd): FlowCall | undefined {
    this.#running -= 1;
    if (end.ok) {
      this.#results[call.step] = { result: end.result };
      return undefined;
    }
    const step = this.#flow.steps.find(({ name }) => name === call.step);
    const attempt = this.#attempts.get(call.step) ?? 1;
    if (this.#fault === undefined && step !== undefined && attempt < step.attemptsMax) {
      this.#attempts.set(call.step, attempt + 1);
      this.#running += 1;
      const delayMs = backoffMs({ baseMs: step.backoffMs, maxMs: BACKOFF_MAX_MS }, attempt - 1);
      return { ...call, key: this.#keyOf(call.step, attempt + 1), delayMs };
    }
    this.#fault ??= `step ${call.step}: ${end.message}`;
    return undefined;
  }

  /** The outcome of the flow; undefined while a call is running or still has to be made. */
  get end(): FlowEnd | undefined {
    if (this.#running > 0) return undefined;
    if (this.#fault !== undefined) return { kind: "failed", message: this.#fault };
    if (Object.keys(this.#results).length < this.#flow.steps.length) return undefined;
    try {
      return { kind: "done", output: evaluate(this.#flow.output, this.#scope()) ?? null };
    } catch (cause: unknown) {
      return { kind: "failed", message: `output: ${errorMessage(cause)}` };
    }
  }

  #begin(step: FlowStep): FlowCall | undefined {
    const { name, fn, timeoutMs } = step;
    try {
      const scope = this.#scope();
      const place = this.#placeOf(step, scope);
      const args = step.args.map(([key, template]) => [key, evaluate(template, scope)] as const);
      const payload = args.length === 0 ? undefined : encodeExactJson(Object.fromEntries(args));
      this.#attempts.set(name, 1);
      this.#running += 1;
      const key = this.#keyOf(name, 1);
      return { step: name, ...place, fn, payload, key, timeoutMs, delayMs: 0 };
    } catch (cause: unknown) {
      this.#fault ??= `step ${name}: ${errorMessage(cause)}`;
      return undefined;
    }
  }

  /** Withdraws calls that were about to start, because a step beside them cannot begin. */
  #giveBack(calls: readonly FlowCall[]): readonly FlowCall[] {
    this.#running -= calls.length;
    return [];
  }

  #keyOf(step: string, attempt: number): string {
    const key = `${this.#start.id}.${step}`;
    return attempt === 1 ? key : `${key}~${attempt}`;
  }

  #scope(): unknown {
    const { input, state, cls, partition, object } = this.#start;
    const self = object === undefined ? undefined : `${cls}/${partition}/${object}`;
    return { input, object: state, self, steps: this.#results };
  }

  #placeOf({ target }: FlowStep, scope: unknown): Pick<FlowCall, "cls" | "partition" | "object"> {
    const { cls: own, partition } = this.#start;
    if (target === undefined) return { cls: own, partition, object: undefined };
    const value = evaluate(target, scope);
    const isId =
      typeof value === "string" || typeof value === "number" || typeof value === "bigint";
    const parts = isId ? `${value}`.split("/") : [];
    const [first = "", number, ...rest] = parts;
    // Everything after the second slash is the id.
    const object = rest.length === 0 ? undefined : rest.join("/");
    if (parts.length === 1 && first !== "") return { cls: own, partition, object: first };
    const isNumber = /^\d{1,10}$/.test(number ?? "") && Number(number) <= PARTITION_MAX;
    if (first === "" || !isNumber || object === "") {
      const given = value === undefined ? "nothing" : encodeExactJson(value);
      throw new Error(`target is ${given.slice(0, 200)}, not an id or Class/partition/id`);
    }
    const cls = first.includes(".") ? first : `${own.slice(0, own.lastIndexOf("."))}.${first}`;
    return { cls, partition: Number(number), object };
  }
}

const BACKOFF_MAX_MS = 600_000;
const PARTITION_MAX = 0xffff_ffff;
