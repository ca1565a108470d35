// Tests volumes whose claims were deleted, with Kubernetes' own volume controller. The commands of
// the runbooks and the writes of the storage target controller must bind them only to the right
// claim. Also tests claims that have no volume.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { openControlPlane, type Cluster } from "#hack/cluster/index.ts";
import { eventually, Kube } from "#test/e2e/support/kube.ts";
import { openRunbook } from "#test/e2e/support/runbook.ts";
import { tellShortages } from "#workloads/csi-driver/controller/shortage.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const NS = "shop";
const CLASS = "by-hand";
let cluster: Cluster;
let kube: Kube;

beforeAll(async () => {
  cluster = await openControlPlane("volumes");
  kube = new Kube(cluster, NS);
  await kube.run("create", "namespace", NS);
}, 600_000);

afterAll(async () => {
  await cluster.down();
}, 120_000);

function volume(name: string): object {
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name },
    spec: {
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: "128Mi" },
      hostPath: { path: "/nowhere" },
      persistentVolumeReclaimPolicy: "Retain",
      storageClassName: CLASS,
    },
  };
}

function claim(name: string, volumeName: string): object {
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name },
    spec: {
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: "128Mi" } },
      storageClassName: CLASS,
      volumeName,
    },
  };
}

async function phase(of: Kube, kind: string, name: string, want: string): Promise<void> {
  await eventually(`${kind}/${name} to be ${want}`, 60_000, async () =>
    (await of.get(kind, name))?.status?.["phase"] === want ? true : undefined,
  );
}

/** Creates a released volume, which used to belong to the namespace's claim `data`. */
async function released(name: string): Promise<void> {
  await kube.apply(JSON.stringify(volume(name)));
  await kube.apply(JSON.stringify(claim(`data-${name}`, name)));
  await phase(kube, "pvc", `data-${name}`, "Bound");
  await kube.run("delete", "pvc", `data-${name}`);
  await phase(kube, "pv", name, "Released");
}

it("the runbook's commands bring a volume back, and another tenant does not get it", async () => {
  const VOLUME = "treasure";
  await released(VOLUME);
  const page = await openRunbook("restore-after-namespace-deletion", cluster);
  const found = await page.run("kubectl get pv", { NS });
  expect(found).toMatch(new RegExp(`^${VOLUME} .* ${NS}/data-${VOLUME} `, "m"));
  await page.run("kubectl patch pv", { VOLUME });
  const other = kube.in("default");
  await other.apply(JSON.stringify(claim("greedy", VOLUME)));
  const COLLECTION = "c";
  const names = { NS, VOLUME, CLAIM: `data-${VOLUME}`, COLLECTION, CLASS, SIZE: "128Mi" };
  await page.run("kubectl apply", names);
  await phase(kube, "pvc", `data-${VOLUME}`, "Bound");
  expect((await other.get("pvc", "greedy"))?.status?.["phase"]).toBe("Pending");
}, 180_000);

it("a volume takes the claim whose uid it names, as an OstTarget's does", async () => {
  await released("disk");
  await kube.apply(JSON.stringify(claim("data-disk", "disk")));
  const uid = (await kube.get("pvc", "data-disk"))?.metadata.uid;
  await kube.patch("pv", "disk", { spec: { claimRef: { uid } } });
  await phase(kube, "pvc", "data-disk", "Bound");
}, 180_000);

/** The API server with the rights of the driver's controller. */
const asController: KubeClient = async ({ method, path, body }) => {
  const verb = method === "GET" ? ["get"] : ["create", "-f", "-"];
  const args = [...verb, "--raw", path, "--as=system:serviceaccount:rawstor-csi:csi-controller"];
  const input = body === undefined ? {} : { input: JSON.stringify(body) };
  const { code, stdout, stderr } = await cluster.kubectl(args, { ...input, check: false });
  if (code === 0) return JSON.parse(stdout) as unknown;
  const known = { NotFound: 404, AlreadyExists: 409 };
  const status = Object.entries(known).find(([word]) => stderr.includes(`(${word})`))?.[1];
  throw new KubeError("KUBE_REFUSED", stderr, status);
};

it("a claim that no node has room for is told which failure domain is short of it", async () => {
  for (const folder of ["crds", "config/csi"]) {
    await cluster.kubectl(["apply", "--server-side", "-k", join(ROOT, folder)]);
  }
  const spec = {
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "1Gi" } },
    storageClassName: "rawstor",
  };
  const head = { apiVersion: "v1", metadata: { name: "large" } };
  await kube.apply(JSON.stringify({ ...head, kind: "PersistentVolumeClaim", spec }));
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "large" } }];
  const containers = [{ name: "app", image: "app" }];
  await kube.apply(JSON.stringify({ ...head, kind: "Pod", spec: { containers, volumes } }));
  const involvedObject = { apiVersion: "v1", kind: "Pod", name: "large", namespace: NS };
  const event = { involvedObject, reason: "FailedScheduling", type: "Warning" };
  await kube.apply(JSON.stringify({ ...head, kind: "Event", ...event }));
  await tellShortages(asController, new Date());
  await tellShortages(asController, new Date());
  const said = await kube.run("describe", "pvc", "large");
  expect(said).toMatch(/Warning +NoRoom .* 2 hosts with 1Gi free wanted; no host has an OstTarget/);
}, 180_000);
