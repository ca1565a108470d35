import { expect, it } from "@jest/globals";

import type { ClassRuntimeSpec } from "#api/oaas/v1alpha1/index.ts";

import { unsupportedValues } from "../fields.ts";

const add = { name: "add", type: "Builtin" } as const;
const make = { name: "make", provision: { staticUrl: "http://make" }, outputClass: "B" };
const references = [{ name: "b", class: "B" }];

it.each<[Partial<ClassRuntimeSpec>, readonly string[]]>([
  [{ functions: [add] }, ["Invalid spec.functions[0].name"]],
  [{ functions: [add], resolvedClass: { stateType: "Collection" } }, []],
  [{ functions: [make] }, ["Invalid spec.functions[0].outputClass"]],
  [{ functions: [make], resolvedClass: { relatedClasses: [{ name: "p.B" }] } }, []],
  [{ functions: [{ ...make, outputClass: "A" }] }, []],
  [
    { addons: [], functions: [make], resolvedClass: { stateType: "Collection", references } },
    [
      "Unsupported spec.resolvedClass.stateType",
      "Unsupported spec.resolvedClass.references",
      "Unsupported spec.functions[0].outputClass",
    ],
  ],
])("the problems of %j", (spec, want) => {
  const problems = unsupportedValues({ class: "p.A", ...spec });
  expect(problems.map(({ reason, path }) => `${reason} ${path}`)).toEqual(want);
});
