// Tests the cases that the simulation of goals does not generate: named bounds, budgets and damaged
// records.
import { describe, expect, it } from "@jest/globals";

import type { ClassRuntimeSpec, NfrDecision } from "#api/oaas/v1alpha1/index.ts";

import { plan } from "../../plan.ts";
import type { ObservedRuntime } from "../observed.ts";
import { proposePartitions, type PartitionsInput } from "./data.ts";
import { encodeRecord } from "./raised.ts";

const apiVersion = "oaas.io/v1alpha1";
const metadata = { name: "r", namespace: "ns", uid: "u", generation: 1 };

function planOf(spec: Partial<ClassRuntimeSpec>, seen: Partial<ObservedRuntime> = {}) {
  return plan({
    runtime: {
      apiVersion,
      kind: "ClassRuntime",
      metadata,
      spec: { class: "p.A", templateHint: "Dev", ...spec },
    },
    environment: { kind: "implied" },
    claimedBy: undefined,
    deployments: new Map(),
    pods: [],
    autoscaled: new Set(),
    collection: undefined,
    ...seen,
  });
}

function functionOf(name: string, cpu: string) {
  return { name, provision: { deployment: { image: "i:1", resources: { requests: { cpu } } } } };
}

const recordOf = (...entries: readonly NfrDecision[]) => ({ goalsRecord: encodeRecord(entries) });

describe("a step of partitions", () => {
  const saturated: PartitionsInput = {
    partitions: 1,
    replicas: 1,
    nodes: 1,
    figures: new Map([[0, { rps: 3_000, sameObjectRps: 30 }]]),
    cpuMillicores: 900,
    missed: "add: late",
    servedRps: 3_000,
    servedBeforeRps: undefined,
    deltaPercent: 100,
    bounds: [{ max: 6, why: "six at most" }],
  };

  it.each<[Partial<PartitionsInput>, object]>([
    [{}, { target: 2, nodes: 2 }],
    [{ nodes: 3 }, { target: 2, nodes: 3 }],
    [
      { partitions: 4, nodes: 4 },
      { target: 6, nodes: 6 },
    ],
    [
      { partitions: 8, nodes: 3 },
      { target: 16, nodes: 6 },
    ],
    [
      { partitions: 4, nodes: 4, deltaPercent: 10 },
      { target: 5, nodes: 5 },
    ],
  ])("comes with pods that can lead them: %j", (given, step) => {
    expect(proposePartitions({ ...saturated, ...given })?.step).toMatchObject(step);
  });

  it("that a bound cuts short names the bound", () => {
    expect(proposePartitions({ ...saturated, partitions: 4, nodes: 4 })).toMatchObject({
      wanted: 8,
      basis: expect.stringMatching(/only 6 partitions, as six at most$/),
    });
  });

  it.each<[Partial<PartitionsInput>, string]>([
    [{ missed: undefined }, "no goal is missed"],
    [{ figures: new Map([[0, { rps: 99, sameObjectRps: 1 }]]) }, "fewer than 100 calls/s"],
    [{ cpuMillicores: 400 }, "not saturated"],
    [{ cpuMillicores: undefined }, "not saturated"],
    [{ figures: new Map([[0, { rps: 3_000, sameObjectRps: 1_920 }]]) }, "up to 80 % go to one hot"],
    [{ servedBeforeRps: 2_900 }, "no gain over the 2900 calls/s"],
    [{ partitions: 6, nodes: 6 }, "six at most"],
  ])("is not made, and status says why: %j", (given, why) => {
    const proposal = proposePartitions({ ...saturated, ...given });
    expect(proposal?.step).toBeUndefined();
    expect(proposal?.basis).toContain(why);
  });
});

describe("a step of replicas", () => {
  it.each<[ClassRuntimeSpec["collection"], number, string]>([
    [{ shardType: "Basic" }, 5, "needs shardType Raft or Mst"],
    [{ shardType: "Raft" }, 2, "the environment has 2 ready nodes"],
    [{ shardType: "Raft", nodes: 2 }, 5, "collection.nodes is 2"],
    [{ shardType: "Raft", grid: "main" }, 5, "its grid has 2 data pods"],
  ])("is not made for %j on %i nodes", (shape, readyNodes, why) => {
    const collection = {
      apiVersion,
      kind: "OdgmCollection",
      metadata,
      spec: { collection: "p.A", ...shape },
    } as const;
    const { raises } = planOf(
      {
        collection: { ...shape },
        requirements: { availability: "0.999" },
        enforcement: { mode: "Enforce", dimensions: ["DataReplicas"] },
      },
      {
        collection,
        grid: { ...collection, spec: { collection: "p._grid.main", nodes: 2 } },
        environment: {
          kind: "found",
          environment: {
            apiVersion,
            kind: "Environment",
            metadata,
            spec: {},
            status: { readyNodes },
          },
        },
      },
    );
    expect(raises).toMatchObject({
      pending: [],
      proposals: [{ wanted: 3, basis: expect.stringContaining(why) }],
    });
  });
});

describe("a budget", () => {
  const functions = [functionOf("a", "200m"), functionOf("b", "100m")];

  it("refuses a class whose fewest pods exceed it", () => {
    expect(planOf({ functions, constraints: { budget: { cpu: "349m" } } }).halt?.message).toContain(
      "spec.constraints.budget.cpu: the fewest pods of this class request 350m; raise the budget",
    );
    expect(planOf({ functions, constraints: { budget: { cpu: "350m" } } }).halt).toBeUndefined();
  });

  it("counts the requests that the data pods are given", () => {
    const collection = { resources: { limits: { cpu: 1 } } };
    const { halt } = planOf({ functions, collection, constraints: { budget: { cpu: 1 } } });
    expect(halt?.message).toContain("the fewest pods of this class request 1300m");
  });

  it("bounds autoscalers so that all may grow at once", () => {
    const decided = planOf({
      functions,
      templateHint: "Cloud",
      constraints: { budget: { cpu: "1450m" } },
    });
    expect(decided.functions.map(({ scale }) => scale)).toMatchObject([{ max: 4 }, { max: 6 }]);
    expect(decided.raises.budget).toBe("cpu 650m of 1450m");
  });

  it("neither shrinks nor stalls data that was raised above it", () => {
    const record = recordOf({ name: "collection", dimension: "Partitions", target: 4, nodes: 4 });
    expect(planOf({ constraints: { budget: { storage: "1Gi" } } }, record)).toMatchObject({
      halt: undefined,
      collection: { partitions: 4, nodes: 4 },
      raises: { budget: "storage 4Gi of 1Gi" },
    });
  });
});

describe("the record", () => {
  it.each(["{", "null", '[null, {"name":"collection","dimension":"Partitions","target":9999}]'])(
    "raises nothing if it is damaged: %s",
    (text) => {
      const decided = planOf({}, { goalsRecord: { "raised.json": text } });
      expect(decided).toMatchObject({ collection: { partitions: 1 }, raises: { raised: [] } });
    },
  );

  it("keeps a request until an applied spec reaches it", () => {
    const record = recordOf({ name: "a", dimension: "FunctionCpu", target: 300 });
    const entries = (cpu: string, suspend = false): number =>
      planOf({ functions: [functionOf("a", cpu)], suspend }, record).raises.raised.length;
    expect([entries("200m"), entries("300m"), entries("300m", true)]).toEqual([1, 0, 1]);
  });

  it("gives raised replicas their pods, and none to Basic data", () => {
    const record = recordOf({ name: "collection", dimension: "DataReplicas", target: 5 });
    const raft = planOf({ collection: { shardType: "Raft", replicas: 3, nodes: 3 } }, record);
    expect(raft.collection).toMatchObject({ replicas: 5, nodes: 5 });
    expect(planOf({}, record)).toMatchObject({
      collection: { replicas: 1 },
      raises: { raised: [] },
    });
  });
});
