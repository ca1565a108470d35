// A cluster as a company runs it: the chart with its production values, policies that deny both
// directions in every namespace, and teams under a quota and Pod Security "restricted".
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { sidecarImages } from "#hack/cluster/build/sidecars.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { archivesOf } from "#hack/images/index.ts";
import { writeRelease } from "#hack/release/write.ts";
import { ensureHelm } from "#test/integration/release/programs.ts";

import { buildDeclaredImages } from "../images.ts";
import { Kube } from "../kube.ts";

import { policy } from "./policy.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..", "..");
const VERSION = "1.2.3";
const PLATFORM = ["oaas-system", "rawstor-system", "rawstor-csi", "rawstor-s3"];

/** The namespace of the proxy, the only one that reaches the gateway's public port. */
export const INGRESS = "ingress";

/** Resources that satisfy the teams' quota. */
export const RESOURCES = {
  requests: { cpu: "10m", memory: "96Mi" },
  limits: { cpu: "2", memory: "512Mi" },
};

/** Installs the chart as the install guide does, and waits for its pods. Returns Helm's notes. */
export async function installPlatform(cluster: Cluster, folder: string): Promise<string> {
  const images = await buildDeclaredImages();
  await cluster.loadImages([...archivesOf(images), await sidecarImages(hostRunner, () => {})]);
  const out = join(folder, "release");
  await writeRelease(ROOT, { version: VERSION, registry: "oaas-operator.local", out });
  const references = images.map(({ repository, tag }) => [
    repository.split("/").at(-1),
    `${repository}:${tag}`,
  ]);
  const proxy = { matchLabels: { "kubernetes.io/metadata.name": INGRESS } };
  // With one gateway, both teams are sure to share it.
  const own = {
    image: { references: Object.fromEntries(references) as object },
    operator: { replicas: 1 },
    gateway: { replicas: 1 },
    rawstor: { operator: { replicas: 1 }, mds: { replicas: 1 } },
    csi: { enabled: true, controller: { replicas: 1 } },
    s3: { enabled: true },
    networkPolicy: { gatewayPublic: [{ namespaceSelector: proxy }] },
  };
  await writeFile(join(folder, "own.json"), JSON.stringify(own));
  const { stdout } = await check(
    hostRunner,
    [
      ...[await ensureHelm(), "install", "oaas", join(out, `oaas-operator-${VERSION}.tgz`)],
      ...["--namespace=oaas-system", "--create-namespace"],
      ...["--values", join(out, "values-production.yaml"), "--values", join(folder, "own.json")],
    ],
    { env: { KUBECONFIG: cluster.kubeconfigPath, HELM_CACHE_HOME: join(folder, "cache") } },
  );
  const namespaces = PLATFORM.map((name) => new Kube(cluster, name));
  for (const kube of namespaces) await kube.apply(policy("deny-all", {}, {}));
  for (const kube of namespaces.slice(0, 3)) {
    await kube.run("wait", "deployments", "--all", "--for=condition=Available", "--timeout=280s");
  }
  return stdout;
}

/** Creates a namespace with Pod Security "restricted", a quota and a policy that denies all. */
export async function openTeam(cluster: Cluster, name: string): Promise<Kube> {
  const kube = new Kube(cluster, name);
  const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
  await kube.apply(
    JSON.stringify({ apiVersion: "v1", kind: "Namespace", metadata: { name, labels } }),
  );
  const hard = {
    "requests.cpu": "1",
    "requests.memory": "2Gi",
    "limits.cpu": "20",
    "limits.memory": "6Gi",
    persistentvolumeclaims: "6",
  };
  const quota = { apiVersion: "v1", kind: "ResourceQuota", metadata: { name }, spec: { hard } };
  await kube.apply(JSON.stringify(quota));
  await kube.apply(policy("deny-all", {}, {}));
  return kube;
}

/** A pod with the label `app: NAME` that such a namespace admits. */
export function restrictedPod(name: string, container: object, volumes: readonly object[]): string {
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
  const spec = {
    terminationGracePeriodSeconds: 1,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65532,
      runAsGroup: 65532,
      fsGroup: 65532,
      seccompProfile: { type: "RuntimeDefault" },
    },
    containers: [{ name, resources: RESOURCES, securityContext, ...container }],
    volumes,
  };
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, labels: { app: name } },
    spec,
  });
}
