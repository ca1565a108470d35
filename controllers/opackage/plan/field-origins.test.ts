import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { parse, parseAllDocuments } from "yaml";

import type { Environment, OPackage } from "#api/oaas/v1alpha1/index.ts";
import { atOrigins, invalid } from "#controllers/objects/index.ts";

import { plan } from "../plan.ts";
import { explainRefusal, runtimeOrigins } from "./field-origins.ts";

const folder = join(import.meta.dirname, "..", "testdata");
const text = (name: string): string => readFileSync(join(folder, name), "utf8");

const environments = parseAllDocuments(text("environments.yaml")).map(
  (document) => document.toJS() as Environment,
);
const decided = plan({
  package: parse(text("full.yaml")) as OPackage,
  packages: new Map([["base", parse(text("base.yaml")) as OPackage]]),
  environments: new Map(environments.map((e) => [e.metadata.name ?? "", e])),
  runtimes: [],
});

describe("paths of a runtime become those of the package", () => {
  const first = "spec.deployments[0]";
  const cases: readonly Readonly<Record<string, string>>[] = [
    // This deployment names members, and its class has two parents.
    {
      "spec.class": `${first}.class`,
      "spec.environment": `${first}.members[0].environment`,
      "spec.templateHint": `${first}.members[0].template`,
      "spec.disabledFunctions[0]": `${first}.members[0].disabledFunctions[0]`,
      "spec.standbyFunctions[0]": `${first}.members[0].standbyFunctions[0]`,
      "spec.collection.partitions": `${first}.partitions`,
      "spec.collection.storage.size": "spec.classes[1].storage.size",
      "spec.collection.partitioning": "spec.classes[1].partitioning",
      "spec.constraints.maxReplicas": `${first}.constraints.maxReplicas`,
      "spec.functions[0].provision.deployment.image":
        "spec.functions[3].provision.deployment.image",
      "spec.resolvedClass.functions[1].access": "spec.classes[1].functions[1].access",
      "spec.resolvedClass.functions[3].access": "spec.classes[0].functions[0].access",
      "spec.resolvedClass.functions[4].access": "spec.classes[1].parents",
      "spec.resolvedClass.consistency": "spec.classes[1].consistency",
    },
    // This deployment has environments and inherits its settings.
    {
      "spec.environment": "spec.deployments[1].environments",
      "spec.resolvedClass.consistency": "spec.classes[1].consistency",
    },
    // This deployment is of a class of another package.
    {
      "spec.functions[0].scale": "spec.deployments[2].class",
      "spec.deletionPolicy": "spec.deployments[2].deletionPolicy",
      "metadata.name": "metadata.name",
    },
  ];

  function originOf(path: string, at: number): string | undefined {
    const deployment = decided.deployments[at];
    const target = deployment?.runtimes[0];
    if (deployment === undefined || target === undefined) throw new Error("it is planned");
    return atOrigins([invalid(path, "no")], runtimeOrigins(deployment, target))[0]?.path;
  }

  it.each(cases.flatMap((paths, at) => Object.entries(paths).map((one) => [at, ...one] as const)))(
    "deployment %i: %s",
    (at, given, want) => expect(originOf(given, at)).toBe(want),
  );
});

describe("a refusal by the API server", () => {
  const why = { reason: "ChildRefused", message: "the server's text" };
  const name = decided.deployments[0]?.runtimes[0]?.name ?? "";
  const problems = [invalid("spec.templateHint", "a"), invalid("spec.collection.replicas", "b")];
  const child = { kind: "ClassRuntime", name, problems };

  it("of a runtime is told with the paths of the package", () => {
    expect(explainRefusal(decided.deployments, { ...why, child }).message).toBe(
      `ClassRuntime ${name} is invalid: spec.deployments[0].members[0].template: a; ` +
        "spec.deployments[0].replicas: b",
    );
  });

  it.each([
    ["without a child", why],
    ["of another child", { ...why, child: { ...child, name: "other" } }],
    ["that names no field", { ...why, child: { ...child, problems: [] } }],
  ])("%s stays as it is", (_, refusal) => {
    expect(explainRefusal(decided.deployments, refusal)).toBe(refusal);
  });
});
