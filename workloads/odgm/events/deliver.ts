// Calls the target of an event: through the calls of this program if its class is served here, else
// through the gateway, which knows where every class is.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { EffectiveEvents } from "#api/oaas/v1alpha1/index.ts";
import { CALLER_HEADER, IDEMPOTENCY_HEADER } from "#workloads/core/grid/demand/index.ts";
import type { EventSource, Verdict } from "#workloads/core/grid/events/index.ts";
import { eventCallKey, eventPayload, eventTrace } from "#workloads/core/grid/events/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { FunctionPool } from "#workloads/platform/functions/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import type { Attempt, Delivered } from "./dispatcher.ts";
import type { OwnOutcome } from "./invoker.ts";
import { Invoker } from "./invoker.ts";

/** How targets are reached. */
export interface DeliveryRoutes {
  /** Classes that this program serves ... */
  readonly serves: (cls: string) => boolean;
  readonly here: Pick<Invoker, "invoke">;
  /** ... and all others; undefined: no gateway is known. */
  readonly elsewhere: Pick<Invoker, "invoke"> | undefined;
  /** What says there that functions of this class call; undefined without certificates. */
  readonly credentialOf: ((cls: string) => string) | undefined;
}

/** What is given up at once, for it would be refused each time. */
const HOPELESS: ReadonlySet<number> = new Set([
  status.INVALID_ARGUMENT,
  status.UNIMPLEMENTED,
  status.PERMISSION_DENIED,
]);
/** Bytes of an answer that say why a function could not. */
const WHY_BYTES_MAX = 200;

/**
 * Calls functions of any class through the gateway at host:port, with the call's id as idempotency
 * key. A class that cannot remember calls refuses those with a key and does nothing: it is called
 * without.
 */
export function gatewayInvoker(address: string, functions: Pick<FunctionPool, "call">): Invoker {
  const handle = (call: DataCall, respond: Responder): Cancel => {
    const { method, request, timeoutMs, identity } = call;
    const { [IDEMPOTENCY_HEADER]: _, ...headers } = call.headers;
    const name = method === Method.INVOKE_OBJ ? "invokeObj" : "invokeFn";
    const plain = { url: `http://${address}`, method: name, request, timeoutMs, headers } as const;
    const key = identity?.kind === "key" ? { [IDEMPOTENCY_HEADER]: identity.key } : {};
    return functions.call({ ...plain, headers: { ...headers, ...key } }, (result) => {
      if (!(result instanceof GrpcFailure)) respond.ok([result]);
      else if (result.code !== "UNSUPPORTED") respond.fail(result);
      else {
        functions.call(plain, (again) => {
          if (again instanceof GrpcFailure) respond.fail(again);
          else respond.ok([again]);
        });
      }
    });
  };
  return new Invoker(handle, () => true);
}

/** Calls the target once; `done` is called once. */
export function deliver(
  routes: DeliveryRoutes,
  source: EventSource,
  { stored, answers, isWanted, policy }: Attempt & { readonly policy: EffectiveEvents },
  done: Delivered,
): void {
  const { target, depth } = stored.event;
  const invoker = routes.serves(target.cls) ? routes.here : routes.elsewhere;
  if (invoker === undefined) {
    done("refused", `class ${target.cls} is not served here, and no gateway is known`);
    return;
  }
  const id = eventCallKey(source, stored, answers);
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
  const payload = eventPayload(source, stored, { format: policy.payloadFormat, base64 });
  const credential = routes.credentialOf?.(source.cls);
  const headers = {
    ...eventTrace(id, depth, xxh3),
    [IDEMPOTENCY_HEADER]: id,
    ...(credential === undefined ? {} : { [CALLER_HEADER]: credential }),
  };
  const { timeoutMs } = policy;
  invoker.invoke({ ...target, ...payload, id, timeoutMs, headers, isWanted }, (outcome) => {
    const { verdict, why } = verdictOf(outcome);
    done(verdict, why);
  });
}

/** What an outcome means for its event, and why. */
export function verdictOf(outcome: OwnOutcome): {
  readonly verdict: Verdict;
  readonly why: string;
} {
  if (outcome.kind === "failed") {
    const { failure, again } = outcome;
    const isHopeless = HOPELESS.has(failure.status) || failure.code === "CONDITION_FALSE";
    const otherwise = isHopeless ? "refused" : "failed";
    return { verdict: again ? "unreached" : otherwise, why: `${failure.code}: ${failure.message}` };
  }
  const { status: code, payload = new Uint8Array(0) } = outcome.response;
  if (code === ResponseStatus.OKAY) return { verdict: "taken", why: "" };
  const text = Buffer.from(payload.subarray(0, WHY_BYTES_MAX)).toString("utf8");
  const verdict = code === ResponseStatus.INVALID_REQUEST ? "refused" : "failed";
  return { verdict, why: `${statusName(code)}: ${text}` };
}

/** Name of an oprc.ResponseStatus; a number that is none is given back. */
export function statusName(code: number): string {
  const found = Object.entries(ResponseStatus).find(([, number]) => number === code);
  return found?.[0] ?? String(code);
}
