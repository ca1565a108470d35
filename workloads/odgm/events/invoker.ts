// Function calls that this member makes by itself, for an event, a timer or an asynchronous
// invocation. They follow the same path as every other call: they go to the object's owner, are
// subject to its limits, and are deduplicated by their id.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { InvocationResponse } from "#api/gen/oprc-invoke_pb.ts";
import {
  InvocationRequestSchema,
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
} from "#api/gen/oprc-invoke_pb.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import { crashVerdictOf } from "#workloads/platform/functions/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";
import { callError, isTracing, startSpan } from "#workloads/platform/tracing/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";

/** The target of a call that the member makes itself, and its idempotency key. */
export interface OwnInvocation {
  readonly cls: string;
  /** 0 for a Hashed class, whose partition follows from the object. */
  readonly partition: number;
  /** Undefined for a function of the class itself. */
  readonly object: string | undefined;
  readonly fn: string;
  readonly options: Readonly<Record<string, string>>;
  readonly payload: Uint8Array;
  /**
   * The idempotency key, of at most 255 visible characters. A second call with the same id gets the
   * answer of the first.
   */
  readonly id: string;
  readonly timeoutMs: number;
  /** The trace context, and the credential and principal of the caller. */
  readonly headers?: Readonly<Record<string, string>>;
  /** See {@link DataCall.isAsyncIfDurable}. */
  readonly isAsyncIfDurable?: boolean;
  /** See {@link DataCall.isWanted}. */
  readonly isWanted?: DataCall["isWanted"];
  /** If given, the call has a span of this name while tracing is on. */
  readonly spanName?: string;
}

/** The outcome of a call that the member has made itself. */
export type OwnOutcome =
  /** The function has answered. The status in its answer shows whether it succeeded. */
  | { readonly kind: "answered"; readonly response: InvocationResponse }
  /** `isTransient`: a retry may succeed, and is safe under the same id. */
  | { readonly kind: "failed"; readonly failure: GrpcFailure; readonly isTransient: boolean };

/** Makes the invocations that a member starts on its own behalf. */
export class Invoker {
  readonly #handle: (call: DataCall, respond: Responder) => Cancel;
  readonly #remembers: (cls: string) => boolean;

  /**
   * `handle` answers calls as {@link Calls.handle} does. Where a class does not remember
   * invocations, the function is called again for the same id.
   */
  constructor(
    handle: (call: DataCall, respond: Responder) => Cancel,
    remembers: (cls: string) => boolean = () => false,
  ) {
    this.#handle = handle;
    this.#remembers = remembers;
  }

  /** Calls `done` once, in this turn or later. */
  invoke(invocation: OwnInvocation, done: (outcome: OwnOutcome) => void): void {
    const { method, request } = requestOf(invocation);
    const { spanName: name, headers } = invocation;
    const span =
      name !== undefined && isTracing()
        ? startSpan({ name, kind: "Client", parent: headers?.["traceparent"] })
        : undefined;
    const call: DataCall = {
      method,
      request,
      timeoutMs: invocation.timeoutMs,
      forwarded: false,
      isFromMember: false,
      isOwn: true,
      isAsyncIfDurable: invocation.isAsyncIfDurable,
      isWanted: invocation.isWanted,
      headers: span === undefined ? { ...headers } : { ...headers, traceparent: span.traceparent },
      identity: this.#remembers(invocation.cls) ? { kind: "key", key: invocation.id } : undefined,
    };
    this.#handle(call, {
      ok: ([response = new Uint8Array(0)]) => {
        span?.end(callError(method, response));
        done(answered(response));
      },
      fail: (failure) => {
        span?.end(failure.code);
        done(failed(failure));
      },
    });
  }
}

function requestOf(invocation: OwnInvocation): Pick<DataCall, "method" | "request"> {
  const { cls: clsId, partition: partitionId, fn: fnId, options, payload, object } = invocation;
  const fields = { clsId, partitionId, fnId, options: { ...options }, payload };
  if (object === undefined) {
    const message = create(InvocationRequestSchema, fields);
    return { method: Method.INVOKE_FN, request: toBinary(InvocationRequestSchema, message) };
  }
  const message = create(ObjectInvocationRequestSchema, { ...fields, objectId: object });
  return { method: Method.INVOKE_OBJ, request: toBinary(ObjectInvocationRequestSchema, message) };
}

function answered(bytes: Uint8Array): OwnOutcome {
  try {
    const response = fromBinary(InvocationResponseSchema, bytes);
    return { kind: "answered", response };
  } catch (cause: unknown) {
    const text = `the answer is not an InvocationResponse: ${errorMessage(cause)}`;
    return { kind: "failed", failure: refuse("INTERNAL", text, { cause }), isTransient: false };
  }
}

/** Transient failures: the target was unreachable or busy, or the outcome is unknown. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  "FUNCTION_BUSY",
  "FUNCTION_UNAVAILABLE",
  "DEADLINE_EXCEEDED",
  "LINK_DOWN",
  "LINK_LOST",
  "OUTCOME_UNKNOWN",
  "OVERLOADED",
  "LINK_BUSY",
  "RATE_LIMITED",
]);

function failed(failure: GrpcFailure): OwnOutcome {
  const crash = crashVerdictOf(failure);
  if (crash !== undefined) return { kind: "failed", failure, isTransient: crash !== "fatal" };
  const isTransient = isNotDone(failure.code) || TRANSIENT_CODES.has(failure.code);
  return { kind: "failed", failure, isTransient };
}
