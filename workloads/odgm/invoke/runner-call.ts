// A call of a class's method in one round trip (api/proto/oaas-runner.proto).
//
// A runner that reads and writes its object by itself needs three round trips per call. So the
// object travels with the call, and the write with the answer. Both get the checks of a request,
// with the headers that the runner would send. A run on proposed state uses its stage at once. Any
// other run may have to wait for a replica or a commit, so it asks the member's data service.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { STATE_AWAY_MESSAGE } from "#api/workload/oaas/programs/function.ts";
import { EXCLUSIVE_HEADER, parseExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type { RunnerAnswer } from "#workloads/core/grid/store/index.ts";
import {
  CARRIED_BYTES_MAX,
  decodeInvokeRequest,
  decodeRunnerAnswer,
  encodeRunnerCall,
  invocationWithNumber,
} from "#workloads/core/grid/store/index.ts";
import { encoded, WireWriter } from "#workloads/core/net/protobuf/index.ts";
import type {
  FunctionCall,
  FunctionDone,
  FunctionPool,
} from "#workloads/platform/functions/index.ts";
import { GrpcFailure, status, type Responder } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { deadlineExceeded, refuse, toFailure } from "../base/errors.ts";
import type { ServedCollection } from "../member/collection.ts";
import type { Shard } from "../shards/shard.ts";
import type { StagedCall } from "./durable/staged.ts";
import type { Pipeline } from "./pipeline.ts";

/** A run on proposed state. */
export interface StagedRun {
  readonly at: {
    readonly collection: ServedCollection;
    readonly shard: Shard;
    readonly object: string | undefined;
  };
  readonly staged: StagedCall;
  readonly pipeline: Pipeline;
}

/** Accesses the object of a run as a function with these headers. Both throw a refusal. */
export interface OwnObjects {
  /** Returns an oprc.ObjectResponse without rows; undefined if the object does not exist. */
  read(run: StagedRun, headers: DataCall["headers"]): Uint8Array | undefined;
  /** Stages an oprc.BatchSetValuesRequest. */
  write(run: StagedRun, headers: DataCall["headers"], request: Uint8Array): void;
}

/** The member's services that a call of a runner needs. */
export interface RunnerHost {
  readonly functions: Pick<FunctionPool, "call">;
  /** Submits a request to this member's data service. Never throws. */
  readonly data: (call: DataCall, respond: Responder) => Cancel;
  readonly ownObjects: OwnObjects;
}

/** After this time the runner reads the object itself, if its method needs it. */
const READ_MS_MAX = 1_000;
const REPORT_MS = 5_000;
const NOTHING = new Uint8Array(0);

/**
 * One attempt of a call: read, call, commit. Where that is not possible, it becomes a plain call,
 * in which the runner reads and writes by itself.
 *
 * On proposed state, a plain call first waits at the barrier of its {@link Pipeline}.
 */
export class RunnerCallAttempt {
  readonly #host: RunnerHost;
  readonly #sent: FunctionCall;
  readonly #run: StagedRun | undefined;
  readonly #done: FunctionDone;
  readonly #endsAtMs: number;
  /** The request of the read and of the call, with the object's id as text. */
  readonly #request: Uint8Array;
  /** Cancels the running step. Each step that does not end at once sets this field. */
  #cancelStep: Cancel;
  #isCancelled = false;
  /** The version that has run the method. `#call` sets it, because the commit ends later. */
  #revision: string | undefined;

  constructor(
    host: RunnerHost,
    sent: FunctionCall,
    run: StagedRun | undefined,
    done: FunctionDone,
  ) {
    this.#host = host;
    this.#sent = sent;
    this.#run = run;
    this.#done = (result, maybeSent, revision) =>
      done(result, maybeSent, revision ?? this.#revision);
    this.#endsAtMs = performance.now() + sent.timeoutMs;
    this.#request = invocationWithNumber(sent.request);
  }

  /** Begins the attempt, and returns a function that cancels it. */
  start(): () => void {
    if (this.#run?.pipeline.waitsFirst === true) this.#whenConfirmed(() => this.#read());
    else this.#read();
    return () => {
      this.#isCancelled = true;
      this.#cancelStep?.();
    };
  }

  #read(): void {
    const run = this.#run;
    if (run !== undefined) {
      const { headers = {} } = this.#sent;
      this.#onRead(caught(() => this.#host.ownObjects.read(run, headers)) ?? NOTHING);
      return;
    }
    const { cls = "", partition = 0, id = "" } = decodeInvokeRequest(this.#request) ?? {};
    const request = new WireWriter().text(1, cls).varint(2, partition).text(4, id);
    const read = {
      method: Method.GET,
      request: request.varint(1002, 1).finish(),
      timeoutMs: Math.min(this.#leftMs, READ_MS_MAX),
    };
    this.#ask(read, (state) =>
      this.#onRead(state instanceof GrpcFailure && state.code === "NO_OBJECT" ? NOTHING : state),
    );
  }

  #onRead(state: Uint8Array | GrpcFailure): void {
    if (state instanceof GrpcFailure || state.byteLength > CARRIED_BYTES_MAX) this.#callPlainly();
    else this.#call(state);
  }

  get #token(): DataCall["token"] {
    const token = this.#sent.headers?.[EXCLUSIVE_HEADER];
    return token === undefined ? undefined : parseExclusiveToken(token);
  }

  get #leftMs(): number {
    return Math.max(1, this.#endsAtMs - performance.now());
  }

  #whenConfirmed(run: () => void): void {
    const onConfirmed = (failure?: GrpcFailure): void => {
      if (this.#isCancelled) return;
      if (failure === undefined) run();
      else this.#done(stateAway(failure), true);
    };
    if (this.#run === undefined) onConfirmed();
    else this.#run.pipeline.confirm(onConfirmed);
  }

  #callPlainly(): void {
    this.#whenConfirmed(() => {
      const call = { ...this.#sent, timeoutMs: this.#leftMs };
      this.#cancelStep = this.#host.functions.call(call, this.#done);
    });
  }

  #call(state: Uint8Array): void {
    const isUnsynced = this.#run?.pipeline.isConfirmed === false;
    const request = encodeRunnerCall({ request: this.#request, state, isUnsynced, refusal: "" });
    const call: FunctionCall = {
      ...this.#sent,
      method: "runner",
      request,
      timeoutMs: this.#leftMs,
    };
    this.#cancelStep = this.#host.functions.call(call, (result, maybeSent, revision) => {
      this.#revision = revision;
      if (!(result instanceof GrpcFailure)) this.#commit(decodeRunnerAnswer(result));
      // An older runner does not know this request, so it has not run the method.
      else if (result.status === status.UNIMPLEMENTED) this.#callPlainly();
      else this.#done(result, maybeSent);
    });
  }

  #commit(answer: RunnerAnswer | undefined): void {
    if (answer === undefined) {
      this.#done(systemError("the answer of the runner is malformed"), true);
      return;
    }
    this.#run?.pipeline.note(answer);
    const [run, request] = [this.#run, answer.write];
    const onWritten = (result: unknown): void => {
      if (result instanceof GrpcFailure) this.#refused(answer, result);
      else this.#done(answer.response, true);
    };
    if (request.byteLength === 0) onWritten(undefined);
    else if (run === undefined) {
      this.#ask({ method: Method.BATCH_SET_VALUES, request, timeoutMs: this.#leftMs }, onWritten);
    } else {
      onWritten(caught(() => this.#host.ownObjects.write(run, this.#sent.headers ?? {}, request)));
    }
  }

  /** Ends the call with the same error as a runner whose own write has failed. */
  #refused({ isRepeatable }: RunnerAnswer, failure: GrpcFailure): void {
    if (failure.code === "TOKEN_STALE" && this.#token?.staged === true)
      this.#done(stateAway(failure), true);
    else if (failure.status === status.ABORTED && isRepeatable) this.#callPlainly();
    else if (failure.status === status.DEADLINE_EXCEEDED) this.#done(failure, true);
    else if (failure.status === status.UNAVAILABLE || failure.code === "OVERLOADED") {
      this.#done(stateAway(failure), true);
    } else {
      this.#report(`${failure.code}: ${failure.message}`);
      this.#done(failure.code === "STORAGE_FULL" ? failure : systemError(failure.message), true);
    }
  }

  /**
   * Reports the refusal to the runner, because authors look for the cause in the log of their
   * class. The call does not depend on this report.
   */
  #report(refusal: string): void {
    const call = { request: this.#request, state: NOTHING, isUnsynced: false, refusal };
    const request = encodeRunnerCall(call);
    const report: FunctionCall = {
      ...this.#sent,
      method: "runner",
      request,
      timeoutMs: REPORT_MS,
      subject: undefined,
      lane: undefined,
    };
    this.#host.functions.call(report, () => undefined);
  }

  /** Makes a request of the data service as the function. Calls `done` at most once. */
  #ask(
    asked: Pick<DataCall, "method" | "request" | "timeoutMs">,
    done: (result: Uint8Array | GrpcFailure) => void,
  ): void {
    const { headers = {} } = this.#sent;
    const call = { ...asked, headers, token: this.#token, forwarded: false, isFromMember: false };
    // Set when the request has ended or was given up.
    const step: { isOver: boolean; timer?: NodeJS.Timeout } = { isOver: false };
    const end = (result: Uint8Array | GrpcFailure): void => {
      if (step.isOver) return;
      step.isOver = true;
      clearTimeout(step.timer);
      done(result);
    };
    const cancel = this.#host.data(call, { ok: ([first = NOTHING]) => end(first), fail: end });
    if (step.isOver) return;
    step.timer = setTimeout(() => {
      cancel?.();
      end(deadlineExceeded("the object has not answered in time"));
    }, asked.timeoutMs);
    this.#cancelStep = () => {
      step.isOver = true;
      clearTimeout(step.timer);
      cancel?.();
    };
  }
}

function caught<Value>(run: () => Value): Value | GrpcFailure {
  try {
    return run();
  } catch (cause: unknown) {
    return toFailure(cause);
  }
}

/** The failure of a call whose method has run, and whose partition has not accepted its commit. */
export function stateAway(cause: GrpcFailure): GrpcFailure {
  const text = `${STATE_AWAY_MESSAGE}: ${cause.message}`;
  return refuse("FUNCTION_UNAVAILABLE", text, { cause, details: { isStateAway: true } });
}

/** The response of a method that has thrown an unexpected error. */
export function systemError(
  message: string,
  headers: Readonly<Record<string, string>> = {},
): Uint8Array {
  return encoded(InvocationResponseSchema, {
    status: ResponseStatus.SYSTEM_ERROR,
    payload: Buffer.from(message),
    headers: { ...headers, "content-type": "text/plain; charset=utf-8" },
  });
}
