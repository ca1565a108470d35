// Makes one call of a function, and counts it.
//
// A lost answer looks like a lost request, so retrying every failure could repeat a write. A call
// is retried here only if it certainly did not arrive, or if the function changes no state.
// Otherwise its `CallFate` says what is known, and the run decides with the help of the call's key.
import { backoffMs } from "#api/base/index.ts";
import type { CollectionFunction, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { readCondition, type Condition } from "#api/workload/oaas/classes/condition.ts";
import type { DurableAttempt } from "#api/workload/oaas/calls/durable.ts";
import { CLIENT_HEADER, parseRevision } from "#api/workload/oaas/programs/function.ts";
import { isNotDone, type Reason } from "#api/workload/reasons.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { isNested } from "#workloads/core/grid/turns/index.ts";
import {
  encodeDefaultArgs,
  refusedBy,
  variablesProblem,
  withDefaultArgs,
} from "#workloads/core/net/rest/index.ts";
import type {
  FunctionCall,
  FunctionDone,
  FunctionPool,
  FunctionPoolLimits,
  Ticket,
} from "#workloads/platform/functions/index.ts";
import { STORED_LANE } from "#workloads/platform/functions/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";
import { callError, isTracing } from "#workloads/platform/tracing/index.ts";

import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { Events } from "../events/events.ts";
import type { Member } from "../member/member.ts";
import { isBackground, type CountedJob, type CountedRuns } from "./counted-runs.ts";
import { functionHeaders, passedOn } from "./function-headers.ts";
import { RunnerCallAttempt, type RunnerHost, type StagedRun } from "./runner-call.ts";
import { startFunctionSpan } from "./function-span.ts";
import type { Sending } from "./sends/call-origin.ts";

/** The parts of a member that function calls need. */
export interface CallingHost {
  readonly member: Member;
  readonly functions: FunctionPool;
  readonly runs: Pick<CountedRuns, "note" | "noteCheck">;
  /** Counts a call that has left the queue of an object or a runner without having run. */
  readonly onShed?: ((cls: string, fn: string) => void) | undefined;
  readonly data: RunnerHost["data"];
  readonly ownObjects: RunnerHost["ownObjects"];
  /** Runs the functions that no workload serves, and stores the answers that become objects. */
  readonly inner: {
    readonly call: (job: Job, done: CallEnded) => () => void;
    readonly withOutput: (
      job: Job,
      run: (ended: CallEnded) => () => void,
      done: CallEnded,
    ) => () => void;
  };
  /** Is told of every call that has ended, before the caller gets the answer. */
  readonly events: Pick<Events, "recordEnd" | "endCommand" | "deadCallStored" | "dispatcherOf">;
  /** Identifies callers. Undefined without certificates, because callers cannot be told apart. */
  readonly callers: Callers | undefined;
}

/** Issues and verifies the credentials that identify a calling class. */
export interface Callers {
  /** Namespace of the classes that this member serves. */
  readonly namespace: string;
  /** Issues the credential that the functions of this class receive. */
  issue(cls: string): string;
  /**
   * Returns the class that a credential identifies, or undefined if the credential is not valid
   * here.
   */
  callerOf(credential: string): string | undefined;
  /**
   * Whether the class has sites and this cluster has not signed the credential. If the method is
   * absent, the answer is false.
   */
  mayBeForeign?(credential: string): boolean;
}

/**
 * Returns the class of the calling function according to the call's headers, or undefined for an
 * outside client.
 */
export function callerIn(callers: Callers, headers: DataCall["headers"]): string | undefined {
  const credential = headers[CALLER_HEADER];
  return credential === undefined ? undefined : callers.callerOf(credential);
}

/** A function call that has been permitted to run. */
export interface Job {
  readonly call: Pick<DataCall, "method" | "request" | "headers" | "timeoutMs" | "isWanted">;
  readonly fn: CollectionFunction;
  /** The time limit of the call. */
  readonly timeLimitMs: number;
  /** The function's class, whose options say how the function is reached. */
  readonly spec: Pick<
    CollectionSpec,
    "callFormat" | "collection" | "options" | "resolvedClassJson" | "shardType"
  >;
  /** The durable attempt, which is present if the call is stored and will be retried. */
  readonly durable?: DurableAttempt | undefined;
  /** Present if the call has a turn or a record, which its headers alone do not describe. */
  readonly terms?: AttemptTerms | undefined;
  /** The record of a logged call, as it was when the attempt began. */
  readonly stored?: (CountedJob["stored"] & { readonly atMs: number }) | undefined;
  /** See `restoreFence`. Present for a call that its partition commits. */
  readonly isVoid?: (() => boolean) | undefined;
  /** Present for the attempt of a send or an alarm. */
  readonly sending?: Sending | undefined;
  /** Present if the call runs on the state that earlier calls have proposed. */
  readonly run?: StagedRun | undefined;
  /** Present if the call can be withdrawn while it waits for the runner's window. */
  readonly ticket?: Ticket | undefined;
  /** See `FunctionCall.avoids`. */
  readonly avoids?: FunctionCall["avoids"];
  /** Is told the revision of the pod that has run the call, before the call ends. */
  readonly onRevision?: (revision: string) => void;
}

/** Whether a runner serves the function, according to its route or an earlier answer. */
export function isMethod({ functions }: CallingHost, fn: CollectionFunction): boolean {
  return !isInner(fn) && !fn.external && (fn.method || functions.isRunner(fn));
}

/**
 * Whether the object's state is sent with the call. An external function never gets it, and a
 * workflow cannot use it.
 */
function carriesState(host: CallingHost, { call, fn, spec, terms }: Job): boolean {
  const isStateful = call.method === Method.INVOKE_OBJ && !fn.stateless && !terms?.workflow;
  return isStateful && spec.shardType !== "Mst" && isMethod(host, fn);
}

/** Whether members execute the function themselves, without a workload. */
export function isInner({
  macro,
  builtin,
}: Pick<CollectionFunction, "macro" | "builtin">): boolean {
  return macro !== "" || builtin !== "";
}

/** Whether calls of the function need exclusive access to their object. */
export function needsObjectLock({ concurrency, durable, workflow }: CollectionFunction): boolean {
  if (workflow) return false;
  return durable || concurrency === "Exclusive" || concurrency === "Reentrant";
}

/**
 * The fate of a call: the function has decided the result, the outcome is unknown, or the function
 * was certainly not called.
 */
export type CallFate = "decided" | "unknown" | "undone";

/** The callback that receives the outcome of a function call. */
export type CallEnded = (result: Uint8Array | GrpcFailure, fate: CallFate) => void;

const LOCK_CONFLICT: Reason = "LOCK_CONFLICT";
const RETRIES_MAX = 2;
const BACKOFF_MS = 50;

/** Calls the function and returns a callback that cancels the call. */
export function callFunction(host: CallingHost, job: Job, onEnd: CallEnded): () => void {
  const done: CallEnded = (result, fate) => {
    if (job.isVoid?.() !== true) onEnd(result, fate);
    else onEnd(refuse("OUTCOME_UNKNOWN", "the class was restored while the call ran"), "unknown");
  };
  if (job.fn.outputClass === "") return callForAnswer(host, job, done);
  return host.inner.withOutput(job, (ended) => callForAnswer(host, job, ended), done);
}

function callForAnswer(host: CallingHost, job: Job, done: CallEnded): () => void {
  if (!isTracing()) return callWithRetries(host, job, done);
  const { call, fn, spec, durable } = job;
  const span = startFunctionSpan(spec.collection, fn, call.headers, durable?.attempt);
  const headers = { ...call.headers, traceparent: span.traceparent };
  const cancel = callWithRetries(host, { ...job, call: { ...call, headers } }, (result, fate) => {
    span.end(callError(call.method, result));
    done(result, fate);
  });
  return () => {
    span.end("CANCELLED");
    cancel();
  };
}

function callWithRetries(host: CallingHost, job: Job, done: CallEnded): () => void {
  const { member } = host;
  const { call, fn, timeLimitMs, spec } = job;
  const startedAt = performance.now();
  const endsAt = startedAt + Math.min(call.timeoutMs, timeLimitMs);
  let cancel = (): void => undefined;
  const request = withDefaultArgs(defaultArgsOf(fn), call.request);
  if (isInner(fn)) {
    const inner = { ...call, request, headers: passedOn(call.headers) };
    return host.inner.call({ ...job, call: inner }, (result, fate) => {
      member.observeInvocation(fn.name, {
        collection: spec.collection,
        status: result instanceof GrpcFailure ? result.status : 0,
        milliseconds: performance.now() - startedAt,
      });
      done(result, fate);
    });
  }
  const headers = functionHeaders(host.callers, job);
  const principal = headers[PRINCIPAL_HEADER];
  const attempt = (retries: number): void => {
    const timeoutMs = Math.max(1, endsAt - performance.now());
    const sent: FunctionCall = {
      url: retries > 0 && fn.method ? currentUrlOf(member, job) : fn.url,
      protocol: fn.protocol,
      method: call.method === Method.INVOKE_OBJ ? "invokeObj" : "invokeFn",
      request,
      timeoutMs,
      fullMs: fn.method ? Math.min(endsAt - startedAt, fn.timeoutMs || Infinity) : undefined,
      headers,
      limits: limitsOf(spec.options),
      concurrencyMax: fn.maxConcurrency,
      route: fn,
      lane: laneOf(job, principal),
      ticket: job.ticket,
      avoids: job.avoids,
      // A stored call is not given up, but attempted again.
      onShed: () => isBackground(job) || host.onShed?.(spec.collection, fn.name),
      subject: fn.external
        ? undefined
        : { request, revision: fn.codeRevision, isMethod: fn.method, principal },
    };
    cancel = send(host, job, sent, (result, mayHaveArrived, revision) => {
      const failure = result instanceof GrpcFailure ? result : undefined;
      const maybeSent = mayHaveArrived && !isRefusedUnrun(failure);
      const milliseconds = performance.now() - startedAt;
      host.runs.note(job, { result, maybeSent, revision, milliseconds });
      job.onRevision?.(parseRevision(revision));
      const isSafe = failure?.status === status.UNAVAILABLE && (!maybeSent || fn.immutable);
      const delayMs = backoffMs({ baseMs: BACKOFF_MS, maxMs: Infinity }, retries);
      if (isSafe && retries < RETRIES_MAX && performance.now() + delayMs < endsAt) {
        const timer = setTimeout(() => attempt(retries + 1), delayMs);
        cancel = () => clearTimeout(timer);
        return;
      }
      member.observeInvocation(fn.name, {
        collection: spec.collection,
        status: failure?.status ?? 0,
        milliseconds,
      });
      const isUnknown =
        failure !== undefined && (UNKNOWN.has(failure.status) || failure.code === "CALL_CRASHED");
      const told = failure === undefined ? result : ofFunction(failure, maybeSent);
      const isUndone = !maybeSent || (told instanceof GrpcFailure && told.code === LOCK_CONFLICT);
      done(told, isUndone ? "undone" : isUnknown ? "unknown" : "decided");
    });
  };
  attempt(0);
  return () => cancel();
}

/** A nested call waits in no lane, because its caller has begun and holds an object. */
function laneOf(job: Job, principal = ""): string | undefined {
  if (job.terms?.isNested ?? isNested(job.call.headers)) return undefined;
  if (isBackground(job)) return STORED_LANE;
  return `${job.fn.name} ${job.call.headers[CLIENT_HEADER] ?? principal}`;
}

/** In `oaas dev`, each version of a class has its own URL, which can close while a call waits. */
function currentUrlOf(member: Member, { fn, spec }: Job): string {
  const served = member.collections.find(({ name }) => name === spec.collection);
  return served?.spec.functions.find((one) => one.method && one.name === fn.name)?.url ?? fn.url;
}

/**
 * A pipelined call stays pipelined, because only that kind of call waits for the writes before it.
 */
function send(host: CallingHost, job: Job, sent: FunctionCall, done: FunctionDone): () => void {
  const { run } = job;
  if (run === undefined && !carriesState(host, job)) return host.functions.call(sent, done);
  return new RunnerCallAttempt(host, sent, run, done).start();
}

/**
 * While rules are added or removed, a function may expect a principal that this member does not
 * send. It then refuses the call before its handler runs, so the call counts as not sent.
 */
function isRefusedUnrun(failure: GrpcFailure | undefined): boolean {
  return failure?.code === "RULES_PENDING" && failure.details.lacksPrincipal;
}

/**
 * A function may pass on the failure of a nested call. Such a failure may say that the nested call
 * had no effect, but that is not true of the function, which must not be called again because of
 * it.
 */
function ofFunction(failure: GrpcFailure, maybeSent: boolean): GrpcFailure {
  const { status: code, code: reason, message } = failure;
  const isRepeated = isNotDone(reason) || reason === "LINK_LOST" || reason === "WRONG_PARTITION";
  if (!maybeSent || !isRepeated) return failure;
  const named = code === status.UNAVAILABLE ? "FUNCTION_UNAVAILABLE" : "FUNCTION_STATUS";
  return new GrpcFailure(code, named, message, { cause: failure });
}

/** The status codes after which the outcome of the function is unknown. */
const UNKNOWN: ReadonlySet<number> = new Set([
  status.UNAVAILABLE,
  status.DEADLINE_EXCEEDED,
  status.CANCELLED,
]);

/**
 * Throws INVALID_REQUEST if the call lacks a required variable, and CONDITION_FALSE if the
 * condition of the function's binding is false.
 */
export function refuseUnmet(fn: CollectionFunction, call: Pick<DataCall, "request">): void {
  if (fn.condition === "" && fn.requiredVariables.length === 0) return;
  const request = withDefaultArgs(defaultArgsOf(fn), call.request);
  const missing = variablesProblem(fn.requiredVariables, request);
  if (missing !== undefined) throw refuse("INVALID_REQUEST", missing);
  if (fn.condition === "") return;
  let condition = conditions.get(fn);
  if (condition === undefined) {
    condition = readCondition(fn.condition);
    conditions.set(fn, condition);
  }
  const message = refusedBy(condition, request);
  if (message !== undefined) throw refuse("CONDITION_FALSE", message);
}

/** Caches each function's condition, so that it is parsed once per generation. */
const conditions = new WeakMap<CollectionFunction, Condition>();

const defaults = new WeakMap<CollectionFunction, Uint8Array>();

/** Returns the function's default arguments, which are encoded once per generation. */
export function defaultArgsOf(fn: CollectionFunction): Uint8Array {
  const known = defaults.get(fn);
  if (known !== undefined) return known;
  const made = encodeDefaultArgs(fn.defaultArgs);
  defaults.set(fn, made);
  return made;
}

/**
 * Upstream's names for the options that limit the connections to one URL: their number, and their
 * lifetimes in milliseconds.
 */
const LIMIT_OPTIONS = {
  offload_max_pool_size: "connectionsMax",
  pool_max_idle_lifetime: "idleMaxMs",
  pool_max_lifetime: "ageMaxMs",
} as const satisfies Readonly<Record<string, keyof FunctionPoolLimits>>;

const known = new WeakMap<CollectionSpec["options"], Partial<FunctionPoolLimits> | undefined>();

function limitsOf(options: CollectionSpec["options"]): Partial<FunctionPoolLimits> | undefined {
  if (known.has(options)) return known.get(options);
  const limits = Object.entries(LIMIT_OPTIONS).flatMap(([name, limit]) => {
    // A value that is not a number needs no error here, because the operator warns of it.
    const value = Number(options[name]);
    return Number.isNaN(value) ? [] : [[limit, value] as const];
  });
  const made = limits.length === 0 ? undefined : Object.fromEntries(limits);
  known.set(options, made);
  return made;
}
