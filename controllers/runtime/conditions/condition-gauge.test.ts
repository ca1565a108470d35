import { expect, it } from "@jest/globals";
import { Registry } from "prom-client";

import type { KindId } from "#api/meta/index.ts";

import type { Informer } from "../cache/informers.ts";
import { exposeConditions } from "./condition-gauge.ts";

function kind(group: string, name: string): KindId {
  return { group, version: "v1", kind: name, plural: `${name.toLowerCase()}s`, namespaced: true };
}

/** A cache of objects, each with its conditions as "Type Status Reason". */
function cache(of: KindId, objects: Readonly<Record<string, readonly string[]>>): Informer {
  const live = Object.entries(objects).map(([name, texts]) => {
    const conditions = texts.map((text) => {
      const [type, status, reason] = text.split(" ");
      return { type, status, reason };
    });
    return { metadata: { uid: `${of.kind}/${name}`, name }, status: { conditions } };
  });
  return { kind: of, store: { values: () => live.values() } } as unknown as Informer;
}

it("has a gauge for each group, and each object once", async () => {
  const [cart, box] = [kind("shop.io", "Cart"), kind("depot.example.io", "Box")];
  const [pod, other] = [kind("", "Pod"), kind("shop.io", "Other")];
  const registry = new Registry();
  const caches = [
    cache(cart, { bare: [] }),
    cache(cart, { bare: ["Ready Unknown Unreachable"], a: ["Ready True Available"] }),
    cache(cart, { a: ["Ready True Available"] }),
    cache(box, { b: ["Ready False Degraded", "Stalled True Invalid"] }),
    ...[pod, other].map((one) => cache(one, { p: ["Ready True Available"] })),
  ];
  exposeConditions(registry, [cart, box, pod], () => caches);
  const text = await registry.metrics();
  expect(text.split("\n").filter((line) => line !== "" && !line.startsWith("#"))).toEqual([
    'shop_condition{kind="Cart",namespace="",name="bare",type="Ready",reason="Unreachable"} 0',
    'shop_condition{kind="Cart",namespace="",name="a",type="Ready",reason="Available"} 1',
    'depot_condition{kind="Box",namespace="",name="b",type="Ready",reason="Degraded"} 0',
    'depot_condition{kind="Box",namespace="",name="b",type="Stalled",reason="Invalid"} 1',
  ]);
});
