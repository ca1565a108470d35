import { expect, it } from "@jest/globals";

import type { OPackage, OPackageSpec } from "#api/oaas/v1alpha1/index.ts";

import { plan } from "../plan.ts";

const PEOPLE: OPackageSpec = {
  classes: [
    { name: "Person", keys: [{ name: "name", type: "String" }, { name: "photo" }] },
    { name: "Pet", references: [{ name: "owner", class: "Person" }] },
    { name: "Registry", stateType: "Singleton" },
  ],
  functions: [{ name: "get", type: "Builtin", outputClass: "Person" }],
};
const STAFF: OPackageSpec = {
  classes: [{ name: "Clerk", parents: ["people.Person"], partitioning: "Explicit" }],
};

function packageOf(name: string, spec: OPackageSpec): OPackage {
  return { apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata: { name }, spec };
}

function planOf(spec: OPackageSpec) {
  const others = [packageOf("people", PEOPLE), packageOf("staff", STAFF)];
  return plan({
    package: packageOf("p", { dependencies: [{ name: "people" }], ...spec }),
    packages: new Map(others.map((one) => [one.metadata.name ?? "", one])),
    environments: new Map(),
    runtimes: [],
  });
}

const deployments = [{ name: "a", class: "A" }];
const CLERK = { name: "staff.Clerk", ancestors: ["people.Person"], partitioning: "Explicit" };

it("an inherited reference allows the subclasses of other packages", () => {
  const planned = planOf({ classes: [{ name: "A", parents: ["people.Pet"] }], deployments });
  expect(planned.deployments[0]?.related).toEqual([{ name: "people.Person" }, CLERK]);
});

it("the output class of a function is a class of the function's package", () => {
  const functions = [{ name: "copy", function: "people/get" }];
  const [planned] = planOf({ classes: [{ name: "A", functions }], deployments }).deployments;
  expect(planned?.functions[0]?.spec.outputClass).toBe("people.Person");
  expect(planned?.related).toEqual([{ name: "people.Person", textKeys: ["name"] }, CLERK]);
});

it("names each reference and output that cannot work", () => {
  const references = [
    { name: "a", class: "Nobody" },
    { name: "b", class: "staff.Clerk" },
  ];
  const { problems } = planOf({
    classes: [
      {
        name: "A",
        keys: [{ name: "a" }],
        references,
        functions: [{ name: "get", outputClass: "people.Registry" }],
      },
    ],
    functions: [{ name: "get", type: "Builtin", outputClass: "Nobody" }],
  });
  expect(problems.map(({ path, message }) => `${path}: ${message}`)).toEqual([
    "spec.classes[0].references[0].name: the class also has a key a; rename or remove one of them",
    "spec.classes[0].references[0].class: there is no class p.Nobody",
    "spec.classes[0].references[1].class: package staff is not listed in spec.dependencies",
    expect.stringContaining(
      "spec.classes[0].functions[0].outputClass: people.Registry is a Single",
    ),
    "spec.functions[0].outputClass: there is no class p.Nobody",
  ]);
});
