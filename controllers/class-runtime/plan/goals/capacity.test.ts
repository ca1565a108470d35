import { describe, expect, it } from "@jest/globals";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { ClassRuntimeSpec, FunctionSpec, NfrEstimate } from "#api/oaas/v1alpha1/index.ts";

import { functionChildName } from "../../render/names.ts";
import { GoalsWorld, type Load } from "../../testing/goals-world.ts";
import { learn } from "./estimate.ts";
import { formatTime } from "./memory.ts";

const light: Load = { okRps: 20, runMs: 50 };
const full: Load = { okRps: 104, runMs: 50 };
const late = { slowRps: 50, latencyMs: 900 };
const provision = { deployment: { image: "i:1", resources: { requests: { cpu: "100m" } } } };
const goalOf = (throughputRps: number) => ({ requirements: { throughputRps, latencyMs: 500 } });

function worldOf(spec: Partial<ClassRuntimeSpec> = {}, fn: Partial<FunctionSpec> = {}) {
  return new GoalsWorld({
    functions: [{ name: "work", provision, scale: { concurrency: 3 }, ...fn }],
    enforcement: { mode: "Enforce", reserve: true },
    ...goalOf(100),
    ...spec,
  }).run(1, "idle");
}

describe("the minimum", () => {
  it("is the goal divided by the capacity of a pod, and follows the goal", () => {
    const world = worldOf().run(1, light);
    expect(world.replicas).toBe(2);
    expect(world.events).toEqual(["Normal NfrApplied"]);
    const message = "2 pods, each with 3 calls of 50 ms at once";
    const stage = { name: "work", stage: "Concurrency", basis: "Estimated", message };
    const bottleneck = { ...stage, throughputRps: "120" };
    world.run(4, light);
    expect(world.nfr?.capacity).toEqual({ bottleneck, stages: [bottleneck] });
    world.edit(goalOf(40));
    expect(world.run(1, light).minimum).toBe(2);
    expect(world.run(20, light).minimum).toBe(1);
  });

  it.each([
    ["fewer than 20 calls", { okRps: 0.06, runMs: 50 }],
    ["quick failures", { ...light, failedRps: 20 }],
    ["a queue in full pods", { okRps: 80, runMs: 1_000 }],
  ])("is not estimated from %s", (_name, load) => {
    const world = worldOf().run(3, load);
    expect([world.minimum, world.nfr?.estimates?.[0]?.runMs]).toEqual([1, undefined]);
  });

  it.each(["idle", "unmeasured"] as const)("stays while the class is %s", (load) => {
    expect(worldOf().run(1, light).run(100, load).minimum).toBe(2);
  });

  it("does not follow a need that hovers at a whole number of pods", () => {
    const world = worldOf().run(1, { ...light, runMs: 61 });
    expect(world.run(20, { ...light, runMs: 57 }).minimum).toBe(3);
    expect(world.run(20, { ...light, runMs: 45 }).minimum).toBe(2);
  });

  it("counts the CPU of busy pods, also for a rate above the goal", () => {
    const limited = { deployment: { image: "i:1", resources: { limits: { cpu: "200m" } } } };
    const world = worldOf(goalOf(50), { provision: limited });
    expect(world.run(1, { okRps: 2, runMs: 6, cpuMillicores: 15 }).minimum).toBe(1);
    expect(world.run(1, { okRps: 4, runMs: 6, cpuMillicores: 20 }).minimum).toBe(2);
    expect(world.nfr?.capacity?.bottleneck).toMatchObject({ stage: "Cpu" });
    expect(world.run(1, { okRps: 90, runMs: 6, cpuMillicores: 450 }).minimum).toBe(4);
    expect(world.run(9, "unmeasured").minimum).toBe(4);
  });

  it("makes no trials with scale.concurrency, and makes them above it without", () => {
    const load = { ...light, cpuMillicores: 200 };
    expect(
      worldOf()
        .run(1, load)
        .run(6, { ...load, ...late }).minimum,
    ).toBe(2);
    const world = worldOf({}, { scale: { min: 1 } }).run(60, load);
    expect(world.minimum).toBe(2);
    expect(world.nfr?.capacity?.bottleneck.message).toContain("900m of each are not requested");
    expect(world.run(6, { ...load, ...late }).minimum).toBe(4);
    expect(world.run(12, { ...load, okRps: 40 }).nfr?.capacity?.bottleneck).toMatchObject({
      basis: "Measured",
      message: "4 pods, each full at 10 calls/s; set scale.concurrency to 1",
    });
  });

  it("is shared by functions in proportion to their calls", () => {
    const functions = ["work", "other"].map((name) => ({
      name,
      provision,
      scale: { concurrency: 1 },
    }));
    const { nfr } = worldOf({ functions }).run(2, light);
    expect(nfr?.estimates).toMatchObject([{ name: "work", share: "1" }, { name: "other" }]);
    const world = worldOf({ functions });
    const estimates = [{ name: "work", share: "0.25", runMs: "50" }];
    world.runtime = { ...world.runtime, status: { nfr: { estimates } } };
    expect(world.run(1, "idle").minimum).toBe(2);
  });

  it.each([
    ["in Observe", { enforcement: { mode: "Observe", reserve: true } }, {}],
    ["without reserve", { enforcement: { mode: "Enforce" } }, {}],
    ["with scale.min 0", {}, { scale: { min: 0, concurrency: 3 } }],
  ] as const)("is only recommended %s", (_name, spec, fn) => {
    const world = worldOf(spec, fn).run(3, light);
    expect(world.minimum).toBe(1);
    expect(world.nfr?.recommended?.[0]).toMatchObject({ dimension: "FunctionReplicas", target: 2 });
  });

  it("is only recommended beside another autoscaler", () => {
    const world = worldOf();
    const names = new Set([functionChildName(world.runtime, "Deployment", "work")]);
    world.seen = { autoscaled: names, foreignAutoscaled: names };
    expect(world.run(3, light).replicas).toBe(1);
    expect(world.nfr?.recommended?.[0]?.target).toBe(2);
  });
});

it("an estimate moves by at most 2 % a round, however many passes see the round", () => {
  const sample = { atMs: 15_000, runMs: 1_500, cpuMs: 0.1, share: 1, isCpuBound: false };
  const known = { name: "work", version: "1", runSamples: 4, cpuSamples: 4 };
  const once = learn({ ...known, runMs: "50", cpuMs: "2", share: "0" }, sample, "1");
  expect(once).toMatchObject({ runMs: "50.95", cpuMs: "1.962", share: "0.019" });
  expect(learn(once, sample, "1")).toBe(once);
});

describe("NfrMet", () => {
  it("is never True without Prometheus, before the first call or below the goal", () => {
    const world = worldOf();
    expect(world.met).toBe("Unknown Unproven: no estimate yet, seen 0 calls/s, goal 100");
    expect(world.run(1, { okRps: 0, runMs: 0 }).met).toMatch(/^Unknown Unproven/);
    expect(world.run(8, light).met).toBe(
      "Unknown Unproven: estimated 120 calls/s, seen 20, goal 100",
    );
    expect(world.run(1, { ...full, okRps: 95 }).met).toMatch(/^Unknown Unproven/);
    world.seen = { measured: undefined };
    expect(world.run(1, full).met).toMatch(/^Unknown NoData/);
  });

  it.each([
    ["the class", {}, {}, ""],
    ["a function", { requirements: {} }, goalOf(100), "work: "],
  ])("is Met once %s has served the goal, until a new version", (_name, spec, fn, prefix) => {
    const world = worldOf(spec, fn).run(6, light).run(1, full).run(9, light);
    expect(world.met).toBe(`True Met: ${prefix}served 104 calls/s, goal 100`);
    world.revision += 1;
    expect(world.run(1, light).met).toMatch(/^Unknown Unproven/);
  });

  it("loses its proof with a higher goal", () => {
    const world = worldOf().run(6, light).run(1, full);
    expect(world.met).toMatch(/^True/);
    world.edit(goalOf(110));
    expect(world.run(1, light).met).toMatch(/^Unknown Unproven/);
  });

  it("takes no proof from late calls, and tells of a miss and of the recovery once", () => {
    const world = worldOf()
      .run(6, light)
      .run(3, { ...full, ...late });
    expect(world.met).toMatch(/^False NotMet: work: p95 900 ms, goal 500 ms/);
    expect(world.nfr?.served).toBeUndefined();
    expect(world.run(3, full).events.slice(1)).toEqual(["Warning NotMet", "Normal Met"]);
  });

  it.each([
    ["scale.max is 10", {}, 10],
    ["constraints.maxReplicas is 4", { maxReplicas: 4 }, 4],
    ["constraints.budget allows 3", { budget: { cpu: "300m" } }, 3],
  ])("is OutOfReach if %s", (bound, constraints, pods) => {
    const world = worldOf({ ...goalOf(1_000), constraints }).run(3, light);
    expect(world.met).toBe(`False OutOfReach: work: needs 17 pods for 1000 calls/s, but ${bound}`);
    expect(world.replicas).toBe(pods);
    expect(world.events.filter((one) => one.startsWith("Warning"))).toEqual(["Warning OutOfReach"]);
  });

  it("is not OutOfReach by CPU, or once the goal was served", () => {
    const costly = worldOf().run(3, { ...light, cpuMillicores: 2_000 });
    expect([costly.minimum, costly.met]).toEqual([10, expect.stringMatching(/^Unknown Unproven/)]);
    const small = worldOf({}, { scale: { concurrency: 3, max: 1 } }).run(1, light);
    expect(small.met).toMatch(/^False OutOfReach/);
    expect(small.run(5, full).met).toMatch(/^True Met/);
  });

  it("names maxConcurrency", () => {
    const world = worldOf({ constraints: { maxConcurrency: 2 } });
    world.seen = { gatewayCount: 2 };
    expect(world.run(1, light).met).toBe(
      "False OutOfReach: work: 2 callers with maxConcurrency 2 and calls of 50 ms: " +
        "80 calls/s, goal 100",
    );
  });

  it("names pods that no node has taken for 180 s", () => {
    const world = worldOf().run(1, light);
    const lastTransitionTime = formatTime(world.nowMs);
    const refused = { status: "False", reason: "Unschedulable", message: "Insufficient cpu" };
    const status = { conditions: [{ type: "PodScheduled", lastTransitionTime, ...refused }] };
    world.seen = { pods: [{ metadata: { labels: { [LABELS.function]: "work" } }, status }] };
    expect(world.run(11, light).met).toMatch(/^Unknown Unproven/);
    expect(world.run(1, light).met).toMatch(/^False OutOfReach: .*Insufficient cpu/);
  });

  const queue = { okRps: 19, runMs: 50, inFlight: 200, sameObjectShare: 1 };
  it.each([
    ["calls wait for it", queue, true],
    ["no call waits", { ...queue, inFlight: 1 }, false],
    ["the run time has grown", { ...queue, okRps: 2, runMs: 500 }, false],
    ["many objects are called", { ...queue, sameObjectShare: 0.01 }, false],
  ])("blames one object, or not, if %s", (_name, load, isBlamed) => {
    const resolvedClass = { functions: [{ name: "work", concurrency: "Exclusive" }] } as const;
    const world = worldOf({ addons: ["Odgm"], resolvedClass })
      .run(6, light)
      .run(3, load);
    expect(/^False OutOfReach: .*one object: 20 calls\/s/.test(world.met)).toBe(isBlamed);
    expect(world.minimum).toBe(2);
  });
});

describe("an estimate", () => {
  it("does not rise with the idle CPU of added pods", () => {
    const world = worldOf();
    for (let round = 0; round < 60; round += 1)
      world.run(1, { okRps: 5, runMs: 5, cpuMillicores: 60 * world.replicas + 5 });
    expect(world.minimum).toBe(2);
    expect(world.run(60, { okRps: 40, runMs: 5, cpuMillicores: 1_100 }).minimum).toBe(4);
  });

  it("has a share that counts reads and writes, also of rare calls", () => {
    const world = worldOf(goalOf(3_000));
    const runs = new Map([["", { ok: 30, failed: 0, seconds: 1.5 }]]);
    const calls = new Map(Object.entries({ work: { okRps: 0.1 }, "": { okRps: 0.15 } }));
    const ran = new Map([["work", { latest: runs, long: runs }]]);
    const figures = { atMs: world.nowMs + 15_000, pods: new Map(), calls, runs: ran };
    world.seen = { measured: { source: "prometheus", problem: undefined, figures } };
    expect(world.run(1, "idle").nfr?.estimates?.[0]?.share).toBe("0.4");
  });

  it("forgets a cold start and the cost of the last version", () => {
    const world = worldOf().run(1, { okRps: 2, runMs: 1_400 }).run(4, light);
    expect(world.events.at(-1)).toBe("Normal Unproven");
    expect(world.nfr?.estimates?.[0]?.runMs).toBe("50");
    world.revision += 1;
    expect(world.run(1, { okRps: 2, runMs: 500 }).nfr?.estimates?.[0]?.runMs).toBe("500");
  });

  it("barely follows a busy node in its first rounds", () => {
    const world = worldOf().run(1, light);
    expect(world.run(3, { okRps: 5, runMs: 200 }).minimum).toBe(2);
  });

  it("stays as it is under noise of 10 %", () => {
    const world = worldOf().run(6, light);
    const before = world.nfr?.estimates;
    world.run(1, { ...light, runMs: 54 }).run(2, { ...light, runMs: 46 });
    expect(world.nfr?.estimates).toEqual(before);
  });

  it("goes on after the clock was set back", () => {
    const world = worldOf().run(1, light);
    world.nowMs -= 86_400_000;
    expect(world.run(1, { ...light, runMs: 30 }).nfr?.estimates?.[0]?.runMs).toBe("30");
  });

  it("reads a CPU limit of zero as none", () => {
    const deployment = { image: "i:1", resources: { limits: { cpu: "0" } } };
    const world = worldOf({}, { provision: { deployment } });
    expect(world.run(3, { ...light, cpuMillicores: 200 }).minimum).toBe(2);
  });
});

it.each([
  ["scale.max", { functions: [{ name: "work", provision, scale: { concurrency: 3, max: 1 } }] }],
  ["maxConcurrency", { constraints: { maxConcurrency: 1 } }],
  ["latencyMs", { requirements: { throughputRps: 100, latencyMs: 200 } }],
])("a proof ends with a lower %s, though the last minute's rate is high", (_name, spec) => {
  const world = worldOf().run(8, light).run(1, full);
  expect(world.met).toMatch(/^True/);
  world.edit(spec);
  expect(world.run(2, full).nfr?.served).toBeUndefined();
  expect(world.met).not.toMatch(/^True/);
});

it("a proof ends when the scaler removes pods that gave it", () => {
  const world = worldOf({ enforcement: { mode: "Observe" } });
  world.replicas = 10;
  expect(world.run(8, full).met).toMatch(/^True/);
  world.replicas = 1;
  expect(world.run(1, full).nfr?.served).toBeUndefined();
});

it("a goal is met while the scaler changes the pods every minute, but has no proof", () => {
  const world = worldOf().run(8, light);
  for (const replicas of [3, 2, 3, 2]) {
    world.replicas = replicas;
    expect(world.run(3, full).met).toBe("True Met: served 104 calls/s, goal 100");
  }
  expect(world.run(1, light).met).toMatch(/^Unknown Unproven/);
  expect(world.run(1, full).run(1, light).met).toMatch(/^True Met/);
});

it("a goal is not met by the calls of a rollout, until a minute after its end", () => {
  const world = worldOf().run(8, full);
  world.revision += 1;
  world.oldPods = 1;
  expect(world.run(8, full).met).toMatch(/^Unknown Unproven/);
  world.oldPods = 0;
  expect(world.run(4, full).met).toMatch(/^Unknown Unproven/);
  expect(world.run(1, full).met).toMatch(/^True Met/);
});

it("the reserve rises at the pace that the user has set", () => {
  const pace = { stabilitySeconds: 60, cooldownSeconds: 300, maxDeltaPercent: 10 };
  const enforcement = { mode: "Enforce", reserve: true, ...pace } as const;
  const world = worldOf({ ...goalOf(300), enforcement });
  expect([4, 1, 19, 1].map((rounds) => world.run(rounds, light).minimum)).toEqual([1, 2, 2, 3]);
});

describe("data pods", () => {
  const data = { addons: ["Odgm"], collection: { partitions: 8 }, ...goalOf(3_000) } as const;

  function created(
    spec: Partial<ClassRuntimeSpec>,
    readyNodes = 9,
    hasIdentity = false,
  ): GoalsWorld {
    const world = new GoalsWorld({ functions: [{ name: "work", provision }], ...data, ...spec });
    const { apiVersion, metadata } = world.runtime;
    const annotations = { [ANNOTATIONS.plannedPartitions]: "true" };
    world.runtime = { ...world.runtime, metadata: { ...metadata, annotations } };
    const status = { readyNodes };
    const environment = { apiVersion, kind: "Environment", metadata, spec: {}, status } as const;
    world.seen = { environment: { kind: "found", environment }, hasIdentity };
    return world.run(2, "idle");
  }
  const enforcement = { mode: "Enforce", reserve: true } as const;

  it.each([
    ["one per 1,300 calls/s", { enforcement }, 9, 3],
    ["within the ready nodes", { enforcement }, 2, 2],
    ["within maxReplicas", { enforcement, constraints: { maxReplicas: 2 } }, 9, 2],
    ["within the partitions", { enforcement, collection: { partitions: 2 } }, 9, 2],
    ["as written", { enforcement, collection: { partitions: 8, nodes: 1 } }, 9, 1],
    ["no more without methods", { enforcement, functions: [] }, 9, 1],
    ["no more without reserve", { templateHint: "Cloud" }, 9, 1],
  ] as const)("of new data: %s", (_name, spec, readyNodes, nodes) => {
    expect(created(spec, readyNodes).collection?.spec.nodes).toBe(nodes);
  });

  it("of retained data stay when it is opened with reserve", () => {
    expect(created({ enforcement }, 9, true).collection?.spec.nodes).toBe(1);
  });

  it("are rated by their CPU once that promises more than the assumed rate", () => {
    const world = created({});
    const data = () => world.nfr?.capacity?.stages.find(({ stage }) => stage === "Data");
    world.run(2, { okRps: 20, runMs: 1, dataMillicores: 60 });
    expect(data()).toMatchObject({ basis: "Assumed", throughputRps: "1300" });
    world.run(2, { okRps: 500, runMs: 1, dataMillicores: 125 }).run(4, "idle");
    expect(data()).toMatchObject({ basis: "Estimated", throughputRps: "2800" });
  });

  it("of existing data stay when reserve is set, and status says what the goal needs", () => {
    const world = created({});
    world.edit({ enforcement });
    expect(world.run(2, "idle").collection?.spec.nodes).toBe(1);
    expect(world.met).toBe(
      "Unknown Unproven: assumed 1300 calls/s, seen 0, goal 3000 " +
        "(collection: 8 partitions on 1 data pod; the goal needs 3 of each)",
    );
  });
});

it.each(["Observe", "Enforce"] as const)(
  "in %s without reserve, estimates change no pod and no partition",
  (mode) => {
    const spec = { addons: ["Odgm"], enforcement: { mode }, ...goalOf(3_000) } as const;
    const world = worldOf(spec);
    const before = world.run(1, "idle").children;
    world.run(60, { ...light, cpuMillicores: 200 });
    expect(world.nfr?.estimates?.[0]?.pods).toBe(50);
    expect(world.children).toEqual(before);
    expect([world.replicas, world.collection?.spec]).toMatchObject([
      1,
      { partitions: 1, nodes: 1 },
    ]);
  },
);

it("does not keep the low CPU of the first samples, whose metric lags behind the calls", () => {
  const learned = [3.6, 4.8, 5.6, 5.7, 9].reduce<NfrEstimate>(
    (before, cpuMs, round) =>
      learn(before, { atMs: round * 15_000, runMs: 9, cpuMs, share: 1, isCpuBound: false }, "1"),
    { name: "f" },
  );
  expect(learned.cpuMs).toBe("5.808");
});
