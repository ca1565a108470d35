import { describe, expect, it } from "@jest/globals";

import type { Environment, OPackage, OPackageSpec } from "#api/oaas/v1alpha1/index.ts";

import { plan } from "../plan.ts";
import type { ObservedPackage } from "./observed.ts";

const image = { provision: { deployment: { image: "i:1" } } };

function packageOf(name: string, spec: OPackageSpec): OPackage {
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { name, namespace: "ns" },
    spec,
  };
}

function environmentOf(name: string, spec: Environment["spec"] = {}): Environment {
  return { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata: { name }, spec };
}

interface Given {
  readonly spec: OPackageSpec;
  readonly others?: Readonly<Record<string, OPackageSpec>>;
  readonly environments?: readonly Environment[];
}

function observe(given: Given): ObservedPackage {
  const others = Object.entries(given.others ?? {});
  const environments = given.environments ?? [];
  return {
    package: packageOf("p", given.spec),
    packages: new Map(others.map(([name, spec]) => [name, packageOf(name, spec)])),
    environments: new Map(environments.map((e) => [e.metadata.name ?? "", e])),
    runtimes: [],
  };
}

const cases: readonly (Given & { readonly name: string; readonly want: readonly string[] })[] = [
  {
    name: "names that are used twice, each at its second place",
    spec: {
      classes: [{ name: "A" }, { name: "A" }],
      functions: [
        { name: "f", ...image },
        { name: "f", ...image },
      ],
      deployments: [
        { name: "d", class: "A" },
        { name: "d", class: "A" },
      ],
    },
    want: [
      "spec.classes[1].name: the name A is used twice",
      "spec.functions[1].name: the name f is used twice",
      "spec.deployments[1].name: the name d is used twice",
    ],
  },
  {
    name: "File keys without a bucket, or with a default or a size that S3 does not take",
    spec: {
      classes: [
        { name: "A", keys: [{ name: "k", type: "File" }] },
        { name: "B", parents: ["A"], files: { bucket: "b", secretRef: { name: "s" } } },
        {
          name: "C",
          parents: ["A"],
          files: { bucket: "b", secretRef: { name: "s" }, maxSize: "6Gi" },
        },
        { name: "D", keys: [{ name: "k", type: "File", default: "null" }] },
      ],
      deployments: ["A", "B", "C"].map((name) => ({ name: name.toLowerCase(), class: name })),
    },
    want: [
      "spec.classes[0].keys[0].type: type File needs a bucket: " +
        "set files.bucket and files.secretRef in the class",
      "spec.classes[2].files.maxSize: must be from 1 to 5Gi, the limit of one PUT in S3",
      "spec.classes[3].keys[0].default: a File cannot have a default; leave it out",
    ],
  },
  {
    name: "members of a class that are named twice",
    spec: {
      classes: [
        {
          name: "A",
          functions: [{ name: "f" }, { name: "f" }],
          keys: [{ name: "k" }, { name: "k" }],
        },
      ],
      functions: [{ name: "f", ...image }],
    },
    want: [
      "spec.classes[0].functions[1].name: the name f is used twice",
      "spec.classes[0].keys[1].name: the name k is used twice",
    ],
  },
  {
    name: "a binding to a function that does not exist, by its reference or by its name",
    spec: {
      classes: [{ name: "A", functions: [{ name: "f" }, { name: "g", function: "other" }] }],
    },
    want: [
      "spec.classes[0].functions[0].name: there is no function f in spec.functions",
      "spec.classes[0].functions[1].function: there is no function other in spec.functions",
    ],
  },
  {
    name: "a binding to a function that a dependency does not have",
    spec: {
      dependencies: [{ name: "lib" }],
      classes: [{ name: "A", functions: [{ name: "f", function: "lib/f" }] }],
    },
    others: { lib: {} },
    want: ["spec.classes[0].functions[0].function: there is no function f in package lib"],
  },
  {
    name: "a package that is used and not declared",
    spec: { classes: [{ name: "A", parents: ["lib.B"] }] },
    others: { lib: { classes: [{ name: "B" }] } },
    want: ["spec.classes[0].parents[0]: package lib is not listed in spec.dependencies"],
  },
  {
    name: "a parent that does not exist",
    spec: {
      dependencies: [{ name: "lib" }],
      classes: [{ name: "A", parents: ["B", "lib.C"] }],
    },
    others: { lib: {} },
    want: [
      "spec.classes[0].parents[0]: there is no class p.B",
      "spec.classes[0].parents[1]: there is no class lib.C",
    ],
  },
  {
    name: "a cycle of parents, once and as a path",
    spec: {
      classes: [
        { name: "A", parents: ["B"] },
        { name: "B", parents: ["C"] },
        { name: "C", parents: ["A"] },
      ],
    },
    want: ["spec.classes[0].parents: classes inherit from each other: p.A -> p.B -> p.C -> p.A"],
  },
  {
    name: "a class that is its own parent",
    spec: { classes: [{ name: "A", parents: ["A"] }] },
    want: ["spec.classes[0].parents: classes inherit from each other: p.A -> p.A"],
  },
  {
    name: "a cycle of packages, as a path",
    spec: { dependencies: [{ name: "q" }] },
    others: {
      q: { dependencies: [{ name: "r" }] },
      r: { dependencies: [{ name: "p" }] },
    },
    want: ["spec.dependencies[0]: packages depend on each other: p -> q -> r -> p"],
  },
  {
    name: "a package that depends on itself",
    spec: { dependencies: [{ name: "p" }] },
    want: ["spec.dependencies[0]: packages depend on each other: p -> p"],
  },
  {
    name: "a deployment of a class that does not exist",
    spec: { deployments: [{ name: "d", class: "Nope" }] },
    want: ["spec.deployments[0].class: there is no class p.Nope"],
  },
  {
    name: "a deployed class with a Logical function that nobody has bound",
    spec: {
      classes: [{ name: "A", functions: [{ name: "f" }] }],
      functions: [{ name: "f", type: "Logical" }],
      deployments: [{ name: "d", class: "A" }],
    },
    want: [
      "spec.deployments[0].class: binding f is the Logical function f, which runs nowhere; " +
        "deploy a subclass that binds it",
    ],
  },
  {
    name: "environments that do not exist, or come twice",
    spec: {
      classes: [{ name: "A" }, { name: "B" }, { name: "C" }],
      deployments: [
        { name: "a", class: "A", environments: ["nope"] },
        { name: "b", class: "B", availableEnvironments: ["default", "nope"] },
        { name: "c", class: "C", members: [{ id: 1, environment: "nope" }] },
      ],
    },
    want: [
      "spec.deployments[0].environments[0]: there is no Environment nope",
      "spec.deployments[1].availableEnvironments[1]: there is no Environment nope",
      "spec.deployments[2].members[0].environment: there is no Environment nope",
    ],
  },
  {
    name: "an environment outside of the jurisdiction",
    spec: {
      classes: [{ name: "A" }],
      deployments: [
        { name: "d", class: "A", environments: ["e"], constraints: { jurisdiction: ["eu"] } },
      ],
    },
    environments: [environmentOf("e", { region: "us" })],
    want: [
      "spec.deployments[0].environments[0]: environment e is outside of constraints.jurisdiction",
    ],
  },
  {
    name: "a class that is deployed twice",
    spec: {
      classes: [{ name: "A" }],
      deployments: [
        { name: "one", class: "A" },
        { name: "two", class: "A" },
      ],
    },
    want: ["spec.deployments[1].class: class p.A is deployed already by spec.deployments[0]"],
  },
  {
    name: "functions of a member that the class does not have",
    spec: {
      classes: [{ name: "A", functions: [{ name: "f" }] }],
      functions: [{ name: "f", ...image }],
      deployments: [
        {
          name: "d",
          class: "A",
          members: [
            {
              id: 1,
              environment: "default",
              disabledFunctions: ["g"],
              standbyFunctions: ["f", "h"],
            },
          ],
        },
      ],
    },
    want: [
      "spec.deployments[0].members[0].disabledFunctions[0]: class A has no function g",
      "spec.deployments[0].members[0].standbyFunctions[1]: class A has no function h",
    ],
  },
  {
    name: "limits that contradict what is asked for",
    spec: {
      classes: [{ name: "A", functions: [{ name: "f" }] }],
      functions: [{ name: "f", ...image, scale: { min: 5 } }],
      deployments: [{ name: "d", class: "A", constraints: { maxReplicas: 3 } }],
    },
    want: [
      "spec.deployments[0].constraints.maxReplicas: 3 is below scale.min 5 of spec.functions[0]",
    ],
  },
  {
    name: "a class that becomes wrong by what it inherits",
    spec: {
      classes: [
        { name: "Fast", storage: { provider: "Memory" }, persistent: false },
        { name: "Safe", parents: ["Fast"], persistent: true },
      ],
      deployments: [{ name: "d", class: "Safe" }],
    },
    want: [
      "spec.classes[0].storage: after inheritance: storage.provider Memory needs " +
        "persistent false",
    ],
  },
  {
    name: "two default functions, and conditions that are none, all told at once",
    spec: {
      classes: [
        {
          name: "C",
          functions: [
            { name: "f", defaultRoute: true, condition: "object.id" },
            { name: "g", function: "f", defaultRoute: true, condition: "object.id == ''" },
          ],
        },
      ],
      functions: [{ name: "f", ...image }],
    },
    want: [
      "spec.classes[0].functions[0].condition: it is string, not true or false",
      "spec.classes[0].functions[1].defaultRoute: another function is already the default route; a " +
        "class can have only one",
    ],
  },
  {
    name: "two default functions, one of them inherited",
    spec: {
      classes: [
        { name: "Old", functions: [{ name: "f", defaultRoute: true }] },
        { name: "New", parents: ["Old"], functions: [{ name: "g", defaultRoute: true }] },
      ],
      functions: [
        { name: "f", ...image },
        { name: "g", ...image },
      ],
      deployments: [{ name: "d", class: "New" }],
    },
    want: [
      "spec.classes[1].functions[0]: after inheritance it has the default functions g and f; " +
        "override all but one without defaultRoute",
    ],
  },
  {
    name: "a broken class of another package, at the reference to it",
    spec: { dependencies: [{ name: "lib" }], deployments: [{ name: "d", class: "lib.B" }] },
    others: {
      lib: {
        classes: [
          { name: "B", parents: ["C"] },
          { name: "C", parents: ["D"] },
        ],
      },
    },
    want: [
      "spec.deployments[0].class: lib.B cannot be resolved: lib.C inherits from lib.D, which " +
        "does not exist",
    ],
  },
];

describe("validation refuses", () => {
  it.each(cases)("$name", ({ want, ...given }) => {
    const { problems } = plan(observe(given));
    const invalid = problems.filter((problem) => problem.reason === "Invalid");
    expect(invalid.map((problem) => `${problem.path}: ${problem.message}`)).toEqual(want);
  });

  it("everything at once, and Invalid before Unsupported", () => {
    const { halt } = plan(
      observe({
        spec: {
          classes: [
            { name: "A", persistent: false, consistency: "Strong", functions: [{ name: "f" }] },
          ],
          deployments: [{ name: "d", class: "Nope" }],
        },
      }),
    );
    expect(halt).toMatchObject({
      kind: "refused",
      reason: "Invalid",
      message:
        "spec.classes[0].functions[0].name: there is no function f in spec.functions; " +
        "spec.deployments[0].class: there is no class p.Nope; " +
        "spec.classes[0].persistent: " +
        "shardType Raft keeps term, vote and log on disk; leave it out or set true",
    });
  });
});

describe("validation does not refuse", () => {
  it("what may still come: a dependency that is not there is waited for", () => {
    const { halt, problems } = plan(
      observe({
        spec: {
          dependencies: [{ name: "lib" }],
          classes: [
            { name: "A", parents: ["lib.B"], functions: [{ name: "f", function: "lib/f" }] },
          ],
        },
      }),
    );
    expect(problems).toEqual([]);
    expect(halt).toEqual({
      kind: "held",
      reason: "WaitingForDependency",
      message: "spec.dependencies: waiting for lib",
    });
  });

  it("an abstract class with Logical functions, if only its subclass is deployed", () => {
    const { halt } = plan(
      observe({
        spec: {
          classes: [
            { name: "Shape", functions: [{ name: "area", function: "any-area" }] },
            {
              name: "Circle",
              parents: ["Shape"],
              functions: [{ name: "area", function: "circle-area" }],
            },
          ],
          functions: [
            { name: "any-area", type: "Logical" },
            { name: "circle-area", ...image },
          ],
          deployments: [{ name: "d", class: "Circle" }],
        },
      }),
    );
    expect(halt).toBeUndefined();
  });

  it("environment default, whether or not there is an object of that name", () => {
    const spec: OPackageSpec = {
      classes: [{ name: "A" }],
      deployments: [{ name: "d", class: "A", environments: ["default"] }],
    };
    expect(plan(observe({ spec })).halt).toBeUndefined();
    const environments = [environmentOf("default")];
    expect(plan(observe({ spec, environments })).halt).toBeUndefined();
  });
});

it("tells faults of a flow with their place", () => {
  const steps = [{ name: "a", function: "f", target: "$.imput.id", dependsOn: ["b"] }];
  const spec = { functions: [{ name: "m", type: "Macro" as const, macro: { steps } }] };
  const { problems } = plan(observe({ spec }));
  expect(problems.map((p) => `${p.reason} ${p.path}`)).toEqual([
    "Invalid spec.functions[0].macro.steps[0].dependsOn",
    "Invalid spec.functions[0].macro.steps[0].target",
  ]);
});

describe("values that are legal and not supported yet", () => {
  const deployed = (
    cls: Partial<NonNullable<OPackageSpec["classes"]>[number]>,
    deployment: Partial<NonNullable<OPackageSpec["deployments"]>[number]> = {},
  ): OPackageSpec => ({
    classes: [{ name: "A", ...cls }],
    deployments: [{ name: "d", class: "A", ...deployment }],
  });

  it.each([
    {
      spec: deployed({}, { environments: ["e", "far"] }),
      path: "spec.deployments[0].environments[1]",
    },
    { spec: deployed({}, { environments: ["far"] }), path: "spec.deployments[0].environments[0]" },
    { spec: { functions: [{ name: "copy", type: "Builtin" }] }, path: "spec.functions[0].name" },
  ] as const)("$path", ({ spec, path }) => {
    const environments = [
      environmentOf("e"),
      environmentOf("far", { kubeconfigSecretRef: { name: "far" } }),
    ];
    const { problems, halt } = plan({ ...observe({ spec, environments }), isLocalOnly: true });
    expect(problems.map((p) => `${p.reason} ${p.path}`)).toEqual([`Unsupported ${path}`]);
    expect(halt).toMatchObject({ kind: "refused", reason: "Unsupported" });
  });
});
