import { describe, expect, it } from "@jest/globals";

import type { PermissionRule } from "#controllers/runtime/index.ts";
import { environmentController } from "#controllers/environment/reconcile.ts";

import { mergeRules } from "./merge-rules.ts";
import { operatorRights, rbacFiles, rightsOf, s3Rights } from "./rbac.ts";

const OPERATOR = { name: "op-operator", namespace: "op-system" };

describe("mergeRules", () => {
  it("unites the verbs of one resource and keeps named resources apart", () => {
    const merged = mergeRules([
      { apiGroups: [""], resources: ["pods", "services"], verbs: ["watch", "list"] },
      { apiGroups: [""], resources: ["pods"], verbs: ["delete", "list"] },
      { apiGroups: [""], resources: ["pods"], resourceNames: ["a"], verbs: ["get"] },
    ]);
    expect(merged).toEqual([
      { apiGroups: [""], resources: ["pods"], resourceNames: ["a"], verbs: ["get"] },
      { apiGroups: [""], resources: ["pods"], verbs: ["delete", "list", "watch"] },
      { apiGroups: [""], resources: ["services"], verbs: ["list", "watch"] },
    ]);
  });
});

describe("rightsOf", () => {
  const rule = (parts: Partial<PermissionRule>): PermissionRule => ({
    apiGroups: ["t.io"],
    resources: ["things"],
    verbs: ["get"],
    ...parts,
  });

  it("puts each rule where it is needed", () => {
    const resourcesOf = (extra: PermissionRule, part: "own" | "served" | "cluster") =>
      rightsOf(OPERATOR, [], [extra])[part].flatMap(({ resources }) => resources);
    expect(resourcesOf(rule({}), "served")).toContain("things");
    expect(resourcesOf(rule({ scope: "Cluster" }), "cluster")).toContain("things");
    expect(resourcesOf(rule({ namespaces: ["op-system"] }), "own")).toContain("things");
    for (const part of ["own", "cluster"] as const) {
      expect(resourcesOf(rule({}), part)).not.toContain("things");
    }
  });

  it("refuses rights in namespaces that are nobody's", () => {
    const run = () => rightsOf(OPERATOR, [], [rule({ namespaces: ["other"] })]);
    expect(run).toThrow("foreign namespaces");
  });

  it("gives an operator with one plain controller what it needs and nothing more", () => {
    const { own, served, cluster } = rightsOf(OPERATOR, [
      environmentController({ operatorVersion: "1" }),
    ]);
    const texts = [...own, ...served, ...cluster].map(
      ({ resources, verbs, resourceNames }) =>
        `${resources.join()}${resourceNames ? `/${resourceNames.join()}` : ""} ${verbs.join()}`,
    );
    expect(texts).toEqual([
      "leases/op-operator get,list,update,watch",
      "leases create",
      "deployments list,watch",
      "events create,patch",
      "classruntimes list,watch",
      "namespaces/kube-system get",
      "nodes list,watch",
      "environments list,watch",
      "environments/status patch",
    ]);
  });
});

describe.each(operatorRights().map((rights) => [rights.name, rights] as const))(
  "%s",
  (_name, rights) => {
    const everywhere = [...rights.served, ...rights.cluster];

    it("asks for no wildcard", () => {
      const rules = [...everywhere, ...rights.own];
      const words = rules.flatMap((one) => [...one.apiGroups, ...one.resources, ...one.verbs]);
      expect(words.filter((word) => word.includes("*"))).toEqual([]);
    });

    it("cannot get the Secrets of tenants", () => {
      const secrets = everywhere.filter((rule) => rule.resources.includes("secrets"));
      expect(secrets.flatMap((rule) => rule.verbs)).not.toContain("get");
    });

    it("grants nothing cluster-wide on namespaced kinds where it serves only some", () => {
      const [, served, events] = rbacFiles(rights);
      expect(`${served?.content}${events?.content}`).not.toContain("ClusterRole");
    });
  },
);

it("the rights in a deleted namespace outlast every kind that can have a finalizer", () => {
  expect(operatorRights().map(({ finalized }) => finalized.map(({ kind }) => kind))).toEqual([
    ["OPackage", "ClassRuntime", "OdgmCollection", "OdgmGroup"],
    ["RawstorVolume"],
  ]);
});

it("the rawstor operator writes workloads in its own namespace only", () => {
  const [, rawstor] = operatorRights();
  const wide = [...(rawstor?.served ?? []), ...(rawstor?.cluster ?? [])];
  expect(wide.flatMap(({ resources }) => resources).sort()).toEqual([
    "events",
    "namespaces",
    "namespaces",
    "nodes",
    "osttargets",
    "osttargets/finalizers",
    "osttargets/status",
    "persistentvolumes",
    "pods",
    "rawstormaps",
    "rawstorvolumes",
    "rawstorvolumes/finalizers",
    "rawstorvolumes/status",
    "s3buckets",
    "s3buckets/status",
    "s3keys",
    "s3keys/status",
    "s3stores",
    "s3stores/status",
    "secrets",
  ]);
  // The key of an NBD export is created in the volume's namespace, and no Secret there is read.
  const secrets = wide.filter(({ resources }) => resources.includes("secrets"));
  expect(secrets.flatMap(({ verbs }) => verbs)).toEqual(["create"]);
});

it("--s3 adds workloads in the namespace of the stores only, and no reading of other Secrets", () => {
  const { cluster, stores } = s3Rights();
  const kinds = new Set(cluster.flatMap(({ resources }) => resources[0]?.split("/")[0]));
  expect([...kinds].sort()).toEqual([
    "namespaces",
    "nodes",
    "osttargets",
    "rawstormaps",
    "s3buckets",
    "s3keys",
    "s3stores",
    "secrets",
  ]);
  const onSecrets = (rules: typeof cluster): readonly string[] =>
    rules.filter(({ resources }) => resources.includes("secrets")).flatMap(({ verbs }) => verbs);
  expect(onSecrets(cluster)).toEqual(["create", "patch"]);
  expect(onSecrets(stores)).not.toContain("get");
});

it("every rule that does not follow from a declaration has its reason", async () => {
  const { ownPermissions } = await import("#operators/oaas/permissions.ts");
  const { permissions: collection } = await import("#controllers/odgm-collection/permissions.ts");
  const { permissions: target } = await import("#controllers/ost-target/permissions.ts");
  for (const { reason } of [...ownPermissions, ...collection, ...target("a")]) {
    expect(reason.split(" ").length).toBeGreaterThan(4);
  }
});
