// Claims, the pods that use them, and the data that they leave.
import { expect } from "@jest/globals";

import { eventually, type Kube } from "./kube.ts";

const MINUTES_3 = 180_000;

/** Applies an object whose `type` is `API-VERSION/KIND`. */
export async function apply(where: Kube, type: string, name: string, spec: object): Promise<void> {
  const at = type.lastIndexOf("/");
  const head = { apiVersion: type.slice(0, at), kind: type.slice(at + 1) };
  await where.apply(JSON.stringify({ ...head, metadata: { name }, spec }));
}

/** Applies a claim of the class `rawstor`, unless `more` names another. */
export async function claim(
  where: Kube,
  name: string,
  storage: string,
  more: object = {},
): Promise<void> {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } };
  await apply(where, "v1/PersistentVolumeClaim", name, {
    ...spec,
    storageClassName: "rawstor",
    ...more,
  });
}

/** The name of a claim's RawstorVolume, which is also that of its PersistentVolume. */
export async function volumeOf(where: Kube, claimName: string): Promise<string> {
  return `pvc-${String((await where.get("pvc", claimName))?.metadata.uid)}`;
}

/** The part of a pod's spec that selects this node. */
export function pinnedTo(node: string): object {
  return { nodeSelector: { "kubernetes.io/hostname": node } };
}

/** Waits until the pod has succeeded, and returns its output. */
export async function outputOf(where: Kube, pod: string): Promise<string> {
  const phase = await eventually(
    `${pod} to end`,
    MINUTES_3,
    async () => {
      const now = (await where.get("pod", pod))?.status?.["phase"];
      return now === "Succeeded" || now === "Failed" ? now : undefined;
    },
    () => where.run("describe", "pod", pod),
  );
  const output = await where.run("logs", pod);
  expect({ phase, output }).toMatchObject({ phase: "Succeeded" });
  return output;
}

/** Runs a pod with this spec to its successful end, and returns its output. */
export async function runOnce(where: Kube, name: string, pod: object): Promise<string> {
  await apply(where, "v1/Pod", name, { ...pod, restartPolicy: "Never" });
  return await outputOf(where, name);
}

/** Applies a StorageClass of the driver whose claims can grow and wait for their first pod. */
export async function applyClass(kube: Kube, name: string, parameters: object): Promise<void> {
  const head = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name } };
  const rest = { allowVolumeExpansion: true, volumeBindingMode: "WaitForFirstConsumer" };
  await kube.apply(JSON.stringify({ ...head, provisioner: "csi.rawstor.io", parameters, ...rest }));
}

/** Waits until the data of all volumes has gone, except for the maps of these ids. */
export async function onlyMapsAreLeft(kube: Kube, ...ids: readonly unknown[]): Promise<void> {
  await eventually("the data of deleted claims to go", MINUTES_3, async () => {
    const names = (await kube.list("rawstormaps")).map(({ metadata }) => metadata.name);
    if (names.toSorted().join() === ids.toSorted().join()) return true;
    throw new Error(`the maps are: ${names.join(", ")}`);
  });
}
