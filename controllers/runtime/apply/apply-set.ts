import { errorMessage, type Logger } from "#api/base/index.ts";
import { REASONS } from "#api/meta/index.ts";

import type { ApplyOptions } from "../client/client.ts";
import { ApiError, NotLeaderError, schemaRemedy, TransportError } from "../client/errors.ts";
import type { OwnWrites } from "../controller/own-writes.ts";
import type { Change, ChangeSet, Child, Refusal } from "../controller/types.ts";
import { describeObject, keyOf, type KubeObject, type Live } from "../kinds/kind.ts";
import type { Metrics } from "../base/metrics.ts";
import { claimOf } from "./claim.ts";
import { ownershipPatch } from "./create-only.ts";
import type { DecideContext, Held, Planned } from "./decide.ts";
import { CHANGED, decideChildren, inventoryOf, lookup, placeOf } from "./decide.ts";
import { differences } from "./match.ts";
import { migrateManagedFields } from "./migrate.ts";
import { isWithinReach, stampNames, type Parent, type StampNames } from "./stamp.ts";
import type { Target } from "./target.ts";
import { Unanswered } from "./unanswered.ts";

/** Settings of an {@link Applier}; one per controller. */
export interface ApplierOptions extends DecideContext {
  readonly controller: string;
  readonly ownWrites: OwnWrites;
  readonly metrics: Metrics;
  readonly logger: Logger;
}

/** The result of an apply. `failed` can be retried; `refused` needs an edit of the parent first. */
export type ApplyResult =
  | { readonly kind: "done"; readonly changeSet: ChangeSet }
  | { readonly kind: "refused"; readonly refusal: Refusal; readonly changeSet: ChangeSet }
  | {
      readonly kind: "failed";
      readonly reason: string;
      readonly message: string;
      readonly changeSet: ChangeSet;
      /** The error. Absent if no error occurred and a watch event will requeue the parent. */
      readonly cause?: unknown;
    };

const PATHS_MAX = 16;

/** A planned child whose target cluster is known. */
type Writable = Planned & { readonly target: Target };

/** The changes made so far in one apply or prune. */
interface Progress {
  readonly changes: Change[];
  changed: boolean;
}

/**
 * Selects the children to prune: those for which `doomed` is true and that are not in `planned`.
 */
interface PruneSet {
  readonly parent: Parent;
  readonly planned: readonly Planned[];
  readonly names: StampNames;
  readonly doomed: (held: Held) => boolean;
}

/**
 * Makes the API server hold exactly the rendered children of one parent. The steps are match,
 * dry-run, apply and prune, in this order. A write that would change nothing is skipped.
 *
 * Each of these safety rules has a test:
 * - An object of the same name with another owner is never touched, even if no cache shows it.
 * - A child that another client deleted and recreated is not overwritten (uid precondition).
 * - A child of our own kinds is not created for a deleted parent, where it could take over data.
 * - Nothing is pruned unless every child is in place.
 * - Only objects with the parent's owner annotation are pruned, with their uid as precondition.
 */
export class Applier {
  readonly #options: ApplierOptions;
  readonly #context: DecideContext;
  readonly #unanswered = new Unanswered();

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#context = options;
  }

  /**
   * Applies `rendered` as all children of `parent`. Throws NotLeaderError and TransportErrors that
   * come from `signal`; every other failure is in the result.
   */
  async apply(
    parent: Parent,
    rendered: readonly Child[],
    signal: AbortSignal,
  ): Promise<ApplyResult> {
    const names = stampNames(parent.labelPrefix);
    const planned = decideChildren(this.#context, parent, rendered, names);
    const progress: Progress = { changes: [], changed: false };
    const conflict = planned.find((one) => one.step.kind === "conflict");
    if (conflict?.step.kind === "conflict") {
      return this.#conflict(conflict.child.object, conflict.step.owner, progress);
    }
    const refused = await this.#dryRun(parent, planned, progress, signal);
    if (refused !== undefined) return refused;
    const failure = await this.#write(parent, planned, names, progress, signal);
    if (failure !== undefined) return failure;
    const unreachable = planned.find((one) => one.step.kind === "unreachable");
    if (unreachable?.step.kind === "unreachable") {
      const message = `${describeObject(unreachable.child.object)}: ${unreachable.step.why}`;
      const changeSet = finish(progress, false);
      return { kind: "failed", reason: REASONS.Unreachable, message, changeSet };
    }
    const waiting = planned.find((one) => one.step.kind === "wait");
    if (waiting?.step.kind === "wait") {
      const message = `${describeObject(waiting.child.object)} ${waiting.step.why}`;
      return {
        kind: "failed",
        reason: REASONS.WaitingForChildren,
        message,
        changeSet: finish(progress, false),
      };
    }
    const set: PruneSet = { parent, planned, names, doomed: () => true };
    const result = await this.#prune(set, progress, signal);
    if (result.kind === "done") this.#retain(parent, planned);
    return result;
  }

  /**
   * Drops the remembered state of children that were kept, handed over or taken by another owner.
   */
  #retain(parent: Parent, planned: readonly Planned[]): void {
    for (const { name, memory } of this.#options.targets.all()) {
      const here = planned.filter(({ child }) => child.cluster === name);
      memory.retain(
        parent.object.metadata.uid,
        here.map(({ child }) => child.object),
      );
    }
  }

  /**
   * Deletes the prunable children: all of them, or only those the garbage collector cannot reach.
   */
  async prune(
    parent: Parent,
    which: "out-of-reach" | "all",
    signal: AbortSignal,
  ): Promise<ApplyResult> {
    const names = stampNames(parent.labelPrefix);
    const progress: Progress = { changes: [], changed: false };
    const doomed = (one: Held): boolean => which === "all" || isDoomed(one, parent);
    return this.#prune({ parent, planned: [], names, doomed }, progress, signal);
  }

  /** The existing children of `parent`, identified by owner label and owner annotation. */
  inventory(parent: Parent): readonly Held[] {
    return inventoryOf(this.#context, parent, stampNames(parent.labelPrefix));
  }

  /**
   * Existing children that must be deleted with the parent but that the garbage collector cannot
   * reach.
   */
  outOfReach(parent: Parent): readonly Live[] {
    return this.inventory(parent)
      .filter((one) => isDoomed(one, parent))
      .map((one) => one.live);
  }

  /** The reason why the inventory may be incomplete, or undefined if every cluster can be read. */
  get problem(): string | undefined {
    for (const { name, problem } of this.#options.targets.all()) {
      const text = problem();
      if (text !== undefined) return name === "" ? text : `cluster ${name} ${text}`;
    }
    return undefined;
  }

  /** Describes a child that exists but is not in any cache yet; see {@link Unanswered}. */
  unseen(parent: Parent, signal: AbortSignal): Promise<string | undefined> {
    return this.#unanswered.unseen(parent.object.metadata.uid, signal);
  }

  /** Drops all remembered state about the children of a deleted parent. */
  forget(parentUid: string): void {
    this.#unanswered.forget(parentUid);
    for (const { memory } of this.#options.targets.all()) memory.forget(parentUid);
  }

  async #dryRun(
    parent: Parent,
    planned: readonly Planned[],
    progress: Progress,
    signal: AbortSignal,
  ): Promise<ApplyResult | undefined> {
    for (const one of planned) {
      if (one.declared.dryRun !== true) continue;
      if (!isWritable(one)) continue;
      if (one.child.createOnly && one.step.kind === "update") continue;
      try {
        if (one.step.kind === "create" && (await this.#isDeletedUnseen(parent, signal))) {
          return outdated(parent.object, progress);
        }
        await one.target.client.apply(one.declared.kind, one.child.object, {
          ...this.#applyOptions(one, signal),
          dryRun: true,
        });
      } catch (cause) {
        // If a create conflicts with an existing object, the real apply resolves the conflict.
        if (cause instanceof ApiError && cause.status === 409) continue;
        // Another cluster that does not answer must not hold up the children in this one.
        if (one.target.name !== "" && cause instanceof TransportError && !cause.aborted) continue;
        return this.#failure(one, one.child.object, cause, progress, signal);
      }
    }
    return undefined;
  }

  /** True if the parent has been deleted, although its cache does not show that yet. */
  async #isDeletedUnseen({ kind, object }: Parent, signal: AbortSignal): Promise<boolean> {
    const own = this.#options.targets.get("");
    if (own === undefined || object.metadata.deletionTimestamp !== undefined) return false;
    // A controller may always list its own kind, but not always get it.
    const { namespace, name } = keyOf(object);
    const only = { namespace, fieldSelector: `metadata.name=${name}`, metadataOnly: true, signal };
    const [live] = await own.client.list(kind, only);
    return live?.metadata.uid !== object.metadata.uid || "deletionTimestamp" in live.metadata;
  }

  async #write(
    parent: Parent,
    planned: readonly Planned[],
    names: StampNames,
    progress: Progress,
    signal: AbortSignal,
  ): Promise<ApplyResult | undefined> {
    let first: ApplyResult | undefined;
    let mayCreate = true;
    for (const one of planned) {
      if (one.step.kind === "unchanged") {
        this.#options.metrics.applySkipped.inc({ controller: this.#options.controller });
        progress.changes.push(changeOf(one.child.object, "Unchanged", one.child.cluster));
        continue;
      }
      if (!isWritable(one) || (one.step.kind === "create" && !mayCreate)) {
        if (one.child.prerequisite === true) mayCreate = false;
        continue;
      }
      const result = await this.#writeOne(parent, one, names, progress, signal);
      if (result?.kind === "refused" && result.refusal.reason === REASONS.NameConflict) {
        return result;
      }
      first ??= result;
      if (one.child.prerequisite === true && result !== undefined) mayCreate = false;
    }
    return first;
  }

  /** Writes one child. Returns the failure, or undefined if the child is in place. */
  async #writeOne(
    parent: Parent,
    one: Writable,
    names: StampNames,
    progress: Progress,
    signal: AbortSignal,
  ): Promise<ApplyResult | undefined> {
    const { client } = one.target;
    const { object } = one.child;
    try {
      if (one.step.kind === "update" && one.step.migrate) {
        const { fieldManager: to, formerManagers: from } = this.#options;
        const { kind } = one.declared;
        const migration = { from, to, subresource: "", signal };
        await migrateManagedFields(client, kind, one.step.live, migration);
      }
      const answer = await this.#send(parent, one, this.#applyOptions(one, signal));
      this.#applied(parent, one, answer, progress);
      return undefined;
    } catch (cause) {
      this.#unanswered.failed(parent.object.metadata.uid, one, cause);
      const isConflict = cause instanceof ApiError && cause.status === 409;
      if (isConflict && one.child.basedOn !== undefined) return outdated(object, progress);
      const exists = isConflict && one.step.kind === "create";
      if (!exists) return this.#failure(one, object, cause, progress, signal);
    }
    // The object exists although no cache shows it. Either it has another owner, or it is our child
    // and its label was removed or the watch is late. Read only its metadata, because it may be
    // another owner's Secret.
    try {
      const live = await client.get(one.declared.kind, one.key, { signal, metadataOnly: true });
      if (live === undefined) {
        return {
          kind: "failed",
          reason: REASONS.ApplyFailed,
          message: `${describeObject(object)} vanished while it was applied`,
          changeSet: finish(progress, false),
          cause: new TransportError("object vanished"),
        };
      }
      const claim = claimOf(live, parent, names, one.child.adopt);
      if (claim.kind === "foreign") return this.#conflict(object, claim.owner, progress);
      if (claim.kind === "predecessor" || live.metadata.deletionTimestamp !== undefined) {
        return {
          kind: "failed",
          reason: REASONS.WaitingForChildren,
          message: `${describeObject(object)} is being deleted`,
          changeSet: finish(progress, false),
          cause: new TransportError("object is going"),
        };
      }
      const found: Writable = { ...one, step: { kind: "update", live, paths: [], migrate: false } };
      const answer = await this.#send(parent, found, {
        fieldManager: this.#options.fieldManager,
        expect: { uid: live.metadata.uid },
        signal,
      });
      this.#applied(parent, found, answer, progress);
      this.#doubtCacheIfMissing(parent, one, answer);
      return undefined;
    } catch (cause) {
      return this.#failure(one, object, cause, progress, signal);
    }
  }

  /** Applies a child, or patches only the ownership of an existing `createOnly` child. */
  #send(parent: Parent, one: Writable, options: ApplyOptions): Promise<Live> {
    const { child, declared, step, key } = one;
    const { client } = one.target;
    return child.createOnly && step.kind === "update"
      ? client.jsonPatch(declared.kind, key, ownershipPatch(child, step.live, parent), options)
      : client.apply(declared.kind, child.object, options);
  }

  /**
   * Marks the cache as suspect if a child exists on the server but not in the cache. After a
   * restore from a backup, the cache may still consider the child deleted.
   */
  #doubtCacheIfMissing(parent: Parent, { target, declared, key }: Writable, answer: Live): void {
    if (lookup(target, declared, key) !== undefined) return;
    target.caches.doubt(declared.kind, key.namespace);
    this.#options.ownWrites.wrote(target.caches, declared.kind, answer, keyOf(parent.object));
  }

  #applied(parent: Parent, one: Writable, answer: Live, progress: Progress): void {
    const { metrics, controller, ownWrites, logger } = this.#options;
    const { uid } = parent.object.metadata;
    const { object, cluster } = one.child;
    const { caches, memory } = one.target;
    ownWrites.wrote(caches, one.declared.kind, answer, keyOf(parent.object));
    const drifted =
      one.step.kind === "update" && memory.wasApplied(uid, one.step.live, one.content);
    const action = one.step.kind === "create" ? "Created" : drifted ? "Reverted" : "Configured";
    if (drifted) metrics.driftReverted.inc({ controller, kind: object.kind });
    const again = action === "Created" && memory.wasThere(uid, answer);
    const remaining = one.declared.metadataOnly === true ? [] : differences(object, answer);
    memory.applied(uid, answer, one.content, remaining);
    const paths = one.step.kind === "update" ? one.step.paths.slice(0, PATHS_MAX) : [];
    progress.changed = true;
    progress.changes.push({
      ...changeOf(object, action, cluster),
      ...(again ? { again } : {}),
      ...(paths.length > 0 ? { paths } : {}),
    });
    const where = cluster === "" ? {} : { cluster };
    logger.info("child applied", { object: describeObject(object), action, paths, ...where });
  }

  async #prune(set: PruneSet, progress: Progress, signal: AbortSignal): Promise<ApplyResult> {
    const { ownWrites, metrics, controller, logger } = this.#options;
    const { parent, planned, names, doomed } = set;
    const by = keyOf(parent.object);
    const wanted = new Set(planned.map((one) => placeOf(one.child.cluster, one.declared, one.key)));
    let failure: ApplyResult | undefined;
    for (const held of inventoryOf(this.#context, parent, names)) {
      const { declared, target, live } = held;
      const { client, caches, memory } = target;
      const key = keyOf(live);
      if (wanted.has(placeOf(target.name, declared, key)) || !doomed(held)) continue;
      if (live.metadata.annotations?.[names.prune] === "Keep") {
        progress.changes.push(changeOf(live, "Kept", target.name));
        continue;
      }
      if (live.metadata.deletionTimestamp !== undefined) continue;
      try {
        const { uid } = live.metadata;
        const result = await client.delete(declared.kind, key, { uid, signal });
        if (result.outcome === "terminating") {
          ownWrites.wrote(caches, declared.kind, result.object, by);
        } else {
          ownWrites.deleted(caches, declared.kind, { key, uid }, by);
        }
      } catch (cause) {
        failure ??= this.#failure({ target }, live, cause, progress, signal);
        // A finalizer may rely on the order in which the kinds of its children are declared.
        if (target.name === "" && parent.object.metadata.deletionTimestamp !== undefined) break;
        continue;
      }
      memory.pruned(parent.object.metadata.uid, live);
      metrics.pruned.inc({ controller, kind: live.kind });
      progress.changed = true;
      progress.changes.push(changeOf(live, "Deleted", target.name));
      logger.info("child pruned", { object: describeObject(live) });
    }
    if (failure !== undefined) return { ...failure, changeSet: finish(progress, false) };
    return { kind: "done", changeSet: finish(progress, true) };
  }

  #applyOptions(one: Planned, signal: AbortSignal): ApplyOptions {
    const { fieldManager } = this.#options;
    if (one.step.kind !== "update") return { fieldManager, expect: "Create", signal };
    const { uid } = one.step.live.metadata;
    const { basedOn } = one.child;
    const expect = { uid, ...(basedOn === undefined ? {} : { resourceVersion: basedOn }) };
    return { fieldManager, expect, signal };
  }

  #conflict(object: KubeObject, owner: string, progress: Progress): ApplyResult {
    const message = `${describeObject(object)} exists and belongs to ${owner}`;
    return {
      kind: "refused",
      refusal: { reason: REASONS.NameConflict, message },
      changeSet: finish(progress, false),
    };
  }

  /** Classifies a failed write as `refused` (needs an edit) or `failed` (can be retried). */
  #failure(
    at: { readonly target: Target },
    object: KubeObject,
    cause: unknown,
    progress: Progress,
    signal: AbortSignal,
  ): ApplyResult {
    if (cause instanceof NotLeaderError || signal.aborted) throw cause;
    const message = `${describeObject(object)}: ${failureText(cause, object)}`;
    const changeSet = finish(progress, false);
    if (at.target.name !== "" && cause instanceof TransportError) {
      return { kind: "failed", reason: REASONS.Unreachable, message, changeSet, cause };
    }
    if (cause instanceof ApiError && cause.isRefusal && !isTransient(cause)) {
      const reason = refusalReason(cause);
      const problems = cause.causes
        // The API server writes "<nil>" for a cause that concerns the whole object.
        .filter(({ field }) => field !== "" && field !== "<nil>")
        .map((one) => ({ reason, path: one.field, message: one.message }));
      const child = { kind: object.kind, name: keyOf(object).name, problems };
      const refusal = { reason, message, child };
      return { kind: "refused", refusal, changeSet };
    }
    return { kind: "failed", reason: REASONS.ApplyFailed, message, changeSet, cause };
  }
}

/** The result for a child that changed after it was read. Its watch event requeues the parent. */
function outdated(object: KubeObject, progress: Progress): ApplyResult {
  const message = `${describeObject(object)} ${CHANGED}`;
  const changeSet = finish(progress, false);
  return { kind: "failed", reason: REASONS.WaitingForChildren, message, changeSet };
}

function isWritable(one: Planned): one is Writable {
  return one.target !== undefined && (one.step.kind === "create" || one.step.kind === "update");
}

/** True if the child must be deleted with its parent and the garbage collector cannot do so. */
function isDoomed({ target, live }: Held, parent: Parent): boolean {
  const prune = live.metadata.annotations?.[stampNames(parent.labelPrefix).prune];
  const { namespace = "" } = live.metadata;
  return prune === undefined && !isWithinReach(parent, { cluster: target.name, namespace });
}

/** True for the 403 and 422 errors that are transient. */
function isTransient(error: ApiError): boolean {
  return error.causes.some(
    (cause) =>
      cause.reason === "NamespaceTerminating" ||
      // The object was recreated after it was read. The next reconcile sees the new uid.
      cause.field === "metadata.uid",
  );
}

function failureText(cause: unknown, { apiVersion }: KubeObject): string {
  if (!(cause instanceof ApiError) || cause.unknownFields.length === 0) return errorMessage(cause);
  const group = apiVersion.includes("/") ? apiVersion.slice(0, apiVersion.indexOf("/")) : "";
  return `the API server does not know ${cause.unknownFields.join(", ")}: ${schemaRemedy(group)}`;
}

function refusalReason(error: ApiError): string {
  if (error.status !== 403) return REASONS.ChildRefused;
  const text = error.message;
  if (text.includes("exceeded quota")) return REASONS.QuotaExceeded;
  return text.includes("violates PodSecurity") ? REASONS.PodSecurityViolation : REASONS.Forbidden;
}

function changeOf(object: KubeObject, action: Change["action"], cluster: string): Change {
  const { namespace, name } = keyOf(object);
  const { apiVersion, kind } = object;
  return { apiVersion, kind, namespace, name, action, ...(cluster === "" ? {} : { cluster }) };
}

function finish(progress: Progress, complete: boolean): ChangeSet {
  return { changes: progress.changes, changed: progress.changed, complete };
}
