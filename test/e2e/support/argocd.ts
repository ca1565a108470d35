// A real Argo CD beside a cluster: Redis, the repository server and both controllers as processes
// of this host, which treat the cluster of the kubeconfig as their own.
import { mkdir } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";

import { waitForCrds } from "#hack/cluster/crds.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { ensureCondaProgram } from "#test/support/conda.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { freePorts } from "#test/support/free-ports.ts";

import { Kube } from "./kube.ts";
import { logsOf } from "./own-cluster.ts";

const HOST = "127.0.0.1";
const NAMESPACE = "argocd";
const KINDS = ["Application", "ApplicationSet", "AppProject"];
/** Argo CD polls at this interval, in place of a Git server's webhook. */
const POLL_SECONDS = 10;

/** The part of an Application's status that tests read. */
export interface ApplicationStatus {
  readonly sync?: { readonly status: string; readonly revision?: string };
  readonly health?: { readonly status: string };
  readonly resources?: readonly {
    readonly name: string;
    readonly requiresPruning?: boolean;
    readonly health?: { readonly message?: string };
  }[];
}

/** Runs git in a repository of the test, and returns its output. */
export async function git(cwd: string, ...args: readonly string[]): Promise<string> {
  const author = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
  const argv = ["git", ...author, "-c", "commit.gpgSign=false", ...args];
  return (await check(hostRunner, argv, { cwd })).stdout.trim();
}

/** Removes the objects and kinds of Argo CD from a cluster that other suites share. */
export async function removeArgoCd(cluster: Cluster): Promise<void> {
  const crds = KINDS.map((kind) => `crd/${kind.toLowerCase()}s.argoproj.io`);
  await cluster.kubectl(["delete", "--ignore-not-found", `namespace/${NAMESPACE}`]);
  await cluster.kubectl(["delete", "--ignore-not-found", ...crds]);
}

/** Installs and starts Argo CD, with its files in `folder`. Returns a function that stops it. */
export async function startArgoCd(cluster: Cluster, folder: string): Promise<() => Promise<void>> {
  // The package has one program for all components. ARGOCD_BINARY_NAME selects the component.
  const argocd = await ensureCondaProgram("argocd", "argocd-cli=3.3.6");
  const kustomize = await ensureCondaProgram("kustomize", "kustomize=5.8.1");
  const redisServer = await ensureCondaProgram("redis-server", "redis-server=8.8.0");
  await install(new Kube(cluster, NAMESPACE));
  await mkdir(folder, { recursive: true });
  const env = {
    PATH: `${dirname(kustomize)}${delimiter}${process.env["PATH"] ?? ""}`,
    HOME: folder,
    TMPDIR: folder,
    KUBECONFIG: cluster.kubeconfigPath,
    ARGOCD_FAKE_IN_CLUSTER: "true",
    ARGOCD_GPG_ENABLED: "false",
  };
  const stops: (() => Promise<void>)[] = [];
  const stop = async (): Promise<void> => void (await Promise.all(stops.map((one) => one())));
  try {
    for (const { name, port, args } of components(await freePorts(7))) {
      const daemon = await startDaemon({
        host: HOST,
        port,
        logPath: join(logsOf(cluster), `${name}.log`),
        argv: [name === "redis" ? redisServer : argocd, ...args],
        env: { ...env, ARGOCD_BINARY_NAME: `argocd-${name}` },
      });
      stops.push(daemon);
    }
  } catch (cause) {
    await stop();
    throw cause;
  }
  return stop;
}

function components([redis = 0, repo = 0, metrics = 0, probe = 0, ...more]: readonly number[]) {
  const cache = `--redis=${HOST}:${redis}`;
  const client = [`--namespace=${NAMESPACE}`, "--repo-server-plaintext"];
  return [
    { name: "redis", port: redis, args: ["--bind", HOST, "--port", `${redis}`, "--save", ""] },
    {
      name: "repo-server",
      port: repo,
      args: [
        ...[cache, "--disable-tls", `--address=${HOST}`, `--port=${repo}`],
        ...[`--metrics-address=${HOST}`, `--metrics-port=${more[0]}`],
        "--revision-cache-expiration=1s",
      ],
    },
    {
      name: "application-controller",
      port: metrics,
      args: [
        ...[...client, cache, `--repo-server=${HOST}:${repo}`, `--metrics-port=${metrics}`],
        ...[`--app-resync=${POLL_SECONDS}`, "--app-resync-jitter=0", "--persist-resource-health"],
      ],
    },
    {
      name: "applicationset-controller",
      port: probe,
      args: [
        ...[...client, `--argocd-repo-server=${HOST}:${repo}`, "--enable-progressive-syncs"],
        ...[`--probe-addr=${HOST}:${probe}`, `--metrics-addr=${HOST}:${more[1]}`],
        `--webhook-addr=${HOST}:${more[2]}`,
      ],
    },
  ];
}

/**
 * The package has no manifests: the kinds get open schemas, and the controllers judge the fields.
 */
async function install(kube: Kube): Promise<void> {
  await kube.run("create", "namespace", NAMESPACE);
  for (const kind of KINDS) {
    const plural = `${kind.toLowerCase()}s`;
    const version = {
      name: "v1alpha1",
      served: true,
      storage: true,
      schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
      subresources: kind === "ApplicationSet" ? { status: {} } : {},
    };
    const head = { apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition" };
    const names = { kind, plural };
    const spec = { group: "argoproj.io", scope: "Namespaced", names, versions: [version] };
    await kube.apply(
      JSON.stringify({ ...head, metadata: { name: `${plural}.argoproj.io` }, spec }),
    );
  }
  await waitForCrds(kube.cluster);
  const named = (name: string) => ({ name, labels: { "app.kubernetes.io/part-of": "argocd" } });
  const everywhere = { sourceRepos: ["*"], destinations: [{ server: "*", namespace: "*" }] };
  const items = [
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: named("argocd-cm"),
      data: { "admin.enabled": "false" },
    },
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: named("argocd-secret"),
      stringData: { "server.secretkey": "test" },
    },
    {
      apiVersion: "argoproj.io/v1alpha1",
      kind: "AppProject",
      metadata: named("default"),
      spec: everywhere,
    },
  ];
  await kube.apply(JSON.stringify({ apiVersion: "v1", kind: "List", items }));
}
