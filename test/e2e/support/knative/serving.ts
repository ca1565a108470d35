// Installs Knative Serving from the manifests in its Go modules.
import { parseAllDocuments } from "yaml";

import { knativeManifests } from "#hack/cluster/build/knative.ts";
import { waitForCrds } from "#hack/cluster/crds.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { eventually, Kube, type AnyObject } from "../kube.ts";
import { INGRESS_CLASS } from "./ingress.ts";

const NAMESPACE = "knative-serving";

type Settings = Readonly<Record<string, string>>;

/** The settings that differ from Knative's defaults, by ConfigMap. */
const SETTINGS: Readonly<Record<string, Settings>> = {
  "config-network": { "ingress-class": INGRESS_CLASS },
  // The images are only on the nodes. Without a lookup, no cloud is asked for credentials either.
  "config-deployment": { "registries-skipping-tag-resolving": "oaas-operator.local" },
};

/** Settings of the autoscaler with which a test reaches zero pods sooner. */
const QUICK = { "stable-window": "20s", "scale-to-zero-grace-period": "10s" };

/** Installs Serving, whose images must be on the nodes, and waits until it admits Services. */
export async function installServing(
  cluster: Cluster,
  autoscaler: Settings = QUICK,
): Promise<void> {
  const kube = new Kube(cluster, NAMESPACE);
  const objects = (await knativeManifests(hostRunner))
    .flatMap((text) => [...parseAllDocuments(text)])
    .flatMap((document) => (document.toJS() as AnyObject | null) ?? [])
    .map((object) => withSettings(object, { ...SETTINGS, "config-autoscaler": autoscaler }));
  const apply = (stage: Stage): Promise<void> => {
    const items = objects.filter((object) => stageOf(object) === stage);
    return kube.apply(JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  };
  await apply("definitions");
  await waitForCrds(cluster);
  await apply("configuration");
  await apply("programs");
  for (const { metadata } of objects.filter(({ kind }) => kind === "Deployment")) {
    await kube.run("rollout", "status", `deployment/${metadata.name}`, "--timeout=180s");
  }
  await waitForWebhook(cluster);
}

type Stage = "definitions" | "configuration" | "programs";

/** A program ends without its ConfigMaps, and a webhook refuses objects until its program runs. */
function stageOf({ kind }: AnyObject): Stage {
  if (kind === "CustomResourceDefinition" || kind === "Namespace") return "definitions";
  const isProgram = kind === "Deployment" || kind.endsWith("WebhookConfiguration");
  return isProgram ? "programs" : "configuration";
}

function withSettings(object: AnyObject, settings: typeof SETTINGS): AnyObject {
  if (object.kind !== "ConfigMap") return object;
  return { ...object, data: { ...object.data, ...settings[object.metadata.name] } };
}

/** The webhook gives its certificate to the API server only after it has started. */
async function waitForWebhook(cluster: Cluster): Promise<void> {
  const input = JSON.stringify({
    apiVersion: "serving.knative.dev/v1",
    kind: "Service",
    metadata: { name: "probe", namespace: "default" },
    spec: { template: { spec: { containers: [{ image: "oaas-operator.local/probe:dev" }] } } },
  });
  await eventually("Knative's webhook", 120_000, () =>
    cluster.kubectl(["create", "--dry-run=server", "-f", "-"], { input }),
  );
}
