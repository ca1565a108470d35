// Tests that every field that is set either takes effect or is refused, for all kinds whose
// controllers use this unit. The fields are listed from the generated CRDs, so none can be
// forgotten.

import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { parse, parseAllDocuments } from "yaml";

import type { ClassBody, ClassRuntime, Environment, OPackage } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME_SERVED, CLASS_RUNTIME_UNSERVED } from "#controllers/class-runtime/fields.ts";
import { plan as planRuntime } from "#controllers/class-runtime/plan.ts";
import { render as renderRuntime } from "#controllers/class-runtime/render.ts";
import { bundleCopyNames } from "#controllers/class-runtime/render/names.ts";
import { computeStatus as runtimeStatus } from "#controllers/class-runtime/status.ts";
import { ENVIRONMENT_SERVED, ENVIRONMENT_UNSERVED } from "#controllers/environment/fields.ts";
import { observe as observeEnvironment } from "#controllers/environment/observe.ts";
import { plan as planEnvironment } from "#controllers/environment/plan.ts";
import { computeStatus as environmentStatus } from "#controllers/environment/status.ts";
import { OPACKAGE_SERVED, OPACKAGE_UNSERVED } from "#controllers/opackage/fields.ts";
import { plan as planPackage } from "#controllers/opackage/plan.ts";
import { render as renderPackage } from "#controllers/opackage/render.ts";
import { computeStatus as packageStatus } from "#controllers/opackage/status.ts";
import { explainField, findUnsupported, type Reader } from "#controllers/runtime/index.ts";

const root = join(import.meta.dirname, "..", "..", "..");

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

/** Paths of all fields below `spec` that have no fields of their own: `a.b`, `list[].c`. */
function leafFields(crdFile: string): readonly string[] {
  const crd = parse(readFileSync(join(root, "crds", crdFile), "utf8")) as {
    readonly spec: {
      readonly versions: readonly { readonly schema: { readonly openAPIV3Schema: Schema } }[];
    };
  };
  const spec = crd.spec.versions[0]?.schema.openAPIV3Schema.properties?.["spec"];
  if (spec === undefined) throw new Error(`${crdFile} has no schema of spec`);
  return leaves(spec, "");
}

function leaves(schema: Schema, path: string): readonly string[] {
  const fields = Object.entries(schema.properties ?? {});
  if (fields.length > 0) {
    return fields.flatMap(([name, below]) => leaves(below, path === "" ? name : `${path}.${name}`));
  }
  if (schema.items === undefined) return [path];
  const below = leaves(schema.items, `${path}[]`);
  // A list of plain values is one field.
  return below.length === 1 && below[0] === `${path}[]` ? [path] : below;
}

/** A spec in which only this field is set. */
function onlyField(path: string): unknown {
  const [head = "", ...rest] = path.split(".");
  const list = head.endsWith("[]");
  const value: unknown = rest.length === 0 ? "set" : onlyField(rest.join("."));
  return { [list ? head.slice(0, -2) : head]: list ? [value] : value };
}

function isServed(table: readonly string[], path: string): boolean {
  return table.some(
    (entry) => path === entry || path.startsWith(`${entry}.`) || path.startsWith(`${entry}[`),
  );
}

const kinds = [
  {
    kind: "OPackage",
    crd: "opackages.oaas.io.yaml",
    table: OPACKAGE_SERVED,
    unserved: OPACKAGE_UNSERVED,
  },
  {
    kind: "ClassRuntime",
    crd: "classruntimes.oaas.io.yaml",
    table: CLASS_RUNTIME_SERVED,
    unserved: CLASS_RUNTIME_UNSERVED,
  },
  {
    kind: "Environment",
    crd: "environments.oaas.io.yaml",
    table: ENVIRONMENT_SERVED,
    unserved: ENVIRONMENT_UNSERVED,
  },
];

describe.each(kinds)("$kind", ({ crd, table, unserved }) => {
  const all = leafFields(crd);

  it("has a table that is sorted and names fields that exist", () => {
    expect(table.toSorted()).toEqual(table);
    expect(unserved.filter((entry) => isServed(table, entry))).toEqual([]);
    expect(table.filter((entry) => !all.some((leaf) => isServed([entry], leaf)))).toEqual([]);
  });

  it.each(all.filter((path) => !isServed(table, path)))("refuses %s with its path", (path) => {
    const [told, ...others] = findUnsupported(onlyField(path), table);
    expect(others).toEqual([]);
    const asWritten = `spec.${path.replaceAll("[]", "[0]")}`;
    expect(asWritten.startsWith(told ?? "nothing was refused")).toBe(true);
    expect(explainField(told ?? "", { served: table, unserved })).toBe("not supported yet");
  });

  it("refuses none of the fields in its table", () => {
    const refused = all
      .filter((path) => isServed(table, path))
      .filter((path) => findUnsupported(onlyField(path), table).length > 0);
    expect(refused).toEqual([]);
  });
});

/** Every leaf of a document: its path as in the tables, and the document without it. */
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

function documents<T>(path: string): readonly T[] {
  const text = readFileSync(join(root, "controllers", path), "utf8");
  return parseAllDocuments(text).map((document) => document.toJS() as T);
}

function document<T>(path: string): T {
  const [first] = documents<T>(path);
  if (first === undefined) throw new Error(`${path} is empty`);
  return first;
}

const BUNDLE = { sha256: "0a".repeat(32), parts: ["part"], methodTimeoutMs: 120_000 };

/** The spec with two more functions, whose code is a bundle and an image. */
function withBundle(spec: ClassRuntime["spec"]): ClassRuntime["spec"] {
  const bundled = { name: "bundled", provision: { code: { bundle: BUNDLE } } };
  const image = { reference: "class:1", sha256: "0c".repeat(32), methodTimeoutMs: 120_000 };
  const code = { image, imagePullSecrets: [{ name: "registry" }] };
  const built = { name: "built", provision: { code } };
  return { ...spec, functions: [...(spec.functions ?? []), bundled, built] };
}

/** The visible effect of a runtime: its children, or the reason for none, and its status. */
function runtimeEffect(spec: ClassRuntime["spec"]): string {
  const whole = document<ClassRuntime>("class-runtime/testdata/full.yaml");
  const environment = document<Environment>("class-runtime/testdata/environment.yaml");
  const observed = {
    runtime: { ...whole, spec },
    environment:
      spec.environment === undefined
        ? ({ kind: "implied" } as const)
        : ({ kind: "found", environment } as const),
    claimedBy: undefined,
    deployments: new Map(),
    pods: [],
    autoscaled: new Set<string>(),
    collection: undefined,
    sources: new Map([["shelf/shelf.ts", "export default class Shelf {}"]]),
    bundles: {
      parts: new Map(),
      copies: bundleCopyNames(whole, BUNDLE).map((name) => {
        return { name, uid: name, gzipSha256: "0b", isTerminating: false };
      }),
      rejections: new Map(),
    },
  };
  const decided = planRuntime(observed);
  const objects = renderRuntime(observed, decided, {
    systemNamespace: "oaas-system",
    runnerImage: "runner:1",
    collector: { endpoint: "http://127.0.0.1:4317", protocol: "grpc", isDefault: false },
  });
  return JSON.stringify([objects, runtimeStatus(observed, decided, { kind: "applied" })]);
}

function packageEffect(spec: OPackage["spec"]): string {
  const whole = document<OPackage>("opackage/testdata/full.yaml");
  const base = document<OPackage>("opackage/testdata/base.yaml");
  const environments = documents<Environment>("opackage/testdata/environments.yaml");
  const observed = {
    package: { ...whole, spec },
    packages: new Map([["base", { ...base, spec: packageWithRules(base.spec) }]]),
    environments: new Map(environments.map((e) => [e.metadata.name ?? "", e])),
    runtimes: [],
  };
  const decided = planPackage(observed);
  const objects = renderPackage(observed, decided);
  return JSON.stringify([objects, packageStatus(observed, decided, { kind: "applied" })]);
}

/** The spec with its scaled functions scaling to zero: an idle time needs that. */
function withIdleTime(spec: Pick<OPackage["spec"], "functions">): object {
  const functions = spec.functions?.map((fn) =>
    fn.scale === undefined ? fn : { ...fn, scale: { ...fn.scale, min: 0, idleSeconds: 60 } },
  );
  return { ...spec, functions };
}

/** The spec with two more functions, which scale by their calls. */
function withCallScaling<T extends Pick<OPackage["spec"], "functions">>(spec: T): T {
  const knative = { image: "k:1", minScale: 1, maxScale: 3, concurrency: 4 };
  const more = [
    { name: "by-calls", provision: { deployment: { image: "c:1" } }, scale: { concurrency: 5 } },
    { name: "serverless", provision: { knative } },
  ];
  return { ...spec, functions: [...(spec.functions ?? []), ...more] };
}

function packageWithCallScaling(spec: OPackage["spec"]): OPackage["spec"] {
  const bindings = [{ name: "by-calls" }, { name: "serverless" }];
  const classes = (spec.classes ?? []).map((cls) =>
    cls.name === "Cart" ? { ...cls, functions: [...(cls.functions ?? []), ...bindings] } : cls,
  );
  return withCallScaling({ ...spec, classes });
}

// The full documents have no rules, so that their goldens show what open classes get.
const {
  classes: [guarded] = [],
  functions: _functions,
  deployments: _deployments,
  ...callers
} = document<OPackage>("opackage/testdata/rules.yaml").spec;

function withRules(cls: ClassBody): ClassBody {
  const functions = cls.functions?.map((binding) => ({ ...binding, allow: "true" }));
  return { ...cls, allow: guarded?.allow ?? {}, ...(functions === undefined ? {} : { functions }) };
}

function runtimeWithRules(spec: ClassRuntime["spec"]): ClassRuntime["spec"] {
  return { ...spec, resolvedClass: { ...withRules(spec.resolvedClass ?? {}), callers } };
}

function packageWithRules(spec: OPackage["spec"]): OPackage["spec"] {
  const classes = (spec.classes ?? []).map((cls) => ({ ...cls, ...withRules(cls) }));
  return { ...spec, ...callers, classes };
}

// The full documents name no grid, so that their goldens show a class with its own data pods.
function runtimeInGrid(spec: ClassRuntime["spec"]): ClassRuntime["spec"] {
  return { ...spec, collection: { ...spec.collection, grid: "main" } };
}

function packageWithGrid(spec: OPackage["spec"]): OPackage["spec"] {
  const deployments = (spec.deployments ?? []).map((one) =>
    one.name === "cart" ? { ...one, grid: "main" } : one,
  );
  return { ...spec, deployments };
}

// The full documents name no bucket or other classes, so that their goldens show a class without
// those.
const FILES = {
  bucket: "photos",
  folder: "shop",
  endpoint: "https://s3.example.com",
  region: "rawstor",
  addressing: "VirtualHosted",
  secretRef: { name: "photos-key" },
  maxSize: "2Gi",
  deleteUnusedAfterDays: 30,
} as const;

function withLinks<Class extends ClassBody>(cls: Class): Class {
  const functions = (cls.functions ?? []).map((binding) =>
    binding.name === "add" ? { ...binding, outputClass: "Cart" } : binding,
  );
  return {
    ...cls,
    functions,
    files: FILES,
    references: [{ name: "next", class: "Cart", access: "Internal" }],
  };
}

function linked<Spec extends Pick<OPackage["spec"], "functions">>(spec: Spec): Spec {
  const functions = spec.functions?.map((fn) =>
    fn.name === "price" ? { ...fn, outputClass: "Basket" } : fn,
  );
  return { ...spec, functions };
}

function runtimeWithLinks(spec: ClassRuntime["spec"]): ClassRuntime["spec"] {
  const relatedClasses = [
    { name: "Basket", ancestors: ["Cart"], partitioning: "Explicit" as const, textKeys: ["a"] },
  ];
  return linked({
    ...spec,
    resolvedClass: { ...withLinks(spec.resolvedClass ?? {}), relatedClasses },
  });
}

function packageWithLinks(spec: OPackage["spec"]): OPackage["spec"] {
  const classes = (spec.classes ?? []).map((cls) => (cls.name === "Cart" ? withLinks(cls) : cls));
  return linked({ ...spec, classes });
}

// The full documents export no spans, so that their goldens show the pods of a class without
// telemetry.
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

function packageWithTelemetry(spec: OPackage["spec"]): OPackage["spec"] {
  const deployments = (spec.deployments ?? []).map((one) => ({ ...one, telemetry: TELEMETRY }));
  return { ...spec, deployments };
}

const honoured = [
  {
    kind: "ClassRuntime",
    crd: "classruntimes.oaas.io.yaml",
    table: CLASS_RUNTIME_SERVED,
    spec: withIdleTime(
      runtimeInGrid(
        runtimeWithRules(
          withCallScaling(
            withBundle(
              runtimeWithLinks({
                ...document<ClassRuntime>("class-runtime/testdata/full.yaml").spec,
                durableCalls: "Hold",
                telemetry: TELEMETRY,
              }),
            ),
          ),
        ),
      ),
    ),
    effect: runtimeEffect as (spec: never) => string,
    // The three probes are one shape, and rendered by one function.
    // So are the containers of knative and deployment, and the scale of code;
    // test/conformance/mutation changes each of its fields.
    unit: (path: string) =>
      path
        .replace(/\.knative\.(?!minScale|maxScale|concurrency)/, ".deployment.")
        .replace(/\.probes\.(liveness|readiness|startup)\./, ".probes.*.")
        .replace(/\.provision\.code\.scale\..*/, ".scale"),
    // Fields whose removal has no effect, because they repeat a default or only inform people.
    silent: new Map([
      ["addons", "Odgm is the default; another test has []"],
      ["collection.storage.provider", "Volume is the default; another test has Memory"],
      ["constraints.jurisdiction", "allows; another test refuses"],
      ["deletionPolicy", "only the finalizer reads it; see the scenarios of erasure"],
      ["durableCalls", "needs a pod that reports a durable method: see the tests of methods"],
      ["enforcement.cooldownSeconds", "paces changes; see the tests of goals"],
      ["enforcement.dimensions", "FunctionReplicas is the default"],
      ["enforcement.maxDeltaPercent", "paces changes; see the tests of goals"],
      ["enforcement.reserve", "needs metrics; see the tests of goals"],
      ["enforcement.stabilitySeconds", "paces changes; see the tests of goals"],
      ["functions[].description", "for people"],
      ["functions[].requirements.availability", "the runtime's is stricter"],
      ["functions[].requirements.backgroundDelayMs", "needs metrics; see the tests of goals"],
      ["functions[].requirements.latencyMs", "the runtime's is stricter"],
      ["functions[].requirements.throughputRps", "the runtime's is stricter"],
      ["functions[].state", "Enabled is the default"],
      ["functions[].type", "Task is the default"],
      ["functions[].variables[].description", "for people"],
      ["requirements.availability", "templateHint is set; see the table of templates"],
      ["requirements.backgroundDelayMs", "needs metrics; see the tests of goals"],
      ["requirements.latencyMs", "templateHint is set; see the table of templates"],
      ["requirements.throughputRps", "templateHint is set; see the table of templates"],
      ["resolvedClass.functions[].stateless", "false is the default of one of them"],
      ["state", "Enabled is the default; another test has Disabled"],
      ["suspend", "false is the default; another test has true"],
    ]),
  },
  {
    kind: "OPackage",
    crd: "opackages.oaas.io.yaml",
    table: OPACKAGE_SERVED,
    spec: withIdleTime(
      packageWithGrid(
        packageWithRules(
          packageWithCallScaling(
            packageWithLinks(
              packageWithTelemetry(document<OPackage>("opackage/testdata/full.yaml").spec),
            ),
          ),
        ),
      ),
    ),
    effect: packageEffect as (spec: never) => string,
    // A subtree that is passed down whole counts as one field; the runtime's own test goes deeper.
    unit: (path: string) =>
      path
        .replace(/^(functions\[\]\.(provision\.(deployment|knative)|variables)).*$/, "$1")
        .replace(/^(classes\[\]\.code).*$/, "$1"),
    silent: new Map([
      ["author", "for people"],
      ["edition", "only the API server reads it"],
      ["classes[].state", "Enabled is the default of one of them"],
      ["description", "for people"],
      ["deployments[].deletionPolicy", "only stamps carry it; see the scenarios of erasure"],
      ["deployments[].members[].allPartitions", "true of the only member in any case"],
      ["deployments[].members[].id", "only assignments name it; see the tests of sites"],
      ["deployments[].requirements.locality.regions", "one candidate; see the placement tests"],
      ["deployments[].requirements.locality.zones", "one candidate; see the placement tests"],
      ["state", "Enabled is the default; another test has Disabled"],
      ["suspend", "false is the default; another test has true"],
      ["tags", "for people"],
      ["version", "for people"],
    ]),
  },
];

describe.each(honoured)("$kind honours", ({ crd, table, spec, effect, silent, unit }) => {
  /** Removing a required field throws, which also counts as an effect. */
  const seen = (changed: unknown): string => {
    try {
      return effect(changed as never);
    } catch (cause) {
      return `broken: ${String(cause)}`;
    }
  };
  const whole = seen(spec);
  const changes = withoutEachLeaf(spec).map((c) => ({ ...c, path: unit(c.path) }));
  const served = [
    ...new Set(
      leafFields(crd)
        .filter((p) => isServed(table, p))
        // A site cannot have a grid, so class-runtime/site.test.ts covers its fields.
        .filter((p) => !p.startsWith("collection.group."))
        // Assignments need several sites, so opackage/plan/sites.test.ts covers them.
        .filter((p) => !p.startsWith("deployments[].assignments"))
        // An SDK excludes rules, so class-runtime/plan/python-sdk.test.ts covers it.
        .filter((p) => !p.endsWith(".sdk"))
        .map(unit),
    ),
  ];

  it("a document that sets every served field", () => {
    expect(whole).not.toMatch(/"refused"|"held"/);
    const present = new Set(changes.map((change) => change.path));
    const missing = served.filter(
      (path) => ![...present].some((p) => p === path || p.startsWith(`${path}.`)),
    );
    expect(missing).toEqual([]);
  });

  it.each(served.filter((path) => !silent.has(path)))("%s: taking it away shows", (path) => {
    const taken = changes.filter((c) => c.path === path || c.path.startsWith(`${path}.`));
    const showing = taken.filter((change) => seen(change.without) !== whole);
    expect(showing.length).toBeGreaterThan(0);
  });
});

describe("Environment honours", () => {
  const spec: Environment["spec"] = {
    tier: "Edge",
    region: "eu",
    zone: "eu-1",
    nodeSelector: { site: "one" },
    defaultTemplate: "Dev",
    availability: "0.95",
    cordoned: true,
  };
  const nodes = [
    { site: "one", ready: "True" },
    { site: "two", ready: "True" },
  ].map(({ site, ready }, i) => ({
    metadata: { name: `n${i}`, labels: { site } },
    status: { conditions: [{ type: "Ready", status: ready }], allocatable: { cpu: "2" } },
  }));
  const effect = (changed: Environment["spec"]): string => {
    const reader = {
      get: () => ({ metadata: { name: "e", generation: 1 }, spec: changed }),
      list: (kind: { kind: string }, filter?: { labels?: Record<string, string> }) =>
        kind.kind === "Node"
          ? nodes.filter(
              (node) =>
                filter?.labels?.["site"] === undefined ||
                node.metadata.labels.site === filter.labels["site"],
            )
          : [],
    } as unknown as Reader;
    const observed = observeEnvironment({ namespace: "", name: "e" }, reader);
    if (observed === undefined) throw new Error("the environment is there");
    const decided = planEnvironment(observed, new Date(0), { operatorVersion: "1" });
    return JSON.stringify(environmentStatus(observed, decided, { kind: "applied" }));
  };

  it.each(["nodeSelector", "defaultTemplate", "availability", "cordoned"] as const)(
    "%s: taking it away shows in its status",
    (field) => {
      const { [field]: _taken, ...rest } = spec;
      expect(effect(rest)).not.toBe(effect(spec));
    },
  );

  it("tier: it decides the default template", () => {
    const { defaultTemplate: _own, ...withTier } = spec;
    const { tier: _taken, ...without } = withTier;
    expect(effect(without)).not.toBe(effect(withTier));
  });

  // region and zone are read by the placement of packages: see its tests.
});
