import { expect, it } from "@jest/globals";
import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { ConfigMap } from "kubernetes-types/core/v1.js";

import type { ClassCode, MigrationCounts } from "#api/oaas/v1alpha1/index.ts";
import type { Rendered } from "#controllers/objects/index.ts";

import { plan, type ObservedRuntime } from "../plan.ts";
import { render } from "../render.ts";

/** The pod template, and the least count as the kubelet resolves it for the init container. */
function rendered(migrations: MigrationCounts | undefined, code: ClassCode = { source: "x" }) {
  const observed: ObservedRuntime = {
    runtime: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "ClassRuntime",
      metadata: { name: "cart", namespace: "shop", uid: "u" },
      spec: { class: "shop.Cart", functions: [{ name: "code", provision: { code } }] },
      status: migrations === undefined ? {} : { migrations },
    },
    pods: [],
    claimedBy: undefined,
    collection: undefined,
    environment: { kind: "implied" },
    deployments: new Map(),
    autoscaled: new Set(),
  };
  const defaults = { systemNamespace: "system", runnerImage: "runner" };
  const objects = render(observed, plan(observed), defaults) as readonly Rendered[];
  const template = (objects.find(({ kind }) => kind === "Deployment") as Deployment).spec?.template;
  const variable = template?.spec?.initContainers?.[0]?.env?.findLast(
    ({ name }) => name === "OAAS_MIGRATIONS_MIN",
  );
  const { name, key = "" } = variable?.valueFrom?.configMapKeyRef ?? {};
  const map = objects.find(({ metadata }) => metadata.name === name) as ConfigMap | undefined;
  return { template, least: variable?.value ?? map?.data?.[key] };
}

it("gives new pods the count of the serving ones, and restarts no pod when it rises", () => {
  const [first, migrated] = [rendered(undefined), rendered({ current: 2, highest: 2 })];
  expect([first.least, migrated.least]).toEqual([undefined, "2"]);
  expect(migrated.template).toEqual(first.template);
});

it("lets code start again that already serves with fewer migrations", () => {
  expect(rendered({ current: 1, highest: 2 }).least).toBe("1");
});

it("prefers the user's count", () => {
  const env = [{ name: "OAAS_MIGRATIONS_MIN", value: "0" }];
  expect(rendered({ current: 2, highest: 2 }, { source: "x", env }).least).toBe("0");
});
