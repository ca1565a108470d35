import { backoffMs, errorMessage } from "#api/base/index.ts";
import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";

import { RawstorError } from "../errors.ts";
import type { BlockRepair } from "./block-repair.ts";
import { CopyError, type CopyLink } from "./copy-link.ts";
import { DirtyCleaner } from "./dirty-cleaner.ts";
import type { Membership } from "./membership.ts";
import { ReplicaRebuild } from "./replica-rebuild.ts";
import type { Resync } from "./resync.ts";
import { isUnanswered } from "./slow-replica.ts";
import type { StripeLayers } from "./stripe-layers.ts";
import type { Throttle } from "./throttle.ts";
import type { VolumeIo } from "./volume-io.ts";

/** The first delay before a failed maintenance task is retried. It doubles with each failure. */
const RETRY_MIN_MS = 1_000;
const RETRY_MAX_MS = 60_000;
/** A target that does not answer may be restarting, so it is first retried every 2 s. */
const PROMPT_RETRIES = 60;
const REPORT_INTERVAL_MS = 5_000;

/** The dependencies of {@link Maintenance}. */
export interface MaintenanceParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  readonly resync: Resync;
  readonly layers: StripeLayers;
  readonly blockRepair: BlockRepair;
  /** Paces the requests of rebuilds. */
  readonly throttle: Throttle;
  /** Reports a replica that failed during maintenance, so that it is left out of the map. */
  readonly onFailed: (target: string, cause: CopyError) => void;
}

/**
 * The background work of an open volume. In order of priority, it grows the volume, records
 * restarts of targets, finishes the takeover's resync, rebuilds out-of-date replicas, and retires
 * surplus replicas. The volume calls `step` in a loop, and its `cleaner` last, so these tasks run
 * one at a time. Only the copying of one rebuild, which may take hours, runs beside them.
 */
export class Maintenance {
  readonly cleaner: DirtyCleaner;
  readonly #parts: MaintenanceParts;
  /**
   * The retry state of each failed task, keyed by "grow", "record" or a target name. `#runTask`
   * updates an entry when the task fails and deletes it when the task succeeds.
   */
  readonly #failures = new Map<string, { readonly count: number; readonly untilMs: number }>();
  #reportedAtMs = -Infinity;
  readonly #rebuild: ReplicaRebuild;
  /** The rebuild that is copying. `#startRebuild` sets it, and resets it when it has ended. */
  #copying: Promise<unknown> | undefined;

  constructor(parts: MaintenanceParts) {
    this.#parts = parts;
    this.cleaner = new DirtyCleaner({
      ...parts,
      onError: (cause) => {
        this.#handleError(cause);
      },
    });
    this.#rebuild = new ReplicaRebuild({
      ...parts,
      onProgress: (doneBytes, totalBytes) => this.#reportProgress(doneBytes, totalBytes),
    });
  }

  /** Runs the most urgent task that is due. Returns false if none was due or the task failed. */
  async step(): Promise<boolean> {
    if (this.#parts.membership.isRecoveryUnreported)
      await this.#parts.membership.reportStall(undefined);
    const { spec } = this.#parts.membership;
    const { copies, growToBytes = 0, sizeBytes } = spec;
    if (growToBytes > sizeBytes && this.#isDue("grow")) {
      return this.#runTask("grow", () => this.#grow(growToBytes));
    }
    const { areIncarnationsStored, isKeyStored } = this.#parts.membership;
    if (!(areIncarnationsStored && isKeyStored) && this.#isDue("record")) {
      return this.#runTask("record", () => this.#storeIncarnations());
    }
    if (!this.#parts.resync.isDone) return this.#resyncSome();
    // The replica that has waited longest goes first, so that a target which is down does not delay
    // another one.
    const dueAtMs = ({ target }: MapCopy): number => this.#failures.get(target)?.untilMs ?? 0;
    const [stale] = copies
      .filter((copy) => copy.state !== "Current" && !this.#isLeaving(copy))
      .filter(({ target }) => this.#isDue(target))
      .sort((a, b) => dueAtMs(a) - dueAtMs(b));
    if (stale !== undefined && this.#copying === undefined) return this.#startRebuild(stale);
    const retiring = copies.find((copy) => this.#mayRetire(copy) && this.#isDue(copy.target));
    if (retiring !== undefined) return this.#runTask(retiring.target, () => this.#retire(retiring));
    return false;
  }

  /** Whether no growth, resync, rebuild or retirement remains. Dirty marks may still be set. */
  get isDone(): boolean {
    const { copies, growToBytes = 0, sizeBytes } = this.#parts.membership.spec;
    const isInPlace = copies.every(
      (copy) => copy.state === (this.#isLeaving(copy) ? "Out" : "Current"),
    );
    return growToBytes <= sizeBytes && isInPlace && this.#parts.resync.isDone;
  }

  /** Resolves when no rebuild is copying. A rebuild ends soon once the volume is closing. */
  async rebuildEnded(): Promise<void> {
    await this.#copying;
  }

  /** Whether the volume is waiting to grow and no attempt to grow it has failed. */
  get isGrowing(): boolean {
    const { growToBytes = 0, sizeBytes } = this.#parts.membership.spec;
    return growToBytes > sizeBytes && !this.#failures.has("grow");
  }

  async #resyncSome(): Promise<boolean> {
    try {
      return await this.#parts.resync.step();
    } catch (cause: unknown) {
      this.#handleError(cause);
      return false;
    }
  }

  #isOut(target: string): boolean {
    return copiesIn(this.#parts.membership.spec, "Out").some((copy) => copy.target === target);
  }

  #isDue(target: string): boolean {
    const { time } = this.#parts.membership.options;
    return time.nowMs() >= (this.#failures.get(target)?.untilMs ?? -Infinity);
  }

  /** Resolves when the replica receives writes, or to false if it has failed before that. */
  #startRebuild(copy: MapCopy): Promise<boolean> {
    return new Promise((resolve) => {
      const rebuild = async (): Promise<void> => {
        const begun = await this.#rebuild.begin(copy);
        resolve(true);
        await this.#rebuild.finish(begun);
        await this.#report(undefined);
      };
      this.#copying = this.#runTask(copy.target, rebuild).finally(() => {
        this.#copying = undefined;
        resolve(false);
      });
    });
  }

  async #runTask(task: string, run: () => Promise<void>): Promise<boolean> {
    const { membership } = this.#parts;
    try {
      await run();
      this.#failures.delete(task);
      return true;
    } catch (cause: unknown) {
      const count = (this.#failures.get(task)?.count ?? 0) + 1;
      const isPrompt = isUnanswered(cause) && count <= PROMPT_RETRIES && this.#isOut(task);
      const delayMs = backoffMs(
        { baseMs: RETRY_MIN_MS, maxMs: RETRY_MAX_MS },
        isPrompt ? Math.min(1, count - 1) : count - 1,
      );
      this.#failures.set(task, { count, untilMs: membership.options.time.nowMs() + delayMs });
      this.#handleError(cause);
      if (!membership.isClosing) {
        await this.#report({ trouble: errorMessage(cause).slice(0, 1024) });
      }
      return false;
    }
  }

  /**
   * Reports a failed replica to the volume. A RawstorError, such as a timeout, blames no replica
   * and needs no report. Any other error is a bug and is rethrown.
   */
  #handleError(cause: unknown): void {
    if (cause instanceof CopyError) this.#parts.onFailed(cause.target, cause);
    else if (!(cause instanceof RawstorError)) throw cause;
  }

  #writeSetLinks(): readonly CopyLink[] {
    const { membership } = this.#parts;
    return [...membership.links.values()].filter(({ target }) => membership.writeSet.has(target));
  }

  /**
   * Starts a new epoch so that the targets record each replica's present incarnation. Otherwise the
   * next client would suspect lost writes on a replica whose target restarted without losing any.
   */
  async #storeIncarnations(): Promise<void> {
    const { membership, onFailed } = this.#parts;
    const { holder } = membership.options;
    const answer = await membership.change({ kind: "renew", holder }, onFailed);
    if (answer.kind === "refused") throw new RawstorError("RAWSTOR_REFUSED", answer.message);
  }

  async #grow(toBytes: number): Promise<void> {
    const { membership, onFailed } = this.#parts;
    const { volume, holder } = membership.options;
    await Promise.all(
      this.#writeSetLinks().map(async (link) => {
        await link
          .runOnTarget(async (target) => {
            // An earlier request for a larger size may have succeeded on this replica alone.
            const { sizeBytes = 0 } = (await target.open(volume)) ?? {};
            if (sizeBytes < toBytes) await target.resize(volume, toBytes);
          })
          .catch(asGrowthError);
        link.reopen();
      }),
    );
    await membership.change({ kind: "grown", holder, sizeBytes: toBytes }, onFailed);
  }

  /** Whether a replica is retiring, and no snapshot waits for its return. */
  #isLeaving({ target, retiring }: MapCopy): boolean {
    return retiring === true && !this.#parts.layers.isAwaited(target);
  }

  /**
   * Whether a retiring replica may be left out now. A current one must stay until the policy's
   * number of replicas is current without counting retiring ones.
   */
  #mayRetire(copy: MapCopy): boolean {
    const { state } = copy;
    if (!this.#isLeaving(copy) || state === "Out") return false;
    const { spec } = this.#parts.membership;
    const others = copiesIn(spec, "Current").filter((one) => one.retiring !== true);
    return state === "Syncing" || others.length >= spec.policy.copies;
  }

  /**
   * Marks a retiring replica as `Out` in the map. mds then deletes its object from the target. A
   * current replica may have the only intact copy of a block, so the others are repaired first.
   */
  async #retire({ target, state }: MapCopy): Promise<void> {
    const { membership, io, layers, blockRepair, onFailed } = this.#parts;
    const { holder } = membership.options;
    if (state === "Current") {
      await blockRepair.repairOthers(target);
      await layers.repairOthers(target);
      // Closing cuts a repair short, and another replica may have failed meanwhile.
      const now = membership.spec.copies.find((copy) => copy.target === target);
      if (membership.isClosing || now === undefined || !this.#mayRetire(now)) return;
    }
    const out = await membership.change({ kind: "leave-out", holder, target }, onFailed);
    if (out.kind === "refused") throw new RawstorError("RAWSTOR_REFUSED", out.message);
    io.handle({ kind: "members", ...membership.members });
    // This replica may be the one that had no room to grow.
    this.#failures.delete("grow");
    // The status still says why an earlier attempt had to wait.
    if (this.#failures.has(target)) await this.#report(undefined);
  }

  async #reportProgress(doneBytes: number, totalBytes: number): Promise<void> {
    const nowMs = this.#parts.membership.options.time.nowMs();
    if (nowMs < this.#reportedAtMs + REPORT_INTERVAL_MS) return;
    this.#reportedAtMs = nowMs;
    await this.#report({ totalBytes, doneBytes });
  }

  /**
   * Publishes progress or an error in the volume's status. A failed report does not stop the task.
   */
  async #report(work: Parameters<Membership["options"]["maps"]["report"]>[0]): Promise<void> {
    if (this.#parts.membership.isStallReported) return;
    try {
      await this.#parts.membership.options.maps.report(work);
    } catch {
      this.#reportedAtMs = -Infinity;
    }
  }
}

/**
 * Rethrows a target's refusal to resize as an error of the growth, not of the replica. The replica
 * still has all its data, so it must not be left out of the map.
 */
function asGrowthError(cause: unknown): never {
  if (cause instanceof CopyError && (cause.failure === "full" || cause.failure === "broken")) {
    throw new RawstorError("RAWSTOR_NO_SPACE", `cannot grow: ${cause.message}`, { cause });
  }
  throw cause;
}
