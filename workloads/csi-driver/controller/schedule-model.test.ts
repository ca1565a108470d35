// Two replicas follow the schedule of one claim, while snapshots fail, requests are lost, the clock
// jumps, and a user changes the claim. The model knows only the order in which things happened.
import { expect, it } from "@jest/globals";
import { Registry } from "prom-client";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { SCHEDULED_FOR_LABEL, scheduleAnnotations as KEYS } from "#api/workload/rawstor/csi.ts";
import { KubeError } from "#workloads/platform/kube/index.ts";

import { SnapshotApi, type MemoryClaim, type MemorySnapshot } from "../testing/snapshot-api.ts";
import { SnapshotScheduler } from "./snapshot-scheduler.ts";

const SEEDS = 20;
const ROUNDS = 120;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const JUMP_MS = 1000 * HOUR_MS;

class Model {
  readonly api = new SnapshotApi();
  readonly faults: string[] = [];
  claim: MemoryClaim;
  pruned = 0;
  #replicas = this.#start();
  readonly #random: () => number;
  /** The hours in which a claim's snapshots were requested, as `UID HOUR`. */
  readonly #runs = new Map<string, string>();

  constructor(seed: number) {
    const rng = seededRng(seed);
    this.#random = () => rng.next();
    this.claim = this.api.addClaim("data", this.annotations());
    this.api.take(this.api.addSnapshot("manual", "data"));
    this.api.onDelete = (snapshot) => this.#checkDeletion(snapshot);
  }

  pick<T>(...choices: readonly [T, ...T[]]): T {
    return choices[Math.floor(this.#random() * choices.length)] ?? choices[0];
  }

  chance(probability: number): boolean {
    return this.#random() < probability;
  }

  annotations(): Record<string, string> {
    return { [KEYS.schedule]: "@hourly", [KEYS.keep]: this.pick("1", "2", "4") };
  }

  /** The scheduled snapshots of the present claim, from the oldest to the newest. */
  own(): readonly MemorySnapshot[] {
    const { uid } = this.claim.metadata;
    const all = [...this.api.snapshots.values()];
    return all.filter(({ metadata }) => metadata.labels?.[SCHEDULED_FOR_LABEL] === uid);
  }

  /** Runs a pass of both replicas at the same time. */
  async passes(): Promise<void> {
    if (this.chance(0.02)) this.#replicas = this.#start();
    for (const end of await Promise.allSettled(this.#replicas.map((one) => one.pass()))) {
      if (end.status === "rejected") expect(String(end.reason)).toContain("lost request");
    }
    const pending = this.own().filter(({ status }) => status === undefined);
    if (pending.length > 1) this.faults.push("failing snapshots pile up");
    for (const { metadata } of this.own()) {
      const run = `${this.claim.metadata.uid} ${metadata.creationTimestamp.slice(0, 13)}`;
      const first = this.#runs.get(run) ?? metadata.name;
      if (first !== metadata.name) this.faults.push(`${first} and ${metadata.name} share a run`);
      this.#runs.set(run, first);
    }
  }

  /** Kubernetes takes or releases some snapshots. */
  progress(probability: number): void {
    for (const snapshot of this.api.snapshots.values()) {
      const { metadata, status } = snapshot;
      if (!this.chance(probability)) continue;
      if (metadata.deletionTimestamp !== undefined) this.api.snapshots.delete(metadata.name);
      else if (status === undefined) this.api.take(snapshot);
      if (this.chance(0.3)) metadata.finalizers = ["slow"];
    }
  }

  #start(): readonly SnapshotScheduler[] {
    return [0, 1].map(() => new SnapshotScheduler(this.api.kube, new Registry()));
  }

  #checkDeletion(snapshot: MemorySnapshot): void {
    if (snapshot.status === undefined) return;
    this.pruned += 1;
    const own = this.own();
    const newer = own
      .slice(own.indexOf(snapshot) + 1)
      .filter(({ status, metadata }) => status?.readyToUse && !metadata.deletionTimestamp);
    const keep = Number(this.claim.metadata.annotations?.[KEYS.keep]);
    if (own.includes(snapshot) && keep >= 1 && newer.length >= keep) return;
    this.faults.push(`${snapshot.metadata.name} was deleted with ${newer.length} newer ones`);
  }
}

async function disturb(model: Model): Promise<void> {
  const { api } = model;
  let success = 1;
  api.before = () => {
    if (model.chance(0.03)) throw new KubeError("KUBE_AWAY", "lost request");
    if (model.chance(0.1)) model.progress(success);
  };
  for (let round = 0; round < ROUNDS; round += 1) {
    api.nowMs += model.pick(1, 7, 30, 60, 300) * MINUTE_MS;
    if (model.chance(0.02)) api.nowMs += model.pick(JUMP_MS, -JUMP_MS, -HOUR_MS, -3 * HOUR_MS);
    if (model.chance(0.1)) success = model.pick(0, 0.3, 1);
    if (model.chance(0.02)) model.claim = api.addClaim("data", model.annotations());
    if (model.chance(0.1)) {
      const bad = { [KEYS.schedule]: "@hourly", [KEYS.keep]: "0" };
      model.claim.metadata.annotations = model.pick(
        model.annotations(),
        model.annotations(),
        bad,
        {},
      );
    }
    await model.passes();
  }
  api.before = () => undefined;
}

it("deletes only what it may, makes no duplicates, and recovers", async () => {
  let pruned = 0;
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const model = new Model(seed);
    await disturb(model);
    pruned += model.pruned;
    model.claim.metadata.annotations = { [KEYS.schedule]: "@hourly", [KEYS.keep]: "2" };
    model.api.nowMs += 20 * JUMP_MS;
    const hours: string[] = [];
    for (let hour = 0; hour < 3; hour += 1) {
      model.api.nowMs += HOUR_MS;
      hours.push(new Date(model.api.nowMs).toISOString().slice(0, 13));
      for (let pass = 0; pass < 4; pass += 1) {
        await model.passes();
        model.progress(1);
      }
    }
    const kept = model.own().map(({ metadata }) => metadata.creationTimestamp.slice(0, 13));
    const { faults } = model;
    expect({ seed, faults, kept }).toEqual({ seed, faults: [], kept: hours.slice(1) });
  }
  expect(pruned).toBeGreaterThan(SEEDS);
}, 120_000);
