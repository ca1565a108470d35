// Plan, objects and status of a function that scales to zero, pass by pass.
import { describe, expect, it } from "@jest/globals";
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { Service } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, ClassRuntimeSpec, Scale } from "#api/oaas/v1alpha1/index.ts";

import { plan, type ObservedRuntime } from "./plan.ts";
import { render } from "./render.ts";
import { computeStatus } from "./status.ts";

const NOW = new Date("2030-01-01T00:10:00Z");

interface Given {
  readonly scale?: Scale;
  readonly image?: string;
  readonly generation?: number;
  readonly spec?: Partial<ClassRuntimeSpec>;
  readonly status?: ClassRuntime["status"];
  readonly deployment?: Deployment;
  readonly service?: Service;
  readonly isAutoscaled?: boolean;
}

function pass(given: Given) {
  const { scale = { min: 0 }, image = "i:1", generation = 1, status = {} } = given;
  const functions = [{ name: "f", provision: { deployment: { image } }, scale }];
  const byName = <T extends Deployment | Service>(one: T | undefined): Map<string, T> =>
    new Map(one === undefined ? [] : [[one.metadata?.name ?? "", one]]);
  const deployments = byName(given.deployment);
  const observed: ObservedRuntime = {
    runtime: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "ClassRuntime",
      metadata: { name: "r", namespace: "ns", uid: "u", generation },
      spec: { class: "p.A", templateHint: "Dev", addons: [], functions, ...given.spec },
      status,
    },
    environment: { kind: "implied" },
    claimedBy: undefined,
    collection: undefined,
    pods: [],
    deployments,
    services: byName(given.service),
    autoscaled: new Set(given.isAutoscaled === true ? deployments.keys() : []),
  };
  const decided = plan(observed, NOW);
  const rendered = render(observed, decided, { systemNamespace: "system" });
  const objects = "length" in rendered ? rendered : [];
  const { fields, conditions } = computeStatus(observed, decided, { kind: "applied" });
  return {
    objects,
    deployment: objects.find(({ kind }) => kind === "Deployment") as Deployment,
    service: objects.find(({ kind }) => kind === "Service") as Service,
    status: fields,
    told: `${conditions[0]?.status} ${conditions[0]?.reason} ${fields.functions?.[0]?.sleep}`,
  };
}

/** The objects of a first pass after the scaler has closed the Service and set the count. */
function closed(given: Given, replicas = 0): Given {
  const { deployment, service } = structuredClone(pass(given));
  Object.assign(deployment.spec ?? {}, { replicas });
  Object.assign(service.spec?.selector ?? {}, { [LABELS.closedAt]: "5" });
  return { ...given, deployment, service };
}

const podsOf = ({ spec }: Deployment) => [
  spec?.replicas,
  spec?.template.spec?.containers[0]?.image,
];
const enforced = { requirements: { latencyMs: 50 }, enforcement: { mode: "Enforce" } } as const;

describe("a function with min 0", () => {
  it.each<[string, Given]>([
    ["a fixed count", {}],
    ["our autoscaler", { scale: { min: 0, max: 3 }, isAutoscaled: true }],
    ["the user's autoscaler", { isAutoscaled: true }],
    ["enforced goals", { spec: enforced }],
    ["both", { spec: enforced, scale: { min: 0, max: 3 }, isAutoscaled: true }],
  ])("starts with one pod, sleeps and wakes with %s", (_name, given) => {
    const first = pass(given);
    expect(first.deployment.spec?.replicas).toBe(1);
    expect(first.deployment.metadata?.labels?.[LABELS.idleSeconds]).toBe("300");
    const asleep = pass({ ...closed(given), status: first.status });
    expect([asleep.deployment.spec?.replicas, asleep.told]).toEqual([0, "True Asleep Asleep"]);
    expect(asleep.service.spec?.selector?.[LABELS.closedAt]).toBe("5");
    const waking = pass({ ...closed(given, 1), status: asleep.status });
    expect([waking.deployment.spec?.replicas, waking.told]).toEqual([1, "True Available Waking"]);
  });

  it.each([
    [{}, 120_000],
    [{ hardLatencyMs: 40_000 }, 10_000],
    [{ hardLatencyMs: 500 }, 1],
  ])("gives calls time to wait within %j", (constraints, wakeTimeoutMs) => {
    const { objects } = pass({ spec: { addons: ["Odgm"], constraints } });
    const collection = objects.find(({ kind }) => kind === "OdgmCollection");
    expect(collection).toMatchObject({ spec: { routes: [{ wakeTimeoutMs }] } });
  });

  it("gets its pod back after it was scaled to zero by hand", () => {
    expect(pass({ ...closed({}), service: pass({}).service }).deployment.spec?.replicas).toBe(1);
  });

  it.each([
    [{ type: "Available", status: "False" }, "False WaitingForPods Awake"],
    [{ type: "ReplicaFailure", status: "True" }, "False PodsRejected Waking"],
  ])("is not ready if its first pod does not come: %j", (condition, want) => {
    const given = closed({}, 1);
    const conditions = [{ ...condition, lastTransitionTime: "2030-01-01T00:00:00Z" }];
    const deployment = { ...given.deployment, status: { conditions } };
    expect(pass({ ...given, deployment, status: pass(closed({})).status }).told).toBe(want);
  });

  it("wakes the old version before an edit rolls out", () => {
    const edited = { ...closed({}), image: "i:2", generation: 2 };
    const { deployment, status, told } = pass({ ...edited, status: pass(closed({})).status });
    expect([...podsOf(deployment), told]).toEqual([1, "i:1", "False WaitingForPods Awake"]);
    const unseen = { ...deployment, metadata: { ...deployment.metadata, generation: 9 } };
    expect(podsOf(pass({ ...edited, status, deployment: unseen }).deployment)).toEqual([1, "i:1"]);
    expect(podsOf(pass({ ...edited, status, deployment }).deployment)).toEqual([1, "i:2"]);
  });

  it("is reported asleep while it is suspended", () => {
    const given = { ...closed({}), generation: 2, spec: { suspend: true } };
    expect(pass(given).told).toBe("True Suspended Asleep");
  });

  it("is like any other once min is raised and its Service is open", () => {
    const raised = { scale: { min: 2 }, generation: 2 };
    const { deployment, told } = pass({ ...closed({}), ...raised });
    expect([deployment.spec?.replicas, told]).toEqual([2, "False WaitingForPods Awake"]);
    const { objects } = pass({ ...raised, deployment, service: pass({}).service });
    expect(objects).toEqual(pass(raised).objects);
  });
});
