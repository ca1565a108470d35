import { describe, expect, it } from "@jest/globals";
import type { Pod } from "kubernetes-types/core/v1.js";

import type { ClassRuntime, MethodStatus, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import { bindingsOf, plan, type ObservedRuntime } from "../plan.ts";
import { render } from "../render.ts";
import { computeStatus } from "../status.ts";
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

  it("take no turn if they are workflows, and bind with their access", () => {
    const book = { name: "book", durable: true, workflow: true, access: "Internal" } as const;
    expect(withMethods([], "Cart.code", [book])).toEqual([
      { name: "book", access: "Internal", function: "Cart.code" },
    ]);
  });
});

describe("during a rollout", () => {
  const [old, durable] = [pod("methods pay"), pod("methods pay:d")];
  const starting = pod("methods pay:d", "False");
  const draining = { ...durable, metadata: { ...durable.metadata, deletionTimestamp: "2030" } };
  const state = { waiting: { reason: "CrashLoopBackOff" } };
  const container = {
    name: "function",
    image: "",
    imageID: "",
    ready: false,
    restartCount: 3,
    state,
  };
  const crashing = { ...starting, status: { ...starting.status, containerStatuses: [container] } };

  it.each([
    { name: "a new pod that serves", pods: [old, durable], want: { durable: true } },
    { name: "a new pod that starts", pods: [old, starting], want: { durable: true } },
    { name: "an old pod that drains", pods: [draining, old], want: { durable: true } },
    {
      name: "a readonly old version",
      pods: [pod("methods pay:r"), durable],
      want: { durable: true },
    },
    {
      name: "a stateless old version",
      pods: [pod("methods pay:s"), starting],
      want: { durable: true },
    },
    {
      name: "a new workflow",
      pods: [old, pod("methods pay:dw")],
      want: { durable: true, workflow: true },
    },
    {
      name: "a stricter access",
      pods: [pod("methods pay:n"), pod("methods pay:p"), old],
      want: { access: "Private" },
    },
    {
      name: "a further HTTP method",
      pods: [pod("methods pay:v4"), pod("methods pay:v1")],
      want: { http: ["GET", "HEAD", "POST"] },
    },
    { name: "a new pod that crashes", pods: [old, crashing], want: {} },
    { name: "a version that starts to write", pods: [pod("methods pay:r"), old], want: {} },
  ])("$name makes a method $want", ({ pods, want }) => {
    expect(methodsOf(runtime(), pods)).toEqual([{ name: "pay", ...want }]);
    expect(methodsOf(runtime(), pods.toReversed())).toEqual([{ name: "pay", ...want }]);
  });
});

describe("the children of a class with code", () => {
  function children(spec: Partial<ClassRuntime["spec"]>): string {
    const observed = observedWith([pod("methods pay:d list:r")], spec);
    return JSON.stringify(
      render(observed, plan(observed), { systemNamespace: "s", runnerImage: "r" }),
    );
  }
  const routes = (spec: Partial<ClassRuntime["spec"]>): unknown =>
    (JSON.parse(children(spec)) as readonly OdgmCollection[])
      .flatMap((child) => child.spec?.routes ?? [])
      .filter((route) => route.durable === true)
      .map(({ name }) => name);

  it("have a durable route for a durable method, unless another function replaces it", () => {
    expect(routes({})).toEqual(["pay"]);
    const other = { name: "other", provision: { staticUrl: "http://other:80" } };
    const functions = [...(runtime().spec.functions ?? []), other];
    const resolvedClass = { functions: [{ name: "pay", function: "other" }] };
    expect(routes({ functions, resolvedClass })).toEqual([]);
  });

  it.each([
    ["two versions that serve", { status: {} }, "new,old"],
    ["a version that starts", { status: { conditions: [] } }, "new,old"],
    ["a version that has failed", { status: { conditions: [], phase: "Failed" } }, undefined],
    ["a version that drains", { status: {}, deletionTimestamp: "2030" }, undefined],
  ])("name the revisions of a durable method with %s", (_, { status, ...metadata }, want) => {
    const podOf = (hash: string): Pod => {
      const made = pod("methods pay:d list:r");
      const labels = { ...made.metadata?.labels, "pod-template-hash": hash };
      return { ...made, metadata: { labels } };
    };
    const one = podOf("new");
    const other = {
      metadata: { ...one.metadata, ...metadata },
      status: { ...one.status, ...status },
    };
    const observed = observedWith([podOf("old"), other], {});
    const made = render(observed, plan(observed), { systemNamespace: "s", runnerImage: "r" });
    const all = (made as readonly OdgmCollection[]).flatMap((child) => child.spec?.routes ?? []);
    expect(Object.fromEntries(all.map((route) => [route.name, route.codeRevision]))).toEqual({
      pay: want,
    });
  });

  it("tell the runner of Mst shards, and of no others", () => {
    const variable = JSON.stringify({ name: "OAAS_SHARD_TYPE", value: "Mst" });
    expect(children({ collection: { shardType: "Mst" } })).toContain(variable);
    expect(children({ collection: { shardType: "Raft" } })).not.toContain("OAAS_SHARD_TYPE");
  });
});

function observedWith(
  pods: readonly Pod[],
  spec: Partial<ClassRuntime["spec"]> = {},
): ObservedRuntime {
  return {
    runtime: { ...runtime(), spec: { ...runtime().spec, ...spec } },
    environment: { kind: "implied" },
    claimedBy: undefined,
    deployments: new Map(),
    pods,
    autoscaled: new Set(),
    collection: undefined,
  };
}

function collectionOf(observed: ObservedRuntime, deferNewFormats = false): OdgmCollection {
  const defaults = { systemNamespace: "s", runnerImage: "r", deferNewFormats };
  const children = render(observed, plan(observed), defaults) as readonly unknown[];
  return (children as OdgmCollection[]).find(
    ({ kind }) => kind === "OdgmCollection",
  ) as OdgmCollection;
}

function conditionOf(observed: ObservedRuntime, type: string, isDeferred = false) {
  const { conditions } = computeStatus(observed, plan(observed), { kind: "applied" }, isDeferred);
  return conditions.find((one) => one.type === type);
}

describe("durableCalls", () => {
  const pods = [pod("methods add:::f2 keep:dh pay:da5 poll:di")];

  it.each([
    [{ durableCalls: "Hold" }, ["keep", "pay"], undefined],
    [{ durableCalls: "Interleave" }, ["keep"], undefined],
    [{}, ["keep"], expect.stringMatching(/of shop.Cart.pay, so .* add "durableCalls: Hold"/)],
  ] as const)("%j lets %j hold", (spec, holding, warning) => {
    const observed = observedWith(pods, spec);
    const { routes = [] } = collectionOf(observed).spec;
    expect(routes.filter(({ hold }) => hold).map(({ name }) => name)).toEqual(holding);
    expect(routes.map(({ attempts }) => attempts)).toEqual([undefined, undefined, 5, undefined]);
    expect(conditionOf(observed, "SpecWarning")?.message).toEqual(warning);
  });

  it.each([
    ["dha3", "dia7", { hold: true, attempts: 7 }],
    ["d", "dia7", {}],
    ["", "dia7", { hold: false, attempts: 7 }],
  ])("a rollout from flags %j to %j has the options %j", (from, to, want) => {
    const versions = [pod(`methods pay:${from}`), pod(`methods pay:${to}`)];
    expect(methodsOf(runtime(), versions)).toEqual([{ name: "pay", durable: true, ...want }]);
  });
});

describe("the call format", () => {
  const [older, newer] = [pod("methods pay:d", "False"), pod("methods pay:d::f3")];
  const evicted = { ...older, status: { ...older.status, phase: "Failed" } };

  it.each([
    ["upgraded runners", [newer], false, 3, "all its data pods"],
    ["no runners", [], false, 3, "all its data pods"],
    ["an evicted older runner", [evicted, newer], false, 3, "all its data pods"],
    ["an older runner that drains", [older, newer], false, 1, "all pods of its code"],
    ["a runner of format 2", [pod("methods pay:d::f2"), newer], false, 2, "all pods of its code"],
    ["a deferred upgrade", [newer], true, 1, "deferNewFormats"],
  ])("with %s", (_name, pods, isDeferred, asked, awaited) => {
    const observed = observedWith(pods);
    const collection = collectionOf(observed, isDeferred);
    expect(collection.spec.callFormat).toBe(asked);
    const pendingAt = (callFormat: number) => {
      const seen = { ...observed, collection: { ...collection, status: { callFormat } } };
      return conditionOf(seen, "UpgradePending", isDeferred);
    };
    expect(pendingAt(1)?.message).toContain(`until ${awaited}`);
    expect(pendingAt(2)?.message).toContain(`survive a restore, until ${awaited}`);
    expect(pendingAt(3)).toBeUndefined();
  });
});
