// The last step of `npm start -- --storage`: offers one disk of each node and runs a pod that
// writes to a claim. The targets have the same names as in docs/guides/volumes.md.
import { BUSYBOX_IMAGE } from "#hack/cluster/engines/local/node-config.ts";
import type { Cluster } from "#hack/cluster/index.ts";

import type { Say } from "../deploy/deploy.ts";

const NAME = "quickstart-volume";
const DEFAULT = "--namespace=default";
const TIMEOUT = "--timeout=180s";
const WRITE = "date >> /data/starts && sync && exec sleep 2147483647";

/** Returns what the pod has written, with the size of its file system; undefined without disks. */
export async function writeToClaim(
  cluster: Pick<Cluster, "engine" | "nodes" | "kubectl">,
  say: Say,
): Promise<string | undefined> {
  // Only the nodes of the local engine are known to have empty disks.
  if (cluster.engine !== "local" || cluster.nodes.length === 0) {
    say("no sample claim on this cluster: offer disks as in docs/guides/volumes.md");
    return undefined;
  }
  const apply = (items: readonly object[]): Promise<unknown> =>
    cluster.kubectl(["apply", "--server-side", DEFAULT, "-f", "-"], {
      input: JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    });
  const targets = cluster.nodes.map(renderTarget);
  await apply(targets);
  const names = targets.map(({ metadata }) => `osttarget/${metadata.name}`);
  await cluster.kubectl(["wait", "--for=condition=Ready", TIMEOUT, ...names]);
  say(`${names.join(", ")}: Ready`);
  const hasOneNode = cluster.nodes.length === 1;
  const claim = renderClaim(hasOneNode ? ONE_COPY.metadata.name : "rawstor");
  await apply([...(hasOneNode ? [ONE_COPY] : []), claim, WRITER]);
  await cluster.kubectl(["rollout", "status", DEFAULT, `deployment/${NAME}`, TIMEOUT]);
  const show = ["sh", "-c", "df -h /data && cat /data/starts"];
  const { stdout } = await cluster.kubectl(["exec", DEFAULT, `deployment/${NAME}`, "--", ...show]);
  return `a pod has written the time of its start to the claim ${NAME}\n${stdout}`;
}

function renderTarget(nodeName: string): { readonly metadata: { readonly name: string } } {
  const target = {
    apiVersion: "rawstor.io/v1alpha1",
    kind: "OstTarget",
    metadata: { name: `${nodeName}-disk-1` },
    spec: { nodeName, path: "/var/lib/rawstor/disks/disk-1" },
  };
  return target;
}

function renderClaim(storageClassName: string): object {
  const resources = { requests: { storage: "64Mi" } };
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: NAME },
    spec: { storageClassName, accessModes: ["ReadWriteOnce"], resources },
  };
}

const ONE_COPY = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "rawstor-one-copy" },
  provisioner: "csi.rawstor.io",
  parameters: { copies: "1" },
  allowVolumeExpansion: true,
};

const LABELS = { "app.kubernetes.io/name": NAME };
const WRITER = {
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: NAME },
  spec: {
    strategy: { type: "Recreate" },
    selector: { matchLabels: LABELS },
    template: {
      metadata: { labels: LABELS },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [
          {
            name: "writer",
            image: BUSYBOX_IMAGE,
            command: ["sh", "-c", WRITE],
            readinessProbe: { exec: { command: ["test", "-s", "/data/starts"] }, periodSeconds: 2 },
            volumeMounts: [{ name: "data", mountPath: "/data" }],
          },
        ],
        volumes: [{ name: "data", persistentVolumeClaim: { claimName: NAME } }],
      },
    },
  },
};
