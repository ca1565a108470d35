import { expect, it } from "@jest/globals";

import type { ClassRuntime } from "#api/oaas/v1alpha1/index.ts";

import { withRemovedMigrations } from "./migrations.ts";

const runtime: ClassRuntime = {
  apiVersion: "oaas.io/v1alpha1",
  kind: "ClassRuntime",
  metadata: { name: "cart" },
  spec: {
    class: "shop.Cart",
    functions: [{ name: "Cart.code", provision: { code: { source: "x" } } }, { name: "resize" }],
  },
  status: { migrations: { current: 0, highest: 1 } },
};

it.each([
  ["Cart.code", "MigrationsRemoved"],
  ["resize", undefined],
])("in a sleeping class that lacks a migration, the reason of %s is %s", (name, reason) => {
  const judged = { status: { name }, health: { ready: 0, replicas: 0, settled: true } };
  expect(withRemovedMigrations(judged, { runtime, pods: [] }).status.reason).toBe(reason);
});
