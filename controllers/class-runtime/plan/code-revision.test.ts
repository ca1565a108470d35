import { expect, it } from "@jest/globals";
import type { Pod } from "kubernetes-types/core/v1.js";

import type { ClassRuntime } from "#api/oaas/v1alpha1/index.ts";

import { codeRevisionOf } from "./code-revision.ts";

const RUNTIME: ClassRuntime = {
  apiVersion: "oaas.io/v1alpha1",
  kind: "ClassRuntime",
  metadata: { name: "cart" },
  spec: {
    class: "shop.Cart",
    functions: [{ name: "Cart.code", provision: { code: { source: "x" } } }],
  },
  status: { codeRevision: "last" },
};

function pod(hash: string, state: "ready" | "starting" | "ending", fn = "Cart.code"): Pod {
  const labels = { "oaas.io/function": fn, "pod-template-hash": hash };
  const ending = state === "ending" ? { deletionTimestamp: "2030-01-01T00:00:00Z" } : {};
  const status = state === "ready" ? "True" : "False";
  return { metadata: { labels, ...ending }, status: { conditions: [{ type: "Ready", status }] } };
}

it.each([
  ["two replicas", [pod("old", "ready"), pod("old", "ready")], "old"],
  ["a new pod that starts", [pod("old", "ready"), pod("new", "starting")], "old"],
  ["an old pod that drains", [pod("old", "ending"), pod("new", "ready")], "new,old"],
  ["a finished rollout", [pod("new", "ready")], "new"],
  ["a class that sleeps", [pod("other", "ready", "resize")], "last"],
])("the code revision with %s", (_what, pods, want) => {
  expect(codeRevisionOf(RUNTIME, pods)).toBe(want);
});
