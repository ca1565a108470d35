// The rules of `@check` against a real kube-apiserver: they refuse nothing that the controllers
// accept, they fit the largest package, and they never lock a stored object.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";
import { parse } from "yaml";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { ClassRuntime, OdgmCollection, OPackage } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME_SERVED } from "#controllers/class-runtime/fields.ts";
import { runtimeWarning } from "#controllers/class-runtime/status/warning.ts";
import { strongMstWarnings } from "#controllers/objects/index.ts";
import { served as COLLECTION_SERVED } from "#controllers/odgm-collection/fields.ts";
import { OPACKAGE_SERVED } from "#controllers/opackage/fields.ts";
import { plan } from "#controllers/opackage/plan.ts";
import { findUnsupported } from "#controllers/runtime/index.ts";
import { waitUntil } from "#test/support/wait.ts";

import { ApiServer, repositoryRoot, type Manifest } from "./api-server.ts";
import { specSchema } from "./samples.ts";

jest.setTimeout(300_000);

const SEED = 1;
const MANIFESTS = 400;
const code = { source: "export default class {}" };

let api: ApiServer;

beforeAll(async () => {
  api = await ApiServer.open("checks");
});

afterAll(() => api?.close());

function manifest(kind: string, spec: object, name = "a"): Manifest {
  const object = { apiVersion: "oaas.io/v1alpha1", kind, metadata: { name }, spec };
  return JSON.parse(JSON.stringify(object)) as Manifest;
}

async function refusalOf(object: Manifest): Promise<string> {
  const answer = await api.create(object, { dryRun: true });
  return answer.ok ? "" : answer.message;
}

interface Rule {
  readonly rule: string;
  readonly message: string;
  readonly optionalOldSelf?: boolean;
}

function checksOf(kind: string): readonly Rule[] {
  const schema = specSchema(kind) as { readonly "x-kubernetes-validations": readonly Rule[] };
  return schema["x-kubernetes-validations"].filter((one) => one.optionalOldSelf === true);
}

/** Whether a refusal has the message of this rule, with any names of items in its brackets. */
function tells(refusal: string, { message }: Rule): boolean {
  return refusal.replace(/\[[\w-]+\]/g, "[]").includes(message);
}

type Choose = <T>(...values: readonly T[]) => T;

/** A value that is set in one of eight manifests, so that most have one mistake or none. */
const rarely = <T>(choose: Choose, ...values: readonly T[]): T | undefined =>
  choose(true, ...Array.from({ length: 7 }, () => false)) ? choose(...values) : undefined;
const CONSISTENCIES = [undefined, "None", "ReadYourWrites", "Strong"];
const AMOUNTS = [
  1,
  "1",
  "1000m",
  "1.",
  ".5",
  "1001m",
  "1e3",
  "1k",
  "1Ki",
  "1024",
  "0.5Gi",
  "512Mi",
];

function packageSpec(choose: Choose): object {
  const amounts = () => ({ [choose("cpu", "memory", "ephemeral-storage")]: choose(...AMOUNTS) });
  const deployment = {
    name: "a",
    class: rarely(choose, "a", "C", "p.A") ?? "A",
    replicas: choose(undefined, 1, 2, 3, 4),
    shardType: choose(undefined, "Mst", "Raft"),
    grid: choose(undefined, "main"),
    dataResources: choose(undefined, { requests: amounts(), limits: amounts() }),
    assignments: rarely(choose, [{ owners: [1], shardIds: choose([], [1]) }]),
  };
  const cls = {
    name: "A",
    consistency: choose(...CONSISTENCIES),
    code: choose(undefined, code),
    parents: choose(undefined, undefined, [], ["B"]),
  };
  const peer = { name: "b", class: "B", grid: "main", shardType: choose("Mst", "Raft") };
  return {
    classes: [cls, { name: "B", consistency: choose(...CONSISTENCIES) }],
    functions: rarely(choose, [{ name: "f", provision: { code } }]),
    deployments: [deployment, ...(rarely(choose, [peer]) ?? [])],
  };
}

function shape(choose: Choose): object {
  const member = { id: 1, environment: "default", address: choose(undefined, "relay.test:1") };
  return {
    shardType: choose("Mst", "Raft"),
    replicas: choose(undefined, 1, 2, 3),
    assignments: rarely(choose, [{ owners: [1] }]),
    group: rarely(choose, { members: [member] }),
  };
}

function resolvedClass(choose: Choose): object {
  return {
    consistency: choose(...CONSISTENCIES),
    hasTables: rarely(choose, true, false),
    indexes: rarely(choose, [], [{ name: "i", fields: ["a"], initial: [] }]),
  };
}

/** Mst with Strong is the one mistake that is only warned of, because such objects take writes. */
const KINDS: readonly {
  readonly kind: string;
  readonly specOf: (choose: Choose) => object;
  readonly isRefused: (object: Manifest) => boolean;
}[] = [
  {
    kind: "OPackage",
    specOf: packageSpec,
    isRefused: (object) => {
      const cluster = { packages: new Map(), environments: new Map(), runtimes: [] };
      const { halt } = plan({ package: object as OPackage, ...cluster });
      return halt?.kind === "refused" || findUnsupported(object.spec, OPACKAGE_SERVED).length > 0;
    },
  },
  {
    kind: "ClassRuntime",
    specOf: (choose) => ({
      class: "p.A",
      collection: shape(choose),
      resolvedClass: resolvedClass(choose),
      requirements: rarely(choose, { locality: {} }, { locality: { zones: choose([], ["a"]) } }),
    }),
    isRefused: (object) =>
      findUnsupported(object.spec, CLASS_RUNTIME_SERVED).length > 0 ||
      runtimeWarning(object as ClassRuntime).length > 0,
  },
  {
    kind: "OdgmCollection",
    specOf: (choose) => ({
      collection: "p.A",
      ...shape(choose),
      resolvedClass: resolvedClass(choose),
    }),
    isRefused: (object) => {
      const { spec } = object as OdgmCollection;
      const warnings = strongMstWarnings(spec.resolvedClass, spec);
      return findUnsupported(spec, COLLECTION_SERVED).length + warnings.length > 0;
    },
  },
];

it.each(KINDS)(
  `what a rule for everybody refuses of a $kind, its controller refuses too (seed ${SEED})`,
  async ({ kind, specOf, isRefused }) => {
    const rng = seededRng(SEED);
    const choose: Choose = (...values) => values[Math.floor(rng.next() * values.length)] as never;
    const untried = new Set(checksOf(kind).filter(({ rule }) => !rule.includes("self.edition")));
    const outcomes = { accepted: 0, refusedAlone: [] as Manifest[] };
    for (let count = 0; count < MANIFESTS; count += 1) {
      const spec = specOf(choose);
      const object = manifest(kind, spec, "p");
      const refusal = await refusalOf(object);
      if (refusal === "") {
        outcomes.accepted += isRefused(object) ? 0 : 1;
        continue;
      }
      if (!isRefused(object)) outcomes.refusedAlone.push(object);
      for (const rule of untried) if (tells(refusal, rule)) untried.delete(rule);
      expect(await refusalOf(manifest(kind, { ...spec, suspend: true }))).toBe("");
    }
    expect(outcomes.refusedAlone).toEqual([]);
    expect([...untried].map(({ message }) => message)).toEqual([]);
    expect(outcomes.accepted).toBeGreaterThan(MANIFESTS / 10);
  },
);

const resources = { requests: { memory: "512m" }, limits: { memory: "256m" } };
const container = { image: "f", resources };

/** A package that breaks every rule of edition 2, and no other. */
const CARELESS = {
  classes: [
    { name: "A", storage: { size: 128 }, functions: [{ name: "f" }] },
    { name: "B", code: { ...code, resources } },
  ],
  functions: [
    { name: "f", provision: { deployment: container } },
    { name: "g", provision: { knative: container } },
  ],
  deployments: [
    { name: "a", class: "A", dataResources: { requests: { memory: 1 }, limits: { memory: 2 } } },
  ],
};

describe("edition 2", () => {
  it("is checked when it is set, and only then", async () => {
    const rules = checksOf("OPackage").filter(({ rule }) => rule.includes("self.edition"));
    const careless = (edition?: number) => manifest("OPackage", { ...CARELESS, edition }, "raised");
    expect(await refusalOf(careless(1))).toBe("");
    expect(await api.create(careless(), { dryRun: false })).toMatchObject({ ok: true });
    const raised = await api.update(careless(2), { dryRun: true });
    for (const refusal of [await refusalOf(careless(2)), raised.ok ? "" : raised.message]) {
      expect(rules.filter((rule) => !tells(refusal, rule))).toEqual([]);
    }
  });

  it("takes the largest package, also with a mistake in its last entries", async () => {
    const times = (count: number) =>
      Array.from({ length: count }, (_, n) => `${"n".repeat(58)}${n}`);
    const amounts = Object.fromEntries(["memory", ...times(7)].map((name) => [name, "1Gi"]));
    const large = { requests: amounts, limits: amounts };
    const functions = times(64).map((name) => ({ name, concurrency: "Shared" }));
    const names = times(64);
    const spec = (replicas: number) => ({
      edition: 2,
      durableCalls: "Hold",
      classes: names.map((name, n) => ({
        name,
        functions,
        ...(n < 32 ? {} : { consistency: "None", code: { ...code, resources: large } }),
      })),
      functions: times(128).map((name) => ({
        name,
        provision: { deployment: { image: "f", resources: large } },
      })),
      deployments: names.slice(32).map((name, n) => ({
        name,
        class: name,
        dataResources: large,
        ...(n < 31 ? { shardType: "Mst", replicas: 2 } : { shardType: "Raft", replicas }),
      })),
    });
    expect(await refusalOf(manifest("OPackage", spec(3)))).toBe("");
    expect(await refusalOf(manifest("OPackage", spec(2)))).toContain("63].replicas: Raft needs");
  });
});

describe("an object that was stored before the rules", () => {
  const assignments = [{ owners: [1], shardIds: [1] }];
  const group = { members: [{ id: 1, environment: "a", address: "relay.test:1" }] };
  const mst = { shardType: "Mst", replicas: 2, assignments, group };
  const indexes = [{ name: "i", fields: ["a"], initial: [] }];
  const STORED = [
    manifest("OPackage", {
      edition: 2,
      classes: [...CARELESS.classes, { name: "C", consistency: "Strong" }],
      functions: [...CARELESS.functions, { name: "h", provision: { code } }],
      deployments: [
        ...CARELESS.deployments,
        { name: "b", class: "Crat", shardType: "Raft", replicas: 2, dataResources: resources },
        { name: "c", class: "C", shardType: "Mst", assignments },
      ],
    }),
    manifest("ClassRuntime", {
      class: "p.A",
      collection: mst,
      resolvedClass: { consistency: "Strong", hasTables: true, indexes },
      requirements: { locality: { zones: ["a"] } },
    }),
    manifest("OdgmCollection", {
      collection: "p.A",
      ...mst,
      resolvedClass: { consistency: "Strong" },
    }),
  ];

  async function install(object: Manifest, hasChecks: boolean): Promise<void> {
    const file = join(repositoryRoot, "crds", `${object.kind.toLowerCase()}s.oaas.io.yaml`);
    const input = JSON.stringify(parse(readFileSync(file, "utf8")), (key, value: unknown) =>
      key === "x-kubernetes-validations" && !hasChecks ? undefined : value,
    );
    await api.cluster.kubectl(["apply", "--server-side", "-f", "-"], { input });
    const fresh = { ...object, metadata: { name: "fresh" } };
    const isServed = async () => ((await refusalOf(fresh)) !== "") === hasChecks;
    await waitUntil(isServed, { what: `the CRD of ${object.kind}`, deadlineMs: 60_000 });
  }

  it.each(STORED)("of kind $kind can be edited, resumed and deleted", async (object) => {
    const refusal = await refusalOf(object);
    expect(checksOf(object.kind).filter((rule) => !tells(refusal, rule))).toEqual([]);
    await install(object, false);
    const held = { ...object, metadata: { name: "stored", finalizers: ["oaas.io/children"] } };
    expect(await api.create(held, { dryRun: false })).toMatchObject({ ok: true });
    await install(object, true);

    const kubectl = (verb: string, ...args: readonly string[]) =>
      api.cluster.kubectl([verb, object.kind, "stored", ...args]);
    const patch = (path: string, value: unknown, ...args: readonly string[]) =>
      kubectl("patch", "--type=json", "-p", JSON.stringify([{ op: "add", path, value }]), ...args);
    const owner = object.kind === "OPackage" ? "/spec/deployments/1" : "/spec";
    await patch(`${owner}/deletionPolicy`, "Retain");
    await patch("/spec/suspend", true);
    await patch("/spec/suspend", false);
    await patch("/status", { observedGeneration: 1 }, "--subresource=status");
    await kubectl("delete", "--wait=false");
    await patch("/metadata/finalizers", []);
    expect((await kubectl("get", "--ignore-not-found")).stdout).toBe("");
  });
});

it("an edit cannot bring a mistake into a correct package", async () => {
  const spec = (cls: string) => ({
    classes: [{ name: "A" }],
    deployments: [{ name: "a", class: cls }],
  });
  await api.create(manifest("OPackage", spec("A"), "edited"), { dryRun: false });
  expect(await api.update(manifest("OPackage", spec("B"), "edited"), { dryRun: true })).toEqual({
    ok: false,
    code: 422,
    message: expect.stringContaining("deployments[a].class: there is no such class"),
  });
});
