import { describe, expect, it } from "@jest/globals";

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, OPackageSpec } from "#api/oaas/v1alpha1/index.ts";

import { plan } from "../plan.ts";
import { pathInPackage, withCode } from "./code.ts";

const code = { source: "export default class {}" };

function planOf(spec: OPackageSpec, runtimes: readonly ClassRuntime[] = []) {
  return plan({
    package: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      metadata: { name: "shop", namespace: "team-a" },
      spec,
    },
    packages: new Map(),
    environments: new Map(),
    runtimes,
  });
}

describe("a class with code", () => {
  it("is deployed under its name, with its function, and reads its own writes", () => {
    const { problems, deployments } = planOf({ classes: [{ name: "Cart", code }] });
    expect(problems).toEqual([]);
    expect(deployments).toMatchObject([
      {
        deployment: { name: "cart", class: "Cart" },
        class: "shop.Cart",
        functions: [{ spec: { name: "Cart.code", provision: { code } } }],
        resolution: { resolved: { consistency: "ReadYourWrites" } },
      },
    ]);
  });

  it("gets no second deployment beside one that misspells the class", () => {
    const { halt, deployments } = planOf({
      classes: [{ name: "Cart", code }],
      deployments: [{ name: "cart", class: "Crat" }],
    });
    expect(deployments.map(({ deployment }) => deployment.name)).toEqual(["cart"]);
    expect(halt).toMatchObject({ kind: "refused", reason: "Invalid" });
    expect(halt?.message).toMatch(/^spec.deployments\[0\].class: there is no class \S*Crat/);
  });

  it.each([
    { other: { name: "Note" }, written: [{ name: "cart", class: "Note" }] },
    { other: { name: "CART", code }, written: [] },
  ])("is refused if $other.name has the name of its deployment", ({ other, written }) => {
    const classes = [other, { name: "Cart", code }];
    const { problems, deployments } = planOf({ classes, deployments: written });
    expect(deployments).toHaveLength(1);
    expect(problems).toMatchObject([{ reason: "Invalid", path: "spec.classes[1]" }]);
    expect(problems[0]?.message).toContain(`cart is taken for class ${other.name}`);
  });

  it("keeps the deployment that the user wrote, and bindings name its methods", () => {
    const { problems, deployments } = planOf({
      classes: [{ name: "Cart", code, functions: [{ name: "add", access: "Internal" }] }],
      deployments: [{ name: "mine", class: "Cart" }],
    });
    expect(problems).toEqual([]);
    expect(deployments.map(({ deployment }) => deployment.name)).toEqual(["mine"]);
    expect(deployments[0]?.resolution?.resolved.functions).toEqual([
      { name: "add", access: "Internal", function: "Cart.code" },
    ]);
  });

  describe("with objects", () => {
    const runtime = (deployment: string, addons?: readonly []): ClassRuntime => ({
      apiVersion: "oaas.io/v1alpha1",
      kind: "ClassRuntime",
      metadata: { name: "r", labels: { [LABELS.instance]: deployment } },
      spec: { class: "shop.Cart", ...(addons && { addons }) },
    });
    const classes = [{ name: "Cart", code }];
    const mine = { classes, deployments: [{ name: "mine", class: "Cart" }] };

    it.each([
      ["an entry of another name", mine, runtime("cart"), "spec.deployments[0].name"],
      ["the default in place of an entry", { classes }, runtime("mine"), "spec.classes[0]"],
    ])("refuses %s", (_what, spec, there, path) => {
      const { problems, halt } = planOf(spec, [there]);
      const name = there.metadata.labels?.[LABELS.instance] ?? "";
      const message = expect.stringContaining(`shop.Cart belong to deployment ${name}: keep`);
      expect(problems).toMatchObject([{ path, message }]);
      expect(halt).toMatchObject({ kind: "refused" });
    });

    it.each([
      ["the same name", { classes, deployments: [{ name: "cart", class: "Cart" }] }, "cart"],
      ["no entry", { classes }, "cart"],
      ["an entry as it was", mine, "mine"],
    ])("takes %s", (_what, spec, deployment) => {
      expect(planOf(spec, [runtime(deployment)]).problems).toEqual([]);
    });

    it("may have another name where there are none", () => {
      expect(planOf(mine, [runtime("cart", [])]).problems).toEqual([]);
    });
  });

  it("serves a class that inherits from it", () => {
    const { problems, deployments } = planOf({
      classes: [
        { name: "Cart", code },
        { name: "Gift", parents: ["Cart"] },
      ],
      deployments: [{ name: "gift", class: "Gift" }],
    });
    expect(problems).toEqual([]);
    const gift = deployments.find(({ deployment }) => deployment.name === "gift");
    expect(gift?.functions.map(({ spec }) => spec.name)).toEqual(["Cart.code"]);
  });

  it("is told of by the user's own path", () => {
    const written: OPackageSpec = {
      classes: [{ name: "Plain" }, { name: "Cart", code }],
      functions: [{ name: "echo" }],
      deployments: [{ name: "plain", class: "Plain" }],
    };
    const paths = [
      ["spec.functions[0].scale", "spec.functions[0].scale"],
      ["spec.functions[1].provision.code.env[0]", "spec.classes[1].code.env[0]"],
      ["spec.deployments[0].class", "spec.deployments[0].class"],
      ["spec.deployments[1].class", "spec.classes[1]"],
      ["spec.classes[0].keys[1]", "spec.classes[0].keys[1]"],
    ] as const;
    for (const [from, to] of paths) expect(pathInPackage(written, from)).toBe(to);
  });

  it("changes nothing for packages without one", () => {
    const spec: OPackageSpec = { classes: [{ name: "Plain" }] };
    expect(withCode(spec)).toBe(spec);
  });
});
