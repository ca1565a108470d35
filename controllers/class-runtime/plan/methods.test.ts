import { describe, expect, it } from "@jest/globals";
import type { Pod } from "kubernetes-types/core/v1.js";

import type { ClassRuntime, MethodStatus } from "#api/oaas/v1alpha1/index.ts";

import { bindingsOf } from "../plan.ts";
import { methodsOf, withMethods } from "./methods.ts";

function runtime(methods?: readonly MethodStatus[]): ClassRuntime {
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { name: "cart", namespace: "team-a" },
    spec: {
      class: "shop.Cart",
      functions: [{ name: "Cart.code", provision: { code: { source: "x" } } }],
    },
    ...(methods === undefined ? {} : { status: { methods } }),
  };
}

function pod(message: string, ready: "True" | "False" = "True"): Pod {
  const terminated = { exitCode: 0, message };
  return {
    metadata: { labels: { "oaas.io/function": "Cart.code" } },
    status: {
      conditions: [{ type: "Ready", status: ready }],
      initContainerStatuses: [
        {
          name: "check",
          image: "",
          imageID: "",
          ready: true,
          restartCount: 0,
          state: { terminated },
        },
      ],
    },
  };
}

describe("methods of a class's code", () => {
  it.each([
    { pods: ["methods add list:r"], names: ["add", "list"] },
    { pods: ["methods add list:r", "methods add clear"], names: ["add"] },
    { pods: ["no report", "methods add"], names: ["add"] },
  ])("$pods offer $names", ({ pods, names }) => {
    const found = methodsOf(
      runtime(),
      pods.map((text) => pod(text)),
    );
    expect(found.map(({ name }) => name)).toEqual(names);
  });

  it("have the longest timeout that a pod reports", () => {
    const pods = [pod("methods add ask:r:60000"), pod("methods add ask:r:90000")];
    expect(methodsOf(runtime(), pods)).toEqual([
      { name: "add" },
      { name: "ask", readonly: true, timeoutMs: 90_000 },
    ]);
  });

  it("stay what they were while no pod serves, whatever a broken version says", () => {
    const before = [{ name: "add" }];
    expect(methodsOf(runtime(before), [])).toEqual(before);
    expect(methodsOf(runtime(before), [pod("methods other", "False")])).toEqual(before);
  });

  it("run in turn on one object unless they change nothing; what the user says wins", () => {
    const methods = [{ name: "add" }, { name: "list", readonly: true }, { name: "now" }];
    const written = [
      { name: "now", concurrency: "Shared" as const },
      { name: "echo", function: "echo" },
    ];
    expect(withMethods(written, "Cart.code", methods)).toEqual([
      { name: "now", concurrency: "Shared", function: "Cart.code" },
      { name: "echo", function: "echo" },
      { name: "add", concurrency: "Exclusive", function: "Cart.code" },
      { name: "list", immutable: true, function: "Cart.code" },
    ]);
    expect(bindingsOf(runtime(methods)).map(({ name }) => name)).toEqual(["add", "list", "now"]);
  });
});
