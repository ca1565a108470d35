// Executes the flow of a macro. Its calls go through this member if the member serves their class,
// and otherwise through the gateway. The partition stores each run with the flow as it was when the
// run was accepted. A new leader restarts the run from the beginning, and calls that have already
// ended are answered from their stored results.
import { fromBinary } from "@bufbuild/protobuf";

import { backoffMs, utf8Encode } from "#api/base/index.ts";
import { InvocationRequestSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { Macro } from "#api/oaas/v1alpha1/index.ts";
import { encodeExactJson, parseExactJson } from "#api/workload/oaas/classes/exact-json.ts";
import { readFlow } from "#api/workload/oaas/flow/index.ts";
import { ORIGIN_HEADER, OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { IDEMPOTENCY_KEY_BYTES_MAX } from "#workloads/core/grid/call-metadata/index.ts";
import { jsonOfEntry } from "#workloads/core/grid/entries/index.ts";
import { eventDepth, eventTrace } from "#workloads/core/grid/events/index.ts";
import { FlowProgress, type FlowCall, type StepEnd } from "#workloads/core/grid/flows/index.ts";
import {
  encodeDefaultArgs,
  INVOCATION_HEADER,
  restFromCall,
} from "#workloads/core/net/rest/index.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";
import { traceFields } from "#workloads/platform/tracing/index.ts";

import { deadlineExceeded, refuse } from "../../base/errors.ts";
import { statusName } from "../../events/deliver.ts";
import type { OwnOutcome } from "../../events/invoker.ts";
import type { ServedCollection } from "../../member/collection.ts";
import { isProtected } from "../../meta/class-settings.ts";
import { readTables } from "../../shards/objects.ts";
import type { ObjectView, StoredObject } from "../../shards/shard.ts";
import type { CallEnded } from "../function-call.ts";
import { inheritedOwner } from "../sends/call-origin.ts";
import { jsonResponse, parsePayload, refusalResponse, resultOf } from "./answer.ts";
import { entryTypes } from "./entry-types.ts";
import { callerHeaders, type InnerHost, type InnerJob } from "./inner-job.ts";

/** The request option in which a run stores the definition that it started with. */
const RUN_OPTION = "oaas-macro-run";
/** Maximum size of that option, because it forms one log command with the request. */
const RUN_BYTES_MAX = 384 * 1024;
/** Maximum depth of macros that call each other. */
const DEPTH_MAX = 16;
const BACKOFF = { baseMs: 100, maxMs: 2_000 };

/** The state that a durable run stores with its request. */
interface DurableRun {
  readonly macro: Macro;
  /** The object's entries at the time when the run was accepted, if the flow reads them. */
  readonly state?: unknown;
}

/**
 * Adds the current flow to the request, and also the object if the flow reads it. The last option
 * of a name wins, so callers cannot supply a flow of their own. Throws if the request becomes too
 * large.
 */
export function withRun(
  request: Uint8Array,
  json: string,
  collection: ServedCollection,
  object: () => StoredObject | undefined,
): Uint8Array {
  const macro = JSON.parse(json) as Macro;
  const read = readFlow(macro);
  const looks = read.kind === "ok" && read.flow.readsObject;
  const run: DurableRun = looks ? { macro, state: stateOf(collection, object()) } : { macro };
  const options = encodeDefaultArgs({ [RUN_OPTION]: encodeExactJson(run) });
  if (options.byteLength > RUN_BYTES_MAX) {
    const text = `a macro run stores its flow and its input object: ${options.byteLength}`;
    throw refuse("INVALID_REQUEST", `${text} bytes, at most ${RUN_BYTES_MAX} are possible`);
  }
  return Buffer.concat([request, options]);
}

/**
 * Throws INVALID_REQUEST if the request brings a flow. A queued call of another kind of function
 * would run that flow if the function became a macro in the meantime.
 */
export function refuseOwnFlow(request: Uint8Array): void {
  if (!(RUN_OPTION in fromBinary(InvocationRequestSchema, request).options)) return;
  throw refuse("INVALID_REQUEST", `the option "${RUN_OPTION}" is reserved`);
}

/** The object as a flow sees it: without the rows of its tables. */
export function objectForFlow(shard: ObjectView, id: string): StoredObject | undefined {
  const tables = readTables(shard, id);
  return shard.get(id, (name) => tables.has(name));
}

function stateOf({ spec }: ServedCollection, object: StoredObject | undefined): unknown {
  const types = entryTypes(spec);
  const entries = (object?.entries ?? []).flatMap(({ key, value }) => {
    let data: Uint8Array = new Uint8Array(0);
    let isBytes = true;
    scanFields(value, (number, varint, bytes) => {
      if (number === 1) data = bytes;
      else if (number === 2) isBytes = varint === 0;
    });
    return isBytes ? [[key, jsonOfEntry(types.get(key), data, parseExactJson)] as const] : [];
  });
  return Object.fromEntries(entries);
}

/** Runs a macro. Refuses the call by throwing. */
export function runMacro(host: InnerHost, job: InnerJob, done: CallEnded): () => void {
  const { request, fn, call } = job;
  const durable = request.options[RUN_OPTION];
  const run =
    durable === undefined
      ? { macro: JSON.parse(fn.macro) as Macro }
      : (parseExactJson(durable) as DurableRun);
  const read = readFlow(run.macro);
  if (read.kind === "invalid") {
    const [problem] = read.problems;
    throw refuse("INVALID_SPEC", `macro "${fn.name}": ${problem?.path}: ${problem?.message}`);
  }
  const depth = eventDepth(call.headers) + 1;
  if (depth > DEPTH_MAX) {
    throw refuse("CALL_CYCLE", `macros call each other more than ${DEPTH_MAX} deep`);
  }
  const progress = new FlowProgress(read.flow, {
    id: call.headers[INVOCATION_HEADER] ?? crypto.randomUUID(),
    cls: request.clsId,
    partition: request.partitionId,
    object: request.objectId === "" ? undefined : request.objectId,
    input: parsePayload(request.payload, parseExactJson),
    state: "state" in run ? run.state : undefined,
  });
  return new MacroRun(host, job, progress, depth, done).start();
}

class MacroRun {
  readonly #host: InnerHost;
  readonly #job: InnerJob;
  readonly #progress: FlowProgress;
  readonly #depth: number;
  readonly #done: CallEnded;
  readonly #endsAtMs: number;
  readonly #running = new Set<string>();
  #stopTimer: () => void = () => undefined;
  #isOver = false;

  constructor(
    host: InnerHost,
    job: InnerJob,
    progress: FlowProgress,
    depth: number,
    done: CallEnded,
  ) {
    this.#host = host;
    this.#job = job;
    this.#progress = progress;
    this.#depth = depth;
    this.#done = done;
    this.#endsAtMs = this.#nowMs + Math.min(job.call.timeoutMs, job.timeLimitMs);
  }

  start(): () => void {
    const leftMs = this.#endsAtMs - this.#nowMs;
    this.#stopTimer = this.#host.time.timers.schedule(leftMs, () => this.#late());
    this.#goOn();
    return () => this.#end(undefined);
  }

  get #nowMs(): number {
    return this.#host.time.clock.monotonicMs();
  }

  #late(): void {
    const steps = [...this.#running].join(", ");
    this.#end(deadlineExceeded(`macro "${this.#job.fn.name}" has run out of time in ${steps}`));
  }

  #goOn(): void {
    for (const call of this.#progress.next()) this.#make(call);
    const { end } = this.#progress;
    if (end === undefined) return;
    this.#end(end.kind === "done" ? jsonResponse(end.output) : refusalResponse(end.message));
  }

  #end(result: Uint8Array | GrpcFailure | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#stopTimer();
    if (result !== undefined) this.#done(result, "decided");
  }

  #make(call: FlowCall): void {
    this.#running.add(call.step);
    const begin = (): void => {
      const { timeoutMs: stepMs } = call;
      const attempt: StepAttempt = {
        call,
        untilMs: Math.min(this.#endsAtMs, this.#nowMs + (stepMs ?? Number.POSITIVE_INFINITY)),
        isOver: false,
        stopTimer: () => undefined,
      };
      if (stepMs !== undefined) {
        // Do not cancel the called function, so that a retry can find its result.
        const message = `DEADLINE_EXCEEDED: no answer within ${stepMs} ms`;
        const late = (): void => this.#ended(attempt, { ok: false, message });
        attempt.stopTimer = this.#host.time.timers.schedule(stepMs, late);
      }
      this.#try(attempt, 0);
    };
    if (call.delayMs === 0) begin();
    else this.#host.time.timers.schedule(call.delayMs, begin);
  }

  /** Retries the call until its outcome is known. Its key ensures that it runs only once. */
  #try(attempt: StepAttempt, retries: number): void {
    if (this.#isOver || attempt.isOver) return;
    const { call, untilMs } = attempt;
    const { routes, time } = this.#host;
    const { cls, object, fn, payload = "", key } = call;
    // A forwarded run names its own partition, but a Hashed class finds each object by its id.
    const partition = this.#host.specOf(cls)?.partitioning === "Hashed" ? 0 : call.partition;
    const invoker = routes.serves(cls, this.#job.spec.collection) ? routes.local : routes.gateway;
    if (invoker === undefined || key.length > IDEMPOTENCY_KEY_BYTES_MAX) {
      const text =
        invoker === undefined ? `no gateway is known for class ${cls}` : "its key is too long";
      this.#ended(attempt, { ok: false, message: text });
      return;
    }
    const timeoutMs = Math.max(1, untilMs - this.#nowMs);
    const what = { cls, partition, object, fn, payload: utf8Encode(payload), id: key, timeoutMs };
    const options = { "content-type": "application/json" };
    const spanName = `step ${call.step}`;
    invoker.invoke({ ...what, options, headers: this.#headers(key), spanName }, (outcome) => {
      const isAgain = outcome.kind === "failed" && outcome.isTransient;
      const pauseMs = backoffMs(BACKOFF, retries);
      if (isAgain && this.#nowMs + pauseMs < untilMs) {
        time.timers.schedule(pauseMs, () => this.#try(attempt, retries + 1));
      } else {
        this.#ended(attempt, this.#endOf(call, outcome));
      }
    });
  }

  /**
   * A macro fails with an application error, which the gateway passes on. So a protected class logs
   * the text of a step's system error instead of quoting it.
   */
  #endOf({ step }: FlowCall, outcome: OwnOutcome): StepEnd {
    const { spec, fn } = this.#job;
    const end = endOf(outcome);
    if (end.ok || !isProtected(spec) || !isSystemError(outcome)) return end;
    const fields = { collection: spec.collection, fn: fn.name, step, reason: end.message };
    const trace = traceFields(this.#job.call.headers["traceparent"]);
    this.#host.log.warn("a step of a macro has failed", { ...fields, ...trace });
    const code = outcome.kind === "failed" ? outcome.failure.code : "SYSTEM_ERROR";
    return { ok: false, message: `${code}: the log of the data pod has the details` };
  }

  #headers(key: string): Readonly<Record<string, string>> {
    const { call } = this.#job;
    const trace = eventTrace(key, this.#depth, xxh3);
    const locks = call.headers["tracestate"]?.split(",").filter((one) => !one.startsWith("oaas="));
    const owner = inheritedOwner(call.headers);
    return {
      ...trace,
      ...(owner === undefined ? {} : { [OWNER_HEADER]: owner }),
      tracestate: [trace.tracestate, ...(locks ?? [])].join(","),
      ...callerHeaders(this.#host, this.#job),
      [ORIGIN_HEADER]: "step",
    };
  }

  #ended(attempt: StepAttempt, end: StepEnd): void {
    if (this.#isOver || attempt.isOver) return;
    attempt.isOver = true;
    attempt.stopTimer();
    const { call } = attempt;
    const again = this.#progress.ended(call, end);
    if (again !== undefined) {
      this.#make(again);
      return;
    }
    this.#running.delete(call.step);
    this.#goOn();
  }
}

/** One call of a step, retried under one key until its outcome is known or its time has run out. */
interface StepAttempt {
  readonly call: FlowCall;
  readonly untilMs: number;
  isOver: boolean;
  stopTimer: () => void;
}

function isSystemError(outcome: OwnOutcome): boolean {
  if (outcome.kind === "answered") {
    const { status: code } = outcome.response;
    return code !== ResponseStatus.APP_ERROR && code !== ResponseStatus.INVALID_REQUEST;
  }
  const { status: code, code: reason, message } = outcome.failure;
  return restFromCall({ code, reason, message }).status >= 500;
}

function endOf(outcome: OwnOutcome): StepEnd {
  if (outcome.kind === "failed") {
    return { ok: false, message: `${outcome.failure.code}: ${outcome.failure.message}` };
  }
  const { status: code, payload = new Uint8Array(0) } = outcome.response;
  if (code === ResponseStatus.OKAY) return { ok: true, result: resultOf(payload, parseExactJson) };
  return { ok: false, message: `${statusName(code)}: ${Buffer.from(payload).toString()}` };
}
