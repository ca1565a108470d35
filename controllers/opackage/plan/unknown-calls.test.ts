import { expect, it } from "@jest/globals";

import type { ClassRuntime, MacroStep, OPackage, OPackageSpec } from "#api/oaas/v1alpha1/index.ts";

import { plan } from "../plan.ts";
import { render } from "../render.ts";

const code = { source: "export default class {}" };
const GET = { name: "get", type: "Builtin" } as const;

function packageOf(name: string, spec: OPackageSpec): OPackage {
  const metadata = { name, namespace: "a", uid: name };
  return { apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata, spec };
}

/** The warnings of a package that is not refused, once its code has reported these methods. */
function warningsOf(spec: OPackageSpec, names: readonly string[]): readonly string[] {
  const lib = packageOf("lib", {
    classes: [
      { name: "Base", functions: [{ name: "get" }] },
      { name: "Coded", code },
    ],
    functions: [GET],
  });
  const environment = { apiVersion: "oaas.io/v1alpha1", kind: "Environment" } as const;
  const fresh = {
    package: packageOf("shop", { dependencies: [{ name: "lib" }], ...spec }),
    packages: new Map([["lib", lib]]),
    environments: new Map([["e", { ...environment, metadata: { name: "e" }, spec: {} }]]),
    runtimes: [],
  };
  const status = { methods: names.map((name) => ({ name })) };
  const runtimes = (render(fresh, plan(fresh)) as readonly ClassRuntime[]).map((runtime) =>
    runtime.spec.class === "shop.Stock" ? { ...runtime, status } : runtime,
  );
  const { halt, callWarnings } = plan({ ...fresh, runtimes });
  expect(halt).toBeUndefined();
  return callWarnings.map(({ path, message }) => `${path}: ${message.split(";")[0]}`);
}

function withStep(step: Omit<MacroStep, "name">): OPackageSpec {
  return {
    classes: [
      { name: "Cart", parents: ["lib.Base"], functions: [{ name: "order" }] },
      { name: "Stock", code },
    ],
    functions: [{ name: "order", type: "Macro", macro: { steps: [{ name: "a", ...step }] } }],
    deployments: [{ name: "cart", class: "Cart" }],
  };
}

it.each([
  ["Stock/0/tea", "take", undefined],
  ["Stock/0/{$.input.sku}", "tkae", "function: class shop.Stock has no function tkae"],
  ["Stok/0", "take", "target: there is no class shop.Stok"],
  ["$.self", "get", undefined],
  ["$.self", "take", "function: class shop.Cart has no function take"],
  ["anna", "take", "function: class shop.Cart has no function take"],
  [undefined, "take", "function: class shop.Cart has no function take"],
  ["lib.Base/0/a", "get", undefined],
  ["lib.Base/0/a", "take", "function: class lib.Base has no function take"],
  ["lib.Bsae/0/a", "get", "target: there is no class lib.Bsae"],
  ["lib.Coded/0/a", "anything", undefined],
  ["other.Class/0/a", "anything", undefined],
  ["$.input.target", "anything", undefined],
  ["Sto{$.input.rest}", "anything", undefined],
])("a step on %s with %s warns of %s", (target, fn, warning) => {
  const spec = withStep({ function: fn, ...(target === undefined ? {} : { target }) });
  expect(warningsOf(spec, ["take"])).toEqual(
    warning === undefined ? [] : [`spec.functions[0].macro.steps[0].${warning}`],
  );
});

it("a method is not judged before the code has reported its methods", () => {
  expect(warningsOf(withStep({ function: "tkae", target: "Stock/0/tea" }), [])).toEqual([]);
});

it("a binding does not hide a method that triggers and timers miss", () => {
  const target = { function: "take" };
  const stock = {
    name: "Stock",
    code,
    functions: [{ name: "take" }],
    triggers: [{ name: "a", source: { function: "take", events: ["Failed"] }, target }],
    timers: [{ name: "b", intervalSeconds: 1, target }],
  } as const;
  expect(warningsOf({ classes: [stock] }, ["take"])).toEqual([]);
  expect(warningsOf({ classes: [stock] }, ["remove"])).toEqual(
    ["triggers[0].target", "timers[0].target", "triggers[0].source"].map(
      (at) => `spec.classes[0].${at}.function: class shop.Stock has no function take`,
    ),
  );
});
