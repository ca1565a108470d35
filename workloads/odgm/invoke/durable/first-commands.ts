// The commands that create the record of a call.
import { randomUUID } from "node:crypto";

import { ORIGIN_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { eventDepth, isEventPayload } from "#workloads/core/grid/events/index.ts";
import type { InvocationHead } from "#workloads/core/grid/invocations/index.ts";
import { withPrincipalMark, withStoredPrincipal } from "#workloads/core/grid/invocations/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { isNested } from "#workloads/core/grid/turns/index.ts";
import { xxh3Direct } from "#workloads/platform/hash/blocks.ts";

import { principalIn } from "../../meta/principals.ts";
import { withStoredTrace } from "../../meta/stored-trace.ts";
import { originOf, ownerOf } from "../sends/call-origin.ts";
import { seedOf } from "./call-keys.ts";
import type { NewDurableCall } from "./durable-call.ts";
import { decodedRequestOf } from "./stored-request.ts";

/**
 * The fixed fields of the record. A synchronous call stores no principal: a retry brings its own.
 */
export function headOf(call: NewDurableCall): InvocationHead & { readonly id: string } {
  const { id, object, fn, fingerprint, ttlMs, headers } = call;
  const { format } = call.invocations;
  return {
    id,
    fingerprint,
    slot: slotOf(xxh3Direct, object ?? id),
    fn: fn.name,
    object: object ?? "",
    ttlMs,
    origin: format.keep(originOf(headers)),
    owner: format.keep(ownerOf(headers)),
  };
}

/** A client may use its key again once the result has expired, so its call gets a random seed. */
function storedSeedOf({ invocations, keyTerms }: NewDurableCall): string | undefined {
  if (!invocations.format.has("seeds")) return undefined;
  return keyTerms?.seed ?? seedOf([randomUUID()]);
}

/** The command that queues an ordinary call with its trace and its principal. */
export function queueCommand(call: NewDurableCall) {
  const { collection, headers, object, ttlMs } = call;
  const principal = principalIn(collection.spec, headers);
  const traced = withStoredTrace(call.request, headers);
  const request = principal === undefined ? traced : withStoredPrincipal(traced, principal);
  return {
    ...headOf(call),
    kind: "open" as const,
    seed: storedSeedOf(call),
    ttlMs: principal === undefined ? ttlMs : withPrincipalMark(ttlMs),
    work: { onObject: object !== undefined, request },
  };
}

/**
 * The command that stores a call of a durable function with its trace and its principal, without
 * starting an attempt.
 */
export function acceptCommand(call: NewDurableCall) {
  const depth = eventDepth(call.headers);
  const { workflow } = call.fn;
  const hold = call.fn.hold && !workflow ? call.invocations.format.keep(true) : undefined;
  const queued = queueCommand(call);
  const origin = queued.origin === "client" && isOlderEvent(call) ? "event" : queued.origin;
  return { ...queued, kind: "accept" as const, origin, depth, hold, workflow, begins: false };
}

/**
 * Whether an older release delivers an event with this call. It sends no origin, so the event is
 * recognized by its depth and payload. A macro or a method that forwards a client's input can have
 * both, but names its origin or its parent.
 */
function isOlderEvent({ headers, request }: NewDurableCall): boolean {
  if (ORIGIN_HEADER in headers || isNested(headers) || eventDepth(headers) === 0) return false;
  return isEventPayload(decodedRequestOf(request).payload);
}
