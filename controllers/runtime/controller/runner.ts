import { isDeepStrictEqual } from "node:util";

import { assert, AssertionError, type Logger } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";

import { Applier } from "../apply/apply-set.ts";
import { stampNames } from "../apply/stamp.ts";
import type { Targets } from "../apply/target.ts";
import { openTargets, remoteView } from "../apply/targets.ts";
import type { Informer, Informers } from "../cache/informers.ts";
import { CacheReader, ownerIndex, ownerIndexValues, viewOf, type View } from "../cache/reader.ts";
import type { StoreChange } from "../cache/store.ts";
import type { Client } from "../client/client.ts";
import { ApiError, NotLeaderError } from "../client/errors.ts";
import { lintStatusWrite } from "../conditions/lint.ts";
import { StatusWriter, type StatusWrite } from "../conditions/status-writer.ts";
import type { Live, ObjectKey } from "../kinds/kind.ts";
import { describeObject, keyOf, keyText, kindId, parseKey } from "../kinds/kind.ts";
import type { Clusters } from "../lifecycle/cluster.ts";
import type { EventRecorder } from "../lifecycle/events.ts";
import type { Metrics } from "../base/metrics.ts";
import type { Slices } from "../base/slices.ts";
import type { World } from "../base/timers.ts";
import { traced } from "../base/tracing.ts";
import { WorkQueue, type Priority } from "../queue/work-queue.ts";
import { Driver } from "./driver.ts";
import { failureTextOf } from "./failure-text.ts";
import { OwnWrites, stateId } from "./own-writes.ts";
import { runPass } from "./pass-limit.ts";
import { WriteLimits } from "./write-limits.ts";
import type { PassResult } from "./steps.ts";
import { PassEventRecorder } from "./pass-events.ts";
import { labelPrefixOf, type AnyController, type Matters, type WatchedKind } from "./types.ts";
import { Watchdog } from "./watchdog.ts";

/** A controller, and the services that all controllers of a manager share. */
export interface RunnerOptions {
  readonly controller: AnyController;
  readonly client: Client;
  readonly informers: Informers;
  /** The manager's own cluster, to which `client` and `informers` belong, and the remote ones. */
  readonly clusters: Clusters;
  /** Whether this shard is responsible for the object. */
  readonly serves: (object: Live) => boolean;
  /** If true, a status that violates the API conventions ends the term with an error. */
  readonly checks: boolean;
  readonly events: EventRecorder;
  readonly world: World;
  /** Shared by all controllers of the process. */
  readonly slices: Slices;
  readonly metrics: Metrics;
  readonly logger: Logger;
}

const CONCURRENCY = 4;
const PASS_TIMEOUT_MS = 60_000;
/** The time between aborting a pass and releasing its worker. */
const PASS_GRACE_MS = 5_000;
/** With this many stuck passes, the workers of further stuck passes are no longer released. */
const STUCK_MAX = 16;

/**
 * Runs one controller: turns cache changes into keys, and keys into passes. Passes run only during
 * a term, which lasts from gaining leadership to losing it. Between terms the caches stay warm and
 * changes are ignored, because every term begins by queueing all keys.
 */
export class ControllerRunner {
  readonly name: string;
  /** The kind that the controller reconciles. */
  readonly kind: KindId;
  readonly controller: AnyController;
  readonly leaderOnly: boolean;
  readonly #options: RunnerOptions;
  readonly #log: Logger;
  readonly #primary: Informer;
  readonly #view: View;
  readonly #targets: Targets;
  readonly #driver: Driver;
  readonly #watchdog: Watchdog;
  readonly #wakeReader: CacheReader;
  readonly #ownWrites: OwnWrites;
  readonly #limits: WriteLimits;
  /** The keys of passes that are still running after their timeout, or even after their term. */
  readonly #stuck = new Set<string>();
  #queue: WorkQueue | undefined;
  /** The error that ends the term; see {@link RunnerOptions.checks}. */
  #fault: Error | undefined;

  constructor(options: RunnerOptions) {
    const { controller, informers, client, events, world, metrics } = options;
    this.#options = options;
    this.name = controller.name;
    this.kind = controller.kind;
    this.controller = { writesStatus: true, ...controller };
    this.leaderOnly = controller.spec.leaderOnly ?? true;
    this.#log = options.logger.child({ controller: controller.name });
    this.#primary = informers.want({ kind: controller.kind });
    this.#view = this.#declare();
    this.#targets = openTargets({
      controller,
      labelPrefix: labelPrefixOf(controller),
      clusters: options.clusters,
      home: this.#view,
      onChild: (change, child) => this.#childChanged(change, child.matters),
    });
    this.#wakeReader = this.#reader(new AbortController().signal);
    this.#ownWrites = new OwnWrites(controller.name);
    const { clock } = world;
    this.#limits = new WriteLimits({
      controller: controller.name,
      clock,
      metrics,
      logger: this.#log,
    });
    const shared = {
      controller: controller.name,
      fieldManager: controller.fieldManager,
      formerManagers: controller.spec.formerManagers ?? [],
      client,
      informers,
      ownWrites: this.#ownWrites,
      metrics,
    };
    this.#driver = new Driver({
      controller,
      client,
      informers,
      reader: (signal) => this.#reader(signal),
      applier: new Applier({
        ...shared,
        children: controller.children,
        targets: this.#targets,
        logger: this.#log,
      }),
      statusWriter: new StatusWriter({
        ...shared,
        kind: controller.kind,
        ...(options.checks ? { onWritten: (write) => this.#check(write) } : {}),
      }),
      ownWrites: this.#ownWrites,
      limits: this.#limits,
      passEvents: new PassEventRecorder(events),
      world,
      logger: this.#log,
      serves: options.serves,
      contested: (key) => this.#queue?.contested(keyText(key)),
      failures: (key) => this.#queue?.failures(keyText(key)) ?? 0,
    });
    this.#watchdog = new Watchdog({
      driver: this.#driver,
      timers: world.timers,
      logger: this.#log,
      objects: () => [...this.#primary.store.values()].filter(options.serves),
      wake: (key) => this.#queue?.add(keyText(key), "change"),
    });
    metrics.maxConcurrent.set({ controller: controller.name }, this.#concurrency);
    metrics.activeWorkers.set({ controller: controller.name }, 0);
  }

  /** True if no key is queued, running or scheduled. Always true between terms. */
  get isQuiet(): boolean {
    return this.#queue?.isQuiet ?? true;
  }

  /** Resolves once everything that this controller reads is in the caches. */
  async whenSynced(): Promise<void> {
    await Promise.all([...this.#view.values()].flat().map((informer) => informer.whenSynced()));
  }

  /** Queues the object for a reconcile. Has no effect between terms. */
  wake(key: ObjectKey): void {
    const object = this.#primary.store.get(key);
    if (object !== undefined && this.#options.serves(object)) {
      this.#queue?.add(keyText(key), "change");
    }
  }

  /** True if the object's last pass failed and will be retried. */
  isRetrying(key: ObjectKey): boolean {
    return (this.#queue?.failures(keyText(key)) ?? 0) > 0;
  }

  /** Updates the work queue's gauges. */
  measure(): void {
    this.#queue?.measure();
  }

  /**
   * Runs one term. Takes no more keys once `stop` aborts, and returns when the running passes have
   * ended. `abort` aborts those passes.
   */
  async term(stop: AbortSignal, abort: AbortSignal): Promise<void> {
    assert(this.#queue === undefined, "one term at a time");
    const { world, metrics } = this.#options;
    const queue = new WorkQueue({ name: this.name, world, metrics });
    for (const key of this.#stuck) queue.hold(key);
    this.#queue = queue;
    const close = (): void => queue.close();
    stop.addEventListener("abort", close, { once: true });
    if (stop.aborted) close();
    const ours = [...this.#primary.store.values()].filter(this.#options.serves);
    const keys = new Set(ours.map((object) => keyText(keyOf(object))));
    this.#driver.retain(keys);
    for (const key of keys) queue.add(key, "background");
    const ends = (this.#options.controller.spec.sources ?? []).map((source) =>
      source.start((key) => this.wake(key)),
    );
    this.#watchdog.start(abort);
    const workers = Array.from({ length: this.#concurrency }, () => this.#work(queue, abort));
    try {
      await Promise.all(workers);
    } finally {
      await this.#watchdog.stop();
      for (const end of ends) end();
      stop.removeEventListener("abort", close);
      this.#queue = undefined;
    }
    if (this.#fault !== undefined) throw this.#fault;
  }

  #check({ before, after, outcome }: StatusWrite): void {
    const found = lintStatusWrite(before, after, outcome);
    if (found.length === 0) return;
    const about = `status of ${describeObject(after)}`;
    const what = `${about} breaks the API conventions: ${found.join("; ")}`;
    this.#log.error(what, { before, after });
    this.#fault ??= new Error(what);
    this.#queue?.close();
  }

  #reader(signal: AbortSignal): CacheReader {
    const labelPrefix = labelPrefixOf(this.controller);
    const remote = (name: string) => remoteView(this.#targets, name, { labelPrefix, signal });
    return new CacheReader(this.#view, signal, labelPrefix, remote);
  }

  get #concurrency(): number {
    return this.#options.controller.spec.concurrency ?? CONCURRENCY;
  }

  /** Asks for every informer that the controller declares and listens to it. */
  #declare(): View {
    const { controller, informers } = this.#options;
    const labelPrefix = labelPrefixOf(controller);
    const used: Informer[] = [this.#primary];
    this.#primary.store.subscribe((change) => this.#primaryChanged(change));
    for (const child of controller.children) {
      const informer = informers.want({
        kind: child.kind,
        labelSelector: stampNames(labelPrefix).ownerUid,
        metadataOnly: child.metadataOnly ?? false,
        ...(child.namespaces === undefined ? {} : { namespaces: child.namespaces }),
      });
      used.push(informer);
      informer.store.subscribe((change) => this.#childChanged(change, child.matters));
    }
    for (const watched of controller.spec.watches ?? []) {
      const informer = informers.want({
        kind: watched.kind,
        ...(watched.labelSelector === undefined ? {} : { labelSelector: watched.labelSelector }),
        ...(watched.metadataOnly === undefined ? {} : { metadataOnly: watched.metadataOnly }),
        ...(watched.fieldSelector === undefined ? {} : { fieldSelector: watched.fieldSelector }),
        ...(watched.transform === undefined ? {} : { transform: watched.transform }),
        ...(watched.namespaces === undefined ? {} : { namespaces: watched.namespaces }),
      });
      used.push(informer);
      informer.store.subscribe((change) => this.#watchedChanged(watched, change));
      if (controller.children.some(({ kind }) => kindId(kind) === kindId(watched.kind))) {
        informer.store.subscribe((change) => this.#childLeftSecondCache(change));
      }
    }
    for (const informer of used) {
      informer.onInstalledChange(() => {
        for (const object of this.#primary.store.values()) this.wake(keyOf(object));
      });
      informer.store.addIndex(ownerIndex(labelPrefix), ownerIndexValues(labelPrefix));
      for (const declared of controller.spec.indexes ?? []) {
        if (kindId(declared.kind) !== kindId(informer.kind)) continue;
        // The cast is safe because the index and the informer have the same kind.
        informer.store.addIndex(declared.name, declared.values as (object: Live) => string[]);
      }
    }
    return viewOf(used);
  }

  #primaryChanged(change: StoreChange): void {
    const { writesStatus = true } = this.controller;
    const priority = !writesStatus && isUncountedEdit(change) ? "edit" : priorityOf(change);
    const { serves } = this.#options;
    const { matters } = this.#options.controller.spec;
    const { object, previous } = change;
    if (previous !== undefined && serves(previous) && !serves(object)) {
      // The object moved to another shard. Queue one last pass, which drops its state.
      this.#queue?.add(keyText(keyOf(object)), priority);
      return;
    }
    if (priority !== "edit" && specChangedWithoutNewGeneration(change)) {
      // Queue the edit even if it arrived with a pass's own write: that pass did not see it.
      this.#queue?.add(keyText(keyOf(object)), "edit");
      return;
    }
    if (priority !== "edit" && !shouldReconcile(change, matters)) return;
    if (priority === "edit" && previous !== undefined) {
      this.#limits.endFollowUps(keyText(keyOf(object)));
      if (!writesStatus) this.#limits.edited(keyText(keyOf(object)));
    }
    this.#wakeBy(change, keyOf(object), priority);
  }

  #childChanged(change: StoreChange, matters: Matters<never> | undefined): void {
    if (!shouldReconcile(change, matters)) return;
    const { kind } = this.kind;
    const names = stampNames(labelPrefixOf(this.controller));
    for (const state of [change.object, change.previous]) {
      const uid = state?.metadata.labels?.[names.ownerUid];
      if (uid !== undefined) {
        for (const parent of this.#primary.store.lookup("uid", uid)) {
          this.#wakeBy(change, keyOf(parent), "change");
        }
      }
      // Also wake by the owner's name: a recreated parent waits for its predecessor's children.
      const owner = state?.metadata.annotations?.[names.owner];
      if (owner?.startsWith(`${kind}/`) !== true) continue;
      const key = parseKey(owner.slice(kind.length + 1));
      if (this.#primary.store.get(key) !== undefined) this.#wakeBy(change, key, "change");
    }
  }

  /**
   * A kind that is both owned and watched has two caches, and a pass reads from either. While this
   * one lags, a child that was deleted or lost its label still looks intact, so its parent needs
   * another pass when the cache catches up.
   */
  #childLeftSecondCache(change: StoreChange): void {
    const label = stampNames(labelPrefixOf(this.controller)).ownerUid;
    const before = change.previous?.metadata.labels?.[label];
    if (before === undefined) return;
    if (change.gone || change.object.metadata.labels?.[label] !== before) {
      this.#childChanged(change, undefined);
    }
  }

  /** Queues an object for a change, unless the object's own pass made that change. */
  #wakeBy(change: StoreChange, key: ObjectKey, priority: Priority): void {
    const text = keyText(key);
    if (this.#queue === undefined || this.#ownWrites.made(change, text)) return;
    // A key that is not cached is that of the deleted object itself, so use its last state.
    if (!this.#options.serves(this.#primary.store.get(key) ?? change.object)) return;
    this.#queue.add(text, priority, stateId(change.object, change.gone));
  }

  #watchedChanged(watched: WatchedKind<never>, change: StoreChange): void {
    const { wakes } = watched;
    if (wakes === undefined || this.#queue === undefined) return;
    if (!shouldReconcile(change, watched.matters)) return;
    // The cast is safe because the informer delivers only objects of the watched kind.
    const call = wakes as unknown as (object: Live, reader: CacheReader) => readonly ObjectKey[];
    for (const state of new Set([change.object, change.previous])) {
      if (state === undefined) continue;
      for (const key of call(state, this.#wakeReader)) {
        if (this.#primary.store.get(key) !== undefined) this.#wakeBy(change, key, "change");
      }
    }
  }

  async #work(queue: WorkQueue, abort: AbortSignal): Promise<void> {
    const { world, slices, metrics, controller } = this.#options;
    const labels = { controller: this.name };
    for (;;) {
      // Yield before taking a key, since a more urgent one may arrive during the pause.
      const pause = slices.pause();
      if (pause !== undefined) await pause;
      const key = await queue.take();
      if (key === undefined) return;
      const timeoutMs = controller.spec.timeoutMs ?? PASS_TIMEOUT_MS;
      let ended: Promise<void> = Promise.resolve();
      const work = (signal: AbortSignal, interrupt: () => void): Promise<void> => {
        this.#watchdog.begin(key, interrupt);
        return (ended = this.#pass(queue, key, signal, abort));
      };
      const how = await runPass(work, {
        timers: world.timers,
        timeoutMs,
        graceMs: PASS_GRACE_MS,
        abort,
        onTimeout: () => {
          metrics.timeouts.inc(labels);
          this.#watchdog.timedOut(key, timeoutMs);
          this.#log.warn("pass exceeds its timeout", { object: key, timeoutMs });
        },
      });
      if (how === "ended") continue;
      this.#stuck.add(key);
      metrics.stuck.set(labels, this.#stuck.size);
      this.#log.error("pass does not end; its object is blocked", { object: key });
      if (this.#stuck.size >= STUCK_MAX && !abort.aborted) await ended;
    }
  }

  /** Runs one pass and requeues its key as the result requires. Never rejects. */
  async #pass(
    queue: WorkQueue,
    key: string,
    signal: AbortSignal,
    abort: AbortSignal,
  ): Promise<void> {
    const { metrics, world } = this.#options;
    const labels = { controller: this.name };
    metrics.activeWorkers.inc(labels);
    const startedAtMs = world.clock.monotonicMs();
    this.#ownWrites.begin(key);
    try {
      this.#settle(queue, key, await this.#traced(key, signal));
    } catch (cause) {
      this.#settleError(queue, key, cause, abort);
    } finally {
      const seconds = (world.clock.monotonicMs() - startedAtMs) / 1000;
      metrics.reconcileSeconds.observe(labels, seconds);
      metrics.activeWorkers.dec(labels);
      this.#watchdog.end(key, signal);
      this.#wakeWhenOverdue(queue, key);
      const own = this.#ownWrites.end(key);
      queue.done(key, own);
      if (this.#stuck.delete(key)) {
        metrics.stuck.set(labels, this.#stuck.size);
        this.#log.info("pass has ended after all", { object: key });
        // A later term has reserved the key for this stuck pass, so release it there too.
        if (this.#queue !== queue) this.#queue?.done(key);
      }
    }
  }

  /** Queues a deleted object for its finalizer's timeout, which a long backoff would miss. */
  #wakeWhenOverdue(queue: WorkQueue, key: string): void {
    const live = this.#primary.store.get(parseKey(key));
    const leftMs = (live && this.#driver.ending.timeLeftMs(live)) ?? 0;
    if (leftMs > 0 && Number.isFinite(leftMs)) queue.addAfter(key, leftMs, "edit");
  }

  #traced(text: string, signal: AbortSignal): Promise<PassResult> {
    const key = parseKey(text);
    const attributes = () => ({
      "k8s.controller": this.name,
      "k8s.namespace.name": key.namespace,
      "k8s.object.name": key.name,
    });
    const name = () => `reconcile ${this.name}`;
    return traced({ name, kind: "Internal", attributes }, async (span) => {
      const result = await this.#driver.pass(key, signal);
      span?.setAttribute("k8s.reconcile.result", result.kind);
      return result;
    });
  }

  #settle(queue: WorkQueue, key: string, result: PassResult): void {
    const { reconciles, terminalErrors, reconcileErrors } = this.#options.metrics;
    const controller = this.name;
    switch (result.kind) {
      case "gone":
        queue.forget(key);
        this.#options.controller.spec.sources?.forEach((one) => one.forget?.(parseKey(key)));
        reconciles.inc({ controller, result: "success" });
        break;
      case "done":
        queue.succeeded(key);
        if (result.requeueAfterMs !== undefined) {
          const delayMs = this.#limits.requeueMs(key, result.requeueAfterMs);
          queue.addAfter(key, delayMs, "background");
        }
        reconciles.inc({
          controller,
          result: result.requeueAfterMs === undefined ? "success" : "requeue_after",
        });
        break;
      case "refused":
        terminalErrors.inc({ controller });
        reconciles.inc({ controller, result: "success" });
        if (result.retryAfterMs === undefined) queue.succeeded(key);
        else queue.addFailed(key, result.retryAfterMs);
        if (result.requeueAfterMs !== undefined) {
          queue.addAfter(key, this.#limits.requeueMs(key, result.requeueAfterMs), "background");
        }
        break;
      case "failed":
        reconcileErrors.inc({ controller });
        reconciles.inc({ controller, result: "error" });
        queue.addFailed(key, result.retryAfterMs ?? 0);
        break;
    }
  }

  #settleError(queue: WorkQueue, key: string, cause: unknown, abort: AbortSignal): void {
    // Leadership is lost. The next leader starts with all keys.
    if (cause instanceof NotLeaderError || abort.aborted) return;
    const { reconciles, reconcileErrors, panics } = this.#options.metrics;
    const controller = this.name;
    // A TypeError with a cause is a network error of `fetch`.
    const bug = cause instanceof AssertionError || (cause instanceof TypeError && !cause.cause);
    const conflict = cause instanceof ApiError && cause.status === 409;
    const retry = cause instanceof ApiError ? cause.retry : undefined;
    const waitMs = queue.addFailed(key, retry?.kind === "after" ? retry.delayMs : 0);
    const fields = { object: key, cause: failureTextOf(cause), waitMs: Math.round(waitMs) };
    if (bug) {
      panics.inc({ controller });
      this.#log.error("pass met a bug", { ...fields, stack: (cause as Error).stack });
    } else if (conflict) {
      this.#log.debug("pass met a newer object", fields);
    } else {
      this.#log.warn("pass failed", fields);
    }
    reconcileErrors.inc({ controller });
    reconciles.inc({ controller, result: "error" });
  }
}

/** True if a change should trigger a pass. Creations and deletions always do. */
function shouldReconcile(change: StoreChange, matters: Matters<never> | undefined): boolean {
  if (matters === undefined || change.gone || change.previous === undefined) return true;
  // The cast is safe because the informer delivers only objects of the predicate's kind.
  return (matters as unknown as Matters)(change.object, change.previous);
}

/**
 * True if the spec changed but the generation did not. A restored server has then reused the
 * generation, and no other event will report the edit.
 */
function specChangedWithoutNewGeneration({ object, previous }: StoreChange): boolean {
  const { generation } = object.metadata;
  if (generation === undefined || previous?.metadata.generation !== generation) return false;
  return !isDeepStrictEqual(specOf(previous), specOf(object));
}

/**
 * True for an edit that no generation counts. Users configure someone else's kind through labels
 * and annotations, and kinds such as ConfigMap have no generation at all.
 */
function isUncountedEdit({ object, previous }: StoreChange): boolean {
  if (previous === undefined) return false;
  const editable = ({ metadata, status: _status, ...content }: Live<{ status?: unknown }>) => [
    metadata.labels,
    metadata.annotations,
    metadata.generation ?? content,
  ];
  return !isDeepStrictEqual(editable(object), editable(previous));
}

function specOf(object: object | undefined): unknown {
  return (object as { readonly spec?: unknown } | undefined)?.spec;
}

/** A user's edit has the highest priority, and changes from a list have the lowest. */
function priorityOf(change: StoreChange): Priority {
  if (change.cause === "Initial" || change.cause === "Relist") return "background";
  const before = change.previous?.metadata;
  const now = change.object.metadata;
  const edited =
    before === undefined ||
    before.uid !== now.uid ||
    before.generation !== now.generation ||
    before.deletionTimestamp !== now.deletionTimestamp ||
    JSON.stringify(before.annotations) !== JSON.stringify(now.annotations);
  return edited ? "edit" : "change";
}
