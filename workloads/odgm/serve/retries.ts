// Retries the calls of callers that do not route by partition. A call follows a moved slot to its
// new owner, and waits while a slot is moving, a member is starting or a leader is being elected.
// Such a call has had no effect, so any kind of call can be retried. Members and gateways do their
// own routing, and get the failure instead.
import { OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { isPassing } from "#api/workload/reasons.ts";
import { GrpcFailure, type ReplyExtras, type Responder } from "#workloads/platform/index.ts";
import { withPartition } from "#workloads/core/net/rest/index.ts";

import type { Cancel, DataCall } from "../base/call.ts";
import { refuse, toFailure } from "../base/errors.ts";
import type { RetryWaits } from "./retry-waits.ts";

/** First and longest retry delay. A slot moves in a few round trips; a member starts in seconds. */
const RETRY_MS = 20;
const RETRY_MS_MAX = 250;
/** Upper limit of all waiting, so that callers without a deadline also get the failure. */
const WAIT_MS_MAX = 30_000;
/** Maximum number of redirects to another partition that one call follows. */
const REDIRECTS_MAX = 8;

/** Runs a call, with retries unless it came over the link. Throws if the first `run` throws. */
export function withRetries(
  waits: RetryWaits,
  call: DataCall,
  respond: Responder,
  run: (call: DataCall, answer: Responder) => Cancel,
): Cancel {
  if (call.isFromMember) return run(call, respond);
  const retried = new RetriedCall(waits, call, respond, run);
  try {
    retried.start(call);
  } catch (cause: unknown) {
    // A stored call keeps the partition that it was accepted in, because its keys may depend on it.
    // The requests of a workflow have no token, but name it as their owner.
    const mayBeOutdated =
      call.token !== undefined || call.isOwn === true || OWNER_HEADER in call.headers;
    if (!mayBeOutdated || !(cause instanceof GrpcFailure) || cause.code !== "WRONG_PARTITION")
      throw cause;
    retried.fail(cause);
  }
  return () => retried.cancel();
}

class RetriedCall implements Responder {
  readonly #waits: RetryWaits;
  readonly #respond: Responder;
  readonly #run: (call: DataCall, answer: Responder) => Cancel;
  readonly #endsAtMs: number;
  readonly #waitsUntilMs: number;
  /** The current attempt. Set by `start` and cleared by `fail`. */
  #call: DataCall | undefined;
  #cancel: Cancel;
  #endWait: Cancel;
  #redirects = 0;
  #isCancelled = false;
  #retryMs = RETRY_MS;

  constructor(
    waits: RetryWaits,
    call: DataCall,
    respond: Responder,
    run: (call: DataCall, answer: Responder) => Cancel,
  ) {
    this.#waits = waits;
    this.#respond = respond;
    this.#run = run;
    this.#endsAtMs = performance.now() + call.timeoutMs;
    this.#waitsUntilMs = performance.now() + Math.min(call.timeoutMs, WAIT_MS_MAX);
  }

  start(call: DataCall): void {
    this.#call = call;
    const cancel = this.#run(call, this);
    if (this.#call === call) this.#cancel = cancel;
  }

  ok(responses: readonly Uint8Array[], extras?: ReplyExtras): void {
    this.#respond.ok(responses, extras);
  }

  fail(failure: GrpcFailure): void {
    const call = this.#call;
    if (call === undefined) return;
    this.#call = undefined;
    const { code, rightPartition: right } = failure;
    if (mayRetry(call, code) && this.#scheduleRetry(call)) return;
    if (code !== "WRONG_PARTITION" || right === undefined || this.#redirects >= REDIRECTS_MAX) {
      this.#respond.fail(failure);
      return;
    }
    this.#redirects += 1;
    this.#next({ ...call, request: withPartition(call.method, call.request, right) });
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#endWait?.();
    this.#cancel?.();
  }

  #scheduleRetry(call: DataCall): boolean {
    const retryMs = this.#retryMs;
    if (this.#isCancelled || performance.now() + retryMs >= this.#waitsUntilMs) return false;
    this.#retryMs = Math.min(retryMs * 1.5, RETRY_MS_MAX);
    this.#endWait = this.#waits.begin(retryMs, call.request.byteLength, () => this.#next(call));
    return this.#endWait !== undefined;
  }

  #next(call: DataCall): void {
    const timeoutMs = Math.max(1, this.#endsAtMs - performance.now());
    try {
      if (call.isWanted?.() === false) throw refuse("SLOT_MOVING", "the call was withdrawn");
      this.start({ ...call, timeoutMs });
    } catch (cause: unknown) {
      this.#respond.fail(toFailure(cause));
    }
  }
}

/**
 * Whether a call is retried after this failure. A member's own calls have their own retry logic,
 * and wait here only for moving slots. LINK_LOST is reported only if a retry is safe
 * (`forward.ts`).
 */
function mayRetry({ isOwn, respondAsync, identity }: DataCall, reason: string): boolean {
  if (isOwn === true) return reason === "SLOT_MOVING";
  // Without an idempotency key, each attempt of an asynchronous call would be a new invocation.
  if (reason === "LINK_LOST") return respondAsync !== true || identity !== undefined;
  // RULES_PENDING means that another member has rules that this one is about to receive.
  return isPassing(reason) || reason === "RULES_PENDING";
}
