// Finds out whether the target of a send or an alarm exists, without calling it. The gateway checks
// class, method and access before the object id, so a call with an id that no class accepts is
// refused either for one of those or for the id. Each target that exists is probed once.
import { create } from "@bufbuild/protobuf";

import { ObjectInvocationRequestSchema, type OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { parseId } from "#api/workload/oaas/classes/object-ids.ts";
import {
  parseTraceParent,
  renderTraceParent,
} from "#workloads/core/grid/call-metadata/traceparent.ts";
import { GrpcFailure, type GrpcClient } from "#workloads/platform/grpc/index.ts";

import { ObjectError } from "../../errors.ts";
import { handedOn, timeLeftMs } from "../../call-context.ts";
import type { CallOptions } from "../../object-client.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import { outcomeOf } from "./nested/outcomes.ts";

const NO_ID = "\0";
const MISSING: ReadonlySet<string> = new Set(["NO_CLASS", "NO_FUNCTION", "ACCESS_DENIED"]);
/**
 * The timeout of a probe. A send whose probe gets no answer is accepted, so the target may be down.
 */
const PROBE_MS = 5_000;
/** After a probe without a verdict, the target is not probed again for this long. */
const UNKNOWN_MS = 10_000;

type Read = (ref: ObjectRef, options: CallOptions) => Promise<unknown>;

/**
 * The headers of a probe, with tracing turned off. A probe always fails, which a trace must not
 * show as an error.
 */
function unsampled(): Readonly<Record<string, string>> {
  const headers = handedOn();
  const span = parseTraceParent(headers["traceparent"]);
  if (span === undefined) return headers;
  return { ...headers, traceparent: renderTraceParent({ ...span, traceFlags: 0 }) };
}

/** Probes targets through the gateway. */
export class TargetProbe {
  readonly #functions: GrpcClient<typeof OprcFunction>;
  readonly #read: Read;
  /** For each method or id, the time until which it is accepted without another probe. */
  readonly #acceptedUntilMs = new Map<string, number>();

  constructor(functions: GrpcClient<typeof OprcFunction>, read: Read) {
    this.#functions = functions;
    this.#read = read;
  }

  /** The reason why the call would be refused; undefined if none is known. */
  async refusalOf(ref: ObjectRef, method: string | undefined): Promise<string | undefined> {
    const refusal = method === undefined ? undefined : await this.#methodRefusal(ref.cls, method);
    return refusal ?? (await this.#idRefusal(ref));
  }

  /**
   * Whether the gateway says that a method is readonly. A deploy can change that, so the answer is
   * not kept. Rejects if the gateway gives no verdict.
   */
  async isReadonly(clsId: string, fnId: string): Promise<boolean> {
    const failure = await this.#probe(clsId, fnId);
    if (failure === undefined || outcomeOf(failure) === "refused") {
      return failure?.details.isReadonly === true;
    }
    throw failure;
  }

  async #methodRefusal(clsId: string, fnId: string): Promise<string | undefined> {
    const question = `method ${clsId}/${fnId}`;
    if (this.#isAccepted(question)) return undefined;
    const failure = await this.#probe(clsId, fnId);
    if (failure === undefined || MISSING.has(failure.code)) return failure?.message;
    this.#accept(question, failure.code === "INVALID_OBJECT_ID");
    return undefined;
  }

  async #probe(clsId: string, fnId: string): Promise<GrpcFailure | undefined> {
    const request = create(ObjectInvocationRequestSchema, { clsId, fnId, objectId: NO_ID });
    try {
      // The data pod makes the real call with the class's credential and no other header.
      await this.#functions.invokeObj(request, { headers: unsampled(), timeoutMs: probeMs() });
    } catch (cause: unknown) {
      if (!(cause instanceof GrpcFailure)) throw cause;
      return cause;
    }
    return undefined;
  }

  /** Checks an id. One that only Exact classes accept is tested with a read. */
  async #idRefusal(ref: ObjectRef): Promise<string | undefined> {
    const question = `ids ${ref.cls}`;
    if (parseId("Folded", ref.id).kind === "ok" || this.#isAccepted(question)) return undefined;
    try {
      await this.#read(ref, { timeoutMs: probeMs() });
      this.#accept(question, true);
    } catch (cause: unknown) {
      if (!(cause instanceof ObjectError)) throw cause;
      if (cause.cause instanceof GrpcFailure && cause.cause.code === "INVALID_OBJECT_ID")
        return cause.message;
      this.#accept(question, false);
    }
    return undefined;
  }

  #isAccepted(question: string): boolean {
    return (this.#acceptedUntilMs.get(question) ?? 0) > performance.now();
  }

  #accept(question: string, isCertain: boolean): void {
    const untilMs = isCertain ? Number.POSITIVE_INFINITY : performance.now() + UNKNOWN_MS;
    this.#acceptedUntilMs.set(question, untilMs);
  }
}

/** The timeout of a probe, which leaves most of the call's time for the write that follows. */
function probeMs(): number {
  return Math.max(1, Math.min(PROBE_MS, (timeLeftMs() ?? Number.POSITIVE_INFINITY) / 4));
}
