// Creates and prunes the VolumeSnapshots that the annotations of claims ask for. Every replica of
// the controller does so: they decide alike, and all steps are harmless to repeat.
// Source: docs/design/snapshots.md.
import { setImmediate as yieldTurn } from "node:timers/promises";

import { LRUCache } from "lru-cache";
import { Gauge, type Registry } from "prom-client";

import { assert, errorMessage, type Logger } from "#api/base/index.ts";
import { REASONS } from "#api/meta/index.ts";
import { CSI_DRIVER_NAME, scheduleAnnotations } from "#api/workload/rawstor/csi.ts";
import { KubeError, type KubeClient, type KubeRequest } from "#workloads/platform/kube/index.ts";

import { attemptAll } from "./attempt-all.ts";
import { warnOnClaim } from "./claim-events.ts";
import { listAll, listClaims, type Claim, type Stored } from "./kube-objects.ts";
import type { PersistentVolume } from "./locate.ts";
import { isHeldBySnapshot } from "./orphaned-finalizers.ts";
import { ScheduleCache } from "./schedule-cache.ts";
import { planSchedule, type ScheduledClaim, type SchedulePlan } from "./schedule-plan.ts";
import { scheduleEntriesOf, type SchedulePolicy } from "./schedule-policy.ts";
import type { ListedSnapshot } from "./scheduled-snapshots.ts";
import { observeSeries, renderCreation, renderDeletion, seriesOf } from "./scheduled-snapshots.ts";

const PASS_MS = 20_000;
/** The most steps of one pass. Each is one request, and an Event if that is refused. */
export const STEPS_MAX = 200;
/** No step starts later than this after the lists, because a user may have raised `keep` since. */
const STALE_MS = 60_000;
/** A warning is repeated after this time, because the API server drops Events after an hour. */
const WARNED = { max: 20_000, ttl: 15 * 60_000 };

type Step = () => Promise<void>;
type Problem = NonNullable<SchedulePlan<never>["problem"]>;

interface Planned {
  /** Undefined for the snapshots of a claim that is gone. */
  readonly claim: Claim | undefined;
  readonly plan: SchedulePlan<ListedSnapshot>;
}

/** Runs the passes of one controller process, and exports their metrics. */
export class SnapshotScheduler {
  readonly #kube: KubeClient;
  readonly #due: Gauge<"namespace" | "persistentvolumeclaim">;
  readonly #checked: Gauge;
  readonly #cache = new ScheduleCache();
  /** The warnings that this process has recorded lately, so that they cost no requests. */
  readonly #warned = new LRUCache<string, true>(WARNED);

  constructor(kube: KubeClient, registry: Registry) {
    this.#kube = kube;
    this.#due = new Gauge({
      name: "rawstor_snapshot_due_timestamp_seconds",
      help: "When the run after a claim's newest Ready snapshot is due; 0 for a bad schedule.",
      labelNames: ["namespace", "persistentvolumeclaim"],
      registers: [registry],
    });
    this.#checked = new Gauge({
      name: "rawstor_snapshot_schedules_checked_timestamp_seconds",
      help: "When this process last read all claims and snapshots; 0 before it has.",
      registers: [registry],
    });
  }

  /** Runs passes periodically until the returned function is called. */
  start(log: Logger): () => void {
    let isRunning = false;
    const pass = async (): Promise<void> => {
      if (isRunning) return;
      isRunning = true;
      try {
        await this.pass();
      } catch (cause: unknown) {
        log.warn("following snapshot schedules failed", { error: errorMessage(cause) });
      }
      isRunning = false;
    };
    const timer = setInterval(() => void pass(), PASS_MS).unref();
    return () => clearInterval(timer);
  }

  /** Runs one pass. A failed step does not stop the others; rejects with the first failure. */
  async pass(): Promise<void> {
    const { planned, nowMs } = await observePlans(this.#kube, this.#cache).finally(() =>
      this.#due.reset(),
    );
    this.#checked.set(nowMs / 1000);
    const staleAtMs = performance.now() + STALE_MS;
    const steps: Step[] = [];
    for (const { claim, plan } of planned) {
      steps.push(
        ...plan.outdated.map((one) => () => this.#send(renderDeletion(one), claim, nowMs)),
      );
      if (claim === undefined) continue;
      const { createMs, problem } = plan;
      if (createMs !== undefined) {
        steps.push(() => this.#send(renderCreation(claim, createMs), claim, nowMs));
      }
      if (problem !== undefined) steps.push(...this.#warnings(claim, problem, nowMs));
      const dueMs = problem === undefined ? plan.dueMs : 0;
      const { namespace, name: persistentvolumeclaim } = claim.metadata;
      if (dueMs !== undefined) this.#due.set({ namespace, persistentvolumeclaim }, dueMs / 1000);
    }
    // A random choice keeps steps that always fail from starving others, and spreads the replicas.
    const chosen = steps
      .map((step) => ({ step, rank: Math.random() }))
      .sort((a, b) => a.rank - b.rank)
      .slice(0, STEPS_MAX);
    const whileFresh = async (step: Step): Promise<void> => {
      if (performance.now() < staleAtMs) await step();
    };
    await attemptAll(
      chosen.map(
        ({ step }) =>
          () =>
            whileFresh(step),
      ),
    );
  }

  async #send(request: KubeRequest, claim: Claim | undefined, nowMs: number): Promise<void> {
    try {
      await this.#kube(request);
    } catch (cause: unknown) {
      if (!(cause instanceof KubeError) || cause.code === "KUBE_AWAY") throw cause;
      const isMissing = cause.status === 404;
      // Another replica was faster, or the snapshot has changed and the next pass decides again.
      if (cause.status === 409 || (isMissing && request.method === "DELETE")) return;
      if (claim === undefined) throw cause;
      const text = isMissing ? "install the CRDs of external-snapshotter" : cause.message;
      const message = `the API server refuses a request of the snapshot schedule: ${text}`;
      await attemptAll(this.#warnings(claim, { reason: REASONS.ChildRefused, message }, nowMs));
      throw cause;
    }
  }

  #warnings(claim: Claim, problem: Problem, nowMs: number): readonly Step[] {
    const key = `${claim.metadata.uid} ${problem.message}`;
    const warn = async (): Promise<void> => {
      await warnOnClaim(this.#kube, claim, problem, new Date(nowMs));
      this.#warned.set(key, true);
    };
    return this.#warned.has(key) ? [] : [warn];
  }
}

/**
 * The time is read first, so that a slow pass plans no run that its lists are too old for. Claims
 * come before snapshots, so that a listed claim has all its snapshots.
 */
async function observePlans(
  kube: KubeClient,
  cache: ScheduleCache,
): Promise<{ readonly planned: readonly Planned[]; readonly nowMs: number }> {
  const nowMs = await observeServerTime(kube);
  const claims = await listClaims(kube);
  const isUsed = claims.some(
    ({ metadata }) => scheduleEntriesOf(metadata.annotations ?? {}).length > 0,
  );
  const foreign = isUsed ? await observeForeignVolumes(kube) : new Set<string>();
  const series = new Map(await observeSeries(kube, claims));
  const planned: Planned[] = [];
  for (const claim of claims) {
    const key = seriesOf(claim);
    const snapshots = series.get(key) ?? [];
    series.delete(key);
    const scheduled = scheduledClaimOf(claim, cache.policyOf(claim.metadata.annotations), foreign);
    planned.push({ claim, plan: planSchedule(scheduled, snapshots, nowMs) });
    // Many different schedules take seconds, during which CSI calls and probes must be answered.
    if (scheduled.policy !== undefined) await yieldTurn();
  }
  for (const snapshots of series.values()) {
    planned.push({ claim: undefined, plan: planSchedule(undefined, snapshots, nowMs) });
  }
  return { planned, nowMs };
}

/** A review is never stored, every account may ask for one, and the API server dates it. */
async function observeServerTime(kube: KubeClient): Promise<number> {
  const apiVersion = "authentication.k8s.io/v1";
  const body = { apiVersion, kind: "SelfSubjectReview" };
  const review = await kube({
    method: "POST",
    path: `/apis/${apiVersion}/selfsubjectreviews`,
    body,
  });
  const nowMs = Date.parse((review as Pick<Claim, "metadata">).metadata.creationTimestamp ?? "");
  assert(Number.isFinite(nowMs), "the API server dates a SelfSubjectReview");
  return nowMs;
}

/** The names of the PersistentVolumes of other drivers. */
async function observeForeignVolumes(kube: KubeClient): Promise<ReadonlySet<string>> {
  const volumes = await listAll<Stored<PersistentVolume>>(kube, "/api/v1/persistentvolumes");
  const foreign = volumes.filter(({ spec }) => spec.csi?.driver !== CSI_DRIVER_NAME);
  return new Set(foreign.map(({ metadata }) => metadata.name));
}

function scheduledClaimOf(
  claim: Claim,
  policy: SchedulePolicy | undefined,
  foreign: ReadonlySet<string>,
): ScheduledClaim {
  const createdMs = Date.parse(claim.metadata.creationTimestamp ?? "");
  const state = stateOf(claim);
  if (policy === undefined || !foreign.has(claim.spec.volumeName ?? "")) {
    return { createdMs, state, policy };
  }
  const fault = `annotation ${scheduleAnnotations.schedule} needs a volume of ${CSI_DRIVER_NAME}`;
  const fix = "remove it, or use a StorageClass of that driver";
  const message = `${fault}; ${fix}`;
  return { createdMs, state, policy: { kind: "invalid", message } };
}

function stateOf(claim: Claim): ScheduledClaim["state"] {
  if (isHeldBySnapshot(claim)) return "held";
  if (claim.metadata.deletionTimestamp !== undefined) return "deleting";
  return claim.spec.volumeName === undefined ? "unbound" : "bound";
}
