// Dry-runs whole controllers, to predict how a cluster would change if the given objects were
// applied. The controllers' own functions decide, on caches that are read once and then updated in
// memory. Rendered children are put into the caches, and every controller that they would wake runs
// in turn. Nothing is written anywhere.
//
// The dry-run cannot predict the API server's schema validation, CEL and admission, the behaviour
// of pods, or the responses of programs outside Kubernetes. Such a step ends in a wait that names
// its reason.

import { errorMessage, type Logger } from "#api/base/index.ts";
import { apiVersionOf, REASONS, type Condition } from "#api/meta/index.ts";

import { claimOf } from "../apply/claim.ts";
import { ownershipChanges } from "../apply/create-only.ts";
import type { DecideContext, Planned } from "../apply/decide.ts";
import { decideChildren, inventoryOf, placeOf as childPlace } from "../apply/decide.ts";
import { stampNames, type Parent } from "../apply/stamp.ts";
import { CacheReader } from "../cache/reader.ts";
import { computeConditions } from "../conditions/conditions.ts";
import { finalizerOf, isHeld, renderChildren } from "../controller/steps.ts";
import {
  labelPrefixOf,
  type AnyController,
  type Change,
  type Child,
  type Outcome,
  type Refusal,
} from "../controller/types.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { Kind, KubeObject, Live, ObjectKey } from "../kinds/kind.ts";
import { describeObject, isOfKind, keyOf, keyText, kindId, parseKey } from "../kinds/kind.ts";
import { changedFields, predictApply, predictSpecReplacement } from "./predict-write.ts";
import { remembered, type LiveState } from "./live-state.ts";
import type {
  PlannedCalls,
  PlannedChange,
  PlannedObject,
  PlannedRefusal,
  PlannedWait,
  PlanResult,
} from "./types.ts";
import { declaredBy, placeOf, PlanWorld } from "./world.ts";

/** The controllers, objects and cluster state of a dry-run. */
export interface PlanOptions {
  /** The controllers, with stub ports. Their `act` is never called. */
  readonly controllers: readonly AnyController[];
  /** The objects as a user would apply them, with their namespaces filled in. */
  readonly objects: readonly KubeObject[];
  readonly live: LiveState;
  readonly now: Date;
  readonly logger: Logger;
  readonly signal?: AbortSignal;
}

/** An object that is requeued this often is reported as not converging. */
const PASSES_MAX = 20;

/** Computes the plan. Rejects if `live` does; errors of controllers are reported in the result. */
export async function planChanges(options: PlanOptions): Promise<PlanResult> {
  const live = remembered(options.live);
  const run = new PlanRun({ ...options, live });
  const result = await run.result();
  // Run again without the user's objects, to find the changes that were due anyway.
  const without = new PlanRun({ ...options, live, objects: [] });
  const baseline = await without.result(run.woken);
  return {
    changes: marked(result.changes, baseline.changes, (one) =>
      one.action === "Unchanged" ? undefined : JSON.stringify(one),
    ),
    refusals: marked(result.refusals, baseline.refusals),
    waits: marked(result.waits, baseline.waits),
    // A call's arguments may differ in each pass, such as the uid of a planned object.
    calls: marked(result.calls, baseline.calls, ({ calls, ...about }) =>
      JSON.stringify([about, calls.map((call) => (call as { readonly kind?: unknown }).kind)]),
    ),
    notes: result.notes,
  };
}

/** Returns `all` with `due` set on each entry that also occurs in `baseline`. */
function marked<T extends object>(
  all: readonly T[],
  baseline: readonly T[],
  textOf: (one: T) => string | undefined = (one) => JSON.stringify(one),
): readonly (T & { readonly due?: true })[] {
  const due = new Set(baseline.map(textOf));
  return all.map((one) => {
    const text = textOf(one);
    return text !== undefined && due.has(text) ? { ...one, due: true } : one;
  });
}

interface Woken {
  readonly controller: AnyController;
  /** The object's key, as {@link keyText} formats it. */
  readonly key: string;
}

interface Touched {
  readonly kind: Kind;
  readonly key: ObjectKey;
  readonly by: string;
  readonly parent?: PlannedObject;
  action: "Apply" | "Delete" | "Keep";
}

class PlanRun {
  readonly #options: PlanOptions;
  readonly #world: PlanWorld;
  readonly #signal: AbortSignal;
  /**
   * The objects that the plan touches, by kind and key, in the order in which they were reached.
   */
  readonly #touched = new Map<string, Touched>();
  readonly #refusals = new Map<string, PlannedRefusal>();
  readonly #waits = new Map<string, PlannedWait>();
  readonly #calls = new Map<string, PlannedCalls>();
  readonly #notes = new Set<string>();
  readonly #queue = new Map<string, Woken>();
  readonly #woken = new Map<string, Woken>();
  readonly #passes = new Map<string, number>();

  constructor(options: PlanOptions) {
    this.#options = options;
    this.#world = new PlanWorld(options.live, options.logger);
    this.#signal = options.signal ?? new AbortController().signal;
  }

  /** The objects that had a pass, by controller and key. */
  get woken(): readonly Woken[] {
    return [...this.#woken.values()];
  }

  async result(woken: readonly Woken[] = []): Promise<PlanResult> {
    const { controllers, objects } = this.#options;
    for (const controller of controllers) await this.#world.load(controller);
    for (const { controller, key } of woken) this.#enqueue(controller, parseKey(key));
    for (const object of objects) await this.#given(object);
    for (;;) {
      const [first] = this.#queue;
      if (first === undefined) break;
      const [id, { controller, key }] = first;
      this.#queue.delete(id);
      await this.#turn(id, controller, parseKey(key));
    }
    const changes: PlannedChange[] = [];
    for (const touched of this.#touched.values()) changes.push(await this.#changeOf(touched));
    return {
      changes,
      refusals: [...this.#refusals.values()],
      waits: [...this.#waits.values()],
      calls: [...this.#calls.values()],
      notes: [...this.#notes],
    };
  }

  /** Predicts the apply of one object that the user gave. */
  async #given(object: KubeObject): Promise<void> {
    const kind = this.#kindOf(object);
    if (kind === undefined) {
      this.#notes.add(`${describeObject(object)} is of a kind that is not known here; left out`);
      return;
    }
    const before = await this.#world.before(kind, keyOf(object));
    const after = this.#isServed(kind)
      ? predictSpecReplacement(before, object, this.#options.now)
      : before === undefined
        ? object
        : predictApply(before, object);
    await this.#apply({ kind, object: after, by: "" });
  }

  async #turn(id: string, controller: AnyController, key: ObjectKey): Promise<void> {
    const passes = (this.#passes.get(id) ?? 0) + 1;
    this.#passes.set(id, passes);
    this.#woken.set(id, { controller, key: keyText(key) });
    if (passes > PASSES_MAX) {
      this.#notes.add(`${controller.kind.kind} ${keyText(key)} does not converge`);
      return;
    }
    const live = await this.#world.get(controller.kind, key);
    if (live === undefined) return;
    if (live.metadata.deletionTimestamp !== undefined) {
      this.#notes.add(`${describeObject(live)} is being deleted; left out`);
      return;
    }
    for (const known of [this.#refusals, this.#waits, this.#calls]) known.delete(id);
    try {
      await this.#pass(id, controller, live);
    } catch (cause) {
      const message = errorMessage(cause);
      this.#refusals.set(id, { ...nameOf(live), by: controller.name, reason: "Failed", message });
    }
  }

  /** Runs one pass, and predicts its writes instead of sending them. */
  async #pass(id: string, controller: AnyController, live: Live): Promise<void> {
    const { spec, kind } = controller;
    const reader = this.#reader(controller);
    const observed = await spec.observe(keyOf(live), reader, spec.port);
    if (observed === undefined) return;
    const plan = spec.plan(observed, this.#options.now, spec.defaults);
    const rendered = renderChildren(spec, { live, observed, plan });
    const about = { ...nameOf(live), by: controller.name };
    let outcome: Outcome;
    if ("refused" in rendered) {
      outcome = { kind: "refused", refusal: rendered.refused };
      this.#refusals.set(id, { ...about, ...summaryOf(rendered.refused) });
    } else if ("held" in rendered) {
      outcome = { kind: "held", ...rendered.held };
      this.#waits.set(id, { ...about, ...summaryOf(rendered.held) });
    } else {
      const parent: Parent = { kind, object: live, labelPrefix: labelPrefixOf(controller) };
      if (isHeld(spec, parent, { observed, rendered })) await this.#hold(controller, live);
      outcome = await this.#children(id, controller, parent, rendered);
      if (outcome.kind === "refused" && spec.explain !== undefined) {
        const refusal = summaryOf(spec.explain(observed, plan, outcome.refusal));
        this.#refusals.set(id, { ...about, ...refusal });
      }
    }
    const calls = outcome.kind === "applied" ? (spec.calls?.(plan) ?? []) : [];
    if (calls.length > 0) this.#calls.set(id, { ...about, calls });
    if (controller.writesStatus !== false)
      await this.#predictStatus(controller, keyOf(live), outcome);
  }

  async #children(
    id: string,
    controller: AnyController,
    parent: Parent,
    rendered: readonly Child[],
  ): Promise<Outcome> {
    const names = stampNames(parent.labelPrefix);
    const context = this.#context(controller);
    const planned = decideChildren(context, parent, rendered, names);
    const about = { ...nameOf(parent.object), by: controller.name };
    const changes: Change[] = [];
    const changeSet = { changes, changed: false, complete: false };
    let waits = false;
    for (const one of planned) {
      const said = await this.#child(controller, parent, one);
      if (said?.kind === "conflict") {
        const refusal = { reason: REASONS.NameConflict, message: said.message };
        this.#refusals.set(id, { ...about, ...refusal });
        return { kind: "refused", refusal };
      }
      if (said === undefined) continue;
      const { reason, message } = said;
      this.#waits.set(id, { ...about, reason, message });
      waits = true;
    }
    if (waits) {
      const message = this.#waits.get(id)?.message ?? "";
      return { kind: "failed", reason: REASONS.WaitingForChildren, message, changeSet };
    }
    await this.#prune(controller, parent, context, planned);
    return { kind: "applied", changeSet: { ...changeSet, complete: true } };
  }

  /** Predicts the write of one child. Returns the obstacle, or undefined if there is none. */
  async #child(
    controller: AnyController,
    parent: Parent,
    one: Planned,
  ): Promise<
    | { readonly kind: "conflict"; readonly message: string }
    | { readonly kind: "wait"; readonly reason: string; readonly message: string }
    | undefined
  > {
    const { object } = one.child;
    const { step } = one;
    const what = describeObject(object);
    switch (step.kind) {
      case "conflict":
        return { kind: "conflict", message: `${what} exists and belongs to ${step.owner}` };
      case "wait":
        return { kind: "wait", reason: REASONS.WaitingForChildren, message: `${what} ${step.why}` };
      case "unreachable":
        return { kind: "wait", reason: REASONS.Unreachable, message: `${what}: ${step.why}` };
      case "unchanged":
      case "create":
      case "update":
        break;
    }
    const { kind } = one.declared;
    const found = await this.#world.get(kind, one.key);
    if (step.kind === "create" && found !== undefined) {
      // The object exists but no cache shows it: it has another owner, or it lost our label.
      const names = stampNames(parent.labelPrefix);
      const claim = claimOf(found, parent, names, one.child.adopt);
      if (claim.kind === "foreign") {
        return { kind: "conflict", message: `${what} exists and belongs to ${claim.owner}` };
      }
    }
    const marks = found && one.child.createOnly ? ownershipChanges(one.child, found, parent) : {};
    const after =
      found !== undefined && (step.kind === "unchanged" || one.child.createOnly)
        ? { ...found, metadata: { ...found.metadata, ...marks } }
        : this.#isServed(kind)
          ? predictSpecReplacement(found, object, this.#options.now)
          : found === undefined
            ? object
            : predictApply(found, object);
    const by = controller.name;
    await this.#apply({ kind, object: after, by, parent: nameOf(parent.object) });
    return undefined;
  }

  async #prune(
    controller: AnyController,
    parent: Parent,
    context: DecideContext,
    planned: readonly Planned[],
  ): Promise<void> {
    const names = stampNames(parent.labelPrefix);
    const wanted = new Set(planned.map((one) => childPlace("", one.declared, one.key)));
    for (const { declared, live } of inventoryOf(context, parent, names)) {
      const key = keyOf(live);
      if (wanted.has(childPlace("", declared, key))) continue;
      const kept = live.metadata.annotations?.[names.prune] === "Keep";
      const place = placeOf(declared.kind, key);
      const action = kept ? "Keep" : "Delete";
      const by = controller.name;
      this.#touched.set(place, {
        kind: declared.kind,
        key,
        by,
        action,
        parent: nameOf(parent.object),
      });
      if (kept) continue;
      this.#world.remove(declared.kind, live);
      this.#wake(declared.kind, live);
      await this.#orphans(declared.kind, live);
    }
  }

  /** Predicts which children the garbage collector would delete along with a deleted object. */
  async #orphans(kind: Kind, gone: Live): Promise<void> {
    for (const controller of this.#options.controllers) {
      if (kindId(controller.kind) !== kindId(kind)) continue;
      const parent: Parent = { kind, object: gone, labelPrefix: labelPrefixOf(controller) };
      await this.#prune(controller, parent, this.#context(controller), []);
    }
  }

  /** Puts an object into the world and wakes the affected objects, unless nothing would change. */
  async #apply(write: {
    readonly kind: Kind;
    readonly object: KubeObject;
    readonly by: string;
    readonly parent?: PlannedObject;
  }): Promise<void> {
    const { kind, object, by, parent } = write;
    const key = keyOf(object);
    const place = placeOf(kind, key);
    if (!this.#touched.has(place)) {
      const said = { kind, key, by, action: "Apply" as const };
      this.#touched.set(place, parent === undefined ? said : { ...said, parent });
    }
    const known = await this.#world.get(kind, key);
    const owned = this.#isServed(kind);
    if (known === undefined || changedFields(known, object, owned).length > 0) {
      this.#wake(kind, await this.#world.put(kind, object));
      return;
    }
    // The object is unchanged, but its children may be outdated, so reconcile it once.
    for (const controller of this.#options.controllers) {
      if (this.#passes.has(passId(controller, key))) continue;
      if (kindId(controller.kind) === kindId(kind)) this.#enqueue(controller, key);
    }
  }

  /** Predicts the finalizer that the framework would add to the object. */
  async #hold(controller: AnyController, live: Live): Promise<void> {
    const { name } = finalizerOf(controller);
    const { finalizers = [] } = live.metadata;
    if (finalizers.includes(name)) return;
    const metadata = { ...live.metadata, finalizers: [...finalizers, name] };
    const place = placeOf(controller.kind, keyOf(live));
    if (!this.#touched.has(place)) {
      const { kind } = controller;
      this.#touched.set(place, { kind, key: keyOf(live), by: controller.name, action: "Apply" });
    }
    await this.#world.put(controller.kind, { ...live, metadata });
  }

  /** Predicts the object's status, which other controllers may read. */
  async #predictStatus(controller: AnyController, key: ObjectKey, outcome: Outcome): Promise<void> {
    const { spec, kind } = controller;
    const { now } = this.#options;
    const live = await this.#world.get(kind, key);
    const observed = await spec.observe(key, this.#reader(controller), spec.port);
    if (live === undefined || observed === undefined) return;
    const plan = spec.plan(observed, now, spec.defaults);
    const draft = spec.computeStatus(observed, plan, outcome, now);
    const before = (live as { readonly status?: { readonly conditions?: readonly Condition[] } })
      .status;
    const generation = live.metadata.generation ?? 0;
    const conditions = computeConditions({
      drafts: draft.conditions,
      outcome,
      previous: before?.conditions ?? [],
      generation,
      now,
    });
    const status = { ...draft.fields, observedGeneration: generation, conditions };
    if (JSON.stringify(status) === JSON.stringify(before)) return;
    const object = { ...live, status };
    this.#wake(kind, await this.#world.put(kind, object));
  }

  /** Queues the objects that a real change would wake. */
  #wake(kind: Kind, live: Live): void {
    const { controllers } = this.#options;
    for (const controller of controllers) {
      if (kindId(controller.kind) === kindId(kind)) this.#enqueue(controller, keyOf(live));
      const names = stampNames(labelPrefixOf(controller));
      const owner = live.metadata.annotations?.[names.owner];
      if (owner?.startsWith(`${controller.kind.kind}/`) === true) {
        this.#enqueue(controller, parseKey(owner.slice(controller.kind.kind.length + 1)));
      }
      for (const declared of declaredBy(controller)) {
        if (declared.wakes === undefined || kindId(declared.kind) !== kindId(kind)) continue;
        for (const key of declared.wakes(live, this.#reader(controller))) {
          this.#enqueue(controller, key);
        }
      }
    }
  }

  #enqueue(controller: AnyController, key: ObjectKey): void {
    const id = passId(controller, key);
    this.#queue.set(id, { controller, key: keyText(key) });
  }

  async #changeOf(touched: Touched): Promise<PlannedChange> {
    const { kind, key, by, parent } = touched;
    const before = await this.#world.before(kind, key);
    const after = await this.#world.get(kind, key);
    const base = {
      ...nameOf({ apiVersion: apiVersionOf(kind), kind: kind.kind, metadata: { ...key } }),
      by,
      ...(parent === undefined ? {} : { parent }),
    };
    if (touched.action !== "Apply") return { ...base, action: touched.action, fields: [] };
    if (before === undefined || after === undefined) {
      return { ...base, action: "Create", fields: [] };
    }
    const fields = changedFields(before, after, this.#isServed(kind));
    return { ...base, action: fields.length === 0 ? "Unchanged" : "Configure", fields };
  }

  #context(controller: AnyController): DecideContext {
    return {
      fieldManager: controller.fieldManager,
      formerManagers: controller.spec.formerManagers ?? [],
      children: controller.children,
      targets: this.#world.targets(controller),
    };
  }

  #reader(controller: AnyController): CacheReader {
    return new CacheReader(this.#world.view(controller), this.#signal, labelPrefixOf(controller));
  }

  #isServed(kind: Kind): boolean {
    return this.#options.controllers.some(
      (one) => one.writesStatus !== false && kindId(one.kind) === kindId(kind),
    );
  }

  #kindOf(object: KubeObject): Kind | undefined {
    const known = this.#options.controllers.flatMap((one) =>
      declaredBy(one).map(({ kind }) => kind),
    );
    return [...known, ...Object.values<Kind>(KINDS)].find((kind) => isOfKind(object, kind));
  }
}

function passId(controller: AnyController, key: ObjectKey): string {
  return `${controller.name} ${placeOf(controller.kind, key)}`;
}

function nameOf(object: KubeObject): PlannedObject {
  const { namespace, name } = keyOf(object);
  return { apiVersion: object.apiVersion, kind: object.kind, namespace, name };
}

function summaryOf({
  reason,
  message,
  path,
}: Refusal): Pick<Refusal, "reason" | "message" | "path"> {
  return { reason, message, ...(path === undefined ? {} : { path }) };
}
