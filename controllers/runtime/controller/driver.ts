import { isDeepStrictEqual } from "node:util";

import { assertNever, type Logger } from "#api/base/index.ts";
import { REASONS } from "#api/meta/index.ts";

import type { ApplyResult } from "../apply/apply-set.ts";
import { annotateSpan } from "../base/tracing.ts";
import { ApiError, NotLeaderError, TransportError } from "../client/errors.ts";
import { addFinalizer, hasFinalizer, removeFinalizer } from "../finalizers/finalizers.ts";
import { keyText, parseKey, type Live, type ObjectKey } from "../kinds/kind.ts";
import { Ending } from "./ending.ts";
import { failureTextOf } from "./failure-text.ts";
import { followUpMs, type Work } from "./follow-up.ts";
import type { Pass, PassResult, StepsOptions } from "./steps.ts";
import { isEdited, isHeld, retryOf, sooner, Steps } from "./steps.ts";
import { isPassing } from "./pass-events.ts";
import type { ChangeSet, Outcome, Refusal, Rendered } from "./types.ts";

/** The retry delay after a refusal, which may end without an event (quota, a name conflict). */
const REFUSED_RETRY_MS = 10_000;
/** Transient errors of the API server reach the status after this many retries: 5 to 10 seconds. */
const API_FAILURES_TOLERATED = 11;

/**
 * Runs one pass for one object: calls the controller's functions in order and carries out their
 * results. It holds no domain logic. All state is in the caches, so a pass can be aborted at any
 * point and repeated.
 *
 * Safe for many keys at once, but never for the same key twice.
 */
export class Driver {
  readonly #options: StepsOptions;
  readonly #steps: Steps;
  readonly ending: Ending;
  /** The uid of each key, used to drop remembered state when the object is deleted. */
  readonly #uids = new Map<string, string>();

  constructor(options: StepsOptions) {
    this.#options = options;
    this.#steps = new Steps(options);
    this.ending = new Ending(options, this.#steps);
  }

  /** One pass. Throws what `observe` and the API server's faults throw; the caller retries. */
  async pass(key: ObjectKey, signal: AbortSignal): Promise<PassResult> {
    const reader = this.#options.reader(signal);
    const live = reader.get(this.#steps.kind, key);
    if (live === undefined || !this.#options.serves(live)) {
      this.#forget(key);
      return { kind: "gone" };
    }
    this.#remember(key, live);
    const pass = this.#begin(key, reader, live);
    try {
      return await this.#pass(pass, signal);
    } catch (cause) {
      // The watchdog reports a timeout, because an aborted pass can no longer write.
      if (signal.aborted || cause instanceof NotLeaderError) throw cause;
      if (!isPassing(cause)) {
        if (pass.hasStatus) this.#options.passEvents.failure(live, cause);
        else await this.#failed(key, cause, signal);
      }
      if (pass.owesUpkeep === true) await this.#keepUpAfterThrow(pass, signal);
      throw cause;
    }
  }

  /** Reports an error without calling the controller. Returns whether the status changed. */
  async reportFailure(key: ObjectKey, cause: unknown, signal: AbortSignal): Promise<boolean> {
    const live = this.#options.reader(signal).get(this.#steps.kind, key);
    if (live === undefined || !this.#options.serves(live)) return false;
    this.#remember(key, live);
    this.#options.passEvents.failure(live, cause);
    const mayPass =
      cause instanceof ApiError ? cause.status !== 422 : cause instanceof TransportError;
    if (mayPass && this.#options.failures(key) < API_FAILURES_TOLERATED) return false;
    const said = { reason: REASONS.ReconcileFailed, message: failureTextOf(cause) };
    const leftMs = this.ending.timeLeftMs(live);
    return this.#steps.writeFailure(
      live,
      leftMs === undefined
        ? { kind: "failed", ...said, changeSet: { changes: [], changed: false, complete: false } }
        : { kind: "finalizing", ...said, overdue: leftMs === 0 },
      signal,
    );
  }

  /** Releases the object if it has the escape annotation. May run beside an aborted pass. */
  async escape(key: ObjectKey, signal: AbortSignal): Promise<PassResult> {
    const reader = this.#options.reader(signal);
    const live = reader.get(this.#steps.kind, key);
    if (live === undefined || !this.ending.isEscaped(live)) return { kind: "done" };
    const result = await this.ending.escape(this.#begin(key, reader, live), signal);
    if (result.kind === "gone") this.#forget(key);
    return result;
  }

  async #failed(key: ObjectKey, cause: unknown, signal: AbortSignal): Promise<void> {
    try {
      await this.reportFailure(key, cause, signal);
    } catch (second) {
      // The caller logs the first error and retries the pass, which reports again.
      const fields = { object: keyText(key), cause: failureTextOf(second) };
      if (!isPassing(second)) this.#options.logger.warn("cannot report a failed pass", fields);
    }
  }

  async #keepUpAfterThrow(pass: Pass, signal: AbortSignal): Promise<void> {
    try {
      await this.#callUrgent(pass, signal);
    } catch (second) {
      // The caller logs the first error and retries the pass, which makes these calls again.
      if (signal.aborted || isPassing(second)) return;
      pass.log.warn("cannot make the urgent calls", { cause: failureTextOf(second) });
      this.#options.passEvents.failedCall(pass.live, second);
    }
  }

  /** At the start of a leadership term, forgets objects that were deleted since the last term. */
  retain(keys: ReadonlySet<string>): void {
    for (const text of [...this.#uids.keys()]) {
      if (!keys.has(text)) this.#forget(parseKey(text));
    }
  }

  async #pass(pass: Pass, signal: AbortSignal): Promise<PassResult> {
    const { key, reader, live } = pass;
    annotateSpan("oaas.correlation_id", correlationOf(live).correlationId);
    const deleting = live.metadata.deletionTimestamp !== undefined;
    // Without our finalizer there is nothing to undo: the garbage collector deletes the children.
    if (deleting && !hasFinalizer(live, this.#steps.finalizer.name)) return { kind: "done" };
    if (deleting && this.ending.isEscaped(live)) return this.escape(key, signal);
    const observed = await this.#steps.spec.observe(key, reader, this.#steps.spec.port);
    if (observed === undefined) {
      if (this.ending.isSilentlyOverdue(live)) {
        const cause = new Error("the cleanup cannot run, because observe skips the object");
        await this.reportFailure(key, cause, signal);
      } else if (!deleting && this.#options.controller.writesStatus !== false) {
        await this.#options.statusWriter.withdrawFailure(live, signal);
      }
      return { kind: "gone" };
    }
    pass.owesUpkeep = !deleting;
    this.#steps.plan(pass, observed);
    if (!deleting) return this.#reconcile(pass, signal);
    const result = await this.ending.pass(pass, signal);
    if (result.kind === "gone") this.#forget(key);
    return result;
  }

  #begin(key: ObjectKey, reader: Pass["reader"], live: Live): Pass {
    const { logger } = this.#options;
    let log: Logger | undefined;
    return {
      key,
      reader,
      live,
      observed: undefined,
      plan: undefined,
      plannedAt: this.#steps.now(),
      // Create the logger lazily: few passes log, and a child logger costs more than most passes.
      get log() {
        return (log ??= logger.child({ object: keyText(key), ...correlationOf(live) }));
      },
    };
  }

  async #reconcile(pass: Pass, signal: AbortSignal): Promise<PassResult> {
    const rendered = await this.#renderHeld(pass, signal);
    if ("refused" in rendered) return this.#refuse(pass, rendered.refused, signal);
    const calls = this.#steps.spec.calls?.(pass.plan) ?? [];
    let outcome: Outcome;
    let failure: unknown;
    let changed = false;
    let waitMs = 0;
    if ("held" in rendered) {
      outcome = { kind: "held", ...rendered.held };
    } else {
      const result = await this.#options.applier.apply(this.#steps.parent(pass), rendered, signal);
      ({ outcome, failure } = await this.#act(pass, result, signal));
      this.#steps.tell(pass, result.changeSet);
      waitMs = this.#unasked(pass, result.changeSet);
      changed = result.changeSet.changed;
    }
    if (outcome.kind === "applied") pass.owesUpkeep = false;
    this.#tellActions(pass, outcome);
    const hasCalled = outcome.kind === "applied" && calls.length > 0;
    const done = { calls, wanted: rendered };
    const afterCallsMs = hasCalled ? await this.#afterCalls(pass, done, changed) : [];
    if (!hasCalled) this.#options.limits.endFollowUps(keyText(pass.key));
    if (changed && !hasCalled) await this.#steps.observeAgain(pass);
    const { generation } = pass.live.metadata;
    await this.#letGo(pass, rendered, signal);
    // The answer to that write may hold an edit, which is not applied and has no event of its own.
    if (pass.live.metadata.generation !== generation) return { kind: "done", requeueAfterMs: 0 };
    const statusWaitMs = await this.#steps.writeStatus(pass, outcome, signal);
    pass.hasStatus = true;
    if (outcome.kind !== "applied") await this.#callUrgent(pass, signal);
    const concluded = this.#conclude(pass, outcome, failure);
    if (concluded.kind !== "done") return concluded;
    // Our own writes trigger no pass, so their consequences are handled here.
    const follows = changed && this.#follows(pass, done);
    return sooner(concluded, [
      ...(statusWaitMs > 0 ? [statusWaitMs] : []),
      ...(follows ? [waitMs] : []),
      ...afterCallsMs,
      ...(outcome.kind === "applied" ? [] : this.#urgentAfterMs(pass)),
    ]);
  }

  async #refuse(pass: Pass, refusal: Refusal, signal: AbortSignal): Promise<PassResult> {
    const outcome: Outcome = { kind: "refused", refusal };
    this.#tellActions(pass, outcome);
    const statusWaitMs = await this.#steps.writeStatus(pass, outcome, signal);
    pass.hasStatus = true;
    const hasCalled = await this.#callUrgent(pass, signal);
    if (statusWaitMs > 0) return { kind: "refused", retryAfterMs: statusWaitMs };
    // No event follows a call that had no effect.
    if (refusal.isPolled === true || hasCalled)
      return { kind: "done", requeueAfterMs: REFUSED_RETRY_MS };
    return sooner({ kind: "refused" }, this.#urgentAfterMs(pass));
  }

  /** The delay until more urgent calls are due, if any are. */
  #urgentAfterMs(pass: Pass): readonly number[] {
    const afterMs = this.#steps.spec.urgentAfterMs?.(pass.observed, pass.plannedAt);
    return afterMs === undefined ? [] : [afterMs];
  }

  #tellActions(pass: Pass, outcome: Outcome): void {
    const events = this.#steps.spec.events?.(pass.observed, pass.plan, outcome);
    if (events !== undefined) this.#options.passEvents.draft(pass.live, events);
  }

  /** Observes the effect of the pass's calls. Returns the delay of the next pass, if one is due. */
  async #afterCalls(pass: Pass, done: Work, changed: boolean): Promise<readonly number[]> {
    const { key } = pass;
    const { limits } = this.#options;
    if (!(await this.#steps.observeEffect(pass))) {
      // The status must come to show changed children, however often `observe` fails.
      if (changed) limits.endFollowUps(keyText(key));
      return followUpMs(limits, key, done, undefined);
    }
    // After a write to a child, the budget for such writes sets the pace.
    if (changed) return [];
    const calls = this.#steps.spec.calls?.(pass.plan) ?? [];
    return followUpMs(limits, key, done, { calls, wanted: this.#steps.render(pass) });
  }

  /** Runs after the status write, so that a failing call hides no refusal. True after a call. */
  async #callUrgent(pass: Pass, signal: AbortSignal): Promise<boolean> {
    pass.owesUpkeep = false;
    const calls = this.#steps.spec.urgentCalls?.(pass.observed, this.#steps.now()) ?? [];
    await this.#steps.call(calls, signal);
    return calls.length > 0;
  }

  /** True if, after this pass's writes, another pass would render or call something different. */
  #follows(pass: Pass, done: Work): boolean {
    const calls = this.#steps.spec.calls?.(pass.plan) ?? [];
    if (calls.length > 0 && !isDeepStrictEqual(calls, done.calls)) return true;
    return !isDeepStrictEqual(this.#steps.render(pass), done.wanted);
  }

  /** Counts child writes that no edit caused against the limits. Returns how long to wait. */
  #unasked(pass: Pass, changeSet: ChangeSet): number {
    if (this.#options.controller.writesStatus !== false && isEdited(pass.live)) return 0;
    const waitMs = this.#options.limits.changedChildren(keyText(pass.key), changeSet);
    if (waitMs > 0) this.#options.contested(pass.key);
    return waitMs;
  }

  /** Makes the calls outside Kubernetes once every child is in place, and returns the outcome. */
  async #act(
    pass: Pass,
    result: ApplyResult,
    signal: AbortSignal,
  ): Promise<{ readonly outcome: Outcome; readonly failure?: unknown }> {
    switch (result.kind) {
      case "refused": {
        const { explain } = this.#steps.spec;
        const told = explain?.call(this.#steps.spec, pass.observed, pass.plan, result.refusal);
        return { outcome: { kind: "refused", refusal: told ?? result.refusal } };
      }
      case "failed": {
        const { reason, message, changeSet, cause } = result;
        return { outcome: { kind: "failed", reason, message, changeSet }, failure: cause };
      }
      case "done":
        break;
      default:
        return assertNever(result);
    }
    const calls = this.#steps.spec.calls?.(pass.plan) ?? [];
    if (calls.length > 0 && !this.#options.limits.mayCallAgain(keyText(pass.key))) {
      this.#options.contested(pass.key);
    }
    try {
      await this.#steps.call(calls, signal);
    } catch (cause) {
      if (signal.aborted) throw cause;
      return {
        outcome: {
          kind: "failed",
          ...this.#steps.callFailed(pass, cause),
          changeSet: result.changeSet,
        },
        failure: cause,
      };
    }
    return { outcome: { kind: "applied", changeSet: result.changeSet } };
  }

  /** Renders the children. If the object needs the finalizer, adds it and renders again. */
  async #renderHeld(pass: Pass, signal: AbortSignal): Promise<Rendered> {
    const rendered = this.#steps.render(pass);
    if (hasFinalizer(pass.live, this.#steps.finalizer.name) || !this.#isHeld(pass, rendered)) {
      return rendered;
    }
    const { client, controller } = this.#options;
    const answer = await addFinalizer(client, this.#steps.kind, pass.live, {
      name: this.#steps.finalizer.name,
      fieldManager: controller.fieldManager,
      signal,
    });
    await this.#steps.rewritten(pass, answer);
    return this.#steps.render(pass);
  }

  /** Removes the finalizer from an object that no longer needs any cleanup. */
  async #letGo(pass: Pass, rendered: Rendered, signal: AbortSignal): Promise<void> {
    const { name } = this.#steps.finalizer;
    if (!hasFinalizer(pass.live, name) || this.#isHeld(pass, rendered)) return;
    const { applier, client, controller } = this.#options;
    if (applier.problem !== undefined || applier.outOfReach(this.#steps.parent(pass)).length > 0)
      return;
    const { fieldManager } = controller;
    const options = { name, fieldManager, signal };
    const answer = await removeFinalizer(client, this.#steps.kind, pass.live, options);
    if (answer !== undefined) await this.#steps.rewritten(pass, answer);
  }

  #isHeld(pass: Pass, rendered: Rendered): boolean {
    const { observed } = pass;
    return isHeld(this.#steps.spec, this.#steps.parent(pass), { observed, rendered });
  }

  #conclude(pass: Pass, outcome: Outcome, failure: unknown): PassResult {
    if (failure !== undefined) {
      pass.log.warn("pass failed", { cause: failureTextOf(failure) });
      return { kind: "failed", ...retryOf(failure) };
    }
    if (outcome.kind === "refused") return { kind: "refused", retryAfterMs: REFUSED_RETRY_MS };
    // The pass is waiting for a child. An event should wake it, but requeue in case none comes.
    if (outcome.kind === "failed") return { kind: "done", requeueAfterMs: REFUSED_RETRY_MS };
    const wishMs = this.#steps.spec.requeueAfterMs?.(pass.observed, pass.plan, this.#steps.now());
    return { kind: "done", ...(wishMs === undefined ? {} : { requeueAfterMs: wishMs }) };
  }

  #remember(key: ObjectKey, live: Live): void {
    const text = keyText(key);
    const known = this.#uids.get(text);
    if (known === live.metadata.uid) return;
    if (known !== undefined) this.#forget(key);
    this.#uids.set(text, live.metadata.uid);
  }

  #forget(key: ObjectKey): void {
    const text = keyText(key);
    const uid = this.#uids.get(text);
    if (uid === undefined) return;
    this.#uids.delete(text);
    this.#options.limits.forget(text);
    this.#options.applier.forget(uid);
    this.#options.statusWriter.forget(uid);
    this.#options.passEvents.forget(uid);
  }
}

function correlationOf(live: Live): { readonly correlationId?: string } {
  for (const [name, value] of Object.entries(live.metadata.annotations ?? {})) {
    if (name.endsWith("/correlation-id")) return { correlationId: value };
  }
  return {};
}
