// Delivers a call that was queued with a write to its target. The call's idempotency key was chosen
// with the write, so the call takes effect once, however often it is delivered.
import { toBinary } from "@bufbuild/protobuf";

import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { RETRIED_BY_HEADER } from "#api/workload/oaas/calls/durable.ts";
import { ORIGIN_HEADER, OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { reasonRow } from "#api/workload/reasons.ts";
import { ALARM_OPTION } from "#api/workload/oaas/calls/write-limits.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";
import { traceFields } from "#workloads/platform/tracing/index.ts";

import { refuse } from "../../base/errors.ts";
import { mayBeInOtherSite, statusName } from "../../events/deliver.ts";
import type { OwnInvocation, OwnOutcome } from "../../events/invoker.ts";
import type { CallEnded } from "../function-call.ts";
import { UNFINISHED_HEADER } from "../sends/call-origin.ts";
import { callerHeaders, type InnerHost, type InnerJob } from "./inner-job.ts";

/** The request option that holds the idempotency key. */
export const KEY_OPTION = "oaas-key";
/**
 * Attempts for which a missing class, or a missing method of the sender's package, is awaited:
 * about ten minutes.
 */
export const ROLLOUT_ATTEMPTS = 27;

/**
 * The transient reasons for failure, with which the target has committed nothing and which the call
 * itself did not cause.
 */
const PASSING_REASONS: ReadonlySet<string> = new Set([
  "STORAGE_FULL",
  "VERSION_MISMATCH",
  "TOKEN_STALE",
  "LOCK_CONFLICT",
  "WRONG_PARTITION",
]);

/** Calls the target, in any class, until it acknowledges; see ../sends/acknowledgements.ts. */
export function send(host: InnerHost, job: InnerJob, done: CallEnded): () => void {
  const { routes, log } = host;
  let call = invocationOf(host, job);
  const { cls, fn, object } = call;
  const invoker = routes.serves(cls, job.spec.collection) ? routes.local : routes.gateway;
  const target = { cls, function: fn, object, ...traceFields(job.call.headers["traceparent"]) };
  if (invoker === undefined) {
    log.error("a sent call was refused: no gateway is known", target);
    done(refuse("NO_CLASS", `class ${cls} is not served here, and no gateway is known`), "decided");
    return () => undefined;
  }
  const onOutcome = (outcome: OwnOutcome): void => {
    if (outcome.kind === "failed") {
      const { failure } = outcome;
      if (failure.code === "WRONG_PARTITION" && call.partition !== 0) {
        // The target has moved since the call was stored. Partition 0 finds it by its id.
        call = { ...call, partition: 0 };
        invoker.invoke(call, onOutcome);
        return;
      }
      const isTransient = outcome.isTransient || mayPass(host, job, failure);
      if (!isTransient) {
        log.error("a sent call was refused", { ...target, reason: failure.message });
      }
      done(failure, isTransient ? "undone" : "decided");
      return;
    }
    const { response } = outcome;
    // A function's answer always has an invocation id, so a function cannot imitate this answer.
    if (UNFINISHED_HEADER in response.headers && response.invocationId === "") {
      if (job.sending?.mayAwait() === true) invoker.invoke(call, onOutcome);
      else done(refuse("FUNCTION_BUSY", `the durable call of "${fn}" has not ended yet`), "undone");
      return;
    }
    if (response.status !== ResponseStatus.OKAY) {
      const text = Buffer.from(response.payload ?? []).toString();
      const reason = `${statusName(response.status)}: ${text}`;
      log.warn("a sent call has failed", { ...target, reason });
    }
    done(toBinary(InvocationResponseSchema, response), "decided");
  };
  invoker.invoke(call, onOutcome);
  return () => undefined;
}

/** Builds the call. An older target ignores owner and origin, and acknowledges on storing it. */
function invocationOf(host: InnerHost, job: InnerJob): OwnInvocation {
  const { request, call, sending } = job;
  const { clsId: cls, partitionId: partition, objectId, fnId: fn, payload } = request;
  const { [KEY_OPTION]: id = crypto.randomUUID(), ...options } = request.options;
  // An alarm needs no long-lived result: its object skips one that has already run.
  const retried = ALARM_OPTION in options ? {} : { [RETRIED_BY_HEADER]: "send" };
  const owned = sending && { [OWNER_HEADER]: sending.owner, [ORIGIN_HEADER]: sending.delivery };
  const headers = { ...callerHeaders(host, job), ...retried, ...owned };
  const object = objectId === "" ? undefined : objectId;
  const timeoutMs = Math.min(call.timeoutMs, job.timeLimitMs);
  const what = { cls, partition, object, fn, payload, options, id, timeoutMs, headers };
  return { ...what, isWanted: call.isWanted, isAsyncIfDurable: true };
}

/** Whether the refusal is temporary: it ends by itself, or when a person or the operator acts. */
function mayPass(host: InnerHost, job: InnerJob, failure: GrpcFailure): boolean {
  const { code } = failure;
  if (reasonRow(code)?.later === true || PASSING_REASONS.has(code)) return true;
  if (code === "NO_FUNCTION") return mayBeRollingOut(job);
  // A package that is deleted and applied again has no routes meanwhile.
  if (code === "NO_CLASS" && (job.sending?.attempts ?? Infinity) < ROLLOUT_ATTEMPTS) return true;
  return mayBeInOtherSite(host.specOf(job.spec.collection), failure);
}

/** The first pod with new code can send to a new method, whose route waits for the last pod. */
function mayBeRollingOut({ sending, request, spec }: InnerJob): boolean {
  if (sending === undefined || sending.attempts >= ROLLOUT_ATTEMPTS) return false;
  const packageOf = (cls: string): string => cls.slice(0, cls.lastIndexOf("."));
  return sending.delivery !== "send" && packageOf(request.clsId) === packageOf(spec.collection);
}
