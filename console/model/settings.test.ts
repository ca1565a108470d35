import { expect, it } from "@jest/globals";

import { ANNOTATIONS } from "#api/meta/index.ts";

import { classesOf } from "./classes.ts";
import { applyEvents, EMPTY_CLUSTER } from "./cluster.ts";
import { classSettingsOf, settingsOf } from "./settings.ts";

const metadata = { namespace: "default", name: "shop" };
const A = { name: "a", class: "A", grid: "data", shardType: "Basic" };
const B = { ...A, name: "b", class: "B" };
const HEAD = { apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata };

it.each([
  [
    "shop.A",
    [
      { ...A, shardType: "Raft", replicas: 3 },
      { ...B, shardType: "Raft" },
    ],
  ],
  ["shop.My_Cart", [A, B, { name: "my-cart", class: "My_Cart", replicas: 3 }]],
])("the patch for replicas of %s has every deployment", (id, deployments) => {
  const item = { ...HEAD, spec: { classes: [{ name: "My_Cart", code: {} }], deployments: [A, B] } };
  const classes = classesOf(applyEvents(EMPTY_CLUSTER, [{ type: "put", kind: item.kind, item }]));
  const [replicas] = classes.filter((cls) => cls.id === id).flatMap(classSettingsOf);
  expect(replicas?.patchOf("3")).toEqual({ ...HEAD, spec: { deployments } });
});

it("grows the volume of a claim through the claim, and never shrinks it", () => {
  const annotations = { [ANNOTATIONS.claim]: "data" };
  const volume = {
    apiVersion: "",
    kind: "RawstorVolume",
    metadata: { ...metadata, annotations },
    spec: { size: "1Gi" },
  };
  const [size] = settingsOf(volume);
  expect(["1G", "big", "2Gi"].map((text) => size?.errorOf?.(text))).toEqual([
    "Enter at least 1Gi.",
    "Enter a size such as 20Gi.",
    undefined,
  ]);
  expect(size?.patchOf("2Gi")).toEqual({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { ...metadata, name: "data" },
    spec: { resources: { requests: { storage: "2Gi" } } },
  });
});
