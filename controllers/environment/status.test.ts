import { describe, expect, it } from "@jest/globals";
import type { Node } from "kubernetes-types/core/v1.js";

import type { Environment } from "#api/oaas/v1alpha1/index.ts";

import { plan, type ObservedEnvironment } from "./plan.ts";
import { computeStatus } from "./status.ts";

function node(given: {
  readonly ready?: string;
  readonly cordoned?: boolean;
  readonly allocatable?: Record<string, string>;
}): Node {
  return {
    metadata: { name: "n" },
    spec: given.cordoned === true ? { unschedulable: true } : {},
    status: {
      conditions: [{ type: "Ready", status: given.ready ?? "True" }],
      allocatable: given.allocatable ?? { cpu: "2", memory: "4Gi", pods: "110" },
    },
  };
}

function judge(
  spec: Environment["spec"],
  nodes: readonly Node[],
  platform: ObservedEnvironment["platform"] = [],
) {
  const environment: Environment = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "Environment",
    metadata: { name: "e", generation: 1 },
    spec,
  };
  const observed = { environment, nodes, runtimes: 3, platform };
  const decided = plan(observed, new Date(0), { operatorVersion: "1.2.3" });
  const { fields, conditions } = computeStatus(observed, decided, { kind: "applied" });
  const ready = conditions.find((condition) => condition.type === "Ready");
  return { fields, ready, conditions };
}

describe("status of an Environment", () => {
  it("has no allocatable without a ready node", () => {
    expect(judge({}, [node({ ready: "False" })]).fields).not.toHaveProperty("allocatable");
  });

  it("counts what pods may have: nodes that are ready and not cordoned", () => {
    const { fields, ready } = judge({}, [
      node({}),
      node({ allocatable: { cpu: "1900m", memory: "4Gi", "nvidia.com/gpu": "1" } }),
      node({ ready: "False" }),
      node({ ready: "Unknown" }),
      node({ cordoned: true }),
    ]);
    expect(fields).toMatchObject({
      nodes: 5,
      readyNodes: 2,
      allocatable: { cpu: "3900m", memory: "8Gi", pods: "110" },
      runtimes: 3,
      operator: { version: "1.2.3" },
    });
    expect(fields.allocatable).not.toHaveProperty("nvidia.com/gpu");
    expect(ready).toMatchObject({ status: "True", message: "2 of 5 nodes are ready" });
  });

  it.each([
    { nodes: [], reason: "NotFound", message: "no node has the labels of spec.nodeSelector" },
    { nodes: [node({ ready: "False" })], reason: "Degraded", message: "none of 1 nodes is ready" },
  ])("is not ready: $message", ({ nodes, reason, message }) => {
    expect(judge({}, nodes).ready).toMatchObject({ status: "False", reason, message });
  });

  it("uses the availability that is declared, else one that is assumed, and says which", () => {
    expect(judge({ availability: "0.95" }, []).fields).toMatchObject({
      availability: "0.95",
      availabilitySource: "Declared",
    });
    expect(judge({}, []).fields).toMatchObject({
      availability: "0.99",
      availabilitySource: "Assumed",
    });
  });

  it("says when nothing new may be placed there", () => {
    expect(judge({ cordoned: true }, [node({})]).ready?.message).toBe(
      "1 of 1 nodes are ready; cordoned: nothing new is placed here",
    );
  });

  it("tells of operators and gateways that were lost, where kubectl get shows it", () => {
    const program = (name: string, ready: number) => ({
      name,
      isOperator: name.endsWith("operator"),
      replicas: 2,
      ready,
    });
    const lost = [
      program("gateway", 2),
      program("oaas-operator", 1),
      program("rawstor-operator", 0),
    ];
    const { fields, ready, conditions } = judge({}, [node({})], lost);
    expect(fields.operator).toEqual({ version: "1.2.3", ready: "1/4" });
    const told =
      "1 of 2 pods of oaas-operator are ready, 0 of 2 pods of rawstor-operator are ready";
    expect(ready).toMatchObject({
      status: "True",
      reason: "Degraded",
      message: `1 of 1 nodes are ready; ${told}`,
    });
    expect(conditions.find(({ type }) => type === "OperatorReady")).toMatchObject({
      status: "False",
      message: `${told}; version 1.2.3 is running`,
    });
    const gateway = judge({}, [node({})], [program("gateway", 1), program("oaas-operator", 2)]);
    expect(gateway.fields.operator).toMatchObject({ ready: "2/2" });
    expect(gateway.ready).toMatchObject({ status: "True", reason: "Degraded" });
  });

  it("has all its conditions from the first visit on", () => {
    const { conditions } = judge({}, []);
    expect(conditions.map((c) => c.type)).toEqual(["Ready", "Reachable", "OperatorReady"]);
  });
});
