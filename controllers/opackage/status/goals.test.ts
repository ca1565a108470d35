import { describe, expect, it } from "@jest/globals";

import type { Condition } from "#api/meta/index.ts";
import type {
  ClassRuntime,
  Environment,
  OPackage,
  OPackageDeployment,
} from "#api/oaas/v1alpha1/index.ts";

import { plan } from "../plan.ts";
import type { DeploymentPlan } from "../plan/deployments.ts";
import type { ObservedPackage } from "../plan/observed.ts";
import { mirrorGoals } from "./goals.ts";

const STATUS: Readonly<Record<string, Condition["status"]>> = {
  Met: "True",
  NotMet: "False",
  OutOfReach: "False",
};

function nfrMet(reason: string): Condition {
  const status = STATUS[reason] ?? "Unknown";
  return { type: "NfrMet", status, reason, message: `is ${reason}`, lastTransitionTime: "" };
}

interface Given {
  /** What each site reports: a reason, "stale" for an older spec, or "absent". */
  readonly sites: readonly string[];
  readonly stored?: string;
  readonly deployment?: Partial<OPackageDeployment>;
  readonly environments?: ReadonlyMap<string, Environment>;
}

function runtimeOf(reason: string): ClassRuntime | undefined {
  if (reason === "absent") return undefined;
  const isStale = reason === "stale";
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { generation: isStale ? 2 : 1 },
    spec: { class: "shop.Cart" },
    status: { observedGeneration: 1, conditions: [nfrMet(isStale ? "Met" : reason)] },
  };
}

function mirrored({ sites, stored, deployment, environments = new Map() }: Given) {
  const shop: OPackage = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { name: "shop", namespace: "default" },
    spec: {
      classes: [{ name: "Cart" }],
      deployments: [{ name: "cart", class: "Cart", requirements: { latencyMs: 9 }, ...deployment }],
    },
    status: { conditions: stored === undefined ? [] : [nfrMet(stored)] },
  };
  const observed: ObservedPackage = {
    package: shop,
    packages: new Map(),
    environments,
    runtimes: [],
  };
  const plans = plan(observed).deployments.map((one): DeploymentPlan => ({
    ...one,
    runtimes: one.runtimes.flatMap((target) =>
      sites.map((reason, i) => ({
        ...target,
        place: { ...target.place, name: `site-${i}`, remote: true },
        existing: runtimeOf(reason),
      })),
    ),
  }));
  return mirrorGoals(observed, plans);
}

describe("NfrMet of a package", () => {
  it.each([
    [["Met"], "True Met cart: is Met"],
    [["Met", "Unproven"], "Unknown Unproven cart in site-1: is Unproven"],
    [["Unproven", "OutOfReach"], "False OutOfReach cart in site-1: is OutOfReach"],
    [
      ["NotMet", "OutOfReach"],
      "False OutOfReach cart in site-1: is OutOfReach; cart in site-0: is NotMet",
    ],
    [["Met", "absent"], "Unknown NoData cart in site-1: not reported"],
    [["stale"], "Unknown NoData cart: not reported"],
    [[], "Unknown NoData cart: not reported"],
  ])("is the worst of %j", (sites, want) => {
    const { conditions } = mirrored({ sites });
    expect(conditions.map((one) => `${one.status} ${one.reason} ${one.message}`)).toEqual([want]);
  });

  it("does not repeat the last word of an operator that is gone", () => {
    const silent: Environment = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "Environment",
      metadata: { name: "site-0" },
      spec: {},
      status: { conditions: [{ ...nfrMet("NotMet"), type: "OperatorReady" }] },
    };
    const environments = new Map([["site-0", silent]]);
    expect(mirrored({ sites: ["Met"], environments }).conditions[0]?.reason).toBe("NoData");
  });

  it("is OutOfReach for an availability beyond the nodes, although all calls are answered", () => {
    const deployment = { requirements: { availability: "1" } };
    expect(mirrored({ sites: ["Met"], deployment }).conditions).toMatchObject([
      { reason: "OutOfReach", message: expect.stringMatching(/^cart: availability 1 is more/) },
    ]);
  });

  it.each<Partial<OPackageDeployment>>([
    { requirements: {} },
    { requirements: { throughputRps: 0 } },
    { enforcement: { mode: "Disabled" } },
  ])("is absent with %j", (deployment) => {
    expect(mirrored({ sites: ["NoData"], deployment }).conditions).toEqual([]);
  });

  it.each([
    ["Met", "NotMet", ["Warning NotMet"]],
    ["OutOfReach", "NotMet", ["Warning NotMet"]],
    ["Unproven", "OutOfReach", ["Warning OutOfReach"]],
    ["NotMet", "NotMet", []],
    ["NotMet", "Met", ["Normal Met"]],
    ["OutOfReach", "Unproven", ["Normal Unproven"]],
    ["NotMet", "NoData", []],
    ["Unproven", "Met", []],
    ["Met", "Unproven", []],
  ])("has Events from %s to %s", (stored, now, want) => {
    const { events } = mirrored({ sites: [now], stored });
    expect(events.map(({ type, reason }) => `${type} ${reason}`)).toEqual(want);
  });
});
