import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";
import type {
  ClassRuntime,
  ClassRuntimeSpec,
  OdgmCollectionSpec,
  OPackage,
  ShardType,
} from "#api/oaas/v1alpha1/index.ts";
import { runtimeWarning } from "#controllers/class-runtime/status/warning.ts";
import type { Observed } from "#controllers/odgm-collection/plan/observed.ts";
import { collectionWarning } from "#controllers/odgm-collection/status/warning.ts";
import { plan } from "#controllers/opackage/plan.ts";
import { render } from "#controllers/opackage/render.ts";
import { computeStatus } from "#controllers/opackage/status.ts";

import { optionWarnings } from "./options.ts";

describe("an option", () => {
  it.each<[string, string, ShardType]>([
    ["cas", "Local", "Mst"],
    ["invoke_only_primary", "false", "Raft"],
    ["leaseReads", "true", "Raft"],
    ["mst_sync_interval", "500", "Mst"],
    ["pool_max_lifetime", "1000", "Basic"],
  ])("%s=%s acts on %s", (name, value, shardType) => {
    expect(optionWarnings([{ name, value }], "o", shardType)).toEqual([]);
  });

  it.each<[string, string, ShardType | undefined, string]>([
    ["mst_sync_intervall", "500", "Mst", "is unknown; did you mean mst_sync_interval?"],
    ["lease_reads", "true", "Raft", "is unknown; did you mean leaseReads?"],
    ["key", "value", "Raft", "is unknown; known are cas, invoke_only_primary, "],
    ["mst_sync_interval", "500", "Raft", "has no effect: it is for shardType Mst, not Raft"],
    ["leaseReads", "True", "Raft", "has no effect: its value must be true or false"],
    ["pool_max_lifetime", "5s", "Basic", "has no effect: its value must be a number"],
    ["raft_init_leader_only", "true", "Raft", "has no effect: the first members"],
    ["pool_max_lifetime", "1", undefined, "has no effect: the class has no data pods"],
  ])("%s=%s on %s %s", (name, value, shardType, want) => {
    const reason = want.startsWith("is unknown") ? "UnknownOption" : "NoEffect";
    expect(optionWarnings([{ name, value }], "o", shardType)).toEqual([
      { reason, path: "o[0]", message: expect.stringContaining(`${name} ${want}`) },
    ]);
  });
});

describe("SpecWarning", () => {
  const options = [{ name: "cas", value: "Local" }];
  const warning = (path: string) => ({
    type: "SpecWarning",
    status: "True",
    reason: "NoEffect",
    message: `${path}[0]: cas has no effect: it is for shardType Mst, not Basic`,
  });

  it.each([
    [1, [warning("spec.deployments[0].options")]],
    [2, []],
  ])("of a package with %i replicas follows the planned shard type", (replicas, want) => {
    const document: OPackage = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      metadata: { name: "p", namespace: "ns" },
      spec: {
        classes: [{ name: "A" }],
        deployments: [{ name: "a", class: "A", replicas, options }],
      },
    };
    const seen = { package: document, packages: new Map(), environments: new Map(), runtimes: [] };
    const planned = plan(seen);
    const { conditions } = computeStatus(seen, planned, { kind: "applied" });
    expect(planned.halt).toBeUndefined();
    expect(conditions.filter(({ type }) => type === "SpecWarning")).toEqual(want);
  });

  it("of a package names durable methods without durableCalls, beside a pending upgrade", () => {
    const document: OPackage = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      metadata: { name: "p", namespace: "ns" },
      spec: { classes: [{ name: "A" }], deployments: [{ name: "a", class: "A" }] },
    };
    const fresh = { package: document, packages: new Map(), environments: new Map(), runtimes: [] };
    const pending = { type: "UpgradePending", status: "True", reason: "Deferred", message: "m" };
    const status = { methods: [{ name: "pay", durable: true }], conditions: [pending] };
    const children = render(fresh, plan(fresh)) as readonly object[];
    const seen = {
      ...fresh,
      runtimes: children.map((one) => ({ ...one, status }) as unknown as ClassRuntime),
    };
    const { conditions } = computeStatus(seen, plan(seen), { kind: "applied" });
    expect(conditions).toContainEqual(pending);
    expect(conditions.find(({ type }) => type === "SpecWarning")?.message).toMatch(
      /^spec.durableCalls: .* p.A.pay, .* add "durableCalls: Hold"/,
    );
  });

  const ofRuntime = (spec: Partial<ClassRuntimeSpec>) =>
    runtimeWarning({ spec: { class: "p.A", ...spec } } as ClassRuntime);

  it("of a runtime has its path", () => {
    expect(ofRuntime({ collection: { options } })).toEqual([warning("spec.collection.options")]);
  });

  it("of a runtime names a macro step that calls nothing of its class", () => {
    const steps = [
      { name: "a", function: "nope", target: "Other/0/a" },
      { name: "b", function: "flow" },
      { name: "c", function: "nope" },
    ];
    const [found] = ofRuntime({ functions: [{ name: "flow", type: "Macro", macro: { steps } }] });
    expect(found?.message).toMatch(/^spec.functions\[0\].macro.steps\[2\].function: class p.A /);
  });

  it.each([1, 2])("names Strong on %d Mst replicas if it cannot be read", (replicas) => {
    const resolvedClass = { consistency: "Strong" } as const;
    const collection = { shardType: "Mst", replicas } as const;
    const message = expect.stringMatching(/^spec.resolvedClass.consistency: .* consistency None/);
    const want = replicas === 1 ? [] : [{ type: "SpecWarning", message }];
    expect(ofRuntime({ resolvedClass, collection })).toMatchObject(want);
    expect(ofCollection({ resolvedClass, ...collection }, true)).toMatchObject(want);
  });

  function ofCollection(spec: Partial<OdgmCollectionSpec>, checksVariables: boolean) {
    const status = create(MemberStatusSchema, { checksVariables });
    const members = new Map([[2, { kind: "known", status }]]);
    const collection = { spec: { collection: "p.A", ...spec } };
    return collectionWarning({ collection, members } as unknown as Observed);
  }

  it("of a collection has its path", () => {
    expect(ofCollection({ options }, false)).toEqual([warning("spec.options")]);
  });

  it("names a member that ignores required variables", () => {
    const routes = [{ name: "f", requiredVariables: ["item"] }];
    expect(ofCollection({ routes }, true)).toEqual([]);
    expect(ofCollection({ routes }, false)[0]?.message).toBe(
      "spec.routes[0].requiredVariables: member 2 runs an image that does not check required variables",
    );
  });
});
