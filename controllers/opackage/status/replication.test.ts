import { expect, it } from "@jest/globals";

import { present } from "#controllers/objects/index.ts";

import { plan } from "../plan.ts";
import { replicationFields } from "./replication.ts";

it.each([
  ["1/1", undefined, "0.99"],
  ["1/1", "1", "0.99"],
  ["1/1", "0.477808", "0.477808"],
  ["1/1", "0", "0"],
  ["1/3", "0.5", undefined],
])("with %s copies and %s measured, the achieved availability is %s", (copies, measured, want) => {
  const apiVersion = "oaas.io/v1alpha1";
  const whole = { type: "FullyReplicated", status: "True", reason: "Available" } as const;
  const { deployments } = plan({
    package: {
      apiVersion,
      kind: "OPackage",
      metadata: { name: "shop" },
      spec: { classes: [{ name: "Cart" }], deployments: [{ name: "cart", class: "Cart" }] },
    },
    packages: new Map(),
    environments: new Map(),
    runtimes: [
      {
        apiVersion,
        kind: "ClassRuntime",
        metadata: { labels: { "app.kubernetes.io/instance": "cart" } },
        spec: { class: "shop.Cart" },
        status: {
          observedGeneration: 1,
          conditions: [{ ...whole, message: "", lastTransitionTime: "" }],
          collection: { name: "cart", copies },
          nfr: present({ availability: measured }),
        },
      },
    ],
  });
  const fields = deployments.map((one) => replicationFields(one, true));
  expect(fields.map((one) => one.achievedAvailability)).toEqual([want]);
});
