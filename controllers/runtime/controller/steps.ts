import type { Logger } from "#api/base/index.ts";
import {
  conditions as types,
  REASONS,
  type Condition,
  type ConditionDraft,
} from "#api/meta/index.ts";

import type { Applier } from "../apply/apply-set.ts";
import { needsFinalizer, type Parent } from "../apply/stamp.ts";
import type { Informers } from "../cache/informers.ts";
import type { CacheReader } from "../cache/reader.ts";
import type { Client } from "../client/client.ts";
import { isContentRefused } from "../client/errors.ts";
import { computeConditions, demanded } from "../conditions/conditions.ts";
import { failureConditions, type Failure } from "../conditions/failure.ts";
import type { StatusDocument, StatusWriter } from "../conditions/status-writer.ts";
import { explainForeignStatus, withoutUnknown } from "../conditions/unknown-status.ts";
import { explainField } from "../fields/explain.ts";
import { findUnsupported } from "../fields/unsupported.ts";
import { keyOf, keyText, type Kind, type Live, type ObjectKey } from "../kinds/kind.ts";
import type { World } from "../base/timers.ts";
import { failureTextOf } from "./failure-text.ts";
import type { OwnWrites } from "./own-writes.ts";
import type { WriteLimits } from "./write-limits.ts";
import type { PassEventRecorder } from "./pass-events.ts";
import {
  labelPrefixOf,
  type AnyController,
  type ChangeSet,
  type Outcome,
  type Rendered,
} from "./types.ts";

/** The dependencies of a pass. */
export interface StepsOptions {
  readonly controller: AnyController;
  readonly client: Client;
  readonly informers: Informers;
  /** Creates the reader of a pass. `signal` also aborts the pass's port calls. */
  readonly reader: (signal: AbortSignal) => CacheReader;
  readonly applier: Applier;
  readonly statusWriter: StatusWriter;
  readonly ownWrites: OwnWrites;
  readonly limits: WriteLimits;
  readonly passEvents: PassEventRecorder;
  readonly world: World;
  readonly logger: Logger;
  /** Whether this shard is responsible for the object. */
  readonly serves: (object: Live) => boolean;
  /** Called when a pass has reverted another client's change to a child. */
  readonly contested: (key: ObjectKey) => void;
  /** The number of consecutive passes of the object that have failed. */
  readonly failures: (key: ObjectKey) => number;
}

/** The result of a reconcile pass. */
export interface PassResult {
  /** `refused` waits for an edit, or for one of the delays where that is given. */
  readonly kind: "done" | "gone" | "refused" | "failed";
  readonly requeueAfterMs?: number;
  /** The minimum time that the queue waits before a retry. */
  readonly retryAfterMs?: number;
}

/** The state of a running pass. */
export interface Pass {
  readonly key: ObjectKey;
  readonly reader: CacheReader;
  readonly log: Logger;
  live: Live;
  observed: unknown;
  plan: unknown;
  /** The time that `plan` was given. */
  plannedAt: Date;
  /** Set once the pass has dealt with the status. A later throw must not overwrite it. */
  hasStatus?: true;
  /**
   * True from the observation of an object that is not being deleted until the pass has applied
   * its plan or begun its urgent calls. The driver makes those calls after a throw in between.
   */
  owesUpkeep?: boolean;
  /** The message of the error that `act` threw in this pass; set by {@link Steps.callFailed}. */
  callFailure?: string;
}

/** The finalizer that an object carries while the controller must clean up before its deletion. */
export type HeldFinalizer = Pick<
  NonNullable<AnyController["spec"]["finalizer"]>,
  "name" | "escapeAnnotation" | "timeoutMs"
>;

const UNSUPPORTED_MAX = 8;
/** The delay before the full status is retried when the CRD is too old or too strict for it. */
const FULL_STATUS_RETRY_MS = 60_000;
/** The timeout of the framework's finalizer for children beyond the garbage collector's reach. */
const CLEANUP_MS = 600_000;

/**
 * The steps that both reconciling and finalizing use: render, call, observe again, write the status
 * and record Events. The caller decides their order.
 */
export class Steps {
  readonly kind: Kind;
  readonly spec: AnyController["spec"];
  /**
   * The controller's finalizer, or the framework's for children that the collector cannot reach.
   */
  readonly finalizer: HeldFinalizer;
  readonly #options: StepsOptions;

  constructor(options: StepsOptions) {
    this.#options = options;
    this.kind = options.controller.kind;
    this.spec = options.controller.spec;
    this.finalizer = finalizerOf(options.controller);
  }

  /** Renders the children of the pass's object; see {@link renderChildren}. */
  render(pass: Pass): Rendered {
    return renderChildren(this.spec, pass);
  }

  /** Makes calls outside Kubernetes. Throws what the port throws. */
  async call(calls: readonly unknown[], signal: AbortSignal): Promise<void> {
    if (calls.length === 0) return;
    if (this.spec.act === undefined) throw new TypeError("calls are planned but there is no act");
    await this.spec.act(calls, this.spec.port, signal);
  }

  /** Records that `act` threw, and returns the reason and message for the status. */
  callFailed(pass: Pass, cause: unknown): { readonly reason: string; readonly message: string } {
    this.#options.passEvents.failedCall(pass.live, cause);
    pass.callFailure = failureTextOf(cause);
    return { reason: REASONS.Unreachable, message: pass.callFailure };
  }

  /**
   * Records a write to the object itself and observes again, as the response may hold a new edit.
   */
  async rewritten(pass: Pass, answer: Live): Promise<void> {
    const { ownWrites, informers } = this.#options;
    ownWrites.wrote(informers, this.kind, answer, pass.key);
    pass.live = answer;
    await this.observeAgain(pass);
  }

  /** Observes and plans again, so that the status reflects the pass's own writes. */
  async observeAgain(pass: Pass): Promise<void> {
    const observed = await this.spec.observe(pass.key, pass.reader, this.spec.port);
    this.plan(pass, observed);
  }

  /**
   * Like {@link observeAgain}, but returns false if `observe` throws. The status must still record
   * that the calls succeeded. The plan keeps its time, so that a call which holds the time is not
   * new, and `requeueAfterMs` still sees a deadline that has passed during the calls.
   */
  async observeEffect(pass: Pass): Promise<boolean> {
    let observed: unknown;
    try {
      observed = await this.spec.observe(pass.key, pass.reader, this.spec.port);
    } catch (cause) {
      if (pass.reader.signal.aborted) throw cause;
      pass.log.warn("cannot observe the effect of a call", { cause: failureTextOf(cause) });
      return false;
    }
    this.plan(pass, observed, pass.plannedAt);
    return true;
  }

  /** Gives the pass a new observation, if there is one, and the plan for it. */
  plan(pass: Pass, observed: unknown, now = this.now()): void {
    if (observed === undefined) return;
    pass.observed = observed;
    pass.plannedAt = now;
    pass.plan = this.spec.plan(observed, now, this.spec.defaults);
  }

  /**
   * Writes the status. Returns the delay until a deferred write is retried, or 0 if none is due.
   */
  async writeStatus(pass: Pass, outcome: Outcome, signal: AbortSignal): Promise<number> {
    const toldReason = pass.callFailure === undefined ? undefined : REASONS.Unreachable;
    if (this.#options.controller.writesStatus === false) {
      this.#warn(pass.live, outcome, toldReason);
      return 0;
    }
    const now = this.now();
    const draft = this.spec.computeStatus(pass.observed, pass.plan, outcome, now);
    const previous = conditionsOf(pass.live);
    const generation = pass.live.metadata.generation ?? 0;
    const conditions = computeConditions({
      drafts: this.#afterCalls(pass, draft.conditions),
      outcome,
      previous,
      generation,
      now,
      escapeAnnotation: this.finalizer.escapeAnnotation,
    });
    const status = { ...draft.fields, observedGeneration: generation, conditions };
    const { statusWriter, limits, passEvents } = this.#options;
    const key = keyText(pass.key);
    const edited = isEdited(pass.live);
    const mayWait = !edited && outcome.kind === "applied";
    const graceMs = mayWait ? this.spec.statusGraceMs?.(pass.observed, pass.plan) : undefined;
    const graceLeftMs = limits.graceLeftMs(key, graceMs ?? 0);
    if (graceLeftMs > 0) return graceLeftMs;
    const changesReady = readinessOf(previous) !== readinessOf(conditions);
    const options = {
      signal,
      outcome: outcome.kind,
      mayWrite: (paths: readonly string[]) =>
        edited || limits.mayWriteStatus(key, paths, changesReady),
      records: this.spec.statusRecords,
      onCut: (paths: readonly string[]) =>
        passEvents.incompleteStatus(pass.live, `${paths.join(", ")}: cut to fit the schema`),
    };
    try {
      const written = await statusWriter.write(pass.live, status, options);
      if (written === "written") passEvents.conditions(pass.live, previous, conditions, toldReason);
      passEvents.draft(pass.live, draft.events);
      return written === "deferred" ? limits.statusWaitMs(key) : 0;
    } catch (cause) {
      const { group } = this.kind;
      const known =
        withoutUnknown({ status, cause, group, previous, now }) ??
        (await this.#conditionsOnly(pass.live, { status, outcome, cause }, signal));
      const written = await statusWriter.write(pass.live, known, options);
      if (written === "written") passEvents.conditions(pass.live, previous, known.conditions);
      return FULL_STATUS_RETRY_MS;
    }
  }

  /**
   * The conditions of a refused status beside the stored fields, which may be the controller's
   * memory. Those fields describe the new generation only if the pass was halted and so changed
   * nothing. Throws `cause` unless the server refused the content.
   */
  async #conditionsOnly(
    live: Live,
    refused: {
      readonly status: StatusDocument;
      readonly outcome: Outcome;
      readonly cause: unknown;
    },
    signal: AbortSignal,
  ): Promise<StatusDocument> {
    const { status, outcome, cause } = refused;
    if (!isContentRefused(cause) || cause.unknownFields.length > 0) {
      throw explainForeignStatus(cause, this.kind);
    }
    const message = `only the conditions of the status are current: ${failureTextOf(cause)}`;
    this.#options.passEvents.incompleteStatus(live, message);
    const stored = await this.#options.statusWriter.storedFields(live, signal);
    if (outcome.kind === "refused" || outcome.kind === "held") {
      const { observedGeneration, conditions } = status;
      return { ...stored, observedGeneration, conditions };
    }
    const failing = {
      type: types.RECONCILING,
      status: "True",
      reason: REASONS.ReconcileFailed,
    } as const;
    const isTold = status.conditions.some(({ type }) => type === types.RECONCILING);
    const conditions = computeConditions({
      drafts: isTold ? status.conditions : [...status.conditions, { ...failing, message }],
      outcome,
      previous: conditionsOf(live),
      generation: status.observedGeneration,
      now: this.now(),
      escapeAnnotation: this.finalizer.escapeAnnotation,
    });
    return { ...stored, observedGeneration: stored.observedGeneration ?? 0, conditions };
  }

  /**
   * Writes the status of a pass that could not compute one. Only Ready, Reconciling and Stalled
   * change. The rest keeps its `observedGeneration`, because it describes that older generation.
   * Returns whether it wrote.
   */
  async writeFailure(
    live: Live,
    outcome: Failure["outcome"],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { controller, statusWriter, limits, passEvents } = this.#options;
    const { reason } = outcome;
    if (controller.writesStatus === false) {
      this.#warn(live, outcome, reason);
      return false;
    }
    const previous = conditionsOf(live);
    const conditions = failureConditions({
      outcome,
      previous,
      generation: live.metadata.generation ?? 0,
      now: this.now(),
      escapeAnnotation: this.finalizer.escapeAnnotation,
      keepsReady: this.spec.keepsReady === true,
    });
    if (conditions === undefined) return false;
    const status = await statusWriter.withSummary(live, conditions, signal);
    const changesReady = readinessOf(previous) !== readinessOf(conditions);
    const written = await statusWriter.write(live, status, {
      signal,
      outcome: outcome.kind,
      mayWrite: (paths) => limits.mayWriteStatus(keyText(keyOf(live)), paths, changesReady),
    });
    if (written === "written") passEvents.conditions(live, previous, conditions, reason);
    return written === "written";
  }

  /** Reports an outcome as an Event, for a controller that writes no status. */
  #warn(live: Live, outcome: Outcome, toldReason: string | undefined): void {
    const drafts = demanded({ outcome, escapeAnnotation: this.finalizer.escapeAnnotation });
    this.#options.passEvents.trouble(live, drafts, outcome, toldReason);
  }

  /** The drafts, without `Ready=True` if a call of the pass has failed. */
  #afterCalls(pass: Pass, drafts: readonly ConditionDraft[]): readonly ConditionDraft[] {
    const message = pass.callFailure;
    if (message === undefined || this.spec.keepsReady === true) return drafts;
    return drafts.map((draft) =>
      draft.type === types.READY && draft.status === "True"
        ? { type: types.READY, status: "False", reason: REASONS.Unreachable, message }
        : draft,
    );
  }

  /** Records Events about changed children, and backs off if another client keeps changing them. */
  tell(pass: Pass, changeSet: ChangeSet): void {
    const { contested, informers, limits } = this.#options;
    const remade = changeSet.changes.filter((one) => one.again === true);
    const fought = remade.length > 0 || changeSet.changes.some((one) => one.action === "Reverted");
    if (fought) contested(pass.key);
    if (remade.length > 0 && limits.remadeChildren(keyText(pass.key), remade)) {
      informers.doubt(this.kind, pass.key.namespace);
    }
    this.#options.passEvents.changes(pass.live, changeSet);
  }

  /** The object as the parent of its children. */
  parent(pass: Pass): Parent {
    return {
      kind: this.kind,
      object: pass.live,
      labelPrefix: labelPrefixOf(this.#options.controller),
    };
  }

  now(): Date {
    return new Date(this.#options.world.clock.nowMs());
  }
}

/** Renders the children, or the reason to touch none. Unsupported fields are refused first. */
export function renderChildren(
  spec: AnyController["spec"],
  given: Pick<Pass, "live" | "observed" | "plan">,
): Rendered {
  const { served, unserved, defaults } = spec;
  if (served !== undefined) {
    const document = (given.live as { readonly spec?: unknown }).spec;
    const [first, ...others] = findUnsupported(document, served);
    if (first !== undefined) {
      const why = (path: string): string => explainField(path, { served, unserved });
      const also = others.slice(0, UNSUPPORTED_MAX).map((path) => `${path}: ${why(path)}`);
      const message = [why(first), ...also].join("; ");
      const reason = REASONS.Unsupported;
      const problems = [first, ...others].map((path) => ({ reason, path, message: why(path) }));
      return { refused: { reason, message, path: first, problems } };
    }
  }
  const { paths = [], message = "" } = spec.gated ?? {};
  const reason = REASONS.Unsupported;
  const problems = paths
    .filter((path) => valueAt(given.live, path) !== undefined)
    .map((path) => ({ reason, path, message }));
  if (problems[0] !== undefined) return { refused: { ...problems[0], problems } };
  return spec.render(given.observed, given.plan, defaults);
}

function valueAt(object: unknown, path: string): unknown {
  const fieldOf = (value: unknown, name: string): unknown =>
    (value as Readonly<Record<string, unknown>> | undefined)?.[name];
  return path.split(".").reduce(fieldOf, object);
}

/** The controller's own finalizer, or the framework's for children that only we can delete. */
export function finalizerOf(controller: AnyController): HeldFinalizer {
  const labelPrefix = labelPrefixOf(controller);
  return (
    controller.spec.finalizer ?? {
      name: `${labelPrefix}/children`,
      escapeAnnotation: `${labelPrefix}/abandon`,
      timeoutMs: CLEANUP_MS,
    }
  );
}

/** True if the object needs the finalizer. */
export function isHeld(
  spec: AnyController["spec"],
  parent: Parent,
  given: { readonly observed: unknown; readonly rendered: Rendered },
): boolean {
  const { finalizer } = spec;
  if (finalizer !== undefined && (finalizer.needed?.(given.observed) ?? true)) return true;
  const { rendered } = given;
  return "length" in rendered && rendered.some((child) => needsFinalizer(child, parent));
}

/** The conditions in the status of an object. */
export function conditionsOf(live: Live): readonly Condition[] {
  const status = (live as { readonly status?: { readonly conditions?: readonly Condition[] } })
    .status;
  return status?.conditions ?? [];
}

/** True if the status does not yet reflect the object's latest generation. */
export function isEdited(live: Live): boolean {
  const status = (live as { readonly status?: { readonly observedGeneration?: number } }).status;
  return status?.observedGeneration !== (live.metadata.generation ?? 0);
}

function readinessOf(conditions: readonly Condition[]): Condition["status"] | undefined {
  return conditions.find(({ type }) => type === types.READY)?.status;
}

/** Returns the result with its requeue delay shortened to the smallest of `timesMs`. */
export function sooner(result: PassResult, timesMs: readonly number[]): PassResult {
  if (timesMs.length === 0) return result;
  const soonestMs = Math.min(...timesMs, result.requeueAfterMs ?? Infinity);
  return { ...result, requeueAfterMs: soonestMs };
}

/** The retry delay that the error itself requests, if any. */
export function retryOf(failure: unknown): { readonly retryAfterMs?: number } {
  const retry = (
    failure as { readonly retry?: { readonly kind: string; readonly delayMs?: number } }
  ).retry;
  return retry?.kind === "after" && retry.delayMs !== undefined
    ? { retryAfterMs: retry.delayMs }
    : {};
}
