import { InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { ORIGIN_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { findInvocation, type Invocation } from "#workloads/core/grid/invocations/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { Responder } from "#workloads/platform/index.ts";

import { toFailure } from "../../base/errors.ts";
import type { Time } from "../../base/timers.ts";
import { areLettersFull } from "../durable/letter-room.ts";
import type { NewDurableCall } from "../durable/durable-call.ts";
import { runKey, type DurableInvocations } from "../durable/durable-invocations.ts";
import { needsObjectLock } from "../function-call.ts";
import { isSend, UNFINISHED_HEADER } from "./call-origin.ts";
import type { Receipts } from "./receipts.ts";

/**
 * How long a request waits for the end of the call. The first wait is short, because it occupies a
 * run slot at the sender.
 */
const WAIT_MS = { first: 250, repeated: 10_000 };
const ACKNOWLEDGED = new Uint8Array(0);
const UNFINISHED = encoded(InvocationResponseSchema, { headers: { [UNFINISHED_HEADER]: "true" } });

/** The parts of the member that {@link Acknowledgements} depends on. */
export interface AcknowledgingHost {
  readonly durable: Pick<DurableInvocations, "accept">;
  readonly receipts: Pick<Receipts, "check">;
  readonly time: Time;
}

/**
 * Accepts the sends that their target stores, and tells the sender when its next send may follow. A
 * function without turns acknowledges once the call is stored. A durable function does when the
 * call has ended or, if it does not hold its object, after its first attempt. A failure then makes
 * a dead letter at the target, so the acknowledgement does not carry the result.
 */
export class Acknowledgements {
  readonly #host: AcknowledgingHost;
  /** The waiting requests by `runKey`. Each removes itself when it answers. */
  readonly #waiting = new Map<string, Set<(isLate: boolean) => void>>();

  constructor(host: AcknowledgingHost) {
    this.#host = host;
  }

  /** Returns false and does nothing unless the call is a send that its target stores. */
  take(call: NewDurableCall, timeoutMs: number, respond: Responder): boolean {
    if (!isSend(call.headers)) return false;
    const isOrdered = call.headers[ORIGIN_HEADER] === "ordered";
    const stored = this.#find(call);
    const isKept = stored?.work !== undefined || (isOrdered && isStoredWithoutTurn(call, stored));
    if (!call.fn.durable && !isKept) return false;
    const waitMs = Math.min(stored ? WAIT_MS.repeated : WAIT_MS.first, timeoutMs / 2);
    const accepted: Responder = {
      ok: () => (isOrdered ? this.#await(call, waitMs, respond) : respond.ok([ACKNOWLEDGED])),
      fail: (failure) => respond.fail(failure),
    };
    const accept = (): void => this.#host.durable.accept(call, accepted);
    if (stored !== undefined) accept();
    else this.#host.receipts.check(call, (failure) => (failure ? respond.fail(failure) : accept()));
    return true;
  }

  /** Called when an attempt of a stored call has ended, or the call was cancelled. */
  notify(name: string): void {
    for (const check of this.#waiting.get(name) ?? []) check(false);
  }

  /** Answers all waiting requests, so that their senders ask the next leader. */
  close(): void {
    for (const checks of this.#waiting.values()) for (const check of checks) check(true);
  }

  #await(call: NewDurableCall, waitMs: number, respond: Responder): void {
    const name = runKey(call);
    const checks = this.#waiting.get(name) ?? new Set();
    const check = (isLate: boolean): void => {
      const answer = this.#answerFor(call);
      if (answer === UNFINISHED && !isLate) return;
      stopTimer();
      checks.delete(check);
      if (checks.size === 0) this.#waiting.delete(name);
      if (answer instanceof Uint8Array) respond.ok([answer]);
      else respond.fail(answer);
    };
    const stopTimer = this.#host.time.timers.schedule(waitMs, () => check(true));
    this.#waiting.set(name, checks.add(check));
    check(false);
  }

  #answerFor(call: NewDurableCall) {
    try {
      const stored = this.#find(call);
      // A missing record has moved with its slot. The sender's next request finds it at the new
      // partition.
      return stored !== undefined && mayBeFollowed(stored) ? ACKNOWLEDGED : UNFINISHED;
    } catch (cause: unknown) {
      return toFailure(cause);
    }
  }

  #find({ invocations, id }: NewDurableCall): Invocation | undefined {
    return findInvocation(invocations.reader, id, this.#host.time.clock.nowMs());
  }
}

/**
 * True if a new send that needs no object lock can be stored and acknowledged before it runs. That
 * requires call format 2, which records the send's origin, and room for a dead letter. Otherwise
 * the sender awaits the result.
 */
function isStoredWithoutTurn(call: NewDurableCall, stored: Invocation | undefined): boolean {
  if (stored !== undefined || needsObjectLock(call.fn)) return false;
  return call.invocations.format.has("details") && !areLettersFull(call);
}

function mayBeFollowed({ durable, workflow, hold, state, attempt }: Invocation): boolean {
  if (durable === undefined || workflow === true) return true;
  return hold !== true && state === "queued" && attempt > 0;
}
