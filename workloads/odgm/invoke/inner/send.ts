// Hands a call to its target that was queued with a write. Its key was chosen with the write, so
// that it happens once, however often it is handed over.
import { toBinary } from "@bufbuild/protobuf";

import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { RETRIED_BY_HEADER } from "#api/workload/durable.ts";
import { reasonRow } from "#api/workload/reasons.ts";
import { ALARM_OPTION } from "#api/workload/write-limits.ts";
import { traceFields } from "#workloads/platform/tracing/index.ts";

import { refuse } from "../../base/errors.ts";
import { mayBeInOtherSite, statusName } from "../../events/deliver.ts";
import type { CallEnded } from "../function-call.ts";
import type { InnerHost, InnerJob } from "./inner-job.ts";
import { callerHeaders } from "./inner-job.ts";

/** Option of the request that has its idempotency key. */
export const KEY_OPTION = "oaas-key";

/** Calls the target, of whatever class. A durable target only has to store the call. */
export function send(host: InnerHost, job: InnerJob, done: CallEnded): () => void {
  const { routes, log } = host;
  const { clsId: cls, partitionId: partition, objectId, fnId: fn, payload, options } = job.request;
  const { [KEY_OPTION]: id = crypto.randomUUID(), ...others } = options;
  const invoker = routes.serves(cls, job.spec.collection) ? routes.local : routes.gateway;
  const trace = traceFields(job.call.headers["traceparent"]);
  const target = { cls, function: fn, object: objectId, ...trace };
  if (invoker === undefined) {
    log.error("a sent call was refused: no gateway is known", target);
    done(refuse("NO_CLASS", `class ${cls} is not served here, and no gateway is known`), "decided");
    return () => undefined;
  }
  // An alarm needs no long-lived result: its object skips one that has already run.
  const retried = ALARM_OPTION in others ? {} : { [RETRIED_BY_HEADER]: "send" };
  const headers = { ...callerHeaders(host, job), ...retried };
  const object = objectId === "" ? undefined : objectId;
  const timeoutMs = Math.min(job.call.timeoutMs, job.timeLimitMs);
  const what = { cls, partition, object, fn, payload, options: others, id, timeoutMs, headers };
  invoker.invoke({ ...what, isWanted: job.call.isWanted, isAsyncIfDurable: true }, (outcome) => {
    if (outcome.kind === "failed") {
      const { failure } = outcome;
      const isTransient =
        outcome.isTransient ||
        mayBeTakenLater(failure.code) ||
        mayBeInOtherSite(host.specOf(job.spec.collection), failure);
      if (!isTransient) {
        log.error("a sent call was refused", { ...target, reason: failure.message });
      }
      done(failure, isTransient ? "undone" : "decided");
      return;
    }
    const { response } = outcome;
    if (response.status !== ResponseStatus.OKAY) {
      const text = Buffer.from(response.payload ?? []).toString();
      const reason = `${statusName(response.status)}: ${text}`;
      log.warn("a sent call has failed", { ...target, reason });
    }
    done(toBinary(InvocationResponseSchema, response), "decided");
  });
  return () => undefined;
}

/**
 * Whether the refusal ends when a person or the operator acts, as with a disabled function or a
 * full disk.
 */
function mayBeTakenLater(reason: string): boolean {
  return reasonRow(reason)?.later === true || reason === "STORAGE_FULL";
}
