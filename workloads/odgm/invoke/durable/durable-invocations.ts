import type { Method } from "#api/gen/oaas-stream_pb.ts";
import type { InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import { findInvocation } from "#workloads/core/grid/invocations/index.ts";
import type { HeldToken } from "#workloads/core/grid/demand/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { Cancel } from "../../base/call.ts";
import type { DurableCall, DurableEnd, DurableHost } from "./durable-run.ts";
import { DurableRun, keyReused } from "./durable-run.ts";
import { acceptance, invocationFingerprint, resultAgain } from "./results.ts";
import type { StagedCall } from "./staged.ts";

/** How long a result is kept if the function says nothing. */
export const RESULT_TTL_MS = 3_600_000;

/** An invocation with an id as it came, and for how long its result is kept. */
export interface NewDurableCall extends DurableCall {
  readonly method: Method;
  readonly ttlMs: number;
}

interface Running {
  readonly fingerprint: string;
  readonly waiters: Set<DurableEnd>;
}

interface Staged {
  readonly token: HeldToken;
  readonly call: StagedCall;
}

/**
 * Invocations with an id at the member that leads their partition: one at a time for each id.
 * Calls that come meanwhile wait for the same end, later ones are answered from memory.
 */
export class DurableInvocations {
  readonly #host: Omit<DurableHost, "stage">;
  readonly #running = new Map<string, Running>();
  readonly #staged = new Map<string, Staged>();

  constructor(host: Omit<DurableHost, "stage">) {
    this.#host = host;
  }

  /** Answers with how the function ended, now or before. */
  answer(call: NewDurableCall, respond: Responder): Cancel {
    const command = openOf(call, false);
    const known = findInvocation(call.invocations.reader, call.id, systemClock.nowMs());
    const running = this.#running.get(nameOf(call));
    const other = known?.fingerprint ?? running?.fingerprint;
    if (other !== undefined && other !== command.fingerprint) {
      respond.fail(keyReused(call.id));
      return undefined;
    }
    const waiter: DurableEnd = (result, repeated) => {
      if (result instanceof GrpcFailure) respond.fail(result);
      else respond.ok([result], { repeated });
    };
    if (known?.result !== undefined) {
      waiter(resultAgain(known.result), true);
      return undefined;
    }
    // The function runs on if its caller goes: a retry must find the result.
    if (running === undefined) this.#run(call, command, waiter);
    else running.waiters.add(waiter);
    return () => this.#running.get(nameOf(call))?.waiters.delete(waiter);
  }

  /** Answers as soon as the invocation is sure to be carried out. */
  accept(call: NewDurableCall, respond: Responder, accepted: () => void): void {
    const { invocations, id, object } = call;
    const command = openOf(call, true);
    invocations.run({ command, place: object ?? id }, (outcome) => {
      if (outcome instanceof GrpcFailure) {
        respond.fail(outcome);
        return;
      }
      const known = findInvocation(invocations.reader, id, systemClock.nowMs());
      if (outcome.kind === "reused" || known === undefined) {
        respond.fail(keyReused(id));
        return;
      }
      respond.ok([acceptance(id, known)], { repeated: outcome.kind === "known" });
      accepted();
    });
  }

  /** Carries out what is queued; false if it runs already. `over` hears how it ended. */
  carryOut(call: DurableCall, atMs: number, over: DurableEnd): boolean {
    if (this.#running.has(nameOf(call))) return false;
    const fingerprint = "";
    this.#run(call, { kind: "start", id: call.id, atMs, fingerprint }, over);
    return true;
  }

  /** The staged writes of the exclusive call with this token, if it runs here. */
  stagedOf(token: HeldToken): StagedCall | undefined {
    const staged = this.#staged.get(`${token.cls}/${token.object}`);
    const { term, sequence } = staged?.token ?? {};
    return term === token.term && sequence === token.sequence ? staged?.call : undefined;
  }

  #run(
    call: DurableCall,
    command: InvocationCommand & { readonly fingerprint: string },
    first: DurableEnd,
  ): void {
    const name = nameOf(call);
    const running = { fingerprint: command.fingerprint, waiters: new Set([first]) };
    this.#running.set(name, running);
    const stage = (token: HeldToken, staged: StagedCall): (() => void) => {
      const object = `${token.cls}/${token.object}`;
      this.#staged.set(object, { token, call: staged });
      return () => this.#staged.delete(object);
    };
    const run = new DurableRun({ ...this.#host, stage }, call, (result, repeated) => {
      this.#running.delete(name);
      for (const waiter of running.waiters) waiter(result, repeated || waiter !== first);
    });
    run.start(command);
  }
}

function nameOf({ collection, shard, id }: DurableCall): string {
  return `${collection.name}/${shard.partition}/${id}`;
}

function openOf(call: NewDurableCall, isQueued: boolean) {
  const { id, object, fn, request, ttlMs, method } = call;
  return {
    kind: "open" as const,
    id,
    fingerprint: invocationFingerprint(method, request),
    slot: slotOf(xxh3, object ?? id),
    fn: fn.name,
    object: object ?? "",
    ttlMs,
    work: isQueued ? { onObject: object !== undefined, request } : undefined,
  };
}
