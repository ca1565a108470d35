import { describe, expect, it } from "@jest/globals";

import type {
  Consistency,
  Environment,
  EnvironmentSpec,
  OPackageDeployment,
} from "#api/oaas/v1alpha1/index.ts";

import { plan, type PackagePlan } from "../plan.ts";
import { packageWarning } from "../status/warning.ts";
import { siteAvailability } from "./availability.ts";

const SPECS: Readonly<Record<string, EnvironmentSpec>> = {
  a: { region: "eu", availability: "0.99" },
  b: { region: "us", availability: "0.999" },
  c: { region: "eu", availability: "0.99" },
  d: { availability: "0.99" },
  e: { availability: "0.99" },
  far: { kubeconfigSecretRef: { name: "far" } },
};

function environmentOf(name: string, spec: EnvironmentSpec): Environment {
  const status = { site: { uid: "other" } };
  return { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata: { name }, spec, status };
}

interface Options {
  readonly consistency?: Consistency;
  readonly isGated?: boolean;
  readonly second?: Partial<OPackageDeployment>;
}

function planOf(given: Partial<OPackageDeployment>, options: Options = {}): PackagePlan {
  const { consistency = "None", isGated = false, second } = options;
  const provision = { deployment: { image: "f" } };
  const empty = { problem: undefined, writeFailure: undefined, runtimes: [], copies: [] };
  return plan({
    package: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      metadata: { name: "p", namespace: "ns" },
      spec: {
        classes: [{ name: "A", consistency, functions: [{ name: "f" }] }, { name: "B" }],
        functions: [{ name: "f", provision }],
        deployments: [
          { name: "a", class: "A", ...given },
          ...(second === undefined ? [] : [{ name: "b", class: "B", ...second }]),
        ],
      },
    },
    packages: new Map(),
    environments: new Map(
      Object.entries(SPECS).map(([name, spec]) => [name, environmentOf(name, spec)]),
    ),
    runtimes: [],
    clusterUid: "own",
    ...(isGated ? { isLocalOnly: true } : { remotes: new Map([["far", empty]]) }),
  });
}

const member = (id: number, environment: string, more: object = {}) => ({
  id,
  environment,
  ...more,
});
const two = [member(7, "a"), member(9, "b")];

describe("the shape of new data", () => {
  it.each<[string, Partial<OPackageDeployment>, Consistency, string]>([
    ["one replica per site", { environments: ["a", "b"] }, "None", "Mst 2"],
    ["a majority for two sites", { environments: ["a", "b"] }, "Strong", "Raft 3"],
    ["three of four sites", { environments: ["a", "b", "c", "d"] }, "ReadYourWrites", "Raft 3"],
    ["five of five sites", { environments: ["a", "b", "c", "d", "e"] }, "Strong", "Raft 5"],
    ["one home", { environments: ["a", "b"], shardType: "Basic" }, "None", "Basic 1"],
    [
      "no replica where maxShards is 0",
      { members: [...two, member(1, "c", { maxShards: 0 })] },
      "None",
      "Mst 2",
    ],
    ["the owners", { members: two, assignments: [{ owners: [7, 7, 9] }] }, "None", "Mst 3"],
  ])("has %s", (_name, given, consistency, want) => {
    const { problems, deployments } = planOf(given, { consistency });
    const { shardType, replicas } = deployments[0]?.group?.spec ?? {};
    expect([problems, `${shardType} ${replicas}`]).toEqual([[], want]);
  });

  it("passes limits, ids and locality to the group", () => {
    const { deployments } = planOf({
      members: [member(7, "b", { maxShards: 4 }), member(9, "a", { allPartitions: true })],
      assignments: [{ owners: [7, 9], primary: 9 }],
      requirements: { locality: { regions: ["eu"] } },
    });
    expect(deployments[0]?.group?.spec.assignments).toEqual([{ owners: [7, 9], primary: 9 }]);
    const sites = deployments[0]?.group?.spec.sites.map(({ collection: _name, ...site }) => site);
    expect(sites).toEqual([
      { environment: "b", id: 7, maxShards: 4 },
      { environment: "a", id: 9, allPartitions: true, preferred: true },
    ]);
  });
});

describe("availability", () => {
  const all = ["a", "b", "c", "d", "e"];
  it.each<[string, string, readonly string[] | undefined, Consistency, string]>([
    ["one site that suffices", "0.999", all, "Strong", "b"],
    ["two sites for Mst", "0.9999", all, "None", "b a"],
    ["three sites for Raft", "0.9998", all, "Strong", "b a c"],
    ["five sites for more", "0.99999", all, "Strong", "b a c d e"],
    ["the closest if none suffice", "0.9999999", ["a", "c", "d", "far"], "Strong", "a c d"],
    ["one site without a list", "0.9999", undefined, "None", "b"],
  ])("chooses %s", (_name, availability, allowed, consistency, want) => {
    const given = {
      requirements: { availability },
      ...(allowed && { availableEnvironments: allowed }),
    };
    const sites = planOf(given, { consistency }).deployments[0]?.sites;
    expect(sites?.map(({ place }) => place.name).join(" ")).toBe(want);
  });

  it("chooses one site of this cluster without the flag", () => {
    const given = {
      requirements: { availability: "0.9999" },
      availableEnvironments: ["far", "a", "c"],
    };
    const sites = planOf(given, { isGated: true }).deployments[0]?.sites;
    expect(sites?.map(({ place }) => place.name)).toEqual(["a"]);
  });

  it("counts the replicas of one site as one failure", () => {
    expect(siteAvailability([0.9, 0.5], 3, "Raft")).toBeCloseTo(0.9);
    expect(siteAvailability([0.9, 0.9, 0.9], 3, "Raft")).toBeCloseTo(0.972);
    expect(siteAvailability([0.9, 0.5, 0.1], 2, "Mst")).toBeCloseTo(0.95);
  });
});

describe("refusals", () => {
  const disabled = (more: object) => [
    ...two,
    member(1, "c", { disabledFunctions: ["f"], ...more }),
  ];
  const enforcement = { mode: "Enforce", dimensions: ["Partitions"] } as const;
  it.each<[Partial<OPackageDeployment>, readonly string[]]>([
    [{ members: two, grid: "g" }, ["Unsupported grid"]],
    [{ environments: ["far"], grid: "g" }, ["Unsupported grid"]],
    [{ members: two, enforcement }, ["Unsupported enforcement.dimensions"]],
    [{ members: disabled({}), shardType: "Raft" }, ["Invalid members[2].disabledFunctions"]],
    [{ members: disabled({ maxShards: 0 }), shardType: "Raft" }, []],
    [{ members: disabled({}) }, []],
    [{ environments: ["a"], assignments: [{ owners: [1] }] }, ["Invalid assignments"]],
    [{ members: two, assignments: [{ owners: [7, 8] }] }, ["Invalid assignments[0].owners[1]"]],
    [
      { members: two, assignments: [{ owners: [7], primary: 9 }] },
      ["Invalid assignments[0].primary"],
    ],
    [
      { members: two, replicas: 2, assignments: [{ owners: [7] }] },
      ["Invalid assignments[0].owners"],
    ],
    [
      { members: two, shardType: "Raft", assignments: [{ owners: [7, 9] }] },
      ["Invalid assignments[0].owners"],
    ],
    [{ environments: ["a", "nowhere"] }, ["Invalid environments[1]"]],
  ])("of %j are %j", (given, want) => {
    const found = planOf(given).problems.map(({ reason, path }) => `${reason} ${path}`);
    expect(found.map((text) => text.replace("spec.deployments[0].", ""))).toEqual(want);
  });

  it.each<[Partial<OPackageDeployment>, string]>([
    [{ environments: ["a", "far"] }, "environments[1]"],
    [{ members: [member(1, "far")] }, "members[0].environment"],
  ])("of %j name the flag if it is not set", (given, field) => {
    const path = `spec.deployments[0].${field}`;
    expect(planOf(given, { isGated: true }).problems).toEqual([
      { reason: "Unsupported", path, message: expect.stringContaining("--sites") },
    ]);
  });
});

it.each<Partial<OPackageDeployment>>([
  { environments: ["a", "b"] },
  { members: two, assignments: [{ owners: [7, 9] }] },
])("plans two sites of this cluster for %j without the flag", (given) => {
  const { problems, deployments } = planOf(given, { isGated: true });
  expect(problems).toEqual([]);
  expect(deployments[0]?.group?.spec.sites).toHaveLength(2);
});

it("warns of a reserve that is not enforced", () => {
  const warningsOf = (mode: "Observe" | "Enforce") =>
    packageWarning(planOf({ enforcement: { mode, reserve: true } }));
  expect(warningsOf("Enforce")).toEqual([]);
  expect(warningsOf("Observe")).toMatchObject([
    {
      reason: "NoEffect",
      message: expect.stringContaining("[0].enforcement.reserve: reserves no"),
    },
  ]);
});

it("warns of a class that has no site in the cluster of another", () => {
  const warningsOf = (environments: readonly string[]) =>
    packageWarning(planOf({ environments }, { second: { environments: ["b"] } }));
  expect(warningsOf(["a"])).toEqual([]);
  expect(warningsOf(["far"])).toMatchObject([
    {
      reason: "DifferentSites",
      message: expect.stringContaining("run in far and cannot call p.B"),
    },
  ]);
});
