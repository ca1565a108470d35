import { describe, expect, it } from "@jest/globals";
import type { Deployment, ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { Service } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntimeSpec, FunctionSpec } from "#api/oaas/v1alpha1/index.ts";

import { plan, type ObservedRuntime } from "../plan.ts";
import { renderChildren } from "../render.ts";
import { computeStatus } from "../status.ts";

interface Live {
  readonly deployment: Deployment;
  readonly service: Service;
  readonly replicaSets?: readonly ReplicaSet[];
}

function pass(fn: Omit<FunctionSpec, "name">, live?: Live, more: Partial<ClassRuntimeSpec> = {}) {
  const byName = <T extends Deployment | Service>(one: T | undefined): Map<string, T> =>
    new Map(one === undefined ? [] : [[one.metadata?.name ?? "", one]]);
  const observed: ObservedRuntime = {
    runtime: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "ClassRuntime",
      metadata: { name: "r", namespace: "ns", uid: "u", generation: 1 },
      spec: { class: "p.A", templateHint: "Dev", functions: [{ name: "f", ...fn }], ...more },
    },
    environment: { kind: "implied" },
    claimedBy: undefined,
    collection: undefined,
    pods: [],
    replicaSets: live?.replicaSets ?? [],
    deployments: byName(live?.deployment),
    services: byName(live?.service),
    autoscaled: new Set(),
  };
  const decided = plan(observed);
  const children = renderChildren(observed, decided, { systemNamespace: "system" });
  if (!("length" in children)) throw new Error(JSON.stringify(children));
  const objects = children.map((child) => ("object" in child ? child.object : child));
  const find = (kind: string): unknown => objects.find((object) => object.kind === kind);
  return {
    find,
    deployment: find("Deployment") as Deployment,
    service: find("Service") as Service,
    basedOn: children.flatMap((child) => ("basedOn" in child ? child.basedOn : [])),
    status: computeStatus(observed, decided, { kind: "applied" }).fields.functions?.[0],
  };
}

/** The objects of this function after another controller has set its replica count. */
function running(fn: Omit<FunctionSpec, "name">, replicas: number): Live {
  const { deployment, service } = pass(fn);
  Object.assign(deployment.spec ?? {}, { replicas });
  Object.assign(deployment.metadata ?? {}, { resourceVersion: "7" });
  return { deployment, service };
}

const first = { provision: { deployment: { image: "i:1", port: 81, protocol: "Http" } } } as const;
const edited = { provision: { deployment: { image: "i:2" } }, scale: { min: 5, max: 9 } } as const;
const frozen = { ...edited, state: "Frozen" } as const;

describe("a Frozen function", () => {
  it("keeps its pods, their port and their protocol through an edit", () => {
    const live = running(first, 3);
    const { deployment, service, find, status, basedOn } = pass(frozen, live);
    expect(deployment.spec).toEqual(live.deployment.spec);
    expect(service).toEqual(live.service);
    expect(find("HorizontalPodAutoscaler")).toBeUndefined();
    expect(find("OdgmCollection")).toMatchObject({ spec: { routes: [{ protocol: "Http" }] } });
    expect(status?.frozenProtocol).toBe("Http");
    expect(basedOn).toEqual(["7"]);
  });

  it.each([
    ["returns to the old version while a canary is held", 240, "i:1", "Http"],
    ["finishes a rollout that is not held", 0, "i:2", "Grpc"],
  ])("%s", (_, minReadySeconds, image, protocol) => {
    const live = running(edited, 3);
    Object.assign(live.deployment.spec ?? {}, { minReadySeconds });
    Object.assign(live.deployment, { status: { replicas: 4, updatedReplicas: 1 } });
    const replicaSets = [running(first, 3), live].map(({ deployment: { spec } }, at) => ({
      metadata: {
        name: `v${at}`,
        labels: { [LABELS.function]: "f" },
        annotations: { "deployment.kubernetes.io/revision": `${at + 1}` },
      },
      spec: { selector: {}, template: spec?.template ?? {} },
      status: { replicas: 1, readyReplicas: 1 },
    }));
    const { deployment, status } = pass(frozen, { ...live, replicaSets });
    expect(deployment.spec?.template.spec?.containers[0]?.image).toBe(image);
    expect(status?.frozenProtocol).toBe(protocol);
  });

  it("gets the edit once it is Enabled", () => {
    const { deployment, status } = pass(edited, pass(frozen, running(first, 3)));
    expect(deployment.spec?.template.spec?.containers[0]?.image).toBe("i:2");
    expect(deployment.spec?.replicas).toBe(5);
    expect(status?.frozenProtocol).toBeUndefined();
  });

  it("starts as its spec says if it has no Deployment", () => {
    expect(pass(frozen).deployment.spec).toMatchObject({
      replicas: 5,
      template: { spec: { containers: [{ image: "i:2" }] } },
    });
  });

  it("wakes, and does not scale to zero again", () => {
    const sleeper = { ...first, scale: { min: 0 } };
    const asleep = running(sleeper, 0);
    Object.assign(asleep.service.spec?.selector ?? {}, { [LABELS.closedAt]: "5" });
    expect(pass(sleeper, asleep).deployment.spec?.replicas).toBe(0);
    expect(pass({ ...sleeper, state: "Frozen" }, asleep).deployment.spec?.replicas).toBe(1);
    const { deployment } = pass({ ...sleeper, state: "Frozen" }, running(sleeper, 1));
    expect(deployment.metadata?.labels?.[LABELS.idleSeconds]).toBeUndefined();
  });

  it("still gets what its pods need to verify callers", () => {
    const resolvedClass = { allow: { call: "true" }, functions: [{ name: "f" }] };
    const { deployment } = pass(frozen, running(first, 1), { resolvedClass });
    expect(deployment.spec?.template.spec).toMatchObject({
      containers: [{ image: "i:1" }],
      volumes: expect.arrayContaining([expect.objectContaining({ name: "oaas-caller-ca" })]),
    });
  });
});
