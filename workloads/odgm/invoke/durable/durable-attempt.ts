import { randomUUID } from "node:crypto";

import type { AttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import { ATTEMPT_MS_MAX, parseAttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import { removedWorkflowText } from "#api/workload/oaas/calls/code-check.ts";
import { OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { CODE_CHANGED, type Suspension } from "#api/workload/oaas/calls/workflows.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import type {
  AttemptFailure,
  DurableOrigin,
  InvocationCommand,
  InvocationOutcome,
} from "#workloads/core/grid/invocations/index.ts";
import {
  isFinalStatus,
  keyOfId,
  planRevision,
  readSteps,
  withFailure,
} from "#workloads/core/grid/invocations/index.ts";
import { responseStatus } from "#workloads/core/net/rest/index.ts";
import { crashVerdictOf } from "#workloads/platform/functions/index.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";
import { traceFields } from "#workloads/platform/tracing/index.ts";

import { refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import { erased, isErasedAt } from "../../shards/erasure.ts";
import { restoreFence } from "../../shards/restored.ts";
import { mustStayPending } from "./letter-room.ts";
import { callIdOf } from "../call-ids.ts";
import { callFunction, type CallFate, type Job } from "../function-call.ts";
import { durableOwner } from "../sends/call-origin.ts";
import { isLockConflict } from "../turns/chain.ts";
import { acceptanceOf, endAcceptance, revisionOf } from "./accepted-code.ts";
import { isExhausted, planNextAttempt, type Blame } from "./attempt-plan.ts";
import { cancelled } from "./cancel.ts";
import { failureText, LOGGED_MAX } from "./dead-call.ts";
import { endCommands, propose, superseded } from "./durable-call.ts";
import { giveUp } from "./give-up.ts";
import { letterReasonOf, pendingReasonOf } from "./letter-rules.ts";
import { stillRunning } from "./method-answers.ts";
import type { BegunAttempt } from "./ordinary-attempt.ts";
import { attemptJob, effectsOf, endCommand, finishing, openStage } from "./ordinary-attempt.ts";
import { OwnerSearch } from "./owner-search.ts";
import { splitReport, withInvocationId } from "./results.ts";
import { pendingAttemptsOf } from "./shown-attempts.ts";
import type { RunningAttempt, Stage } from "./stages.ts";
import { orphaned, parkedUntilMs, workflowTermsOf } from "./workflow-rules.ts";

const JITTER = { next: () => Math.random() };
/**
 * A call that has given way to its caller in a lock conflict waits this long for the caller to
 * repeat or seal it.
 */
export const GIVEN_WAY_MS = 1_000;
/** After giving way this often in a row, an attempt fails, so that the call backs off. */
const RESTARTS_MAX = 100;
/**
 * A call that has failed permanently checks at this interval whether there is room for its dead
 * letter.
 */
const LETTERS_FULL_MS = 300_000;
/** The mark of a culprit sets its pauses, so a long backoff would only keep its object held. */
const CRASH_BACKOFF_MS_MAX = 15_000;

type Result = Uint8Array | GrpcFailure;

/**
 * One attempt of a durable function.
 *
 * Such a function has effects outside, such as a payment, so a failure can neither be the call's
 * result nor be forgotten: the call must go on, or leave a dead letter that a person sees. Each
 * attempt therefore ends in one command that says what comes next. A final response is committed
 * with the staged writes and the triggers. Anything else discards the writes, and stores the next
 * due time or the dead letter. The attempt of a workflow has no writes, and can also suspend.
 */
export class DurableAttempt implements RunningAttempt {
  readonly id: string;
  readonly number: number;
  readonly isCancellable: boolean;
  readonly secret: string | undefined;
  readonly isVoid: () => boolean;
  readonly polls = new Set<() => void>();
  readonly #begun: BegunAttempt;
  readonly #durable: DurableOrigin;
  readonly #search = new OwnerSearch();
  /** Callbacks that wait for the end of a cancellation; undefined until `cancel` is called. */
  #cancellers: (() => void)[] | undefined;
  /** `start` sets these when it calls the function. A workflow has no stage, but is registered. */
  #stage: Stage | undefined;
  #unregister: (() => void) | undefined;
  #abort: (() => void) | undefined;
  /** The runner's report, as text and parsed. Set when the function ends. */
  #reportText: string | undefined;
  #report: AttemptReport | undefined;
  /** The revision that the runner has reported; empty if none. Set when the function ends. */
  #ranOn = "";
  /** True from the call of the function until it is known to have done nothing. */
  #mayHaveEffects = false;

  constructor(begun: BegunAttempt, durable: DurableOrigin) {
    this.#begun = begun;
    this.#durable = durable;
    this.id = begun.call.id;
    this.isVoid = restoreFence(begun.call.shard);
    this.number = begun.stored.attempt;
    this.secret = begun.stored.workflow === true ? randomUUID() : undefined;
    this.isCancellable = begun.run.lease !== undefined || this.secret !== undefined;
  }

  get isCancelled(): boolean {
    return this.#cancellers !== undefined;
  }

  start(): void {
    const { host, call, stored } = this.#begun;
    const { refusal, fn } = call;
    if (stored.lastError !== undefined && isExhausted(stored, fn.attempts)) {
      const { why, report } = stored.lastError;
      this.#noteReport(report);
      this.#giveUp(new GrpcFailure(status.INTERNAL, "FUNCTION_STATUS", why), why);
    } else if (stored.wait?.isOrphaned === true) {
      this.#giveUp(orphaned(stored), failureText(orphaned(stored)));
    } else if (refusal?.code === "NO_FUNCTION" && this.secret !== undefined) {
      this.#park(removedWorkflowText(fn.name));
    } else if (refusal !== undefined) {
      this.#fail(refusal, refusal.code === "FUNCTION_DISABLED" ? "platform" : "workload");
    } else {
      this.#mayHaveEffects = true;
      this.#stage = openStage(this.#begun, this);
      if (this.secret !== undefined) this.#unregister = host.stages.openWorkflow(call, this);
      this.#call();
    }
  }

  /** Calls the function, and again for as long as it reaches other code than the call's own. */
  #call(): void {
    const { host, run } = this.#begun;
    const onEnd = (answer: Result, fate: CallFate): void => {
      const pauseMs = this.isCancelled ? undefined : this.#search.pauseAfter(answer, this.#ranOn);
      if (pauseMs === undefined) return this.#onEnd(answer, fate);
      const again = run.guard(() => this.#call());
      const timer = setTimeout(again, pauseMs);
      this.#abort = () => clearTimeout(timer);
    };
    this.#abort = callFunction(host, this.#job(), run.guard(onEnd));
  }

  cancel(done: () => void): void {
    (this.#cancellers ??= []).push(done);
    for (const poll of this.polls) poll();
  }

  abandonIfStale(): void {
    const { collection, shard, object = "" } = this.#begun.call;
    const hasMoved = collection.refusalAt(shard, object)?.code === "WRONG_PARTITION";
    const isLost = this.isCancellable && (shard.lead.kind !== "here" || hasMoved);
    if (!isLost && !this.isVoid()) return;
    this.#abort?.();
    this.#close();
    this.#begun.run.finish(superseded(this.id));
  }

  #job(): Job {
    const { host, call, stored } = this.#begun;
    const { acceptedAtMs } = this.#durable;
    const owner = durableOwner(call, acceptedAtMs, host.callers?.namespace);
    const headers = { ...call.headers, [OWNER_HEADER]: owner };
    // The runner keeps the method's own timeout, and pauses it while steps run.
    const { wakeTimeoutMs } = call.fn;
    const methodMs = this.isCancellable ? call.timeLimitMs - wakeTimeoutMs : undefined;
    const timeLimitMs = Math.max(
      call.timeLimitMs,
      this.isCancellable ? ATTEMPT_MS_MAX + wakeTimeoutMs : 0,
    );
    const begun = { ...this.#begun, call: { ...call, headers, timeLimitMs } };
    const { secret } = this;
    const workflow =
      secret === undefined ? undefined : workflowTermsOf(stored, secret, memberClock.nowMs());
    const { acceptsCode, decisions } = acceptanceOf(call, stored.fn) ?? {};
    const serving = this.#search.begin(revisionOf(call, stored.fn));
    return {
      ...attemptJob(begun, this.#stage, { methodMs, workflow, acceptsCode, decisions, serving }),
      avoids: this.#search.avoids,
      durable: { acceptedAtMs, attempt: this.number },
      onRevision: (revision) => (this.#ranOn = revision),
    };
  }

  #revision(): string {
    return planRevision(this.#begun.stored, this.#begun.call.fn.codeRevision, this.#ranOn);
  }

  #close(): void {
    this.#stage?.close();
    this.#unregister?.();
    for (const poll of this.polls) poll();
  }

  #noteReport(text: string | undefined): void {
    this.#reportText = text;
    this.#report = parseAttemptReport(text);
  }

  #onEnd(reported: Result, fate: CallFate): void {
    this.#close();
    const { answer, report } = splitReport(reported);
    this.#noteReport(report);
    if (report !== undefined) endAcceptance(this.#begun.call);
    this.#mayHaveEffects =
      this.#report?.hadEffects ?? (fate !== "undone" || isLockConflict(answer));
    const { suspension, isCodeChanged } = (this.secret !== undefined && this.#report) || {};
    if (this.isCancelled) this.#endCancelled();
    else if (suspension !== undefined) this.#suspend(suspension);
    else if (isCodeChanged === true) this.#park(this.#report?.failure?.message ?? "");
    else if (answer instanceof Uint8Array) {
      const response = withInvocationId(answer, keyOfId(this.id));
      if (isFinalStatus(responseStatus(answer))) this.#commit(response);
      else this.#fail(response, "function");
    } else if (answer.code === "LOCK_CONFLICT" && this.#begun.run.timesGivenWay < RESTARTS_MAX)
      this.#giveWay(answer);
    else if (crashVerdictOf(answer) === "fatal") this.#giveUp(answer, failureText(answer));
    else this.#fail(answer, fate === "undone" || isPlatformFault(answer) ? "workload" : "function");
  }

  /**
   * The call remains the holder of its object. Otherwise a call that waits behind it, such as a
   * second payment, could start.
   */
  #giveWay(conflict: GrpcFailure): void {
    this.#begun.run.giveWay(conflict, (passed) =>
      this.#retry({ dueMs: memberClock.nowMs() + GIVEN_WAY_MS }, passed),
    );
  }

  #suspend({ open, ...suspension }: Suspension): void {
    const { call } = this.#begun;
    const { id, number: attempt } = this;
    const revision = this.#revision();
    const command = { kind: "suspend" as const, id, attempt, suspension, open, revision };
    propose(call, { command }, finishing(this.#begun, stillRunning(keyOfId(id))));
  }

  /** Keeps a workflow pending until other code runs it. It is never given up meanwhile. */
  #park(message: string): void {
    const { host, call, stored } = this.#begun;
    const why = `${CODE_CHANGED}: ${message}`;
    host.failures.note(call, why);
    const dueMs = parkedUntilMs(stored, memberClock.nowMs());
    const retry = { dueMs, isInterrupted: true, failure: this.#failureOf(why) };
    this.#retry(retry, stillRunning(keyOfId(this.id)));
  }

  #commit(response: Uint8Array): void {
    const { host, call, stored } = this.#begun;
    const why = letterReasonOf(stored, response, this.#report, () => this.#hasSteps());
    if (why !== undefined && this.#waitsForRoom(pendingReasonOf(why))) return;
    const hasFailed = this.#report?.failure !== undefined;
    const failure = hasFailed ? this.#failureOf(why ?? failureText(response)) : undefined;
    const command = { ...endCommand(this.#begun, response), failure };
    const proposal = {
      command,
      effects: effectsOf(call, this.#stage),
      outbox: endCommands(host, call, response),
    };
    const onEnded = (outcome: InvocationOutcome | GrpcFailure): void => {
      if (!(outcome instanceof GrpcFailure)) finishing(this.#begun, response)(outcome);
      else if (isNotDone(outcome.code) || outcome.code === "OUTCOME_UNKNOWN")
        this.#fail(outcome, "platform");
      else this.#fail(outcome, "workload");
    };
    if (why === undefined) propose(call, proposal, onEnded);
    else
      giveUp(
        host,
        call,
        { ...proposal, failure: response, why, forget: this.#report?.forget },
        onEnded,
      );
  }

  #fail(failure: Result, blame: Blame): void {
    const { host, call, stored } = this.#begun;
    const { fn, object } = call;
    // The clean-up ends the call, so there is no retry to report.
    if (isErasedAt(call, object)) return this.#begun.run.finish(erased("RESULT_ERASED"));
    const failed = {
      stored,
      durable: this.#durable,
      attempts: fn.attempts,
      blame,
      report: this.#report,
    };
    const plan = planNextAttempt(failed, memberClock.nowMs(), JITTER);
    const { isCodeChanged, failure: cause } = this.#report ?? {};
    const why = isCodeChanged ? `${CODE_CHANGED}: ${cause?.message}` : failureText(failure);
    if (plan.kind === "give-up") {
      this.#giveUp(failure, why);
      return;
    }
    host.failures.note(call, why);
    const longestMs = crashVerdictOf(failure) === undefined ? Infinity : CRASH_BACKOFF_MS_MAX;
    const retry = {
      dueMs: Math.min(plan.dueMs, memberClock.nowMs() + longestMs),
      isInterrupted: blame === "platform",
      failure: this.#failureOf(why, blame === "function"),
    };
    this.#logFailure(why, retry.failure);
    this.#retry(retry, refuse("FUNCTION_UNAVAILABLE", why));
  }

  /** Logs the id and the attempts that a listing shows once the failure is stored. */
  #logFailure(why: string, failure: AttemptFailure | undefined): void {
    const { host, call, stored } = this.#begun;
    host.log.warn("a durable call has failed and will be retried", {
      collection: call.collection.name,
      fn: call.fn.name,
      object: call.object,
      id: callIdOf({ kind: "pending", id: this.id, call: stored }, call.shard.partition),
      attempt: pendingAttemptsOf(withFailure(stored, failure, 0)),
      ...traceFields(call.headers["traceparent"]),
      why: why.slice(0, LOGGED_MAX),
    });
  }

  /** Ends the call with its last failure as the result. */
  #giveUp(result: Result, why: string): void {
    const { host, call } = this.#begun;
    if (this.#waitsForRoom(why)) return;
    const command = { ...endCommand(this.#begun, result), failure: this.#failureOf(why) };
    const last = {
      command,
      outbox: endCommands(host, call, result),
      failure: result,
      why,
      forget: this.#report?.forget,
    };
    giveUp(host, call, last, finishing(this.#begun, result));
  }

  /** Keeps the call pending if there is no room for its dead letter. */
  #waitsForRoom(why: string): boolean {
    const { host, call, stored } = this.#begun;
    if (!mustStayPending(call, stored)) return false;
    host.failures.note(call, why);
    const retry = { dueMs: memberClock.nowMs() + LETTERS_FULL_MS, failure: this.#failureOf(why) };
    this.#retry(retry, refuse("FUNCTION_UNAVAILABLE", why));
    return true;
  }

  #endCancelled(): void {
    const { host, call, stored } = this.#begun;
    const failure = cancelled();
    const command = {
      ...endCommand(this.#begun, failure),
      failure: this.#failureOf(failureText(failure)),
    };
    const onEnded = (outcome: InvocationOutcome | GrpcFailure): void => {
      finishing(this.#begun, failure)(outcome);
      for (const done of this.#cancellers ?? []) done();
    };
    const hasEffects =
      this.#mayHaveEffects || (stored.heldSince ?? this.number) < this.number || this.#hasSteps();
    if (hasEffects) giveUp(host, call, { command, failure, forget: this.#report?.forget }, onEnded);
    else propose(call, { command }, onEnded);
  }

  #retry(
    terms: Pick<
      Extract<InvocationCommand, { kind: "retry" }>,
      "dueMs" | "isInterrupted" | "failure"
    >,
    result: GrpcFailure,
  ): void {
    const { call, stored } = this.#begun;
    const releases =
      stored.hold === true && !this.#mayHaveEffects && !this.#hasSteps() ? true : undefined;
    const command = {
      ...terms,
      kind: "retry" as const,
      id: this.id,
      attempt: this.number,
      releases,
      revision: stored.workflow === true ? this.#revision() : undefined,
    };
    propose(call, { command }, finishing(this.#begun, result));
  }

  #failureOf(why: string, counts = true): AttemptFailure | undefined {
    return this.#begun.call.invocations.format.keep({ why, report: this.#reportText, counts });
  }

  #hasSteps(): boolean {
    return readSteps(this.#begun.call.invocations.reader, this.id).length > 0;
  }
}

/** Whether the attempt has ended because of its data pods, a rollout or an uncharged crash. */
function isPlatformFault(failure: GrpcFailure): boolean {
  const { isStateAway, needsRollout } = failure.details;
  return isStateAway || needsRollout || crashVerdictOf(failure) === "spared";
}
