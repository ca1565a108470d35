import { expect, it } from "@jest/globals";

import type { OPackageDeployment } from "#api/oaas/v1alpha1/index.ts";

import { plan } from "../plan.ts";

function problemsOf(maxShards: number, more: Partial<OPackageDeployment> = {}) {
  const members = [{ id: 1, environment: "default", maxShards, allPartitions: true }];
  const deployments = [{ name: "a", class: "A", partitions: 3, replicas: 2, members, ...more }];
  const { problems } = plan({
    package: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      metadata: { name: "p", namespace: "ns" },
      spec: { classes: [{ name: "A" }], deployments },
    },
    packages: new Map(),
    environments: new Map(),
    runtimes: [],
  });
  return problems
    .filter(({ path }) => path === "spec.deployments[0].members[0].maxShards")
    .map(({ message }) => message);
}

it.each([
  [-1, []],
  [6, []],
  [5, ["the only member must hold 3 partitions of 2 replicas; set 6, or -1"]],
])("maxShards %i limits partitions times replicas", (maxShards, want) => {
  expect(problemsOf(maxShards)).toEqual(want);
});

it("maxShards cannot be combined with goals that add shards", () => {
  const enforcement = { mode: "Enforce", dimensions: ["Partitions"] } as const;
  expect(problemsOf(-1, { enforcement })).toEqual([]);
  expect(problemsOf(6, { enforcement })).toEqual([
    expect.stringContaining("Partitions in spec.deployments[0].enforcement.dimensions"),
  ]);
});
