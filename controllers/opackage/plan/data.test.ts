import { describe, expect, it } from "@jest/globals";

import type { Consistency } from "#api/oaas/v1alpha1/index.ts";

import { availabilityText, planData, type DataInput } from "./data.ts";

interface Given {
  readonly deployment?: Partial<DataInput["deployment"]>;
  readonly consistency?: Consistency;
  readonly availability?: number;
  readonly memory?: DataInput["memory"];
  readonly more?: Partial<DataInput>;
}

function input(given: Given): DataInput {
  return {
    deployment: { name: "d", class: "A", ...given.deployment },
    path: "spec.deployments[0]",
    consistency: given.consistency ?? "None",
    consistencyPath: "spec.classes[0].consistency",
    availability: given.availability ?? 0.99,
    memory: given.memory,
    ...given.more,
  };
}

describe("planData", () => {
  it.each<{ readonly name: string; readonly given: Given; readonly want: object }>([
    {
      name: "nothing asks for anything",
      given: {},
      want: { partitions: 1, replicas: 1, shardType: "Basic", availability: 0.99 },
    },
    {
      name: "an availability that one place has",
      given: { deployment: { requirements: { availability: "0.99" } } },
      want: { replicas: 1, shardType: "Basic" },
    },
    {
      name: "an availability that takes three",
      given: { deployment: { requirements: { availability: "0.999" } } },
      want: { replicas: 3, shardType: "Mst" },
    },
    {
      name: "ReadYourWrites with one replica",
      given: { consistency: "ReadYourWrites" },
      want: { replicas: 1, shardType: "Basic" },
    },
    {
      name: "ReadYourWrites with three",
      given: {
        consistency: "ReadYourWrites",
        deployment: { requirements: { availability: "0.999" } },
      },
      want: { replicas: 3, shardType: "Raft" },
    },
    {
      name: "ReadYourWrites with two: Raft, and an odd count",
      given: {
        consistency: "ReadYourWrites",
        availability: 0.99,
        deployment: { requirements: { availability: "0.995" } },
      },
      want: { replicas: 3, shardType: "Raft", problems: [] },
    },
    {
      name: "Raft by name: at least three",
      given: { deployment: { shardType: "Raft" } },
      want: { replicas: 3, shardType: "Raft", problems: [] },
    },
    {
      name: "BoundedStaleness with one replica",
      given: { consistency: "BoundedStaleness" },
      want: { replicas: 1, shardType: "Basic" },
    },
    {
      name: "Strong: at least three",
      given: { consistency: "Strong" },
      want: { replicas: 3, shardType: "Raft", problems: [] },
    },
    {
      name: "Strong: the next odd count",
      given: {
        consistency: "Strong",
        availability: 0.99,
        deployment: { requirements: { availability: "0.99998" } },
      },
      want: { replicas: 5, shardType: "Raft" },
    },
    {
      name: "an explicit Basic wins over Strong: one replica, every read sees the last write",
      given: { consistency: "Strong", deployment: { shardType: "Basic" } },
      want: { replicas: 1, shardType: "Basic", problems: [] },
    },
    {
      name: "an explicit Basic wins over an availability, which is told",
      given: { deployment: { shardType: "Basic", requirements: { availability: "0.999" } } },
      want: {
        replicas: 1,
        shardType: "Basic",
        problems: [],
        why: [
          "partitions 1: no requirement needs more",
          "replicas 1: shardType Basic has one; another type would get replicas 3: " +
            "requirements.availability 0.999 at 0.99 per place",
          "shardType Basic: set in the deployment",
          "requirements.availability 0.999 is not reached: 0.99 with 1 replica",
        ],
      },
    },
    {
      name: "existing Basic data that needs replicas names the conversion",
      given: {
        deployment: { requirements: { availability: "0.999" } },
        memory: { shardType: "Basic" },
      },
      want: {
        why: expect.arrayContaining([
          "shardType Basic: of the existing data; set shardType Raft to convert it",
        ]),
      },
    },
    {
      name: "explicit partitions, fewer than there are: the user's edit",
      given: { deployment: { partitions: 2 }, memory: { partitions: 8 } },
      want: { partitions: 2 },
    },
    {
      name: "planned partitions are remembered and never lowered",
      given: { memory: { partitions: 8 } },
      want: {
        partitions: 8,
        why: expect.arrayContaining(["partitions 8: the current count, which cannot be lowered"]),
      },
    },
    {
      name: "a throughput plans the next power of two",
      given: { deployment: { requirements: { throughputRps: 9000 } } },
      want: {
        partitions: 4,
        why: expect.arrayContaining([
          "partitions 4: requirements.throughputRps 9000 at an assumed 4000 per partition",
        ]),
      },
    },
    {
      name: "an unchanged throughput does not reshape existing data",
      given: {
        deployment: { requirements: { throughputRps: 9000 } },
        memory: { partitions: 1 },
        more: { plannedRps: 9000 },
      },
      want: {
        partitions: 1,
        why: expect.arrayContaining([expect.stringContaining("set partitions to 4")]),
      },
    },
    {
      name: "a raised throughput adds partitions to existing data",
      given: {
        deployment: { requirements: { throughputRps: 9001 } },
        memory: { partitions: 1 },
        more: { plannedRps: 9000 },
      },
      want: { partitions: 4 },
    },
    {
      name: "a throughput takes no partitions away",
      given: { deployment: { requirements: { throughputRps: 9000 } }, memory: { partitions: 7 } },
      want: { partitions: 7 },
    },
    {
      name: "a huge throughput plans a bounded number",
      given: { deployment: { requirements: { throughputRps: 2_000_000_000 } } },
      want: { partitions: 64 },
    },
    {
      name: "a throughput plans no partitions that callers would have to choose",
      given: { deployment: { requirements: { throughputRps: 9000 } }, more: { isExplicit: true } },
      want: { partitions: 1 },
    },
    {
      name: "an observed availability is reported and changes no shape",
      given: {
        deployment: { requirements: { availability: "0.99" } },
        more: { observedAvailability: 0.9 },
      },
      want: { replicas: 1, shardType: "Basic", availability: 0.9 },
    },
    {
      name: "what goals have raised is reported and not planned",
      given: { more: { applied: [{ name: "collection", dimension: "Partitions", target: 4 }] } },
      want: { partitions: 1, running: { partitions: 4, replicas: 1 } },
    },
    {
      name: "recorded partitions that no step has raised are told as kept",
      given: { more: { applied: [{ name: "collection", dimension: "Partitions", target: 4 }] } },
      want: { why: expect.arrayContaining([expect.stringMatching(/^partitions 4: kept with/)]) },
    },
    {
      name: "planned replicas are remembered and never lowered",
      given: { memory: { replicas: 3, shardType: "Mst" } },
      want: { replicas: 3, shardType: "Mst" },
    },
    {
      name: "the shard type of data that is there stays",
      given: {
        deployment: { requirements: { availability: "0.999" } },
        memory: { replicas: 1, shardType: "Basic" },
      },
      want: { replicas: 1, shardType: "Basic", problems: [] },
    },
    {
      name: "Strong alone does not convert Basic data, and the edit that does is told",
      given: { consistency: "Strong", memory: { replicas: 1, shardType: "Basic" } },
      want: {
        replicas: 1,
        shardType: "Basic",
        why: expect.arrayContaining([expect.stringContaining("set shardType Raft to convert")]),
      },
    },
    {
      name: "Raft by name converts Basic data",
      given: { deployment: { shardType: "Raft" }, memory: { replicas: 1, shardType: "Basic" } },
      want: { replicas: 3, shardType: "Raft", problems: [] },
    },
    {
      name: "removing the edit keeps Raft and its replicas",
      given: { memory: { replicas: 3, shardType: "Raft" } },
      want: { replicas: 3, shardType: "Raft", problems: [] },
    },
    {
      name: "maxReplicas limits a plan, which is told",
      given: {
        deployment: { requirements: { availability: "0.999" }, constraints: { maxReplicas: 1 } },
      },
      want: { replicas: 1, shardType: "Basic", problems: [] },
    },
  ])("$name", ({ given, want }) => {
    expect(planData(input(given))).toMatchObject(want);
  });

  it.each([
    {
      name: "several replicas of Basic",
      given: { deployment: { shardType: "Basic", replicas: 2 } },
      want: ["Invalid spec.deployments[0].replicas"],
    },
    {
      name: "Mst for a class that is Strong",
      given: { consistency: "Strong", deployment: { shardType: "Mst" } },
      want: ["Invalid spec.deployments[0].shardType"],
    },
    {
      name: "the way back from Raft, as its only problem",
      given: { deployment: { shardType: "Basic" }, memory: { replicas: 3, shardType: "Raft" } },
      want: ["Invalid spec.deployments[0].shardType"],
    },
    {
      name: "Mst for Basic data",
      given: { deployment: { shardType: "Mst" }, memory: { shardType: "Basic" } },
      want: ["Invalid spec.deployments[0].shardType"],
    },
    {
      name: "an even count of Raft",
      given: { deployment: { shardType: "Raft", replicas: 4 } },
      want: ["Invalid spec.deployments[0].replicas"],
    },
    {
      name: "more replicas than the limit",
      given: { deployment: { replicas: 3, constraints: { maxReplicas: 2 } } },
      want: ["Invalid spec.deployments[0].replicas"],
    },
  ] as const)("refuses $name", ({ given, want }) => {
    const { problems } = planData(input(given));
    expect(problems.map((p) => `${p.reason} ${p.path}`)).toEqual(want);
  });

  it.each([
    {
      cause: "the shard type that the deployment says",
      given: { deployment: { shardType: "Raft", replicas: 2 } },
      want: "Raft of spec.deployments[0].shardType needs an odd count of replicas; use 3",
    },
    {
      cause: "the consistency of the class",
      given: { consistency: "Strong", deployment: { replicas: 2 } },
      want:
        "consistency Strong of spec.classes[0].consistency (a Raft majority) " +
        "needs an odd count of replicas; use 3",
    },
    {
      cause: "the data that is there",
      given: { memory: { replicas: 3, shardType: "Raft" }, deployment: { replicas: 2 } },
      want: "the existing Raft data needs an odd count of replicas; use 3",
    },
  ] as const)("names $cause where an even count does not fit it", ({ given, want }) => {
    expect(planData(input(given)).problems.map(({ message }) => message)).toEqual([want]);
  });
});

describe("availabilityText", () => {
  it.each([
    [1, "1"],
    [0.99, "0.99"],
    [0.999702, "0.999702"],
    [0.9999999999, "0.999999999"],
    [0, "0"],
  ])("of %d is %s: rounded down, never flattering", (given, want) => {
    expect(availabilityText(given)).toBe(want);
  });
});

describe("the partitions of a class with methods", () => {
  const requirements = { throughputRps: 3_000 };
  const advice = "set partitions to 4 for requirements.throughputRps 3000 at an assumed 1300";
  const isNew = { retainedReplicas: 0 };
  const one = { partitions: 1 };

  it.each<[string, Partial<DataInput>, number, string]>([
    ["new data", isNew, 4, "3000 at an assumed 1300 per partition"],
    ["new data without methods", { ...isNew, hasMethods: false }, 1, "no requirement needs more"],
    ["new data of an Explicit class", { ...isNew, isExplicit: true }, 1, advice],
    ["retained data", { retainedReplicas: 1 }, 1, advice],
    ["data that could not be checked", {}, 1, advice],
    ["running data", { memory: one, plannedRps: 3_000 }, 1, advice],
    ["running data whose goal was raised", { memory: one, plannedRps: 100 }, 1, advice],
    ["data that was new", { memory: { partitions: 4 }, plannedRps: 3_000 }, 4, "4: requirements"],
  ])("for %s", (_name, more, partitions, why) => {
    const given = { deployment: { requirements }, more: { hasMethods: true, ...more } };
    const planned = planData(input(given));
    expect(planned.partitions).toBe(partitions);
    expect(planned.why[0]).toContain(why);
  });

  it("stay within a limit on shards", () => {
    const deployment = { requirements, members: [{ id: 1, environment: "a", maxShards: 1 }] };
    const more = { hasMethods: true, ...isNew };
    expect(planData(input({ deployment, more })).partitions).toBe(1);
  });
});

describe("an availability that the nodes cannot give", () => {
  const deployment = { requirements: { availability: "1" } };
  const isNew = { nodes: 3, retainedReplicas: 0 };

  it.each<[string, Given, number, string]>([
    ["new data", { more: isNew }, 3, "Mst"],
    ["an even number of nodes", { more: { ...isNew, nodes: 4 } }, 3, "Mst"],
    ["one node", { more: { ...isNew, nodes: 1 } }, 1, "Mst"],
    ["ReadYourWrites", { consistency: "ReadYourWrites", more: { ...isNew, nodes: 1 } }, 1, "Raft"],
    ["Strong", { consistency: "Strong", more: { ...isNew, nodes: 1 } }, 3, "Raft"],
    ["unknown nodes", { more: { retainedReplicas: 0 } }, 9, "Mst"],
    ["data that could not be checked", { more: { nodes: 3 } }, 9, "Mst"],
    ["retained data", { more: { nodes: 3, retainedReplicas: 9 } }, 9, "Mst"],
    ["four retained stores", { more: { nodes: 3, retainedReplicas: 4 } }, 5, "Mst"],
    ["running data", { memory: { replicas: 9, shardType: "Mst" }, more: { nodes: 3 } }, 9, "Mst"],
    ["once new data", { memory: { replicas: 3, shardType: "Mst" }, more: { nodes: 3 } }, 3, "Mst"],
    ["added nodes", { memory: { replicas: 3, shardType: "Mst" }, more: { nodes: 5 } }, 5, "Mst"],
    ["written replicas", { deployment: { ...deployment, replicas: 7 }, more: isNew }, 7, "Mst"],
  ])("plans the replicas for %s", (_name, given, replicas, shardType) => {
    const planned = planData(input({ deployment, ...given }));
    expect(planned).toMatchObject({ replicas, shardType, problems: [] });
    expect(planned.outOfReach).toBeDefined();
  });

  it.each<[Given, string]>([
    [{ deployment: { replicas: 1 } }, "set by replicas"],
    [{ deployment: { shardType: "Basic" } }, "the limit of shardType Basic"],
    [{ memory: { shardType: "Basic" } }, "the limit of shardType Basic"],
    [{ deployment: { constraints: { maxReplicas: 1 } } }, "limited by constraints.maxReplicas"],
  ])("names the field that is the limit in %j", (given, limit) => {
    const reach = (availability: string) =>
      planData(
        input({ ...given, deployment: { ...given.deployment, requirements: { availability } } }),
      ).outOfReach;
    expect(reach("0.999")).toBe(`availability 0.999 is more than the 0.99 of 1 replica, ${limit}`);
    expect(reach("0.99")).toBeUndefined();
  });

  const sites = { availabilities: [0.9, 0.9], complete: 0, planned: 0 };

  it.each<[string, Partial<DataInput>, string | undefined]>([
    ["0.999", { nodes: 3 }, undefined],
    ["0.999", {}, undefined],
    ["0.99", { nodes: 1 }, undefined],
    ["0.999", { nodes: 2 }, "0.99 of 2 nodes at 0.99 per node"],
    ["0.9999", { nodes: 3 }, "0.999702 of 3 nodes at 0.99 per node"],
    ["0.999", { nodes: 3, observedAvailability: 0.9 }, "0.972 of 3 nodes at 0.9 per node"],
    ["1", { nodes: 20 }, "0.999999987 of 9 replicas, the maximum, at 0.99 per node"],
    ["0.999", { sites }, "0.99 of its replicas in 2 sites"],
    ["0.98", { sites, nodes: 1 }, undefined],
  ])("judges %s with %j", (availability, more, best) => {
    const planned = planData(input({ deployment: { requirements: { availability } }, more }));
    expect(planned.outOfReach).toBe(
      best && `availability ${availability} is more than the ${best}`,
    );
  });
});
