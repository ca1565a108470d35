// Tests that every field that is set either takes effect or is refused. The fields are listed from
// the CRD, so none can be forgotten.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { parse, parseAllDocuments } from "yaml";

import { MemberStatusSchema, StoreState } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { ROUTE_OPTION_NAMES } from "#api/workload/oaas/classes/method-options.ts";
import { explainField, findUnsupported } from "#controllers/runtime/index.ts";

import { served, unserved } from "./fields.ts";
import type { MemberSeen, Observed } from "./plan/observed.ts";
import { plan } from "./plan/plan.ts";
import { render } from "./render.ts";

const root = join(import.meta.dirname, "..", "..");

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

interface Crd {
  readonly spec: {
    readonly versions: readonly { readonly schema: { readonly openAPIV3Schema: Schema } }[];
  };
}

/** Paths of all fields that have no fields of their own: `a.b`, `list[].c`. */
function leaves(schema: Schema, path = ""): readonly string[] {
  const fields = Object.entries(schema.properties ?? {});
  if (fields.length > 0) {
    return fields.flatMap(([name, below]) => leaves(below, path === "" ? name : `${path}.${name}`));
  }
  if (schema.items === undefined) return [path];
  const below = leaves(schema.items, `${path}[]`);
  return below.length === 1 && below[0] === `${path}[]` ? [path] : below;
}

function specSchema(): Schema {
  const file = join(root, "crds", "odgmcollections.oaas.io.yaml");
  const crd = parse(readFileSync(file, "utf8")) as Crd;
  const spec = crd.spec.versions[0]?.schema.openAPIV3Schema.properties?.["spec"];
  if (spec === undefined) throw new Error("the CRD has no schema of spec");
  return spec;
}

const all = leaves(specSchema());

function covers(entry: string, path: string): boolean {
  return path === entry || path.startsWith(`${entry}.`) || path.startsWith(`${entry}[`);
}

function isServed(path: string): boolean {
  return served.some((entry) => covers(entry, path));
}

/** A spec in which only this field is set. */
function onlyField(path: string): unknown {
  const [head = "", ...rest] = path.split(".");
  const list = head.endsWith("[]");
  const value: unknown = rest.length === 0 ? "set" : onlyField(rest.join("."));
  return { [list ? head.slice(0, -2) : head]: list ? [value] : value };
}

describe("the table of served fields", () => {
  it("is sorted and names fields that exist", () => {
    expect(served.toSorted()).toEqual(served);
    expect(unserved.filter(isServed)).toEqual([]);
    const unknown = served.filter((entry) => !all.some((leaf) => covers(entry, leaf)));
    expect(unknown).toEqual([]);
  });

  it.each(all.filter((path) => !isServed(path)))("leaves %s out: refused with its path", (path) => {
    const [told, ...others] = findUnsupported(onlyField(path), served);
    expect(explainField(told ?? "", { served, unserved })).toBe("not supported yet");
    expect(others).toEqual([]);
    expect(`spec.${path.replaceAll("[]", "[0]")}`.startsWith(told ?? "nothing")).toBe(true);
  });

  it("refuses none of its own", () => {
    const refused = all
      .filter(isServed)
      .filter((path) => findUnsupported(onlyField(path), served).length > 0);
    expect(refused).toEqual([]);
  });
});

const full = parse(
  readFileSync(join(import.meta.dirname, "testdata", "full.yaml"), "utf8"),
) as OdgmCollection;

/** The effect of a spec: its children, the calls to its members, or the refusal. */
function effect(spec: OdgmCollection["spec"]): string {
  const now = new Date("2030-01-01T00:00:00Z");
  const wanted = spec.nodes ?? 1;
  const ordinals = Array.from({ length: wanted }, (_, ordinal) => ordinal);
  const observed: Observed = {
    collection: {
      ...full,
      metadata: { name: "orders", namespace: "shop", uid: "u" },
      spec,
    },
    pods: [],
    claims: [],
    identity: {
      identity: "u",
      collection: "shop.Order",
      members: new Map(ordinals.map((n) => [n, { kind: "formatted", incarnation: `i${n}` }])),
    },
    trust: { clusterUid: "c", bundle: "b", issuer: "i" },
    members: new Map(ordinals.map((ordinal) => [ordinal, readyMember(ordinal)])),
    targets: new Map(
      ordinals.map((n) => [n, { ordinal: n, address: `10.0.0.${n}:1`, identity: "" }]),
    ),
  };
  const decided = plan(observed, now);
  const collector = { endpoint: "http://127.0.0.1:9", protocol: "grpc", isDefault: false } as const;
  const defaults = { image: "odgm:dev", systemNamespace: "oaas-system", collector };
  const rendered = render(observed, decided, defaults);
  const text = (_key: string, value: unknown): unknown =>
    typeof value === "bigint" ? value.toString() : value;
  return JSON.stringify([rendered, decided.calls], text);
}

function readyMember(ordinal: number): MemberSeen {
  return {
    kind: "known",
    status: create(MemberStatusSchema, {
      storeState: StoreState.READY,
      objectIds: "Folded",
      servesReferences: true,
      callFormat: CALL_FORMAT,
      identity: "u",
      incarnation: `i${ordinal}`,
      ordinal,
    }),
  };
}

/** Every leaf of a document: its path as in the table, and the document without it. */
function withoutEachLeaf(
  value: unknown,
  path = "",
  rebuild: (changed: unknown) => unknown = (changed) => changed,
): readonly { readonly path: string; readonly without: unknown }[] {
  if (Array.isArray(value) && value.some((item) => typeof item === "object")) {
    const list: readonly unknown[] = value;
    return list.flatMap((item, i) =>
      withoutEachLeaf(item, `${path}[]`, (changed) => rebuild(list.with(i, changed))),
    );
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) return [];
  return Object.entries(value).flatMap(([name, field]) => {
    const below = path === "" ? name : `${path}.${name}`;
    const others = Object.fromEntries(Object.entries(value).filter(([key]) => key !== name));
    const deeper = withoutEachLeaf(field, below, (changed) =>
      rebuild({ ...value, [name]: changed }),
    );
    return deeper.length > 0 ? deeper : [{ path: below, without: rebuild(others) }];
  });
}

const TELEMETRY = {
  enabled: true,
  traces: false,
  metrics: false,
  logs: true,
  samplingRatio: "0.5",
  serviceName: "shop",
  resourceAttributes: [{ name: "team", value: "a" }],
  logLevel: "Debug",
} as const;

const FILES = {
  bucket: "pictures",
  folder: "shop",
  endpoint: "https://s3.example.com",
  region: "rawstor",
  addressing: "VirtualHosted",
  secretRef: { name: "pictures" },
  maxSize: "1Mi",
  deleteUnusedAfterDays: 30,
} as const;

describe("every served field", () => {
  const resolvedClass = { ...full.spec.resolvedClass, files: FILES, sdk: "Python" as const };
  const fullSpec = { ...full.spec, resolvedClass, telemetry: TELEMETRY, callFormat: 1 };
  const whole = effect(fullSpec);
  const changes = withoutEachLeaf(fullSpec);
  /** Removing a required field throws, which also counts as an effect. */
  const seen = (spec: OdgmCollection["spec"]): string => {
    try {
      return effect(spec);
    } catch (cause) {
      return `broken: ${String(cause)}`;
    }
  };
  /** Fields whose removal has no effect here, each with the reason. */
  const silent = new Map([
    ["defaultObjectIds", "only new data has it: plan/object-ids.test.ts"],
    ["deletionPolicy", "only the finalizer reads it: reconcile.test.ts"],
    ["routes[].disabled", "false is the default; another test has true"],
    ["routes[].durable", "false is the default; the test below has true"],
    ["routes[].latencyGoalMs", "only gateways hear of it: operators/oaas/routes.test.ts"],
    ["storage.provider", "Volume is the default; another test has Memory"],
    ["suspend", "false is the default; another test has true"],
  ]);

  it("is set in the full document, which is accepted", () => {
    expect(whole).not.toMatch(/"refused"|"held"/);
    const present = changes.map((change) => change.path);
    const missing = all
      .filter(isServed)
      // Most other fields show only in a generation, which a site does not propose. sites.test.ts
      // covers `group`.
      .filter((leaf) => !leaf.startsWith("group."))
      // A test below takes the options of methods from the sample.
      .filter((leaf) => !ROUTE_OPTION_NAMES.some((name) => leaf === `routes[].${name}`))
      .filter((leaf) => !present.some((p) => p === leaf || p.startsWith(`${leaf}.`)));
    // These fields exclude other fields or the pods, so plan/grid/grid.test.ts and render.test.ts
    // cover them. Tests below cover the fields that need call format 2.
    expect(missing).toEqual([
      "grid",
      "gridOf",
      "private",
      "resolvedClass.indexes[].fields",
      "resolvedClass.indexes[].initial",
      "resolvedClass.indexes[].migrations",
      "resolvedClass.indexes[].name",
      "routes[].codeRevision",
      "routes[].method",
    ]);
  });

  it.each(changes.filter(({ path }) => !silent.has(path)))(
    "$path: taking it away shows",
    ({ without }) => {
      expect(seen(without as OdgmCollection["spec"])).not.toBe(whole);
    },
  );
});

it.each(ROUTE_OPTION_NAMES)("the option %s of a method reaches the members", (name) => {
  const sample = readFileSync(join(root, "config", "samples", "odgm-collection-full.yaml"), "utf8");
  const routes = parseAllDocuments(sample)
    .flatMap((document) => (document.toJS() as OdgmCollection).spec.routes ?? [])
    .filter((route) => route.method === true && name in route);
  const field = `"${name}":${JSON.stringify(routes[0]?.[name])}`;
  expect(effect({ collection: "shop.Order", routes })).toContain(field);
  expect(effect({ collection: "shop.Order" })).not.toContain(field);
});

it("a durable route reaches the members' generation, but is refused on Mst shards", () => {
  const routes = [{ name: "pay", url: "http://pay:80", durable: true }];
  const spec = { collection: "shop.Order", routes };
  expect(effect(spec)).toContain('"durable":true');
  expect(effect({ ...spec, shardType: "Mst" })).toMatch(/"refused".*Mst shards record no calls/);
});

it("hold and attempts reach the members only with call format 2, and need a durable route", () => {
  const route = { name: "pay", url: "http://pay:80", hold: true, attempts: 5, method: true };
  const spec = { collection: "shop.Order", routes: [{ ...route, durable: true }] };
  expect(effect(spec)).toContain('"hold":true,"attempts":5,"method":true');
  expect(effect({ ...spec, callFormat: 1 })).toContain('"hold":false,"attempts":0,"method":false');
  expect(effect({ ...spec, routes: [route] })).toMatch(/"refused".*pay is not durable/);
});

it("workflows, http methods and indexes reach the members", () => {
  const method = { url: "http://pay:80", method: true };
  const routes = [
    { ...method, name: "book", durable: true, workflow: true, codeRevision: "r7" },
    { ...method, name: "hook", http: ["POST" as const] },
  ];
  const indexes = [{ name: "byDay", fields: ["day"], initial: ["0"], migrations: 1 }];
  const shown = effect({ collection: "shop.Order", routes, resolvedClass: { indexes } });
  for (const part of ['"workflow":true', '"codeRevision":"r7"', '"http":["POST"]', "byDay"]) {
    expect(shown).toContain(part);
  }
});
