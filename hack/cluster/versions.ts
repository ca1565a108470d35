// Every version that the cluster harness builds or expects, in one place. A change here creates a
// new cache folder, so the old programs stay usable for a checkout of the older commit.
import { KUBERNETES_DEFAULT } from "#controllers/runtime/testing/api-server/releases.ts";
import { ClusterError } from "./run.ts";

export { ETCD_VERSION } from "#controllers/runtime/testing/api-server/releases.ts";

/** Kubernetes; the staging modules `k8s.io/X` follow as v0.MINOR.PATCH. */
export const KUBERNETES_VERSION = parseKubernetesVersion(process.env["OAAS_KUBERNETES_VERSION"]);

/** The release that the setting names, with its `v`. Throws CLUSTER_USAGE if it names none. */
export function parseKubernetesVersion(text: string | undefined): string {
  if (text === undefined || text === "") return KUBERNETES_DEFAULT;
  if (/^v?1\.\d+\.\d+(-(alpha|beta|rc)\.\d+)?$/.test(text)) return text.replace(/^v?/, "v");
  throw new ClusterError(
    "CLUSTER_USAGE",
    `OAAS_KUBERNETES_VERSION is "${text}"; name a whole release, such as ${KUBERNETES_DEFAULT}`,
  );
}

/** The version of CoreDNS. A local build has only the plugins that a cluster's DNS uses. */
export const COREDNS_VERSION = "v1.14.7";

/** Prometheus, for `npm start -- --monitoring`; conda-forge has no newer one. */
export const PROMETHEUS_VERSION = "v2.34.0";

/** The version of metrics-server, which runs beside Prometheus. */
export const METRICS_SERVER_VERSION = "v0.8.1";

/** kube-router, whose policy controller enforces NetworkPolicies in test clusters. */
export const KUBE_ROUTER_VERSION = "v2.1.0";

/** The Go module of Knative Serving 1.21.2, which needs Kubernetes 1.33 or newer. */
export const KNATIVE_SERVING_VERSION = "v0.48.2";

/** Velero, which backs up claims. */
export const VELERO_VERSION = "v1.18.3";
/** Velero's plugin for S3. */
export const VELERO_PLUGIN_VERSION = "v1.14.3";

/** The version of Helm that is fetched if PATH has none. */
export const HELM_VERSION = "v4.2.0";

/** The node image of engine `kind`. */
export const KIND_NODE_IMAGE = `kindest/node:${KUBERNETES_DEFAULT}`;

/** The Go that compiles all of the above, and the Go programs of the tests. */
export const GO_VERSION_MIN = "1.27.0";
