// Calls of functions with an `outputClass`. The member stores the answer as a new object, and
// answers with its name. This happens before the result of a recorded call is stored, so a stored
// name always has its object.
//
// The write is an ordinary one, with the credential of the function's class and the caller's
// principal, so the keys and rules of the output class apply. It only creates: if an earlier
// attempt has made the object, the object stays as it is.
import { create, toBinary } from "@bufbuild/protobuf";

import { backoffMs } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { SetObjectRequest } from "#api/gen/oprc-data_pb.ts";
import { DataService, SetObjectRequestSchema } from "#api/gen/oprc-data_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { OdgmConfig } from "#api/workload/oaas/programs/odgm.ts";
import { responseStatus } from "#workloads/core/net/rest/index.ts";
import type { GrpcClient } from "#workloads/platform/index.ts";
import { createGrpcClient, GrpcFailure, status } from "#workloads/platform/index.ts";

import { refuse, toFailure } from "../../base/errors.ts";
import type { CallEnded, Job } from "../function-call.ts";
import { jsonResponse, systemErrorResponse } from "./answer.ts";
import { callerHeaders, type InnerHost } from "./inner-job.ts";
import { outputIdOf, parseOutput, type Output } from "./output-object.ts";

const BACKOFF = { baseMs: 50, maxMs: 1_000 };
/** The write gets this long even if the function has used up the time of the call. */
const WRITE_MS_MIN = 1_000;
const TRACE_HEADERS: ReadonlySet<string> = new Set(["traceparent", "tracestate"]);

/** After these statuses the write is repeated until the call runs out of time. */
const TRANSIENT: ReadonlySet<number> = new Set([
  status.UNAVAILABLE,
  status.RESOURCE_EXHAUSTED,
  status.DEADLINE_EXCEEDED,
  status.UNKNOWN,
]);

/** A client of the gateway's data service, if there is a gateway. It connects on first use. */
export function gatewayDataOf({ gateway }: OdgmConfig): GrpcClient<typeof DataService> | undefined {
  return gateway && createGrpcClient(DataService, { address: `${gateway.host}:${gateway.port}` });
}

/**
 * One call of a function with an `outputClass`. `done` is called once, unless the call is
 * cancelled.
 */
export class OutputCall {
  readonly #host: InnerHost;
  readonly #job: Job;
  readonly #done: CallEnded;
  /** Aborted when the call is cancelled. */
  readonly #cancelled = new AbortController();
  /** The deadline of the call. `#store` extends it to `WRITE_MS_MIN` from then. */
  #endsAtMs: number;

  constructor(host: InnerHost, job: Job, done: CallEnded) {
    this.#host = host;
    this.#job = job;
    this.#done = done;
    this.#endsAtMs = this.#nowMs + Math.min(job.call.timeoutMs, job.timeLimitMs);
  }

  /** Calls the function through `run`, and returns a function that cancels the call. */
  start(run: (ended: CallEnded) => () => void): () => void {
    const cancel = run((result, fate) => {
      const hasFailed =
        result instanceof GrpcFailure || responseStatus(result) !== ResponseStatus.OKAY;
      if (hasFailed) this.#done(result, fate);
      else this.#store(result);
    });
    return () => {
      this.#cancelled.abort();
      cancel();
    };
  }

  get #nowMs(): number {
    return this.#host.time.clock.monotonicMs();
  }

  #store(response: Uint8Array): void {
    const output = this.#outputOf(response);
    if (output.kind === "unchanged") this.#done(response, "decided");
    else if (output.kind === "invalid") this.#refuse(output.message);
    else {
      this.#endsAtMs = Math.max(this.#endsAtMs, this.#nowMs + WRITE_MS_MIN);
      const isExplicit = this.#host.specOf(this.#job.spec.collection)?.partitioning === "Explicit";
      const request = create(SetObjectRequestSchema, {
        clsId: this.#job.fn.outputClass,
        objectId: outputIdOf(this.#job, isExplicit),
        object: { entries: output.entries },
        expectedObjectVersion: 0n,
      });
      this.#attempt(request, 0);
    }
  }

  #outputOf(response: Uint8Array): Output {
    try {
      return parseOutput(this.#job, response);
    } catch (cause: unknown) {
      return { kind: "invalid", message: `it cannot be read: ${toFailure(cause).message}` };
    }
  }

  #attempt(request: SetObjectRequest, retries: number): void {
    if (this.#cancelled.signal.aborted) return;
    this.#write(request, (failure) => {
      if (this.#cancelled.signal.aborted) return;
      const name = `${request.clsId}/0/${request.objectId ?? ""}`;
      const pauseMs = backoffMs(BACKOFF, retries);
      if (failure === undefined || failure.code === "VERSION_MISMATCH") {
        this.#done(jsonResponse(name), "decided");
      } else if (failure.code === "CAS_NOT_LOCAL") {
        // Mst replicas do not accept conditional writes, so the writes of several attempts merge
        // into the same object.
        const { expectedObjectVersion: _, ...unconditional } = request;
        this.#attempt(unconditional, retries);
      } else if (!TRANSIENT.has(failure.status)) {
        this.#refuse(`${failure.code}: ${failure.message}`);
      } else if (this.#nowMs + pauseMs < this.#endsAtMs) {
        this.#host.time.timers.schedule(pauseMs, () => this.#attempt(request, retries + 1));
      } else {
        // The write's own failure reason would make the gateway believe that the function has not
        // run.
        const text = `the function has answered, but ${name} may not be stored: ${failure.message}`;
        this.#done(refuse("FUNCTION_UNAVAILABLE", text, { cause: failure }), "unknown");
      }
    });
  }

  #write(request: SetObjectRequest, done: (failure?: GrpcFailure) => void): void {
    const { routes, gatewayData, call } = this.#host;
    // The trace has the depth of a chain of triggers, which the new object continues.
    const trace = Object.entries(this.#job.call.headers).filter(([key]) => TRACE_HEADERS.has(key));
    const headers = { ...Object.fromEntries(trace), ...callerHeaders(this.#host, this.#job) };
    const timeoutMs = Math.max(1, this.#endsAtMs - this.#nowMs);
    if (routes.serves(request.clsId, this.#job.spec.collection)) {
      const set = { method: Method.SET, request: toBinary(SetObjectRequestSchema, request) };
      const own = { ...set, headers, timeoutMs, forwarded: false, isFromMember: false };
      call({ ...own, isOwn: true }, { ok: () => done(), fail: done });
    } else if (gatewayData === undefined) {
      done(refuse("NO_CLASS", "the class is not served here, and no gateway is known"));
    } else {
      gatewayData.set(request, { headers, timeoutMs, signal: this.#cancelled.signal }).then(
        () => done(),
        (cause: unknown) => done(toFailure(cause)),
      );
    }
  }

  /** A system error, so that the gateway hides the quoted answer from outside callers. */
  #refuse(why: string): void {
    const { name, outputClass } = this.#job.fn;
    const text = `the answer of "${name}" cannot become an object of ${outputClass}: ${why}`;
    this.#done(systemErrorResponse(text), "decided");
  }
}
