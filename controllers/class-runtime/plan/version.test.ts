import { describe, expect, it } from "@jest/globals";
import type { Deployment, ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, type ConditionDraft } from "#api/meta/index.ts";
import type { ClassRuntime, ContainerParts } from "#api/oaas/v1alpha1/index.ts";
import type { Rendered } from "#controllers/objects/index.ts";

import { plan, type ObservedRuntime } from "../plan.ts";
import { render } from "../render.ts";
import { computeStatus } from "../status.ts";
import type { CallFigures, MethodRuns } from "./goals/figures.ts";

const good: CallFigures = { okRps: 30, failedRps: 0, slowRps: 0 };
const failing: CallFigures = { okRps: 20, failedRps: 10, slowRps: 0 };
const slow: CallFigures = { okRps: 30, failedRps: 0, slowRps: 10 };

interface Version {
  readonly template: NonNullable<Deployment["spec"]>["template"];
  readonly hash: string;
  /** The time at which each pod of this version became ready. */
  pods: readonly number[];
}

function nameOf({ metadata, spec }: Version["template"]): string {
  return metadata?.annotations?.[ANNOTATIONS.classSource] ?? spec?.containers[0]?.image ?? "";
}

/**
 * Simulates reconcile passes over one runtime. Its Deployment rolls out at once, unless
 * `minReadySeconds` holds it.
 */
class World {
  objects: readonly Rendered[] = [];
  stalled: ConditionDraft | undefined;
  #runtime: ClassRuntime | undefined;
  #nowMs = Date.parse("2026-01-01T12:00:00Z");
  /** The versions, with the newest last. */
  #versions: readonly Version[] = [];
  readonly #count: number;
  /** The class's source in a ConfigMap; undefined for a function with an image. */
  source: string | undefined;
  scrapeMs = 15_000;
  readonly runs = new Map<string, MethodRuns>();
  /** The version whose pods crash after their check. */
  crashing: string | undefined;

  constructor(count = 2, source?: string) {
    this.#count = count;
    this.source = source;
    this.edit({ image: "v1" }, good).over(120, good);
  }

  get status() {
    return this.#runtime?.status?.functions?.[0];
  }

  /** The image of each pod. */
  get images(): string {
    const all = this.#versions.flatMap(({ template, pods }) => pods.map(() => template));
    return all.map(nameOf).join(" ");
  }

  edit(deployment: ContainerParts, calls: CallFigures | undefined, timeoutMs = 5_000): this {
    const generation = (this.#runtime?.metadata.generation ?? 0) + 1;
    const code = { configMapKeyRef: { name: "code", key: "a.ts" } };
    const provision = this.source === undefined ? { deployment } : { code };
    const fn = { name: "f", timeoutMs, scale: { min: this.#count }, provision };
    this.#runtime = {
      ...this.#runtime,
      apiVersion: "oaas.io/v1alpha1",
      kind: "ClassRuntime",
      metadata: { name: "r", namespace: "ns", uid: "u", generation },
      spec: {
        class: "p.A",
        templateHint: "Dev",
        functions: [fn],
        resolvedClass: { functions: [{ name: "f" }] },
        requirements: { latencyMs: 100 },
      },
    };
    return this.over(15, calls);
  }

  over(seconds: number, calls: CallFigures | undefined): this {
    for (let at = 0; at < seconds && this.#runtime !== undefined; at += 15) {
      this.#nowMs += 15_000;
      const observed = this.#observe(this.#runtime, calls);
      const decided = plan(observed, new Date(this.#nowMs));
      this.objects = render(observed, decided, {
        systemNamespace: "s",
        runnerImage: "r",
      }) as readonly Rendered[];
      // Like the framework, which observes and plans again between its writes and the status.
      const written = this.#observe(this.#runtime, calls);
      const replanned = plan(written, new Date(this.#nowMs));
      const { fields, conditions } = computeStatus(written, replanned, { kind: "applied" });
      this.stalled = conditions.find(({ type }) => type === "Stalled");
      this.#runtime = { ...this.#runtime, status: fields };
      this.#roll();
    }
    return this;
  }

  get #deployment(): Deployment | undefined {
    return this.objects.find(({ kind }) => kind === "Deployment") as Deployment | undefined;
  }

  #roll(): void {
    const { template = {}, minReadySeconds } = this.#deployment?.spec ?? {};
    const hash = nameOf(template);
    const next = this.#versions.find((one) => one.hash === hash) ?? { template, hash, pods: [] };
    const others = this.#versions.filter((one) => one !== next);
    const isHeld = minReadySeconds !== undefined || hash === this.crashing;
    for (const other of others) if (!isHeld || other.pods.length < this.#count) other.pods = [];
    const length = isHeld ? Math.max(1, next.pods.length) : this.#count;
    next.pods = Array.from({ length }, (_, i) => next.pods[i] ?? this.#nowMs);
    this.#versions = [...others, next];
  }

  #observe(runtime: ClassRuntime, calls: CallFigures | undefined): ObservedRuntime {
    const replicaSets = this.#versions.map(({ template, hash, pods }, i): ReplicaSet => {
      const labels = { ...template.metadata?.labels, "pod-template-hash": hash };
      const annotations = { "deployment.kubernetes.io/revision": String(i + 1) };
      const status = { replicas: pods.length, readyReplicas: pods.length };
      const metadata = { name: hash, labels, annotations };
      return { metadata, spec: { selector: {}, template }, status };
    });
    const pods = this.#versions.flatMap((version, i) =>
      version.pods.map((ms): Pod => {
        const lastTransitionTime = new Date(ms).toISOString();
        const conditions = [{ type: "Ready", status: "True", lastTransitionTime }];
        const metadata = { ...replicaSets[i]?.metadata };
        // A name such as "v2+1" stands for a version with one migration.
        const terminated = {
          exitCode: 0,
          message: `methods f:::m${version.hash.split("+")[1] ?? 0}`,
        };
        const container = { image: "", imageID: "", ready: false, restartCount: 5 };
        const initContainerStatuses = [{ ...container, name: "check", state: { terminated } }];
        const state = { waiting: { reason: "CrashLoopBackOff" } };
        const containerStatuses = [{ ...container, name: "function", state }];
        const health = version.hash === this.crashing ? { containerStatuses } : { conditions };
        return { metadata, status: { initContainerStatuses, ...health } };
      }),
    );
    const status = {
      observedGeneration: 0,
      replicas: pods.length,
      readyReplicas: pods.length,
      availableReplicas: this.#count,
      updatedReplicas: this.#versions.at(-1)?.pods.length ?? 0,
    };
    const isSeen = nameOf(this.#deployment?.spec?.template ?? {}) === this.#versions.at(-1)?.hash;
    const metadata = { ...replicaSets.at(-1)?.metadata, generation: isSeen ? 0 : 1 };
    const live = { ...this.#deployment, metadata, status };
    const figures = calls && {
      atMs: this.#nowMs,
      scrapeMs: this.scrapeMs,
      calls: new Map([["f", calls]]),
      runs: this.runs,
      pods: new Map(),
    };
    return {
      runtime,
      pods,
      replicaSets,
      claimedBy: undefined,
      collection: undefined,
      environment: { kind: "implied" },
      deployments: new Map([[this.#deployment?.metadata?.name ?? "", live]]),
      autoscaled: new Set(),
      sources: new Map([["code/a.ts", this.source ?? ""]]),
      measured: { source: "http://prometheus", problem: undefined, figures },
    };
  }
}

const edited = (count?: number): World => new World(count).edit({ image: "v2" }, good);

describe("a new version", () => {
  it("waits at its first pod, then replaces the others, and leaves no trace", () => {
    const world = edited().over(90, good);
    expect(world.images).toBe("v1 v1 v2");
    expect(world.status?.message).toContain("one pod runs the new version");
    expect(world.over(15, good).images).toBe("v2 v2");
    world.over(150, good);
    expect(world.objects).toEqual(new World().edit({ image: "v2" }, undefined).objects);
    expect(world.over(60, failing).images).toBe("v2 v2");
  });

  it.each([
    [failing, "33 % of calls failed (0 % before the edit)"],
    [slow, "33 % of calls took over 100 ms (0 % before the edit)"],
  ])("never gets a second pod with %j", (calls, message) => {
    const world = edited();
    for (let pass = 0; pass < 20; pass += 1) {
      expect(world.over(15, calls).images).not.toContain("v2 v2");
    }
    expect(world.images).toBe("v1 v1");
    expect(world.status).toMatchObject({ reason: "RolledBack", rollback: { message } });
  });

  it("is refused although it fails only the share of one pod in 41", () => {
    expect(edited(40).over(30, { okRps: 400, failedRps: 10 }).images).not.toContain("v2");
  });

  it.each([
    [0, "v1 v1", "100 % of calls failed in f (0 % with the old version)"],
    [40, "v2 v2", undefined],
  ])("whose stored calls fail, beside %d failures of old pods, ends as %s", (failed, end, why) => {
    const world = edited();
    const runs = new Map([
      ["v1", { ok: 200, failed, seconds: 0 }],
      ["v2", { ok: 0, failed: 20, seconds: 0 }],
    ]);
    world.runs.set("f", { latest: runs, short: runs, long: runs });
    expect(world.over(30, good).images).toBe("v1 v1 v2");
    expect([world.over(420, good).images, world.status?.rollback?.message]).toEqual([end, why]);
  });

  it("is refused after the rollout if a burst of calls reached no old pod, and most failed", () => {
    const world = edited();
    const runs = new Map([["v2", { ok: 20, failed: 80, seconds: 0 }]]);
    world.runs.set("f", { latest: runs, short: runs, long: runs });
    expect(world.over(150, good).images).toBe("v1 v1 v2");
    expect(world.over(150, good).images).toBe("v1 v1");
  });

  it("without a revision is excused only while all calls fail", () => {
    const world = edited();
    const imagesAfter = (ok: number): string => {
      const runs = new Map([["", { ok, failed: 50, seconds: 0 }]]);
      world.runs.set("f", { latest: runs, short: runs, long: runs });
      return world.over(150, failing).images;
    };
    expect([0, 100].map(imagesAfter)).toEqual(["v1 v1 v2", "v1 v1"]);
  });

  it("is refused if calls fail just after the rollout", () => {
    expect(edited().over(150, good).over(30, failing).images).toBe("v1 v1");
  });

  it.each<[string, CallFigures | undefined, number]>([
    ["its first calls are slow", slow, 60],
    ["the load has tripled", { okRps: 90, slowRps: 30 }, 300],
    ["two of few calls fail", { okRps: 0.3, failedRps: 2 / 60 }, 300],
    ["Prometheus goes away", undefined, 300],
  ])("stays if %s", (_name, calls, seconds) => {
    expect(edited().over(seconds, calls).over(60, good).images).toBe("v2 v2");
  });

  it.each([failing, { okRps: 0 }, undefined])("does not wait after %j", (calls) => {
    const world = new World().edit({ image: "v2" }, calls);
    expect(world.images).toBe("v2 v2");
    expect(world.over(120, failing).images).toBe("v2 v2");
  });

  it("of a function that was slow already may be slow, but must not fail", () => {
    const next = () => new World().edit({ image: "v2" }, slow);
    expect(next().over(300, { okRps: 27, failedRps: 3, slowRps: 25 }).images).toBe("v2 v2");
    expect(next().over(60, failing).images).toBe("v1 v1");
  });

  it("is not blamed for the refused one before it, but for its own failures", () => {
    const next = () => edited().over(30, failing).edit({ image: "v3" }, failing).over(60, failing);
    expect(next().over(60, good).images).toBe("v3 v3");
    expect(next().over(60, failing).images).toBe("v1 v1");
  });

  it("is not blamed for old pods that do not speak its protocol", () => {
    const world = new World().edit({ image: "v2", protocol: "Http" }, good);
    expect(world.over(75, failing).over(200, good).images).toBe("v2 v2");
  });
});

it.each([
  [good, "v2 v2"],
  [failing, "v1 v1"],
])("an edit of a source in a ConfigMap gets a canary; with %j it ends as %s", (calls, end) => {
  const world = new World(2, "v1");
  world.source = "v2";
  expect(world.over(45, good).images).toBe("v1 v1 v2");
  expect(world.over(300, calls).images).toBe(end);
});

describe("a version with a new migration", () => {
  function next(from: string, to: string, calls: CallFigures | undefined, crashes = false): World {
    const world = new World(2, from);
    world.source = to;
    world.crashing = crashes ? to : undefined;
    return world.edit({ image: "unused" }, calls);
  }
  const blocked = (why: string) => ({
    reason: "RollbackBlocked",
    message: expect.stringMatching(new RegExp(`lacks its migrations.*${why}`)),
  });

  it("is not held, and not blamed for the calls that old pods refuse", () => {
    const world = next("v1", "v2+1", good).over(15, failing);
    expect(world.images).toBe("v2+1 v2+1");
    expect(world.over(75, failing).over(300, good).stalled).toBeUndefined();
  });

  it("stays although its calls fail, and status says why until the next edit", () => {
    const world = next("v1+1", "v2+2", good).over(150, failing).over(600, good);
    expect([world.images, world.status?.rollback]).toEqual(["v2+2 v2+2", undefined]);
    expect(world.stalled).toMatchObject(blocked("33 % of calls failed"));
    world.source = "v3+2";
    expect(world.edit({ image: "unused" }, good).over(300, good).stalled).toBeUndefined();
    expect(world.images).toBe("v3+2 v3+2");
  });

  it.each([good, undefined])("stays although its pods crash, after calls %j", (calls) => {
    const world = next("v1", "v2+1", calls, true).over(120, calls);
    expect([world.images, world.status?.rollback]).toEqual(["v1 v1 v2+1", undefined]);
    expect(world.stalled).toMatchObject(blocked("CrashLooping"));
  });

  it("is missed once it is reverted, until an edit restores it", () => {
    const world = next("v2+2", "v1+1", undefined).over(600, undefined);
    const message = expect.stringMatching(/has 1 of the 2 migrations.*only append/);
    expect(world.stalled).toMatchObject({ reason: "MigrationsRemoved", message });
    expect(world.status).toMatchObject({ ready: false, condition: "Running" });
    world.source = "v3+2";
    expect(world.edit({ image: "unused" }, undefined).stalled).toBeUndefined();
    expect(world.over(60, undefined).status?.ready).toBe(true);
  });

  it("can be reverted if its pods were never ready", () => {
    const world = next("v1", "v2+1", undefined, true).over(120, undefined);
    world.source = "v1";
    expect(world.edit({ image: "unused" }, undefined).over(60, undefined).status?.ready).toBe(true);
  });

  it("is rolled back like any other if the version before has that migration", () => {
    expect(next("v1+1", "v2+1", good).over(150, good).over(30, failing).images).toBe("v1+1 v1+1");
    expect(next("v1+1", "v2+1", undefined, true).over(60, undefined).images).toBe("v1+1 v1+1");
  });
});

describe("with a scrape every 60 seconds", () => {
  const rarely = (): World =>
    Object.assign(new World(), { scrapeMs: 60_000 }).edit({ image: "v2" }, good);

  it("the canary waits for figures that show it", () => {
    const world = rarely().over(120, good);
    expect(world.images).toBe("v1 v1 v2");
    expect(world.over(60, good).images).toBe("v2 v2");
  });

  it("a fix is not blamed for two minutes of old figures", () => {
    const fixed = rarely().over(30, failing).edit({ image: "v3" }, failing).over(120, failing);
    expect(fixed.over(120, good).images).toBe("v3 v3");
  });
});

it("an edit that leaves the pods as they are compares nothing", () => {
  const world = new World().edit({ image: "v1" }, good).over(30, failing);
  expect(world.status).toEqual(new World().status);
});

it("a rollback brings back port, protocol, timeout and account in all objects", () => {
  const parts = { image: "v2", protocol: "Http", port: 81, serviceAccountName: "own" } as const;
  const world = new World().edit(parts, good, 10).over(300, failing);
  expect(world.objects).toEqual(new World().objects);
  expect(world.status?.rollback).toMatchObject({ protocol: "Grpc", timeoutMs: 5_000 });
});
