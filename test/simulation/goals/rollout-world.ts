// Models a rollout under the real canary: a Deployment, a caller that moves to a random pod every
// second, and the metrics that Prometheus has scraped. The edit is made at second 0.
import type { ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { planCanary, type CanaryPlan } from "#controllers/class-runtime/plan/canary.ts";
import type { FunctionFigures } from "#controllers/class-runtime/plan/goals/evidence.ts";
import type { CallFigures, Runs } from "#controllers/class-runtime/plan/goals/figures.ts";
import { lagOf, RUN_WINDOWS } from "#controllers/class-runtime/plan/goals/figures.ts";
import { sumRuns } from "#controllers/class-runtime/plan/goals/runs.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";

type Revision = "old" | "new";

/** The circumstances of a call. */
export interface Moment {
  readonly second: number;
  readonly isNew: boolean;
  readonly isPromoted: boolean;
}

/** A method with its load and its faults. */
export interface Method {
  readonly name: string;
  readonly rps: number;
  /** Gateways do not see stored calls. */
  readonly isStored: boolean;
  readonly failedShare?: (moment: Moment) => number;
  readonly isSlow?: (moment: Moment) => boolean;
}

/** The simulated function. */
export interface Rollout {
  readonly methods: readonly Method[];
  readonly pods: number;
  readonly scrapeSeconds: number;
  /** False for a function whose pods do not name their revision. */
  readonly isNamed: boolean;
}

/** The calls of one method in one second. */
interface Batch extends Runs {
  readonly second: number;
  readonly name: string;
  readonly revision: string;
  readonly slow: number;
}

const READY_SECOND = 10;
const END_SECOND = 1_200;
const REVISIONS: readonly Revision[] = ["old", "new"];
const msOf = (second: number): number => 1_000_000_000_000 + second * 1_000;

/** One function from five minutes before an edit to the end of its canary. */
export class RolloutWorld {
  second = -RUN_WINDOWS.long;
  /** The second at which the hold was lifted; the pods are then replaced at once. */
  promotedSecond: number | undefined;
  readonly #batches: Batch[] = [];
  readonly #rollout: Rollout;
  readonly #dice: Dice;
  /** Prometheus scrapes each target at its own offset. */
  readonly #phases: { readonly gateway: number; readonly dataPod: number };

  constructor(rollout: Rollout, dice: Dice) {
    this.#rollout = rollout;
    this.#dice = dice;
    this.#phases = { gateway: dice.int(600, 659), dataPod: dice.int(600, 659) };
  }

  /** Returns the last plan: one with a regression, or undefined once the canary has ended. */
  run(): CanaryPlan | undefined {
    let plan: CanaryPlan | undefined;
    for (; this.second < END_SECOND; this.second += 1) {
      this.#call();
      if (this.second < 0 || this.second % 15 !== 0) continue;
      const next = this.#plan(plan);
      // Status is planned after the Deployment is written, and then keeps the earlier record.
      plan = plan?.isHeld === true && next?.isHeld === false ? { ...plan, isHeld: false } : next;
      if (plan?.regression !== undefined) break;
      if (plan?.isHeld !== true) this.promotedSecond ??= this.second;
      if (plan === undefined) break;
    }
    return plan;
  }

  #podsOf(revision: Revision): number {
    if (this.promotedSecond !== undefined) return revision === "new" ? this.#rollout.pods : 0;
    return revision === "old" ? this.#rollout.pods : Number(this.second >= READY_SECOND);
  }

  #call(): void {
    const { second } = this;
    const dice = this.#dice;
    const isNew = dice.int(1, this.#podsOf("old") + this.#podsOf("new")) <= this.#podsOf("new");
    const moment = { second, isNew, isPromoted: this.promotedSecond !== undefined };
    const revision = this.#rollout.isNamed ? (isNew ? "new" : "old") : "";
    for (const { name, rps, failedShare, isSlow } of this.#rollout.methods) {
      const calls = Math.floor(rps * (second + 1)) - Math.floor(rps * second);
      const share = failedShare?.(moment) ?? 0;
      let failed = 0;
      for (let call = 0; share > 0 && call < calls; call += 1) failed += Number(dice.chance(share));
      const slow = isSlow?.(moment) === true ? calls : 0;
      const seconds = slow + calls / 100;
      if (calls > 0)
        this.#batches.push({ second, name, revision, ok: calls - failed, failed, slow, seconds });
    }
  }

  #plan(before: CanaryPlan | undefined): CanaryPlan | undefined {
    const replicaSets = REVISIONS.map((name, index): ReplicaSet => {
      const annotations = { "deployment.kubernetes.io/revision": String(index + 1) };
      return {
        metadata: { name, annotations, labels: { "pod-template-hash": name } },
        spec: { selector: {}, template: {} },
        status: { replicas: this.#podsOf(name), readyReplicas: this.#podsOf(name) },
      };
    });
    const lastTransitionTime = new Date(msOf(this.promotedSecond ?? READY_SECOND)).toISOString();
    const conditions = [{ type: "Ready", status: "True", lastTransitionTime }];
    const pods = replicaSets.flatMap(({ metadata = {}, status }) =>
      Array<Pod>(status?.replicas ?? 0).fill({ metadata, status: { conditions } }),
    );
    const deployment = {
      metadata: replicaSets[1]?.metadata ?? {},
      spec: { selector: {}, template: {}, minReadySeconds: before?.isHeld === true ? 240 : 0 },
      status: { replicas: pods.length, updatedReplicas: this.#podsOf("new") },
    };
    const scrapeMs = this.#rollout.scrapeSeconds * 1_000;
    return planCanary(
      {
        wantedVersion: "new",
        isEdited: this.second === 0,
        recordedRollback: undefined,
        recordedCanary: before?.record,
        deployment,
        pods,
        replicaSets,
        goals: { latencyMs: 100, throughputRps: undefined, availability: undefined },
        calls: this.#measure(),
        lagMs: lagOf({ scrapeMs }),
        scrapeMs,
      },
      msOf(this.second),
    );
  }

  #measure(): FunctionFigures {
    const { methods } = this.#rollout;
    const runsOf = (name: string) => ({
      latest: this.#runs(name, RUN_WINDOWS.latest),
      short: this.#runs(name, RUN_WINDOWS.short),
      long: this.#runs(name, RUN_WINDOWS.long),
    });
    return {
      atMs: msOf(this.second),
      calls: new Map(methods.map((method) => [method.name, this.#calls(method)])),
      runs: new Map(methods.map(({ name }) => [name, runsOf(name)])),
    };
  }

  #calls({ name, isStored }: Method): CallFigures {
    const batches = isStored ? [] : this.#scraped(name, 60, "gateway");
    const { ok, failed } = sumRuns(batches);
    const slow = batches.reduce((sum, batch) => sum + batch.slow, 0);
    return { okRps: ok / 60, failedRps: failed / 60, slowRps: slow / 60 };
  }

  #runs(name: string, seconds: number): ReadonlyMap<string, Runs> {
    const scraped = this.#scraped(name, seconds, "dataPod");
    const groups = Map.groupBy(scraped, ({ revision }) => revision);
    return new Map([...groups].map(([revision, batches]) => [revision, sumRuns(batches)]));
  }

  #scraped(method: string, seconds: number, target: "gateway" | "dataPod"): readonly Batch[] {
    const { scrapeSeconds } = this.#rollout;
    const end = this.second - ((this.second + this.#phases[target]) % scrapeSeconds);
    // A window ends now, not at the last scrape, and spans at least one interval.
    const start = Math.min(this.second - seconds, end - scrapeSeconds);
    // The first scrape of a new series shows 0.
    const first = this.#batches.find(({ name, revision }) => name === method && revision === "new");
    const isHidden = target === "dataPod" && end - (first?.second ?? 0) < scrapeSeconds;
    return this.#batches
      .filter(({ name, second }) => name === method && second > start && second <= end)
      .filter(({ revision }) => !isHidden || revision !== "new");
  }
}
