// VolumeSnapshots of claims, and a backup of one by the steps of Velero's data mover.
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";

import { claimOf, type DataSource } from "./claim-user.ts";
import { eventually, type Kube } from "./kube.ts";

const GROUP = "snapshot.storage.k8s.io";
const DEADLINE_MS = 180_000;

/** `dataSource` of a claim that is restored from a snapshot. */
export function fromSnapshot(name: string): DataSource {
  return { apiGroup: GROUP, kind: "VolumeSnapshot", name };
}

/** Takes a snapshot of a claim with the default class, and waits until it is ready. */
export async function takeSnapshot(kube: Kube, name: string, claim: string): Promise<void> {
  await applySnapshot(kube, name, { persistentVolumeClaimName: claim });
}

/** Hands a snapshot to another namespace, through a new VolumeSnapshotContent with its handle. */
export async function moveSnapshot(from: Kube, name: string, to: Kube): Promise<void> {
  const bound = (await from.get("volumesnapshot", name))?.status?.[
    "boundVolumeSnapshotContentName"
  ];
  const { snapshotHandle } = (await from.get("volumesnapshotcontent", String(bound)))?.status ?? {};
  const metadata = { name: `${to.namespace}-${name}` };
  const spec = {
    driver: CSI_DRIVER_NAME,
    deletionPolicy: "Delete",
    source: { snapshotHandle },
    volumeSnapshotRef: { namespace: to.namespace, name },
  };
  const head = { apiVersion: `${GROUP}/v1`, kind: "VolumeSnapshotContent" };
  await to.apply(JSON.stringify({ ...head, metadata, spec }));
  await applySnapshot(to, name, { volumeSnapshotContentName: metadata.name });
  await from.patch("volumesnapshotcontent", String(bound), { spec: { deletionPolicy: "Retain" } });
  await from.run("delete", `volumesnapshot/${name}`, `volumesnapshotcontent/${String(bound)}`);
}

/**
 * Binds the volume of a claim to a new claim of the same name in another namespace, and returns the
 * volume's name.
 */
export async function moveClaim(from: Kube, name: string, to: Kube): Promise<string> {
  const { spec } = (await from.get("pvc", name)) ?? {};
  const volume = String(spec?.["volumeName"]);
  await from.patch("pv", volume, { spec: { persistentVolumeReclaimPolicy: "Retain" } });
  await from.run("delete", "pvc", name);
  const head = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name } };
  await to.apply(JSON.stringify({ ...head, spec }));
  const claimRef = { namespace: to.namespace, name, uid: null, resourceVersion: null };
  await to.patch("pv", volume, { spec: { claimRef } });
  await waitBound(to, name);
  await to.patch("pv", volume, { spec: { persistentVolumeReclaimPolicy: "Delete" } });
  return volume;
}

/** Waits until a claim has its volume. */
export async function waitBound(kube: Kube, name: string): Promise<void> {
  await eventually(
    `claim ${name} to be bound`,
    DEADLINE_MS,
    async () => ((await kube.get("pvc", name))?.status?.["phase"] === "Bound" ? true : undefined),
    () => kube.run("describe", "pvc", name),
  );
}

async function applySnapshot(kube: Kube, name: string, source: object): Promise<void> {
  const head = { apiVersion: `${GROUP}/v1`, kind: "VolumeSnapshot" };
  await kube.apply(JSON.stringify({ ...head, metadata: { name }, spec: { source } }));
  const status = async () => (await kube.get("volumesnapshot", name))?.status;
  await eventually(
    `VolumeSnapshot ${name} to be ready`,
    DEADLINE_MS,
    async () => ((await status())?.["readyToUse"] === true ? true : undefined),
    async () => JSON.stringify(await status()),
  );
}

/** A script that runs once, as root, with a new claim at /data. */
export interface ClaimJob {
  readonly name: string;
  readonly image: string;
  readonly script: string;
  readonly size: string;
  readonly dataSource?: DataSource;
  readonly storageClass?: string;
  /** A folder of a node, mounted at /outside; the pod runs on that node. */
  readonly outside: { readonly nodeName: string; readonly path: string };
}

/** Makes the claim `data-NAME-0` and runs the job; returns its output. The claim stays. */
export async function runOnClaim(kube: Kube, job: ClaimJob): Promise<string> {
  const { name, image, script, outside } = job;
  await kube.apply(claimOf(name, job.size, job.dataSource, job.storageClass));
  const volumes = [
    { name: "data", persistentVolumeClaim: { claimName: `data-${name}-0` } },
    { name: "outside", hostPath: { path: outside.path, type: "DirectoryOrCreate" } },
  ];
  const volumeMounts = volumes.map((one) => ({ name: one.name, mountPath: `/${one.name}` }));
  const spec = {
    restartPolicy: "Never",
    nodeSelector: { "kubernetes.io/hostname": outside.nodeName },
    containers: [{ name, image, command: ["sh", "-ec", script], volumeMounts }],
    volumes,
  };
  await kube.apply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec }));
  const phase = await eventually(
    `pod ${name} to end`,
    DEADLINE_MS,
    async () => {
      const now = (await kube.get("pod", name))?.status?.["phase"];
      return now === "Succeeded" || now === "Failed" ? now : undefined;
    },
    () => kube.run("describe", `pod/${name}`, `pvc/data-${name}-0`),
  );
  const output = await kube.run("logs", name);
  if (phase === "Failed") throw new Error(`pod ${name} failed:\n${output}`);
  await kube.run("delete", "pod", name);
  return output;
}
