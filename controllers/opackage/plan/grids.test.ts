import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { parse, stringify } from "yaml";

import type {
  ClassRuntime,
  Environment,
  OdgmCollection,
  OPackage,
  OPackageClass,
  OPackageDeployment,
} from "#api/oaas/v1alpha1/index.ts";
import { expectGolden } from "#test/support/golden.ts";

import { plan } from "../plan.ts";
import { render } from "../render.ts";
import type { ObservedPackage } from "./observed.ts";

const folder = join(import.meta.dirname, "../testdata");
const shop = parse(readFileSync(join(folder, "grid.yaml"), "utf8")) as OPackage;
const edge: Environment = {
  apiVersion: "oaas.io/v1alpha1",
  kind: "Environment",
  metadata: { name: "edge" },
  spec: {},
};

type Entry = Partial<OPackageDeployment> & { readonly body?: Omit<OPackageClass, "name"> };

/** A package with the classes A, B, ..., all in grid `main` unless their entry says `own`. */
function packageOf(...entries: readonly (Entry | "own")[]): ObservedPackage {
  const named = entries.map((entry, i) => {
    const { body, ...deployment }: Entry = entry === "own" ? {} : { grid: "main", ...entry };
    return { name: "ABCD".charAt(i), body, deployment };
  });
  const spec = {
    classes: named.map(({ name, body }) => ({ name, ...body })),
    deployments: named.map(({ name, deployment }) => ({
      name: name.toLowerCase(),
      class: name,
      environments: ["default"],
      ...deployment,
    })),
  };
  const environments = new Map([["edge", edge]]);
  return { package: { ...shop, spec }, packages: new Map(), environments, runtimes: [] };
}

function rendered(observed: ObservedPackage) {
  const objects = render(observed, plan(observed));
  if (!Array.isArray(objects)) throw new Error(JSON.stringify(objects));
  const all = objects as readonly (ClassRuntime | OdgmCollection)[];
  return {
    all,
    runtimes: all.filter((one) => one.kind === "ClassRuntime"),
    grids: all.filter((one) => one.kind === "OdgmCollection"),
  };
}

/** The observation of `next` after `before` was applied. */
function after(before: ObservedPackage, next: ObservedPackage): ObservedPackage {
  const { runtimes, grids } = rendered(before);
  return { ...next, runtimes, grids };
}

function problems(observed: ObservedPackage): readonly string[] {
  return plan(observed).problems.map(({ path, message }) => `${path}: ${message}`);
}

function shardTypes(observed: ObservedPackage): readonly (string | undefined)[] {
  return rendered(observed).runtimes.map(({ spec }) => spec.collection?.shardType);
}

describe("a grid", () => {
  it("is one OdgmCollection that the runtimes of its deployments name", () => {
    const { all } = rendered({ ...packageOf(), package: shop });
    const text = all.map((object) => stringify(object, { lineWidth: 100 })).join("---\n");
    expectGolden(text, join(folder, "grid.golden.yaml"));
  });

  it("stays the same when a class is added that needs no more pods", () => {
    const first = packageOf({ shardType: "Raft" });
    const second = after(
      first,
      packageOf({ shardType: "Raft" }, { body: { consistency: "Strong" } }),
    );
    expect(rendered(second).grids).toEqual(rendered(first).grids);
  });

  it("is not deleted after the CRDs of an older release have dropped the grid fields", () => {
    const grids = rendered(packageOf({})).grids.map(
      ({ spec: { gridOf: _of, ...spec }, ...rest }) => ({
        ...rest,
        spec,
      }),
    );
    expect(problems({ ...packageOf("own"), grids })).toEqual([
      expect.stringMatching(/^spec.deployments: OdgmCollection .* has lost spec.gridOf/),
    ]);
  });

  it("keeps its pods, and lowers its minimum size, when its largest class is removed", () => {
    const first = packageOf({}, { partitions: 3, body: { storage: { size: "9Gi" } } });
    const [grid] = rendered(after(first, packageOf({}))).grids;
    expect(grid?.spec).toMatchObject({ nodes: 3, storage: { size: "1Gi" } });
  });

  it.each<[readonly Entry[], object]>([
    [[{ body: { state: "Disabled" } }, {}], { nodes: 1 }],
    [[{ body: { state: "Disabled" } }], { nodes: 0 }],
    [[{ deletionPolicy: "Delete" }], { deletionPolicy: "Retain" }],
  ])("of %j has %j", (entries, want) => {
    expect(rendered(packageOf(...entries)).grids[0]?.spec).toMatchObject(want);
  });
});

describe("the shard type of a grid", () => {
  const strong: Entry = { body: { consistency: "Strong" } };

  it("is the one that any deployment writes", () => {
    const observed = packageOf({}, { shardType: "Raft" }, "own");
    expect(shardTypes(observed)).toEqual(["Raft", "Raft", "Basic"]);
    expect(rendered(observed).grids[0]?.spec.nodes).toBe(3);
    expect(plan(observed).deployments[0]?.why).toContain("shardType Raft: that of grid main");
  });

  it("is Raft if a class of a new grid needs it, and stays Raft for later classes", () => {
    const first = packageOf({}, strong);
    expect(shardTypes(first)).toEqual(["Raft", "Raft"]);
    expect(shardTypes(after(first, packageOf({}, strong, {})))).toEqual(["Raft", "Raft", "Raft"]);
  });

  it("is not changed by a new class that needs Raft", () => {
    expect(problems(after(packageOf({}), packageOf({}, strong)))).toEqual([
      expect.stringMatching(
        /^spec.deployments\[1\].shardType: grid main has shardType Basic.*Raft/,
      ),
    ]);
  });

  it("is changed for all classes by one edit", () => {
    const edited = after(packageOf({}, {}), packageOf({}, { shardType: "Raft" }));
    expect(shardTypes(edited)).toEqual(["Raft", "Raft"]);
  });
});

describe("what a grid refuses", () => {
  it.each<[Entry, RegExp]>([
    [{ shardType: "Mst" }, /^spec.deployments\[1\].shardType: grid main has shardType Basic/],
    [{ environments: ["edge"] }, /^spec.deployments\[1\].environments: .* environment default/],
    [{ body: { storage: { class: "fast" } } }, /^spec.classes\[1\].storage: .* no storage.class/],
    [
      { body: { persistent: false, storage: { provider: "Memory" } } },
      /^spec.classes\[1\].storage: provider Memory needs data pods of its own/,
    ],
  ])("%j beside a Basic class", (entry, want) => {
    expect(problems(packageOf({ shardType: "Basic" }, entry))).toEqual([
      expect.stringMatching(want),
    ]);
  });

  it("a class of another package", () => {
    const observed = packageOf({ class: "base.Cart" });
    const spec = { ...observed.package.spec, dependencies: [{ name: "base" }] };
    const packages = new Map([["base", { ...shop, metadata: { name: "base" } }]]);
    expect(problems({ ...observed, packages, package: { ...shop, spec } })).toEqual([
      "spec.deployments[0].grid: a grid holds only classes of package shop",
    ]);
  });

  it.each<[string, Entry | "own", Entry | "own"]>([
    ["joining", "own", {}],
    ["leaving", {}, "own"],
    ["changing", {}, { grid: "other" }],
  ])("%s a grid with an existing deployment, and touches nothing", (_what, before, next) => {
    const observed = after(packageOf(before), packageOf(next));
    expect(problems(observed)).toEqual([
      expect.stringMatching(/^spec.deployments\[0\].grid: .*back the class up.*restore/),
    ]);
    expect(render(observed, plan(observed))).toHaveProperty("refused");
  });
});

it("the pod settings of a package reach its grids and runtimes", () => {
  const { package: base, ...rest } = packageOf({}, "own");
  const pods = { serviceAccountName: "shop" };
  const { grids, runtimes } = rendered({
    ...rest,
    package: { ...base, spec: { ...base.spec, pods } },
  });
  expect([...grids, ...runtimes].map(({ spec }) => spec.pods)).toEqual([pods, pods, pods]);
});

describe("spreadBy", () => {
  it("of one deployment applies to its whole grid", () => {
    const { grids, runtimes } = rendered(packageOf({}, { spreadBy: "rack" }));
    expect(grids[0]?.spec.placement?.spreadBy).toBe("rack");
    expect(runtimes.flatMap(({ spec }) => spec.collection?.placement ?? [])).toEqual([]);
  });

  it("is refused if it differs within a grid", () => {
    expect(problems(packageOf({}, { spreadBy: "rack" }, { spreadBy: "room" }))).toEqual([
      "spec.deployments[2].spreadBy: spec.deployments[1] spreads grid main by rack; set the " +
        "same, or remove it",
    ]);
  });
});

describe("dataResources", () => {
  const requests = { cpu: "50m", memory: "128Mi" };

  it("reach the runtime of a deployment with pods of its own, with the defaults", () => {
    const { package: base, ...rest } = packageOf("own", "own");
    const deployments = (base.spec.deployments ?? []).map((one, i) =>
      i === 0 ? { ...one, dataResources: { limits: { cpu: 1 } } } : one,
    );
    const { runtimes } = rendered({
      ...rest,
      package: { ...base, spec: { ...base.spec, deployments } },
    });
    expect(runtimes.map(({ spec }) => spec.collection?.resources)).toEqual([
      { requests, limits: { cpu: "1", memory: "512Mi" } },
      undefined,
    ]);
  });

  it("give a grid the largest values of its deployments", () => {
    const { grids, runtimes } = rendered(
      packageOf(
        { dataResources: { limits: { cpu: "500m", memory: "1Gi" } } },
        { dataResources: { limits: { cpu: 2 } } },
        {},
      ),
    );
    expect(grids[0]?.spec.resources).toEqual({ requests, limits: { cpu: "2", memory: "1Gi" } });
    expect(runtimes.flatMap(({ spec }) => spec.collection?.resources ?? [])).toEqual([]);
  });

  it("are refused with a request above its limit", () => {
    const dataResources = { requests: { cpu: 2 }, limits: { cpu: 1 } };
    expect(problems(packageOf({ dataResources }))).toEqual([
      "spec.deployments[0].dataResources.requests.cpu: 2 is more than the limit of 1; lower it, " +
        "or raise the limit",
    ]);
  });
});
