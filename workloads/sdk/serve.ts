// Serves functions: gRPC `oprc.OprcFunction` on one port, a handler per function name.
import { randomUUID } from "node:crypto";

import { create, fromBinary } from "@bufbuild/protobuf";

import { ANY_HOST, errorMessage, type Logger } from "#api/base/index.ts";
import { parseAttemptTerms, TERMS_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { FORMER_KEY_HEADER } from "#api/workload/oaas/calls/call-format.ts";
import { DURABLE_HEADER, parseDurableAttempt } from "#api/workload/oaas/calls/durable.ts";
import { HELD_UP_HEADER } from "#api/workload/oaas/calls/suspects.ts";
import {
  FUNCTION_PORTS,
  parseRevision,
  PROCESS_HEADER,
  REVISION_HEADER,
  WINDOW_HEADER,
} from "#api/workload/oaas/programs/function.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  OprcFunction,
  ResponseStatus,
  type InvocationRequest,
  type InvocationResponse,
  type ObjectInvocationRequest,
} from "#api/gen/oprc-invoke_pb.ts";
import { Runner, RunnerCheckSchema } from "#api/gen/oaas-runner_pb.ts";
import {
  decodeRunnerCall,
  encodeRunnerAnswer,
  RUNNER_TRAILER,
} from "#workloads/core/grid/store/index.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";
import type { GrpcServer, ServerContext } from "#workloads/platform/grpc/index.ts";
import {
  addService,
  bytesMethod,
  GrpcFailure,
  methodPath,
  startGrpcServer,
  status,
} from "#workloads/platform/grpc/index.ts";
import { functionLimits } from "#workloads/platform/incoming/index.ts";
import { inSpan, isTracing, statusError } from "#workloads/platform/tracing/index.ts";

import { hiddenField } from "./hidden-field.ts";
import { Admission, type Admit, type ClassTrust } from "./admission.ts";
import { CallWindow, FIRST_WINDOW } from "./call-window.ts";
import { checkHandlerOf } from "./check.ts";
import { FunctionError, isUndecided, MethodFailure, needsRollout, StorageFull } from "./errors.ts";
import type { Answer, FunctionHandler, FunctionHandlers, Invocation } from "./handlers.ts";
import { Carried } from "./inline-state.ts";
import { runFor } from "./call-context.ts";
import { Trials } from "./trials.ts";
import { encodeResponse, type FunctionResponse } from "./wire.ts";

export type { Answer, FunctionHandler, FunctionHandlers, Invocation };

/** The settings of a function server. */
export interface ServeOptions {
  /** 8080 by default; 0 picks a free one. */
  readonly port?: number;
  /** All addresses by default. */
  readonly host?: string;
  readonly log: Logger;
  /** Largest request; 16 MiB by default. */
  readonly maxMessageBytes?: number;
  /** For a class with rules: calls without its credential and a principal are refused. */
  readonly trust?: ClassTrust | undefined;
  /** Admits calls where there is no `trust`, as on a developer's machine. */
  readonly admit?: Admit | undefined;
  /** The version of the code, by which callers count its failures. */
  readonly revision?: string | undefined;
  /** Given if the handlers are those of a class: oaas.Runner is then served too. */
  readonly runner?: RunnerOptions | undefined;
}

/** The facts that oaas.Runner reports about its class, and the parts of its supervision. */
export interface RunnerOptions {
  readonly isIsolated: boolean;
  /** The hash of the class's source or bundle, which the records of its calls store. */
  readonly codeHash?: string;
  /** Returns an encoded oaas.ClassDescription. */
  readonly describe?: () => Uint8Array;
  /** The handle of a bound socket, which replaces host and port. */
  readonly socket?: object;
  readonly watcher?: CallWatcher;
}

/** Follows the calls of a server, so that it can answer them if the process must end. */
export interface CallWatcher {
  /** Called once, before the first call. */
  serving(server: GrpcServer): void;
  /** Must call `handle` and return its result. */
  run<T>(call: Invocation, context: ServerContext, handle: () => Promise<T>): Promise<T>;
}

/** A running function server. */
export interface FunctionServer {
  readonly port: number;
  /** Refuses new calls, and gives running ones `graceMs` to finish. */
  close(graceMs: number): Promise<void>;
}

/** `remainingMs` of a call without a deadline. */
const UNBOUNDED_MS = 300_000;

/** Returns an answer with this value as JSON. Throws a TypeError for a bigint or a cycle. */
export function jsonAnswer(value: unknown): Answer {
  return { payload: JSON.stringify(value), headers: { "content-type": "application/json" } };
}

/**
 * Parses the payload of a call as JSON; an empty payload is undefined. Throws a
 * {@link FunctionError} with `INVALID_REQUEST` if it is not JSON.
 */
export function jsonPayload(call: Pick<Invocation, "payload">): unknown {
  if (call.payload.length === 0) return undefined;
  try {
    return JSON.parse(Buffer.from(call.payload).toString("utf8"));
  } catch (cause: unknown) {
    const message = `the payload is not JSON: ${errorMessage(cause)}`;
    throw new FunctionError("INVALID_REQUEST", message, cause);
  }
}

function bytesOf(payload: Uint8Array | string | undefined): Uint8Array {
  if (payload === undefined) return new Uint8Array(0);
  return typeof payload === "string" ? Buffer.from(payload, "utf8") : payload;
}

const STATUS_OF = {
  INVALID_REQUEST: ResponseStatus.INVALID_REQUEST,
  APP_ERROR: ResponseStatus.APP_ERROR,
  SYSTEM_ERROR: ResponseStatus.SYSTEM_ERROR,
} as const;

function failed(call: Invocation, cause: unknown, log: Logger): FunctionResponse {
  const message = errorMessage(cause);
  const known = cause instanceof FunctionError;
  const isLogged = cause instanceof MethodFailure && cause.isLogged;
  if (!isLogged && (!known || cause.code === "SYSTEM_ERROR")) {
    const error = cause instanceof MethodFailure ? cause.cause : cause;
    log.error("function failed", { function: call.function, object: call.object, error });
  }
  const { payload = message, headers } = known ? cause.answer : {};
  return {
    status: known ? STATUS_OF[cause.code] : ResponseStatus.SYSTEM_ERROR,
    payload: bytesOf(payload),
    headers: { "content-type": "text/plain; charset=utf-8", ...headers },
  };
}

async function invoke(
  handlers: FunctionHandlers,
  call: Invocation,
  log: Logger,
): Promise<FunctionResponse> {
  const handler = Object.hasOwn(handlers, call.function) ? handlers[call.function] : handlers["*"];
  try {
    if (handler === undefined) {
      const text = `there is no function "${call.function}" here`;
      // INVALID_REQUEST would end a durable call whose steps another version has begun.
      if (call.durable !== undefined) throw needsRollout(text);
      throw new FunctionError("INVALID_REQUEST", text);
    }
    const answer = await handler(call);
    return {
      status: ResponseStatus.OKAY,
      payload: bytesOf(answer.payload),
      headers: { ...answer.headers },
    };
  } catch (cause: unknown) {
    if (isUndecided(cause)) throw cause;
    // This logs the failure, also for a full disk.
    const response = failed(call, cause, log);
    if (cause instanceof StorageFull) throw cause;
    return response;
  }
}

/** Runs a handler in its span, which is the parent of the calls that the handler makes. */
function traced(
  { class: cls, function: fn, object }: Invocation,
  context: ServerContext,
  run: () => Promise<FunctionResponse>,
): Promise<FunctionResponse> {
  const parent = context.header("traceparent");
  const attributes = { "oaas.class": cls, "oaas.function": fn, "oaas.object": object };
  const name = `method ${cls}/${fn}`;
  return inSpan({ name, kind: "Server", parent, attributes }, run, (end) =>
    statusError(end.status),
  );
}

const contexts = hiddenField<ServerContext>();

/** A signal costs more than most methods. One getter for all calls keeps their shape the same. */
const LAZY_SIGNAL = {
  enumerable: true,
  configurable: true,
  get(this: object): AbortSignal | undefined {
    return contexts.get(this)?.signal;
  },
};

function invocationOf(
  request: InvocationRequest | ObjectInvocationRequest,
  object: string | undefined,
  context: ServerContext,
  {
    caller,
    carried,
    revision,
    codeHash,
  }: Pick<Invocation, "caller" | "carried" | "revision" | "codeHash">,
): Invocation {
  const left = Math.ceil(context.deadlineAtMs - performance.now());
  const call: Omit<Invocation, "signal"> = {
    class: request.clsId,
    function: request.fnId,
    partition: request.partitionId,
    object: object === "" ? undefined : object,
    caller,
    id: context.header(INVOCATION_HEADER),
    formerId: context.header(FORMER_KEY_HEADER),
    durable: parseDurableAttempt(context.header(DURABLE_HEADER)),
    terms: parseAttemptTerms(context.header(TERMS_HEADER)),
    revision: revision === "" ? undefined : revision,
    codeHash,
    options: request.options,
    payload: request.payload,
    remainingMs: Number.isFinite(left) ? Math.max(1, left) : UNBOUNDED_MS,
    carried,
    timeLimit: undefined,
    heldUpMs: 0,
    waitedMs: Number(context.header(HELD_UP_HEADER)) || 0,
  };
  contexts.set(call, context);
  return Object.defineProperty(call, "signal", LAZY_SIGNAL) as Invocation;
}

/** Admits a call and runs its handler. If `instead` is given, that runs in place of the handler. */
type Serve = (
  request: InvocationRequest | ObjectInvocationRequest,
  context: ServerContext,
  more?: { readonly carried?: Carried; readonly instead?: FunctionHandler },
) => Promise<FunctionResponse>;

/** Answers an oaas.RunnerCall. */
async function serveRunnerCall(
  bytes: Uint8Array,
  context: ServerContext,
  { serve, isIsolated }: { readonly serve: Serve; readonly isIsolated: boolean },
): Promise<Uint8Array> {
  const call = decodeRunnerCall(bytes);
  if (call === undefined) {
    const text = "the request is not a valid oaas.RunnerCall";
    throw new GrpcFailure(status.INVALID_ARGUMENT, "MALFORMED_REQUEST", text);
  }
  const request = fromBinary(ObjectInvocationRequestSchema, call.request);
  const { clsId, partitionId: partition, objectId: object = "" } = request;
  const carried = new Carried({ class: clsId, partition, object }, call, isIsolated);
  // A refused write is logged like any other failure of the method.
  const instead = (): Promise<Answer> => Promise.reject(new Error(call.refusal));
  const response = await serve(request, context, call.refusal === "" ? { carried } : { instead });
  return encodeRunnerAnswer({
    response: encodeResponse(response),
    write: response.status === ResponseStatus.OKAY ? carried.write : new Uint8Array(0),
    isRepeatable: carried.isRepeatable,
    isIsolated,
  });
}

/** Answers an oaas.RunnerCheck. */
function checkMethodOf(handlers: FunctionHandlers, serve: Serve): ReturnType<typeof bytesMethod> {
  return bytesMethod(async (bytes, context) => {
    const check = fromBinary(RunnerCheckSchema, bytes);
    const request = fromBinary(ObjectInvocationRequestSchema, check.request);
    const response = await serve(request, context, { instead: checkHandlerOf(handlers, check) });
    if (response.status === ResponseStatus.OKAY) return response.payload;
    throw new GrpcFailure(
      status.INTERNAL,
      "FUNCTION_STATUS",
      Buffer.from(response.payload).toString(),
    );
  });
}

/** Serves these functions until closed. Throws if the port cannot be bound. */
export async function serveFunctions(
  handlers: FunctionHandlers,
  options: ServeOptions,
): Promise<FunctionServer> {
  const { log, runner } = options;
  const { socket, watcher } = runner ?? {};
  const listen = {
    host: options.host ?? ANY_HOST,
    port: options.port ?? FUNCTION_PORTS.container,
  };
  const revision = parseRevision(options.revision);
  const admission = options.trust && new Admission(options.trust, log);
  const trials = new Trials(revision);
  const headers = headersOf(revision, runner);
  const withWindow = (calls: number): string[] => [...(headers ?? []), WINDOW_HEADER, `${calls}`];
  const window = runner && new CallWindow((calls) => started.setHeaders(withWindow(calls)));
  const serve: Serve = async (request, context, { carried, instead } = {}) => {
    window?.noteCall();
    const admitted = admission ? { caller: admission.admit(context) } : options.admit?.(context);
    const object = request.$typeName === "oprc.InvocationRequest" ? undefined : request.objectId;
    const call = invocationOf(request, object, context, {
      caller: admitted?.caller,
      carried,
      revision,
      codeHash: runner?.codeHash,
    });
    const served = instead === undefined ? handlers : { "*": instead };
    const handle = (): Promise<FunctionResponse> => invoke(served, call, log);
    const watched = watcher === undefined ? handle : () => watcher.run(call, context, handle);
    const run = (): Promise<FunctionResponse> => trials.run(context, watched);
    return await runFor(context, isTracing() ? () => traced(call, context, run) : run, admitted);
  };
  const started: GrpcServer = await startGrpcServer(
    {
      listen: socket === undefined ? listen : { handle: socket },
      incoming: functionLimits(),
      headers: runner ? withWindow(FIRST_WINDOW) : headers,
      ...(options.maxMessageBytes === undefined
        ? {}
        : { maxMessageBytes: options.maxMessageBytes }),
    },
    (server) => {
      const trailers = runner && [RUNNER_TRAILER, "1"];
      const plain = async (...call: Parameters<Serve>): Promise<InvocationResponse> =>
        create(InvocationResponseSchema, await serve(...call));
      addService(server, OprcFunction, { invokeFn: plain, invokeObj: plain }, trailers);
      if (runner === undefined) return;
      server.add(methodPath(Runner.method.check), checkMethodOf(handlers, serve));
      server.add(
        methodPath(Runner.method.call),
        bytesMethod((bytes, context) => serveRunnerCall(bytes, context, { ...runner, serve })),
      );
      server.add(
        methodPath(Runner.method.describe),
        bytesMethod((_request, context) => {
          admission?.admit(context);
          return Promise.resolve(runner.describe?.() ?? new Uint8Array(0));
        }),
      );
    },
  );
  watcher?.serving(started);
  return started;
}

/** The headers of every response. */
function headersOf(revision: string, runner: RunnerOptions | undefined): string[] | undefined {
  const headers = revision === "" ? [] : [REVISION_HEADER, revision];
  if (runner !== undefined) headers.push(PROCESS_HEADER, randomUUID());
  return headers.length === 0 ? undefined : headers;
}
