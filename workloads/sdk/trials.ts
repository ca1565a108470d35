import { setImmediate as nextTurn } from "node:timers/promises";

import { CRASHED_ON_HEADER, SUSPECT_HEADER } from "#api/workload/oaas/calls/suspects.ts";
import { METHOD_TIMEOUT_MS_MAX } from "#api/workload/oaas/classes/code.ts";
import { GrpcFailure, status, type ServerContext } from "#workloads/platform/grpc/index.ts";

/**
 * Admits the calls that their caller suspects of ending the process.
 *
 * A process that is killed cannot name a culprit, so suspects must run one at a time. Their callers
 * are different pods, and only the runner sees them all. It also knows best whether its code is
 * still the one that has crashed.
 */
export class Trials {
  readonly #revision: string;
  /** The latest trial. `#try` sets it, and resets it when that call ends. */
  #current: { readonly untilMs: number } | undefined;

  constructor(revision: string) {
    this.#revision = revision;
  }

  /** Runs the call, or throws FUNCTION_BUSY without having run it. */
  run<T>(context: Pick<ServerContext, "header" | "sendHead">, call: () => Promise<T>): Promise<T> {
    if (context.header(CRASHED_ON_HEADER)?.split(",").includes(this.#revision) === true) {
      throw heldBack("the call has crashed this version of the code");
    }
    const trialMs = context.header(SUSPECT_HEADER);
    if (trialMs === undefined) return call();
    if (this.#current !== undefined && performance.now() < this.#current.untilMs) {
      throw heldBack("the call has lost its process, and such calls run again one at a time");
    }
    context.sendHead();
    return this.#try(Math.min(Number(trialMs) || 0, METHOD_TIMEOUT_MS_MAX), call);
  }

  async #try<T>(trialMs: number, call: () => Promise<T>): Promise<T> {
    const trial = { untilMs: performance.now() + trialMs };
    this.#current = trial;
    try {
      // The head proves to the caller that the trial has begun, so it must leave first.
      await nextTurn();
      return await call();
    } finally {
      if (this.#current === trial) this.#current = undefined;
    }
  }
}

function heldBack(text: string): GrpcFailure {
  const details = { crash: { isHeldBack: true } };
  return new GrpcFailure(status.RESOURCE_EXHAUSTED, "FUNCTION_BUSY", text, { details });
}
