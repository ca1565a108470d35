import { describe, expect, it } from "@jest/globals";

import type { Access, OPackageClass, OPackageSpec } from "#api/oaas/v1alpha1/index.ts";

import { eventProblems } from "./targets.ts";

function target(access: Access): OPackageClass {
  return { name: "Target", functions: [{ name: "f", access }] };
}

function caller(cls: string): OPackageClass {
  const call = { class: cls, function: "f" };
  return {
    name: "Caller",
    timers: [{ name: "tick", intervalSeconds: 1, target: call }],
    triggers: [{ name: "seen", source: { key: "k", events: ["Created"] }, target: call }],
  };
}

/** The problems of the first class of package `p`. */
function problemsOf(own: readonly [OPackageClass, ...OPackageClass[]], lib: OPackageSpec = {}) {
  const packages = new Map<string, OPackageSpec>([
    ["p", { classes: own }],
    ["lib", lib],
  ]);
  const found = eventProblems({ own: "p", packages }, own[0], "c", () => []);
  return found.map(({ reason, path, message }) => `${reason} ${path}: ${message}`);
}

const both = (message: string): readonly string[] =>
  ["timers", "triggers"].map((list) => `Invalid c.${list}[0].target.function: ${message}`);

describe("triggers and timers", () => {
  it.each(["Public", "Internal"] as const)("call %s functions of their package", (access) => {
    expect(problemsOf([caller("Target"), target(access)])).toEqual([]);
  });

  it("do not call Private functions of another class", () => {
    expect(problemsOf([caller("Target"), target("Private")])).toEqual(
      both("f of p.Target is Private, so only that class may call it; make it Internal"),
    );
  });

  it("do not call Internal functions of another package", () => {
    expect(problemsOf([caller("lib.Target")], { classes: [target("Internal")] })).toEqual(
      both("f of lib.Target is Internal, so only package lib may call it; make it Public"),
    );
  });

  it("do not reach them by inheritance either, but can be overridden", () => {
    const timers = [{ name: "tick", intervalSeconds: 1, target: { function: "g" } }];
    const child = { name: "Child", parents: ["lib.Caller"], functions: [{ name: "g" }], timers };
    expect(problemsOf([child], { classes: [caller("Target"), target("Internal")] })).toEqual([
      "Invalid c.parents: trigger seen of lib.Caller calls f, which is Internal to package lib; " +
        "override it, or make that Public",
    ]);
    expect(problemsOf([child], { classes: [caller("Target"), target("Public")] })).toEqual([]);
  });
});
