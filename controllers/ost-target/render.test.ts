import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import { parse, stringify } from "yaml";

import { expectGolden } from "#test/support/golden.ts";

import { plan, type Observed, type ObservedTarget, type TargetDefaults } from "./plan/plan.ts";
import { render, templateName, type TargetChild } from "./render.ts";

const folder = join(import.meta.dirname, "testdata");
const now = new Date("2030-01-01T00:00:00Z");

function read<T>(name: string): T {
  return parse(readFileSync(join(folder, name), "utf8")) as T;
}

interface Serving {
  readonly observed: Omit<Observed, "target">;
  readonly defaults: TargetDefaults;
}

const { observed: serving, defaults: DEFAULTS } = read<Serving>("serving.yaml");

function servingTarget(target: ObservedTarget, change: Partial<Observed> = {}): Observed {
  return { ...serving, target, ...change };
}

function targetOf(name: string, spec: Partial<ObservedTarget["spec"]> = {}): ObservedTarget {
  const target = read<ObservedTarget>(`${name}.yaml`);
  return { ...target, spec: { ...target.spec, ...spec } };
}

function children(observed: Observed): readonly TargetChild[] {
  const rendered = render(observed, plan(observed, now, DEFAULTS), DEFAULTS);
  if ("refused" in rendered) throw new Error(rendered.refused.message);
  if ("held" in rendered) throw new Error(rendered.held.message);
  return rendered;
}

function templateOf(target: ObservedTarget, change: Partial<Observed> = {}): string {
  const observed = servingTarget(target, change);
  return templateName(observed, plan(observed, now, DEFAULTS), DEFAULTS);
}

function statefulSetOf(observed: Observed): StatefulSet {
  const found = children(observed).find((child) => child.object.kind === "StatefulSet");
  if (found === undefined) throw new Error("no StatefulSet");
  return found.object as StatefulSet;
}

describe("render goldens", () => {
  it.each(["folder", "claim"])("%s", (name) => {
    const all = children(servingTarget(targetOf(name)));
    const text = all.map((child) => stringify(child, { lineWidth: 100 })).join("---\n");
    expectGolden(text, join(folder, `${name}.golden.yaml`));
  });

  it("renders the same bytes again", () => {
    const observed = servingTarget(targetOf("folder"));
    expect(JSON.stringify(children(observed))).toBe(JSON.stringify(children(observed)));
  });
});

it.each([
  ["system-node-critical", "system-node-critical"],
  ["", undefined],
])("the priority class %p gives the pod %p", (priorityClassName, want) => {
  const observed = servingTarget(targetOf("folder"));
  const defaults = { ...DEFAULTS, priorityClassName };
  const all = render(observed, plan(observed, now, defaults), defaults) as readonly TargetChild[];
  const set = all.find(({ object }) => object.kind === "StatefulSet")?.object as StatefulSet;
  expect(set.spec?.template.spec?.priorityClassName).toBe(want);
});

describe("before the intent is on record", () => {
  it("there is the record and nothing that touches the disk", () => {
    const fresh: Observed = {
      target: targetOf("folder"),
      nodeLabels: {},
      claim: "none",
      seen: { kind: "absent" },
      othersDown: [],
    };
    expect(children(fresh).map((child) => child.object.kind)).toEqual(["ConfigMap"]);
    expect(children(fresh)[0]).toMatchObject({ prune: "Keep", ownership: "Label" });
  });
});

describe("the permission to format", () => {
  const target = targetOf("folder");
  const { uid } = target.metadata;
  const env = (observed: Observed): string => JSON.stringify(statefulSetOf(observed).spec);
  const intended = servingTarget(target, { record: { target: uid }, seen: { kind: "absent" } });

  it("is given while the intent is on record and taken back with the incarnation", () => {
    expect(env(intended)).toContain("IfBlank");
    expect(env(servingTarget(target))).not.toContain("IfBlank");
  });

  it("is not part of the template's name, so that it alone makes no rollout", () => {
    expect(templateOf(target, { record: { target: uid }, seen: { kind: "absent" } })).toBe(
      templateOf(target),
    );
  });
});

describe("the template's name", () => {
  it.each([
    ["image", { image: "example.com/ost:3" }],
    ["capacity", { capacity: "11Gi" }],
    ["resources", { resources: { limits: { memory: "2Gi" } } }],
  ])("changes with %s", (_name, spec) => {
    expect(templateOf(targetOf("folder", spec))).not.toBe(templateOf(targetOf("folder")));
  });

  it("does not change with the topology", () => {
    expect(templateOf(targetOf("folder", { topology: { rack: "else" } }))).toBe(
      templateOf(targetOf("folder")),
    );
  });
});

it("no child has an ownerReference: a drain outlives a foreground delete", () => {
  const all = children(servingTarget(targetOf("folder")));
  expect(new Set(all.map((child) => child.ownership))).toEqual(new Set(["Label"]));
});

describe("a node whose hostname label is not its name", () => {
  const HOSTNAME = "kubernetes.io/hostname";
  const volumeOf = (change: Partial<Observed>): string => {
    const all = children(servingTarget(targetOf("folder"), change));
    return JSON.stringify(all.find((child) => child.object.kind === "PersistentVolume")?.object);
  };

  it("is found by the label for the volume, and by its name for the pod", () => {
    const nodeLabels = { [HOSTNAME]: "ip-10-0-0-7" };
    expect(volumeOf({ nodeLabels })).toContain('"values":["ip-10-0-0-7"]');
    const pod = statefulSetOf(servingTarget(targetOf("folder"), { nodeLabels })).spec?.template
      .spec;
    expect(JSON.stringify(pod)).not.toContain(HOSTNAME);
    expect(JSON.stringify(pod?.affinity)).toContain('"key":"metadata.name"');
  });

  it("does not change a volume that is there: the API server would refuse it", () => {
    const nodeLabels = { [HOSTNAME]: "new" };
    expect(volumeOf({ nodeLabels, volumeHostname: "old" })).toContain('"values":["old"]');
  });

  it("holds up a target whose node is not known yet", () => {
    const { nodeLabels: _, ...rest } = servingTarget(targetOf("folder"));
    expect(render(rest, plan(rest, now, DEFAULTS), DEFAULTS)).toEqual({
      held: { reason: "NotFound", message: "there is no node node-1" },
    });
    expect(children({ ...rest, volumeHostname: "node-1" }).length).toBeGreaterThan(1);
  });
});

it("pods pull their image with the operator's Secrets", () => {
  const observed = servingTarget(targetOf("folder"));
  const told = { ...DEFAULTS, imagePullSecrets: ["registry"] };
  const rendered = render(observed, plan(observed, now, told), told) as readonly TargetChild[];
  const set = rendered.find(({ object }) => object.kind === "StatefulSet")?.object as StatefulSet;
  expect(set.spec?.template.spec?.imagePullSecrets).toEqual([{ name: "registry" }]);
});

it.each([
  { flag: true, spec: {}, isOff: false },
  { flag: false, spec: {}, isOff: true },
  { flag: false, spec: { publishedProtocol: true }, isOff: false },
  { flag: true, spec: { publishedProtocol: false }, isOff: true },
])("the published protocol with the flag $flag and the spec $spec", ({ flag, spec, isOff }) => {
  const observed = servingTarget(targetOf("claim", spec));
  const defaults = { ...DEFAULTS, publishedProtocol: flag };
  const next = plan(observed, now, defaults);
  const variable = JSON.stringify({ name: "OST_PUBLISHED_PROTOCOL", value: "false" });
  expect(JSON.stringify(render(observed, next, defaults)).includes(variable)).toBe(isOff);
  // A target that keeps serving the published protocol is not restarted.
  expect(templateName(observed, next, defaults) !== templateOf(targetOf("claim"))).toBe(isOff);
});
