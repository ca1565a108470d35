import { assert } from "#api/base/index.ts";
import type { Method } from "#api/gen/oaas-stream_pb.ts";
import { eventDepth } from "#workloads/core/grid/events/index.ts";
import type { InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import {
  findInvocation,
  withPrincipalMark,
  withStoredPrincipal,
} from "#workloads/core/grid/invocations/index.ts";
import type { HeldToken } from "#workloads/core/grid/demand/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { Responder } from "#workloads/platform/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { Cancel } from "../../base/call.ts";
import { principalIn } from "../../meta/principals.ts";
import { withStoredTrace } from "../../meta/stored-trace.ts";
import type { DurableCall, DurableEnd, DurableHost, RunningAttempt } from "./durable-run.ts";
import { DurableRun, keyReused } from "./durable-run.ts";
import { acceptedResponse, invocationFingerprint, replayResult } from "./results.ts";
import type { StagedCall } from "./staged.ts";

/** A durable call as received from a caller. `ttlMs` is how long its result will be kept. */
export interface NewDurableCall extends DurableCall {
  readonly method: Method;
  readonly ttlMs: number;
}

/** An invocation that this member is running, with the callbacks that await its result. */
interface ActiveRun {
  readonly fingerprint: string;
  readonly waiters: Set<DurableEnd>;
}

interface StagedEntry {
  readonly token: HeldToken;
  readonly call: StagedCall;
  readonly attempt: RunningAttempt | undefined;
}

/**
 * Runs durable invocations on the leader of their partition, at most one run per invocation id. A
 * duplicate request that arrives during the run waits for the same result. One that arrives later
 * gets the stored result.
 */
export class DurableInvocations {
  readonly #host: Omit<DurableHost, "stage">;
  /** The runs in progress, by `runKey`. `#run` adds an entry and removes it when the run ends. */
  readonly #running = new Map<string, ActiveRun>();
  /**
   * The staged writes of running exclusive calls, by class and object. An entry exists while its
   * function runs. The object's lock ensures that there is at most one per object.
   */
  readonly #staged = new Map<string, StagedEntry>();

  constructor(host: Omit<DurableHost, "stage">) {
    this.#host = host;
  }

  /**
   * Handles a synchronous call: responds with the stored result, joins the run in progress, or
   * starts a run. Responds with KEY_REUSED if the id belongs to a different request.
   */
  answer(call: NewDurableCall, respond: Responder): Cancel {
    const command = openCommand(call, false);
    const stored = findInvocation(call.invocations.reader, call.id, systemClock.nowMs());
    const running = this.#running.get(runKey(call));
    const existingFingerprint = stored?.fingerprint ?? running?.fingerprint;
    if (existingFingerprint !== undefined && existingFingerprint !== command.fingerprint) {
      respond.fail(keyReused(call.id));
      return undefined;
    }
    const waiter: DurableEnd = (result, repeated) => {
      if (result instanceof GrpcFailure) respond.fail(result);
      else respond.ok([result], { repeated });
    };
    if (stored?.result !== undefined) {
      waiter(replayResult(stored.result), true);
      return undefined;
    }
    // Cancelling only removes the waiter. The function keeps running, so a retry finds its result.
    if (running === undefined) this.#run(call, command, waiter);
    else running.waiters.add(waiter);
    return () => this.#running.get(runKey(call))?.waiters.delete(waiter);
  }

  /**
   * Queues an invocation and responds as soon as its record is durable, without waiting for the
   * function. Calls `onAccepted` after a successful response.
   */
  accept(call: NewDurableCall, respond: Responder, onAccepted: () => void): void {
    const { invocations, id, object } = call;
    const command = call.fn.durable ? acceptCommand(call) : openCommand(call, true);
    invocations.run({ command, place: object ?? id }, (outcome) => {
      if (outcome instanceof GrpcFailure) {
        respond.fail(outcome);
        return;
      }
      const stored = findInvocation(invocations.reader, id, systemClock.nowMs());
      if (outcome.kind === "reused" || stored === undefined) {
        respond.fail(keyReused(id));
        return;
      }
      respond.ok([acceptedResponse(id, stored)], { repeated: outcome.kind === "known" });
      onAccepted();
    });
  }

  /**
   * Starts an attempt with `first`, a `start` or `accept` command; `onEnd` gets the result.
   * Returns false and does nothing if this member is already running the invocation.
   */
  start(call: DurableCall, first: InvocationCommand, onEnd: DurableEnd): boolean {
    if (this.#running.has(runKey(call))) return false;
    this.#run(call, { fingerprint: "", ...first }, onEnd);
    return true;
  }

  /**
   * Returns the fingerprint of the invocation if this member is running it; empty if the attempt
   * was started from the stored record.
   */
  runningFingerprint(call: RunPlace): string | undefined {
    return this.#running.get(runKey(call))?.fingerprint;
  }

  /** Returns the staged writes of the exclusive call with this token, if it runs on this member. */
  findStaged(token: HeldToken): StagedCall | undefined {
    return this.#stagedEntry(token)?.call;
  }

  /** Returns the attempt of a durable function that has this token, if it runs on this member. */
  findAttempt(token: HeldToken): RunningAttempt | undefined {
    return this.#stagedEntry(token)?.attempt;
  }

  #stagedEntry(token: HeldToken): StagedEntry | undefined {
    const staged = this.#staged.get(`${token.cls}/${token.object}`);
    const { term, sequence } = staged?.token ?? {};
    return term === token.term && sequence === token.sequence ? staged : undefined;
  }

  #run(
    call: DurableCall,
    command: InvocationCommand & { readonly fingerprint: string },
    first: DurableEnd,
  ): void {
    const name = runKey(call);
    const running = { fingerprint: command.fingerprint, waiters: new Set([first]) };
    this.#running.set(name, running);
    const stage: DurableHost["stage"] = (token, staged, attempt) => {
      const object = `${token.cls}/${token.object}`;
      this.#staged.set(object, { token, call: staged, attempt });
      return () => this.#staged.delete(object);
    };
    const run = new DurableRun({ ...this.#host, stage }, call, (result, repeated) => {
      this.#running.delete(name);
      for (const waiter of running.waiters) waiter(result, repeated || waiter !== first);
    });
    run.start(command);
  }
}

type RunPlace = Pick<DurableCall, "collection" | "shard" | "id">;

/** Names an invocation among all of this member. */
export function runKey({ collection, shard, id }: RunPlace): string {
  return `${collection.name}/${shard.partition}/${id}`;
}

/** The command that stores a call of a durable function with its principal, and begins nothing. */
export function acceptCommand(call: NewDurableCall) {
  const { work, ...open } = openCommand(call, true);
  assert(work !== undefined, "a queued call has its request");
  const depth = eventDepth(call.headers);
  return { ...open, kind: "accept" as const, work, depth, begins: false };
}

function openCommand(call: NewDurableCall, isQueued: boolean) {
  const { id, object, fn, request, ttlMs, method } = call;
  // A synchronous call stores no principal: each retry brings its own.
  const principal = isQueued ? principalIn(call.collection.spec, call.headers) : undefined;
  const traced = isQueued ? withStoredTrace(request, call.headers) : request;
  const stored = principal === undefined ? traced : withStoredPrincipal(traced, principal);
  return {
    kind: "open" as const,
    id,
    fingerprint: invocationFingerprint(method, request),
    slot: slotOf(xxh3, object ?? id),
    fn: fn.name,
    object: object ?? "",
    ttlMs: principal === undefined ? ttlMs : withPrincipalMark(ttlMs),
    work: isQueued ? { onObject: object !== undefined, request: stored } : undefined,
  };
}
