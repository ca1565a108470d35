import { describe, expect, it } from "@jest/globals";
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Pod, PodTemplateSpec } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, ClassRuntimeSpec } from "#api/oaas/v1alpha1/index.ts";

import { plan, type ObservedRuntime } from "../plan.ts";
import { hasPendingScaling } from "../plan/goals/class-goals.ts";
import type { CallFigures, Measured } from "../plan/goals/figures.ts";
import { render } from "../render.ts";
import { functionChildName } from "../render/names.ts";
import { computeStatus } from "../status.ts";

const START = Date.parse("2026-01-01T12:00:00Z");
const source = "http://prometheus:9090";
const slow: CallFigures = { okRps: 80, slowRps: 40, latencyMs: 180, inFlight: 30, availability: 1 };

function runtimeOf(spec: Partial<ClassRuntimeSpec>): ClassRuntime {
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { name: "r", namespace: "ns", uid: "u", generation: 1 },
    spec: {
      class: "p.A",
      addons: [],
      templateHint: "Dev",
      functions: [{ name: "resize", provision: { deployment: { image: "i:1" } } }],
      requirements: { latencyMs: 100 },
      ...spec,
    },
  };
}

function measure(calls: CallFigures | undefined, atMs = START): Measured {
  const pods = new Map([["pod-0", { cpuMillicores: 142, memoryBytes: 50 * 1024 * 1024 }]]);
  const names = new Map(calls === undefined ? [] : [["resize", calls]]);
  return { source, problem: undefined, figures: { atMs, calls: names, pods } };
}

/** Runs reconcile passes over one runtime, each with the status that the previous one wrote. */
class World {
  runtime: ClassRuntime;
  nowMs = START;
  seen: Partial<ObservedRuntime>;
  replicas = 1;
  template: PodTemplateSpec = {};
  readonly events: string[] = [];

  constructor(spec: Partial<ClassRuntimeSpec> = {}, seen: Partial<ObservedRuntime> = {}) {
    this.runtime = runtimeOf(spec);
    this.seen = seen;
  }

  pass(measured: Measured | undefined) {
    const observed = this.#observed(measured);
    const decided = plan(observed, new Date(this.nowMs));
    const rendered = render(observed, decided, { systemNamespace: "oaas-system" });
    const objects = "length" in rendered ? rendered : [];
    const deployment = objects.find(({ kind }) => kind === "Deployment") as Deployment | undefined;
    this.replicas = deployment?.spec?.replicas ?? 0;
    this.template = deployment?.spec?.template ?? {};
    const { fields, conditions, events } = computeStatus(observed, decided, { kind: "applied" });
    this.events.push(...events.map(({ message }) => message));
    const lastTransitionTime = "2026-01-01T00:00:00Z";
    this.runtime = {
      ...this.runtime,
      status: {
        ...fields,
        observedGeneration: 1,
        conditions: conditions.map((draft) => ({ ...draft, lastTransitionTime })),
      },
    };
    const conditionOf = (type: string) => conditions.find((one) => one.type === type);
    return {
      nfr: fields.nfr,
      observed: conditionOf("NfrObserved"),
      met: conditionOf("NfrMet"),
      hasPendingScaling: hasPendingScaling(decided),
      autoscaler: objects.find(({ kind }) => kind === "HorizontalPodAutoscaler"),
    };
  }

  /** Runs a reconcile pass every 15 seconds. */
  over(seconds: number, calls: CallFigures) {
    let last = this.pass(measure(calls, this.nowMs));
    for (let at = 0; at < seconds; at += 15) {
      this.nowMs += 15_000;
      last = this.pass(measure(calls, this.nowMs));
    }
    return last;
  }

  #observed(measured: Measured | undefined): ObservedRuntime {
    const name = functionChildName(this.runtime, "Deployment", "resize");
    const count = this.replicas;
    const deployment: Deployment = {
      metadata: { name, generation: 1 },
      spec: { replicas: count, selector: {}, template: this.template },
      status: {
        observedGeneration: 1,
        replicas: count,
        updatedReplicas: count,
        readyReplicas: count,
        availableReplicas: count,
      },
    };
    const pod: Pod = {
      metadata: { name: "pod-0", labels: { [LABELS.function]: "resize" } },
      status: { conditions: [{ type: "Ready", status: "True" }] },
    };
    return {
      runtime: this.runtime,
      environment: { kind: "implied" },
      claimedBy: undefined,
      deployments: new Map([[name, deployment]]),
      pods: [pod],
      autoscaled: new Set(),
      collection: undefined,
      measured,
      ...this.seen,
    };
  }
}

describe("what was seen beside what is wanted", () => {
  it("is told in words, with recommendations and their reasons", () => {
    const { nfr, observed, met } = new World().pass(measure(slow));
    const words = "p95 180 ms, goal 100 ms, 50 % of calls late";
    expect(observed).toMatchObject({ status: "True", message: `measured by ${source}` });
    expect(met).toMatchObject({ status: "False", reason: "NotMet", message: `resize: ${words}` });
    expect(nfr).toMatchObject({
      summary: `resize: ${words}`,
      observed: [
        {
          name: "resize",
          throughputRps: "80",
          latencyMs: "180",
          availability: "1",
          cpuMillicores: 142,
          memoryBytes: 52_428_800,
          time: "2026-01-01T12:00:00Z",
        },
      ],
      recommended: [
        { name: "resize", dimension: "FunctionReplicas", target: 2, basis: words },
        { dimension: "FunctionCpu", target: 190, basis: "a pod uses 142m, and 30 % of room" },
        { dimension: "FunctionMemory", target: 67_108_864 },
      ],
    });
    expect(nfr).not.toHaveProperty("applied");
  });

  it.each([
    {
      name: "no Prometheus",
      measured: undefined,
      want: { status: "Unknown", reason: "NoData" },
      message: "no Prometheus: name it in spec.prometheusUrl of Environment default",
    },
    {
      name: "a Prometheus that does not answer",
      measured: { source, problem: `Prometheus at ${source}: refused`, figures: undefined },
      want: { status: "False", reason: "Unreachable" },
      message: `Prometheus at ${source}: refused`,
    },
    {
      name: "no calls",
      measured: measure(undefined),
      want: { status: "True", reason: "Observed" },
      message: `measured by ${source}`,
    },
  ])("is unknown with $name, never zero", ({ measured, want, message }) => {
    const { observed, met, nfr } = new World().pass(measured);
    expect(observed).toMatchObject({ ...want, message });
    expect(met).toMatchObject({ status: "Unknown" });
    expect(nfr?.summary).toBe("unknown");
    expect(nfr?.observed?.[0] ?? {}).not.toHaveProperty("latencyMs");
  });

  it("is written anew once a minute, or when the verdict changes", () => {
    const world = new World();
    const first = world.pass(measure(slow)).nfr;
    world.nowMs += 15_000;
    const slower = { ...slow, latencyMs: 250 };
    expect(world.pass(measure(slower, world.nowMs)).nfr).toEqual(first);
    const fast = { ...slow, slowRps: 0, latencyMs: 40 };
    expect(world.pass(measure(fast, world.nowMs)).nfr?.summary).toBe(
      "resize: p95 40 ms, goal 100 ms",
    );
    world.nowMs += 60_000;
    const later = { ...fast, latencyMs: 50 };
    expect(world.pass(measure(later, world.nowMs)).nfr?.summary).toContain("p95 50 ms");
  });
});

it("a class without functions shows the goal of its data, and renews it once a minute", () => {
  const { apiVersion, metadata } = runtimeOf({});
  const spec = { collection: "p.A" };
  const collection = { apiVersion, kind: "OdgmCollection", metadata, spec } as const;
  const world = new World({ addons: ["Odgm"], functions: [] }, { collection });
  const summaryAt = (latencyMs: number): string | undefined => {
    const calls = new Map([["", { okRps: 300, latencyMs }]]);
    const figures = { atMs: world.nowMs, calls, pods: new Map() };
    return world.pass({ source, problem: undefined, figures }).nfr?.summary;
  };
  expect(summaryAt(180)).toBe("collection: p95 180 ms, goal 100 ms");
  world.nowMs += 60_000;
  expect(summaryAt(250)).toBe("collection: p95 250 ms, goal 100 ms");
});

describe("enforcement", () => {
  const enforcement = { mode: "Enforce" } as const;

  it("records a decision, asks for another pass, and carries it out there", () => {
    const world = new World({ enforcement });
    const decided = world.over(30, slow);
    expect(decided).toMatchObject({
      hasPendingScaling: true,
      nfr: { applied: [{ name: "resize", dimension: "FunctionReplicas", target: 2 }] },
    });
    expect(world.replicas).toBe(1);
    expect(world.pass(measure(slow, world.nowMs)).hasPendingScaling).toBe(false);
    expect(world.replicas).toBe(2);
    expect(world.events).toEqual([
      "resize: p95 180 ms, goal 100 ms, 50 % of calls late",
      expect.stringMatching(/^resize: FunctionReplicas from 1 to 2: p95 180 ms/),
    ]);
  });

  it("names the missed goal while it cannot act", () => {
    const world = new World({ enforcement }, { deployments: new Map() });
    expect(world.pass(measure(slow)).met?.message).toBe(
      "resize: p95 180 ms, goal 100 ms, 50 % of calls late; its pods are not created yet",
    );
  });

  it("moves the lower bound of an autoscaler, where it can see cpu", () => {
    const cloud = { enforcement, templateHint: "Cloud" } as const;
    const world = new World(cloud);
    world.replicas = 2;
    world.over(45, slow);
    const { autoscaler } = world.pass(measure(slow, world.nowMs));
    expect(autoscaler).toMatchObject({ spec: { minReplicas: 4, maxReplicas: 10 } });
    const blind = new World(cloud, { hasMetricsApi: false });
    blind.replicas = 2;
    blind.over(45, slow);
    expect(blind.pass(measure(slow, blind.nowMs)).autoscaler).toBeUndefined();
    expect(blind.replicas).toBe(4);
  });

  it("replaces no pod when the metrics API is found or lost", () => {
    const world = new World({ enforcement, templateHint: "Cloud" });
    const requestWith = (hasMetricsApi: boolean) => {
      world.seen = { hasMetricsApi };
      world.pass(undefined);
      return world.template.spec?.containers[0]?.resources?.requests?.["cpu"];
    };
    expect([false, false, true, false].map(requestWith)).toEqual(Array(4).fill("100m"));
    // An earlier release made this pod without a request.
    world.template = { spec: { containers: [{ name: "function" }] } };
    expect(requestWith(false)).toBeUndefined();
  });

  it.each([
    [20, 4],
    [10, 1],
  ])("adds pods for late background work; if it goes from 10 to %d/s, %d run", (rps, pods) => {
    const world = new World({ enforcement, requirements: { backgroundDelayMs: 2_000 } });
    const late = { okRps: 500, backgroundRps: 10, backgroundDelayMs: 9_000 };
    expect(world.over(45, late).nfr).toMatchObject({
      summary: "resize: background delay 9000 ms, goal 2000 ms",
      observed: [{ backgroundDelayMs: "9000" }],
    });
    expect(world.replicas).toBe(2);
    world.over(180, { ...late, backgroundRps: rps });
    expect(world.replicas).toBe(pods);
  });

  it("adds pods for slow calls although they did not help the background work", () => {
    const requirements = { backgroundDelayMs: 2_000, latencyMs: 100 };
    const world = new World({ enforcement, requirements });
    const late = { ...slow, backgroundRps: 10, backgroundDelayMs: 9_000 };
    expect(world.over(300, { ...late, slowRps: 0 }).met?.message).toContain("did not help");
    world.over(60, late);
    expect(world.replicas).toBe(2);
  });

  it("changes nothing while Prometheus is away, and keeps what is in force", () => {
    const world = new World({ enforcement });
    world.over(45, slow);
    const before = world.runtime.status?.nfr?.applied;
    for (let round = 0; round < 100; round += 1) {
      world.nowMs += 15_000;
      const problem = `Prometheus at ${source}: refused`;
      const { observed } = world.pass({ ...measure(slow), problem });
      if (round > 4) expect(observed).toMatchObject({ status: "False", reason: "Unreachable" });
    }
    expect(world.replicas).toBe(2);
    expect(world.runtime.status?.nfr?.applied).toEqual(before);
  });

  it("leaves pods alone that the user's own autoscaler scales, or that have no room", () => {
    const name = functionChildName(runtimeOf({}), "Deployment", "resize");
    const foreignAutoscaled = new Set([name]);
    const theirs = new World({ enforcement }, { foreignAutoscaled, autoscaled: foreignAutoscaled });
    theirs.over(120, slow);
    expect(theirs.replicas).toBe(1);
    const scale = { min: 1, max: 1 };
    const provision = { deployment: { image: "i:1" } };
    const fixed = new World({ enforcement, functions: [{ name: "resize", provision, scale }] });
    fixed.over(120, slow);
    expect(fixed.replicas).toBe(1);
  });
});

it.each([
  [{ calls: 19, failures: 19 }, undefined],
  [{ calls: 20, failures: 20 }, "0"],
  [{ calls: 400, failures: 1 }, "0.9975"],
])("the availability of a class with %j is %s, and absent without metrics", (calls, want) => {
  const world = new World();
  expect(world.pass(measure(calls)).nfr?.availability).toBe(want);
  expect(world.pass(undefined).nfr?.availability).toBeUndefined();
});
