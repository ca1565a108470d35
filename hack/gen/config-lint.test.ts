// Checks all manifests in config/ against the lint rules, and each rule with a bad manifest.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { parseAllDocuments, parseDocument } from "yaml";

import { parseQuantity } from "#api/meta/index.ts";
import { ODGM_REQUESTS } from "#api/workload/oaas/programs/odgm-sizing.ts";

import { configProblems, type Manifest } from "./config-lint.ts";
import { repositoryRoot } from "./generator.ts";

const folder = join(repositoryRoot, "config");

function manifestsOf(file: string): readonly Manifest[] {
  return parseAllDocuments(readFileSync(file, "utf8"))
    .map((document) => document.toJS() as Manifest | null)
    .filter((value) => value !== null)
    .filter(
      ({ apiVersion, kind }) =>
        !["Kustomization", "Component"].includes(kind) && apiVersion !== undefined,
    );
}

const files = readdirSync(folder, { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".yaml"))
  .map((file) => join(folder, file));

/**
 * These workloads mount volumes for other pods, which needs root on the node. They have their own
 * namespace.
 */
const ROOT_OF_NODE = new RegExp(
  "^DaemonSet csi-(node|keeper): (shares a namespace of the host|volume \\w+ is a path of the host|" +
    "container \\w+: (may run as root|may gain privileges|is privileged|keeps capabilities|" +
    "has no seccomp profile))$",
);

/** The command line reaches the gateway by port-forward; no manifest binds this Role. */
const CALLER = "Role oaas-caller: reaches into running pods by pods/portforward";

it("config/ breaks no rule", () => {
  const manifests = files.flatMap(manifestsOf);
  expect(manifests.filter(({ kind }) => kind === "Deployment").length).toBeGreaterThan(2);
  expect(configProblems(manifests).filter((problem) => !ROOT_OF_NODE.test(problem))).toEqual([
    CALLER,
  ]);
});

it.each(["oaas", "rawstor"])("a busy node gives operator %s more CPU than a data pod", (name) => {
  const text = readFileSync(join(folder, "operators", name, "deployment.yaml"), "utf8");
  const path = ["spec", "template", "spec", "containers", 0, "resources", "requests", "cpu"];
  const [operator, data] = [parseDocument(text).getIn(path), ODGM_REQUESTS.cpu].map((cpu) =>
    Number(parseQuantity(String(cpu))?.nano),
  );
  expect(operator).toBeGreaterThan(Number(data));
});

it("the aggregated roles show the kinds, and let editors create the namespaced ones", () => {
  interface Crd {
    readonly spec: { group: string; scope: string; names: { plural: string } };
  }
  interface Role {
    readonly metadata: { labels: Record<string, string> };
    readonly rules: readonly { apiGroups: string[]; resources: string[]; verbs: string[] }[];
  }
  const crds = join(repositoryRoot, "crds");
  const kinds = readdirSync(crds)
    .filter((file) => file.endsWith(".io.yaml"))
    .flatMap((file) => manifestsOf(join(crds, file)) as unknown as Crd[]);
  const roles = manifestsOf(join(folder, "aggregated-roles", "roles.yaml")) as unknown as Role[];
  const may = (role: string, verb: string, { spec }: Crd): boolean =>
    roles
      .filter(({ metadata }) => metadata.labels[`rbac.authorization.k8s.io/aggregate-to-${role}`])
      .flatMap(({ rules }) => rules)
      .filter(({ apiGroups, verbs }) => apiGroups.includes(spec.group) && verbs.includes(verb))
      .some(({ resources }) => resources.includes(spec.names.plural));
  expect(kinds.map(({ spec }) => spec.names.plural)).toContain("odgmbackups");
  for (const kind of kinds) {
    const { names, scope } = kind.spec;
    const isInternal = names.plural === "rawstormaps";
    const creators = ["view", "edit", "admin"].filter((role) => may(role, "create", kind));
    expect([names.plural, may("view", "list", kind), creators]).toEqual([
      names.plural,
      !isInternal,
      scope === "Namespaced" ? ["edit", "admin"] : [],
    ]);
  }
});

const secure = {
  readOnlyRootFilesystem: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ["ALL"] },
};
const resources = { requests: { cpu: "1m", memory: "1Mi" }, limits: { memory: "1Mi" } };
const container = {
  name: "c",
  image: "r/i:1",
  securityContext: secure,
  resources,
  livenessProbe: {},
  readinessProbe: {},
};
const pod = {
  serviceAccountName: "a",
  securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
  containers: [container],
};
const labels = { app: "a" };

function deployment(podSpec: object, replicas = 1): Manifest {
  const template = { metadata: { labels }, spec: podSpec };
  return object("Deployment", "apps/v1", { spec: { replicas, template } });
}

function withContainer(parts: object): Manifest {
  return deployment({ ...pod, containers: [{ ...container, ...parts }] });
}

function object(kind: string, apiVersion: string, rest: object): Manifest {
  return { apiVersion, kind, metadata: { name: "a" }, ...rest };
}

function role(rule: object, kind = "Role"): Manifest {
  return object(kind, "rbac.authorization.k8s.io/v1", { rules: [rule] });
}

function binding(name: string, subject: object): Manifest {
  const rest = { roleRef: { name }, subjects: [subject] };
  return object("ClusterRoleBinding", "rbac.authorization.k8s.io/v1", rest);
}

const rule = {
  whenUnsatisfiable: "DoNotSchedule",
  nodeTaintsPolicy: "Honor",
  matchLabelKeys: ["pod-template-hash"],
};
const spread = { ...pod, topologySpreadConstraints: [rule] };
const selector = { matchLabels: labels };
const budget = { selector, unhealthyPodEvictionPolicy: "AlwaysAllow" };

function spreadBy(parts: object): readonly Manifest[] {
  return [deployment({ ...pod, topologySpreadConstraints: [{ ...rule, ...parts }] }, 2)];
}
const account = { kind: "ServiceAccount", name: "a" };
const secrets = { apiGroups: [""], resources: ["secrets"] };

describe("is told", () => {
  it.each<readonly [string, readonly Manifest[]]>([
    ["may run as root", [deployment({ ...pod, securityContext: {} })]],
    ["has no seccomp profile", [deployment({ ...pod, securityContext: { runAsNonRoot: true } })]],
    [
      "root file system",
      [withContainer({ securityContext: { ...secure, readOnlyRootFilesystem: false } })],
    ],
    ["may gain privileges", [withContainer({ securityContext: { readOnlyRootFilesystem: true } })]],
    ["is privileged", [withContainer({ securityContext: { ...secure, privileged: true } })]],
    ["keeps capabilities", [withContainer({ securityContext: { ...secure, capabilities: {} } })]],
    [
      "adds capabilities",
      [
        withContainer({
          securityContext: { ...secure, capabilities: { drop: ["ALL"], add: ["X"] } },
        }),
      ],
    ],
    ["requests no cpu", [withContainer({ resources: {} })]],
    ["has no limit of memory", [withContainer({ resources: { ...resources, limits: {} } })]],
    ["without a tag", [withContainer({ image: "r:5000/i" })]],
    ["without a tag", [withContainer({ image: "r/i:latest" })]],
    ["no liveness or readiness probe", [withContainer({ readinessProbe: undefined })]],
    ["default service account", [deployment({ ...pod, serviceAccountName: undefined })]],
    ["a namespace of the host", [deployment({ ...pod, hostNetwork: true })]],
    ["a path of the host", [deployment({ ...pod, volumes: [{ name: "v", hostPath: {} }] })]],
    ["no rule that spreads them", [deployment(pod, 2)]],
    ["only if the scheduler likes it", spreadBy({ whenUnsatisfiable: "ScheduleAnyway" })],
    ["among those they replace", spreadBy({ matchLabelKeys: undefined })],
    ["over nodes that take none of them", spreadBy({ nodeTaintsPolicy: undefined })],
    ["no disruption budget", [deployment(spread, 2)]],
    [
      "hold up a drain",
      [deployment(spread, 2), object("PodDisruptionBudget", "policy/v1", { spec: { selector } })],
    ],
    ["no network policy", [withContainer({ ports: [{ containerPort: 1 }] })]],
    [
      "selects no pods of ours",
      [deployment(pod), object("Service", "v1", { spec: { selector: { app: "b" } } })],
    ],
    ["is not served any more", [object("PodDisruptionBudget", "policy/v1beta1", {})]],
    ["a wildcard on pods", [role({ apiGroups: [""], resources: ["pods"], verbs: ["*"] })]],
    ["reads or changes Secrets", [role({ ...secrets, verbs: ["get"] }, "ClusterRole")]],
    ["could raise its own rights", [role({ resources: ["roles"], verbs: ["escalate"] })]],
    ["reaches into running pods", [role({ resources: ["pods/exec"], verbs: ["create"] })]],
    ["makes pods", [role({ resources: ["pods"], verbs: ["create"] })]],
    ["grants the role cluster-admin", [binding("cluster-admin", account)]],
    [
      "grants rights to system:authenticated",
      [binding("a", { kind: "Group", name: "system:authenticated" })],
    ],
  ])("%s", (problem, manifests) => {
    expect(configProblems(manifests).join("\n")).toContain(problem);
  });
});

it("nothing is said about good ones", () => {
  const manifests = [
    deployment(spread, 2),
    object("PodDisruptionBudget", "policy/v1", { spec: budget }),
    object("NetworkPolicy", "networking.k8s.io/v1", { spec: { podSelector: selector } }),
    object("Service", "v1", { spec: { selector: labels } }),
    role({ ...secrets, verbs: ["list", "watch"] }),
    binding("a", account),
  ];
  expect(configProblems(manifests)).toEqual([]);
});
