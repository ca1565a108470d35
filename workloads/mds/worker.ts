// The reconcile loop of mds. It creates the objects of new volumes, deletes those of deleted
// volumes and retired replicas, fences revoked nodes, and starts repairs. Every mds instance runs
// it without leader election, so each step must be safe to repeat and to run concurrently.
import { backoffMs, errorMessage, PlatformError, type Logger } from "#api/base/index.ts";
import type { MapCopy, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { servingConditionOf } from "#api/rawstor/v1alpha1/index.ts";
import { isImmutable } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { isCopyingBack } from "#api/workload/rawstor/volume/revert-state.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { isPaused } from "#api/workload/rawstor/volume/volume-pause.ts";
import { readyLayersOn } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import { Fencing } from "./fencing.ts";
import { Lane } from "./lane.ts";
import { isMissing, uidOf, type MapStore } from "./maps.ts";
import type { Clones, Repairs, TargetObjects } from "./ports.ts";
import { RepairQueue } from "./repair-queue.ts";
import { followingChangeOf, laterIdsOf, STRIPE_POLL_MS, waitsForLaterStripes } from "./stripes.ts";
import { hasLostDisk, runningCopiesOf } from "./target-health.ts";
import { assertNotAhead } from "./witnesses.ts";

/**
 * The interval for polling the targets' epochs while another client takes over a revoked volume.
 */
const FENCE_POLL_MS = 1_000;
/** The maximum number of clones that one instance fills concurrently. */
const FILLS_MAX = 4;
const RETRY_MIN_MS = 500;
const RETRY_MAX_MS = 30_000;
/** How many steps of one kind run at a time. Repairs have their own limit. */
const STEPS_MAX = 32;

/** Work on one volume, and the lane in which it waits for its turn. */
interface Step {
  readonly lane: Lane;
  /** The priority of the work. Lower ranks start first, and the default is 0. */
  readonly rank?: number;
  /** The share of the lane's capacity that the step takes. Default 1. */
  readonly weight?: number;
  readonly run: () => Promise<void>;
}

/** A step had an outdated map, or may have met another instance. It is retried without a report. */
class OutdatedError extends PlatformError {
  override readonly name = "OutdatedError";
  override readonly code = "MAP_OUTDATED";

  constructor() {
    super("the map has changed");
  }
}

/**
 * A retired replica is kept because no current one can replace it. It is logged but not reported:
 * the volume's status already shows the cause, and a report would replace that of its client.
 */
class NoSurvivorError extends PlatformError {
  override readonly name = "NoSurvivorError";
  override readonly code = "NO_SURVIVOR";

  constructor(causes: readonly unknown[]) {
    super(
      `no current copy can replace it: ${causes.map((cause) => errorMessage(cause)).join("; ")}`,
    );
  }
}

/**
 * Reconciles volume maps. Each volume runs one step at a time. Each kind of step has a lane of
 * limited capacity, so a backlog of repairs or deletions delays neither fencing nor new volumes.
 */
export class Worker {
  readonly #maps: MapStore;
  readonly #objects: TargetObjects;
  readonly #repairs: Repairs;
  readonly #clones: Clones | undefined;
  readonly #fencing: Fencing;
  readonly #log: Logger;
  readonly #repairQueue: RepairQueue;
  readonly #lanes = {
    create: new Lane(STEPS_MAX),
    delete: new Lane(STEPS_MAX),
    fence: new Lane(STEPS_MAX),
    /** Fencing without a running replica lasts until its timeout, and must not delay others. */
    blockedFence: new Lane(STEPS_MAX),
    fill: new Lane(FILLS_MAX),
  };
  /** The volumes for which a step is running. */
  readonly #running = new Set<string>();
  /** The volumes whose map changed during a running step. They are reconciled again afterwards. */
  readonly #dirty = new Set<string>();
  /** The number of consecutive failed steps of each volume, which determines the retry backoff. */
  readonly #failureCounts = new Map<string, number>();
  /**
   * The replicas that this instance began to create, by volume. An entry is deleted when the map
   * is allocated, or when the map is gone and the objects have been deleted again.
   */
  readonly #unconfirmed = new Map<string, readonly MapCopy[]>();
  /** The pending requeue of each volume. A later request replaces an earlier one. */
  readonly #timers = new Map<string, NodeJS.Timeout>();
  #unwatch: () => void = () => undefined;
  #stopped = false;

  /** Without `clones`, this worker leaves incomplete clones to other instances. */
  constructor(
    maps: MapStore,
    objects: TargetObjects,
    repairs: Repairs,
    log: Logger,
    clones?: Clones,
  ) {
    this.#clones = clones;
    this.#maps = maps;
    this.#objects = objects;
    this.#repairs = repairs;
    this.#fencing = new Fencing(maps, objects, repairs);
    this.#repairQueue = new RepairQueue(maps, repairs);
    this.#log = log;
  }

  start(): void {
    this.#unwatch = this.#maps.watch((id) => {
      for (const one of [id, ...laterIdsOf(this.#maps.get(id))]) this.#reconcile(one);
    });
    for (const map of this.#maps.list()) this.#enqueue(nameOf(map));
    this.#startWaiting();
  }

  stop(): void {
    this.#stopped = true;
    this.#unwatch();
    for (const timer of this.#timers.values()) clearTimeout(timer);
  }

  get #allLanes(): readonly Lane[] {
    return [...Object.values(this.#lanes), this.#repairQueue.lane];
  }

  #reconcile(id: string): void {
    this.#enqueue(id);
    this.#startWaiting();
  }

  /** Puts a volume into the lane of its next step, and returns that step. */
  #enqueue(id: string): Step | undefined {
    if (this.#stopped) return undefined;
    if (this.#running.has(id)) {
      this.#dirty.add(id);
      return undefined;
    }
    const map = this.#maps.get(id);
    if (map === undefined || !needsFilling(map)) this.#clones?.forget(id);
    const step = map === undefined ? this.#stepWithoutMap(id) : this.#nextStep(map);
    for (const lane of this.#allLanes) if (lane !== step?.lane) lane.remove(id);
    if (step === undefined) this.#failureCounts.delete(id);
    else step.lane.add(id, step.rank ?? 0);
    return step;
  }

  /** Starts waiting steps while their lanes have room. Each step is chosen anew from its map. */
  #startWaiting(): void {
    for (const lane of this.#allLanes) {
      for (let id = lane.next(); id !== undefined && !this.#stopped; id = lane.next()) {
        const step = this.#enqueue(id);
        if (step === undefined || lane.next() !== id) continue;
        if (!lane.start(id, step.weight ?? 1)) break;
        this.#running.add(id);
        void this.#run(id, step);
      }
    }
  }

  #stepWithoutMap(id: string): Step | undefined {
    this.#repairQueue.forget(id);
    const copies = this.#unconfirmed.get(id);
    if (copies === undefined) return undefined;
    return { lane: this.#lanes.delete, run: () => this.#undoCreation(id, copies) };
  }

  /** Chooses the most urgent step for a volume, or undefined if there is nothing to do now. */
  #nextStep(map: RawstorMap): Step | undefined {
    const lanes = this.#lanes;
    if (isPaused(map)) return undefined;
    if (waitsForLaterStripes(this.#maps, map)) {
      this.#requeueAfter(nameOf(map), STRIPE_POLL_MS);
      return undefined;
    }
    if (isReleasing(map)) return { lane: lanes.delete, run: () => this.#deleteObjects(map) };
    if (map.spec.epoch === 0) return { lane: lanes.create, run: () => this.#createObjects(map) };
    // The map is allocated, so the instance that deletes it will find its objects.
    this.#unconfirmed.delete(nameOf(map));
    const following = followingChangeOf(this.#maps, map);
    if (following !== undefined) {
      return {
        lane: lanes.fence,
        run: async () => void (await this.#maps.change(nameOf(map), following)),
      };
    }
    const { revocation } = map.spec;
    if (revocation !== undefined && revocation.fenced !== true) {
      const isBlocked = runningCopiesOf(this.#maps, map.spec).length === 0;
      return { lane: isBlocked ? lanes.blockedFence : lanes.fence, run: () => this.#fence(map) };
    }
    const retired = map.spec.copies.find((copy) => this.#mayDeleteCopy(copy));
    const deletion = retired && { lane: lanes.delete, run: () => this.#deleteCopy(map, retired) };
    // A deletion that has failed may be waiting for a repair.
    if (deletion !== undefined && !this.#failureCounts.has(nameOf(map))) return deletion;
    // The client that fills a clone or reverts a volume also repairs it.
    const repair = needsFilling(map) ? this.#fillStep(map) : this.#repairStep(map);
    return repair ?? deletion;
  }

  /** The filling of a clone if it is due. One that is due later requeues the volume. */
  #fillStep(map: RawstorMap): Step | undefined {
    const clones = this.#clones;
    if (clones === undefined) return undefined;
    const waitMs = clones.dueInMs(map, performance.now());
    if (waitMs <= 0) return { lane: this.#lanes.fill, run: () => clones.run(map) };
    this.#requeueAfter(nameOf(map), waitMs);
    return undefined;
  }

  /**
   * The repair of a volume if it is due. A repair that is due later requeues the volume. The client
   * of a volume in use repairs it, but no client succeeds the writer of an immutable volume. If
   * that writer leaves the work undone, the volume is sealed, and then repaired like an unused one.
   */
  #repairStep(map: RawstorMap): Step | undefined {
    const id = nameOf(map);
    const queue = this.#repairQueue;
    const { spec } = map;
    const isUsed = spec.lease !== undefined && spec.lease.background !== true;
    const hasWork = isUsed
      ? isImmutable(spec) && (this.#repairs.needs(spec, id) || hasLostDisk(this.#maps, spec))
      : this.#repairs.needs(spec, id);
    if (!hasWork) {
      queue.forget(id);
      return undefined;
    }
    const nowMs = performance.now();
    const waitMs = queue.dueInMs(map, nowMs);
    if (waitMs > 0) {
      this.#requeueAfter(id, waitMs);
      return undefined;
    }
    if (isUsed) return { lane: this.#lanes.fence, run: () => this.#seal(id) };
    const demotedMs = queue.demotedForMs(map, nowMs);
    if (demotedMs > 0) this.#requeueAfter(id, demotedMs);
    return { lane: queue.lane, ...queue.placeOf(map, nowMs), run: () => queue.run(map) };
  }

  async #run(id: string, step: Step): Promise<void> {
    let delayMs: number | undefined;
    try {
      await step.run();
      this.#failureCounts.delete(id);
    } catch (cause: unknown) {
      const count = (this.#failureCounts.get(id) ?? 0) + 1;
      this.#failureCounts.set(id, count);
      delayMs = backoffMs({ baseMs: RETRY_MIN_MS, maxMs: RETRY_MAX_MS }, count - 1);
      if (cause instanceof NoSurvivorError) {
        this.#log.warn("a retired copy is kept", { volume: id, error: cause.message });
      } else if (!(cause instanceof OutdatedError)) {
        await this.#reportFailure(id, errorMessage(cause));
      }
    }
    this.#running.delete(id);
    step.lane.finish(id);
    if (delayMs !== undefined) this.#requeueAfter(id, delayMs);
    else if (this.#dirty.delete(id)) this.#enqueue(id);
    this.#startWaiting();
  }

  async #reportFailure(id: string, trouble: string): Promise<void> {
    this.#log.warn("work on a volume failed", { volume: id, error: trouble });
    try {
      await this.#maps.report(id, { trouble: trouble.slice(0, 1024) });
    } catch (cause: unknown) {
      this.#log.warn("failure not recorded", { volume: id, error: errorMessage(cause) });
    }
  }

  #requeueAfter(id: string, delayMs: number): void {
    if (this.#stopped) return;
    clearTimeout(this.#timers.get(id));
    const timer = setTimeout(() => {
      this.#timers.delete(id);
      this.#dirty.delete(id);
      this.#reconcile(id);
    }, delayMs);
    this.#timers.set(id, timer);
  }

  async #createObjects(map: RawstorMap): Promise<void> {
    const id = nameOf(map);
    const copies = copiesIn(map.spec, "Current");
    this.#unconfirmed.set(id, copies);
    try {
      await forAllCopies(copies, (copy) => this.#objects.make(copy, id, map.spec));
    } catch (cause: unknown) {
      // A target refuses an object that another instance is creating. That instance clears the
      // report only once, so a refusal is reported only when it repeats.
      const { cause: inner } = cause as Error;
      const isRefused = inner instanceof RawstorError && inner.code === "RAWSTOR_REFUSED";
      if (!isRefused || this.#failureCounts.has(id)) throw cause;
      this.#log.info("creation is retried", { volume: id, error: errorMessage(cause) });
      throw new OutdatedError();
    }
    const isConfirmed = await this.#maps.confirmObjects(map);
    if (!isConfirmed) throw new OutdatedError();
    this.#unconfirmed.delete(id);
    await this.#maps.report(id, undefined);
    this.#log.info("volume is made", { volume: id, targets: copies.map(({ target }) => target) });
  }

  /**
   * Deletes objects whose map was deleted while they were being created. Another mds instance may
   * have found nothing to delete and removed the map's finalizer.
   */
  async #undoCreation(id: string, copies: readonly MapCopy[]): Promise<void> {
    const confirm = async (epoch: number): Promise<void> => {
      // Opening a volume raises its epoch above 1, so only objects without data are deleted here.
      if (epoch > 1) this.#unconfirmed.delete(id);
      if (epoch > 1 || (await this.#hasMap(id))) throw new OutdatedError();
    };
    await forAllCopies(this.#onKnownTargets(copies), (copy) =>
      this.#objects.release(copy, id, confirm),
    );
    this.#unconfirmed.delete(id);
  }

  async #hasMap(id: string): Promise<boolean> {
    try {
      await this.#maps.read(id);
      return true;
    } catch (cause: unknown) {
      if (isMissing(cause)) return false;
      throw cause;
    }
  }

  /** Skips targets whose OstTarget was deleted, because their disks can no longer be reached. */
  #onKnownTargets(copies: readonly MapCopy[]): readonly MapCopy[] {
    const known = new Set(this.#maps.targets().map((target) => target.metadata.name));
    return copies.filter(({ target }) => known.has(target));
  }

  async #fence(map: RawstorMap): Promise<void> {
    const volume = nameOf(map);
    if (await this.#fencing.step(map, performance.now())) {
      this.#log.info("a node is fenced off", { volume, node: map.spec.revocation?.node });
    } else this.#requeueAfter(volume, FENCE_POLL_MS);
  }

  /** Safe even if the writer still runs: only the takeover of the repair fences it. */
  async #seal(volume: string): Promise<void> {
    await this.#maps.change(volume, { kind: "seal" });
    this.#log.warn("a volume is sealed, because its writer does not repair it", { volume });
  }

  /** Whether a replica is retired and out, and its target either serves or no longer exists. */
  #mayDeleteCopy({ target: name, state, retiring }: MapCopy): boolean {
    if (retiring !== true || state !== "Out") return false;
    const target = this.#maps.targets().find(({ metadata }) => metadata.name === name);
    return target === undefined || servingConditionOf(target)?.status === "True";
  }

  /** Deletes a retired replica's object from its target, then removes the replica from the map. */
  async #deleteCopy(map: RawstorMap, copy: MapCopy): Promise<void> {
    const id = nameOf(map);
    const targetExists = this.#maps.targets().some(({ metadata }) => metadata.name === copy.target);
    // Reread the map before deleting: the cache may be stale, and the target may hold a new replica
    // of this volume by now.
    const confirm = async (epoch: number): Promise<void> => {
      const survivor = await this.#findSurvivor(map, readyLayersOn(map.spec, copy.target));
      const stored = await this.#maps.read(id);
      const { spec } = stored;
      const isCurrent = copiesIn(spec, "Current").some(({ target }) => target === survivor.target);
      if (!isCurrent || isPaused(stored)) throw new OutdatedError();
      const now = spec.copies.find(({ target }) => target === copy.target);
      if (now?.state !== "Out" || now.retiring !== true) throw new OutdatedError();
      assertNotAhead(copy.target, epoch, spec);
      assertNotAhead(survivor.target, survivor.epoch, spec);
    };
    if (targetExists) await this.#objects.release(copy, id, confirm);
    await this.#maps.change(id, { kind: "forget", target: copy.target });
    this.#log.info("a copy was removed from its target", { volume: id, target: copy.target });
  }

  /**
   * Returns target and epoch of a current replica that answers, and still has the volume and
   * `layers`. Without one, a retired replica must stay: it may be the only one left to promote, or
   * to refill a layer from. The targets are asked directly, because their status lags behind.
   */
  async #findSurvivor(
    map: RawstorMap,
    layers: readonly string[],
  ): Promise<{ target: string; epoch: number }> {
    const answers = copiesIn(map.spec, "Current").map(async (copy) => {
      const epoch = await this.#objects.epoch(copy, nameOf(map));
      if (epoch === 0) throw new Error(`${copy.target} has no record of the volume`);
      const complete = layers.length === 0 ? [] : await this.#objects.layers(copy, nameOf(map));
      if (layers.some((name) => !complete.includes(name))) {
        throw new Error(`${copy.target} has yet to refill a snapshot`);
      }
      return { target: copy.target, epoch };
    });
    try {
      return await Promise.any(answers);
    } catch (cause: unknown) {
      throw new NoSurvivorError((cause as AggregateError).errors);
    }
  }

  async #deleteObjects(map: RawstorMap): Promise<void> {
    const id = nameOf(map);
    const copies = this.#onKnownTargets(map.spec.copies);
    const confirm = async (epoch: number): Promise<void> => {
      const stored = await this.#maps.read(id);
      const isSame = uidOf(stored) === uidOf(map);
      if (!isSame || !isReleasing(stored) || isPaused(stored)) throw new OutdatedError();
      assertNotAhead("the target", epoch, stored.spec);
    };
    await forAllCopies(copies, (copy) => this.#objects.release(copy, id, confirm));
    await this.#maps.finish(id, uidOf(map));
    this.#log.info("volume is released", { volume: id });
  }
}

/** Runs an operation on all replicas concurrently, waits for all, then throws the first error. */
async function forAllCopies(
  copies: readonly MapCopy[],
  run: (copy: MapCopy) => Promise<void>,
): Promise<void> {
  const results = await Promise.allSettled(
    copies.map(async (copy) => {
      try {
        await run(copy);
      } catch (cause: unknown) {
        if (cause instanceof OutdatedError) throw cause;
        throw new Error(`${copy.target}: ${errorMessage(cause)}`, { cause });
      }
    }),
  );
  const failed = results.find((one) => one.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}

function needsFilling({ spec }: RawstorMap): boolean {
  return spec.source !== undefined || isCopyingBack(spec);
}

function nameOf({ metadata }: RawstorMap): string {
  return metadata.name ?? "";
}
