import { describe, expect, it } from "@jest/globals";
import type { Deployment } from "kubernetes-types/apps/v1.js";

import type { ClassRuntime, ClassRuntimeSpec, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { computeConditions } from "#controllers/runtime/conditions/conditions.ts";
import { computeKstatus } from "#controllers/runtime/conditions/kstatus.ts";
import type { Outcome } from "#controllers/runtime/index.ts";

import { plan, type ObservedRuntime } from "./plan.ts";
import { functionChildName, functionUrl } from "./render/names.ts";
import { computeStatus } from "./status.ts";

const applied: Outcome = {
  kind: "applied",
  changeSet: { changes: [], changed: false, complete: true },
};

function runtime(spec: Partial<ClassRuntimeSpec> = {}): ClassRuntime {
  const functions = [
    { name: "f", provision: { deployment: { image: "i:1" } } },
    { name: "out", provision: { staticUrl: "http://example.com/" } },
  ];
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { name: "r", namespace: "ns", uid: "u", generation: 2 },
    spec: { class: "p.A", templateHint: "Edge", functions, ...spec },
  };
}

function deployment(ready: number, extra: Partial<Deployment["status"]> = {}): Deployment {
  return {
    metadata: { name: "d", generation: 1 },
    spec: { replicas: 2, selector: {}, template: {} },
    status: {
      observedGeneration: 1,
      replicas: 2,
      updatedReplicas: 2,
      readyReplicas: ready,
      availableReplicas: ready,
      ...extra,
    },
  };
}

type ConditionInput = { readonly type: string; readonly status: string; readonly reason: string };

function collection(
  conditions: readonly (ConditionInput & { readonly message?: string })[],
  observedGeneration = 1,
): OdgmCollection {
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmCollection",
    metadata: { name: "c", generation: 1 },
    spec: { collection: "p.A", nodes: 2 },
    status: {
      observedGeneration,
      partitions: { total: 1, serving: 1 },
      conditions: conditions.map((condition) => ({
        message: "",
        lastTransitionTime: "2026-01-01T00:00:00Z",
        ...condition,
      })) as never,
    },
  };
}

const dataReady = { type: "DataReady", status: "True", reason: "Available" };

interface Given {
  readonly spec?: Partial<ClassRuntimeSpec>;
  readonly seen?: Partial<ObservedRuntime>;
  readonly ready?: Deployment;
  readonly data?: OdgmCollection;
  readonly nowMs?: number;
}

function observe(given: Given): ObservedRuntime {
  const found = runtime(given.spec);
  const name = functionChildName(found, "Deployment", "f");
  return {
    runtime: found,
    environment: { kind: "implied" },
    claimedBy: undefined,
    deployments: given.ready === undefined ? new Map() : new Map([[name, given.ready]]),
    pods: [],
    autoscaled: new Set(),
    collection: given.data,
    ...given.seen,
  };
}

/** Summarizes the written conditions and the kstatus result for them. */
function judge(given: Given, outcome: Outcome = applied) {
  const observed = observe(given);
  const decided = plan(observed, new Date(given.nowMs ?? 0));
  const draft = computeStatus(observed, decided, outcome);
  const conditions = computeConditions({
    drafts: draft.conditions,
    outcome,
    previous: [],
    generation: 2,
    now: new Date(0),
  });
  const object = {
    metadata: { generation: 2 },
    status: { observedGeneration: 2, conditions },
  };
  return {
    fields: draft.fields,
    conditions: Object.fromEntries(conditions.map((c) => [c.type, `${c.status} ${c.reason}`])),
    messages: Object.fromEntries(conditions.map((c) => [c.type, c.message])),
    kstatus: computeKstatus(object),
  };
}

describe("conditions of a ClassRuntime", () => {
  it("before anything is there: in progress", () => {
    expect(judge({})).toMatchObject({
      kstatus: "InProgress",
      conditions: {
        Ready: "False Pending",
        Reconciling: "True Pending",
        FunctionsReady: "False Pending",
        DataReady: "False WaitingForData",
        NfrObserved: "Unknown NoData",
        NfrMet: "Unknown NoData",
      },
    });
  });

  it("tells where the class is reached if another namespace has the short address", () => {
    const seenWith = (owner: string) => {
      const address = { cls: "p.A", owner, others: [] };
      const well = { ready: deployment(2), data: collection([dataReady]) };
      return judge({ ...well, seen: { address } });
    };
    const elsewhere = seenWith("first");
    expect(elsewhere.fields.address).toBe("/api/namespaces/ns/class/p.A");
    expect(elsewhere.messages["Ready"]).toBe(
      "functions and data are served at /api/namespaces/ns/class/p.A; " +
        "/api/class/p.A and its Zenoh keys belong to namespace first",
    );
    expect(seenWith("ns").fields.address).toBe("/api/class/p.A");
    expect(seenWith("ns").messages["Ready"]).toBe("functions and data are served");
  });

  it("functions and data well: current, and nothing but the standing conditions", () => {
    const data = collection([dataReady, { ...dataReady, type: "FullyReplicated" }]);
    const { conditions, kstatus } = judge({ ready: deployment(2), data });
    expect(kstatus).toBe("Current");
    expect(conditions).toEqual({
      FullyReplicated: "True Available",
      Ready: "True Available",
      FunctionsReady: "True Available",
      DataReady: "True Available",
      NfrObserved: "Unknown NoData",
      NfrMet: "Unknown NoData",
    });
  });

  it("pods are starting: in progress, with the count", () => {
    const judged = judge({ ready: deployment(1), data: collection([dataReady]) });
    expect(judged.conditions).toMatchObject({
      Ready: "False WaitingForPods",
      Reconciling: "True WaitingForPods",
    });
    expect(judged.messages["Ready"]).toBe("function f: 1 of 2 pods are ready");
    expect(judged.kstatus).toBe("InProgress");
  });

  it("pods are refused: not reconciling, for waiting helps nobody", () => {
    const message = 'pods "x" is forbidden: exceeded quota: q';
    const refused = deployment(0, {
      conditions: [{ type: "ReplicaFailure", status: "True", reason: "FailedCreate", message }],
    });
    const judged = judge({ ready: refused, data: collection([dataReady]) });
    expect(judged.conditions).toMatchObject({ Ready: "False QuotaExceeded" });
    expect(judged.conditions).not.toHaveProperty("Reconciling");
    expect(judged.messages["Ready"]).toBe(`function f: ${message}`);
  });

  it("the data is not ready: its reason and message", () => {
    const bad = collection([
      {
        type: "DataReady",
        status: "False",
        reason: "StorageFull",
        message: "the disk of member 0 is full",
      },
    ]);
    const judged = judge({ ready: deployment(2), data: bad });
    expect(judged.conditions).toMatchObject({ Ready: "False StorageFull" });
    expect(judged.messages["DataReady"]).toBe("the disk of member 0 is full");
  });

  it("data that has served comes before functions, and both are told", () => {
    const half = { type: "DataReady", status: "False", reason: "Unreachable", message: "1 of 2" };
    const told = (assignmentGeneration?: number) => {
      const seen = collection([{ ...half, reason: "WaitingForPods" }]);
      const status = { ...seen.status, ...(assignmentGeneration && { assignmentGeneration }) };
      return judge({ ready: deployment(1), data: { ...seen, status } }).messages["Ready"];
    };
    expect(told(3)).toBe("1 of 2; function f: 1 of 2 pods are ready");
    expect(told()).toBe("function f: 1 of 2 pods are ready; 1 of 2");
    const bad = judge({ ready: deployment(1), data: collection([half]) });
    expect(bad.conditions).toMatchObject({ Ready: "False Unreachable" });
  });

  it("an image that cannot be pulled, and a rollout out of time: failed, until an edit", () => {
    const late = { type: "Progressing", status: "False", reason: "ProgressDeadlineExceeded" };
    const judged = judge({
      ready: deployment(1, { conditions: [{ ...late, message: "timed out" }] }),
      data: collection([dataReady]),
    });
    expect(judged.kstatus).toBe("Failed");
    expect(judged.conditions).toMatchObject({
      Ready: "False ProgressDeadlineExceeded",
      Stalled: "True ProgressDeadlineExceeded",
    });
    expect(judged.messages["Stalled"]).toBe("function f: timed out");
  });

  it("what a collection said about an older spec does not count", () => {
    const judged = judge({ ready: deployment(2), data: collection([dataReady], 0) });
    expect(judged.conditions["DataReady"]).toBe("False WaitingForData");
  });

  it("a stalled collection stalls the runtime", () => {
    const stalled = collection([
      dataReady,
      { type: "Stalled", status: "True", reason: "IdentityLost", message: "no ConfigMap" },
    ]);
    const judged = judge({ ready: deployment(2), data: stalled });
    expect(judged.conditions).toMatchObject({
      Ready: "False ChildStalled",
      Stalled: "True ChildStalled",
    });
    expect(judged.messages["Stalled"]).toBe("OdgmCollection c: IdentityLost: no ConfigMap");
    expect(judged.kstatus).toBe("Failed");
  });

  it("refused: failed, and the children that are there are still told about", () => {
    const given = { spec: { disabledFunctions: ["g"] }, ready: deployment(2) };
    const refusal = { reason: "Unsupported", message: "m", path: "spec.disabledFunctions" };
    const judged = judge(given, { kind: "refused", refusal });
    expect(judged.kstatus).toBe("Failed");
    expect(judged.conditions["Stalled"]).toBe("True Unsupported");
    expect(judged.fields.functions?.[0]).toMatchObject({ name: "f", ready: true });
  });

  it("suspended: ready if it was, and it says so", () => {
    const held: Outcome = { kind: "held", reason: "Suspended", message: "" };
    const given = { spec: { suspend: true }, ready: deployment(2), data: collection([dataReady]) };
    expect(judge(given, held)).toMatchObject({
      kstatus: "Current",
      conditions: { Ready: "True Suspended" },
    });
    const { ready: _gone, ...starting } = given;
    expect(judge(starting, held).conditions["Ready"]).toBe("False Suspended");
  });

  it("waiting for its environment: not ready, not failed", () => {
    const held: Outcome = { kind: "held", reason: "NotFound", message: "" };
    const given: Given = {
      spec: { environment: "nope" },
      seen: { environment: { kind: "missing" } },
    };
    expect(judge(given, held)).toMatchObject({
      kstatus: "InProgress",
      conditions: { Ready: "False NotFound" },
    });
  });

  it("disabled: as wanted, so ready", () => {
    const judged = judge({ spec: { state: "Disabled" }, data: collection([]) });
    expect(judged.conditions).toMatchObject({
      Ready: "True Disabled",
      FunctionsReady: "True Disabled",
      DataReady: "True Disabled",
    });
  });

  it("a class without data needs none", () => {
    const judged = judge({ spec: { addons: [] }, ready: deployment(2) });
    expect(judged.conditions).toMatchObject({
      Ready: "True Available",
      DataReady: "True Available",
    });
  });
});

describe("functions in status", () => {
  it("tell where they are called and how many pods answer", () => {
    const { fields } = judge({ ready: deployment(1) });
    const service = functionChildName(runtime(), "Service", "f");
    expect(fields.functions).toEqual([
      {
        name: "f",
        condition: "Deploying",
        ready: false,
        reason: "WaitingForPods",
        replicas: 2,
        readyReplicas: 1,
        url: `http://${service}.ns.svc:80`,
        message: "1 of 2 pods are ready",
      },
      {
        name: "out",
        condition: "Running",
        ready: true,
        url: "http://example.com/",
        message: "runs at an external URL; its health is not monitored",
      },
    ]);
  });

  it("are down without a single pod, and deploying while old pods still answer", () => {
    const late = (ready: number): Deployment =>
      deployment(ready, {
        conditions: [{ type: "Progressing", status: "False", reason: "ProgressDeadlineExceeded" }],
      });
    expect(judge({ ready: late(0) }).fields.functions?.[0]?.condition).toBe("Down");
    expect(judge({ ready: late(1) }).fields.functions?.[0]?.condition).toBe("Deploying");
  });

  it("are down and not missed when they are disabled", () => {
    const judged = judge({ spec: { disabledFunctions: ["f"] }, data: collection([dataReady]) });
    expect(judged.fields.functions?.[0]).toMatchObject({ condition: "Down", reason: "Disabled" });
    expect(judged.conditions["Ready"]).toBe("True Available");
  });
});

describe("the accepted generation", () => {
  it("moves when everything is in place, and stays while it is not", () => {
    expect(judge({}).fields.acceptedGeneration).toBe(2);
    const observed = observe({});
    const before: ClassRuntime = { ...observed.runtime, status: { acceptedGeneration: 1 } };
    const decided = plan(observed);
    const draft = computeStatus({ ...observed, runtime: before }, decided, { kind: "refused" });
    expect(draft.fields.acceptedGeneration).toBe(1);
  });
});

describe("paths of a collection become those of its runtime", () => {
  it.each([
    ["spec.partitions", "spec.collection.partitions"],
    ["spec.storage.class", "spec.collection.storage.class"],
    ["spec.collection", "spec.class"],
    ["spec.routes[2].url", "spec.resolvedClass.functions[2].url"],
    ["spec.resolvedClass.keys", "spec.resolvedClass.keys"],
  ])("%s", (path, want) => {
    // The user's value looks like a path, and must not be rewritten.
    const problem = { reason: "Invalid", path, message: '"spec.nodes" is not allowed' };
    const stalled = collection([
      { type: "Stalled", status: "True", reason: "Invalid", message: "any wording" },
    ]);
    const judged = judge({
      data: { ...stalled, status: { ...stalled.status, problems: [problem] } },
    });
    expect(judged.fields.problems).toEqual([{ ...problem, path: want }]);
    expect(judged.messages["Stalled"]).toBe(
      `OdgmCollection c: Invalid: ${want}: ${problem.message}`,
    );
  });

  it("the fields of a refused Deployment are not listed as the runtime's", () => {
    const why = { reason: "ChildRefused", message: "no" };
    const child = { kind: "Deployment", name: "f", problems: [{ ...why, path: "spec.replicas" }] };
    expect(
      judge({}, { kind: "refused", refusal: { ...why, child } }).fields.problems,
    ).toBeUndefined();
  });
});

describe("a class with rules", () => {
  const statusOf = (spec: Partial<ClassRuntime["spec"]>, status: ClassRuntime["status"] = {}) => {
    const observed = {
      runtime: {
        apiVersion: "oaas.io/v1alpha1" as const,
        kind: "ClassRuntime" as const,
        metadata: { name: "cart", namespace: "shop", generation: 2 },
        spec: { class: "shop.Cart", addons: [], ...spec },
        status,
      },
      environment: { kind: "implied" as const },
      claimedBy: undefined,
      deployments: new Map(),
      pods: [],
      autoscaled: new Set<string>(),
      collection: undefined,
    };
    const decided = plan(observed);
    const { conditions } = computeStatus(observed, decided, { kind: "applied" });
    return {
      halt: decided.halt,
      of: (type: string) => conditions.find((one) => one.type === type),
    };
  };

  it("is refused for an invalid rule, and Open if it ran without rules", () => {
    const { halt, of } = statusOf(
      { resolvedClass: { allow: { read: "1" } } },
      { acceptedGeneration: 1 },
    );
    expect(halt?.message).toMatch(/^spec.resolvedClass.allow.read: its type is int/);
    expect(of("Protected")?.reason).toBe("Open");
  });

  it("warns of a rule for a method that its code does not have", () => {
    const functions = [{ name: "code", provision: { code: { source: "//" } } }];
    const warning = (name: string) => {
      const resolvedClass = { allow: {}, functions: [{ name, function: "code", allow: "false" }] };
      return statusOf({ functions, resolvedClass }, { methods: [{ name: "refund" }] }).of(
        "RulesWarning",
      );
    };
    expect(warning("refnud")?.reason).toBe("UnknownMethod");
    expect(warning("refund")).toBeUndefined();
  });
});

describe("a function that its data pods cannot connect to", () => {
  const address = functionUrl(runtime(), "f", 80).replace("http://", "");
  const message = `data pod 0 cannot connect to the function at ${address} (ECONNREFUSED)`;
  const ready = { type: "Ready", status: "True" };
  const pod = {
    metadata: { labels: { "oaas.io/function": "f" } },
    status: { conditions: [{ ...ready, lastTransitionTime: new Date(0).toISOString() }] },
  };
  function blocked(lasting: boolean, seconds: number, wasReady: boolean, availableAt = 0) {
    const lastTransitionTime = new Date(availableAt * 1000).toISOString();
    const conditions = [{ type: "Available", status: "True", lastTransitionTime }];
    const data = collection([dataReady]);
    const failingConnections = [{ target: "Function", address, lasting, message }] as const;
    const status = { conditions: wasReady ? [ready] : [] } as never;
    return judge({
      ready: deployment(2, { conditions }),
      data: { ...data, status: { ...data.status, failingConnections } },
      seen: { pods: [pod], runtime: { ...runtime(), status } },
      nowMs: seconds * 1000,
    });
  }

  it.each([
    ["keeps a new runtime from becoming Ready", [false, 1, false], "False Progressing"],
    [
      "is no fault while its pods are newer than the attempt",
      [true, 10, false],
      "False Progressing",
    ],
    ["leaves a Ready runtime Ready until then", [true, 10, true], "True Available"],
    ["leaves it Ready while the failure is brief", [false, 600, true], "True Available"],
    ["is a fault once the failure lasts", [true, 45, true], "False ConnectionFailed"],
  ] as const)("%s", (_name, [lasting, seconds, wasReady], wanted) => {
    expect(blocked(lasting, seconds, wasReady).conditions["Ready"]).toBe(wanted);
  });

  it("is no fault of a new pod whose node's clock is behind", () => {
    expect(blocked(true, 600, true, 590).conditions["Ready"]).toBe("True Available");
  });

  it("is Down, and the message names the connection and the runbook", () => {
    const { fields, messages } = blocked(true, 45, true);
    expect(fields.functions?.[0]).toMatchObject({ condition: "Down", ready: false });
    expect(messages["Ready"]).toContain(message);
    expect(messages["Stalled"]).toContain("connection-failed.md");
  });
});
