// Deletions on full disks, and a StorageClass with a selector. The steps need no pod, so they run
// on a cluster and on a bare control plane. They expect two blank targets of 64 MiB on two
// nodes, and a further target that is not selected.
import { expect } from "@jest/globals";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { CSI_DRIVER_NAME } from "#api/workload/rawstor/csi.ts";

import { claimOf } from "./claim-user.ts";
import { eventually, type Kube } from "./kube.ts";
import { fromSnapshot, takeSnapshot, waitBound } from "./snapshots.ts";

/** The StorageClass, and the label by which it selects targets. */
export const SELECTING_CLASS = "full-disks";
const DEADLINE_MS = 180_000;

/** Creates the class, whose claim waits until two of the targets get the label. */
export async function claimSelectedTargets(kube: Kube, targets: readonly string[]): Promise<void> {
  const head = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass" };
  const rest = { provisioner: CSI_DRIVER_NAME, parameters: { selector: `${SELECTING_CLASS}=yes` } };
  await kube.apply(JSON.stringify({ ...head, metadata: { name: SELECTING_CLASS }, ...rest }));
  // The 4 MiB that this leaves are less than the first snapshot of a disk needs.
  await kube.apply(claimOf("full", "60Mi", undefined, SELECTING_CLASS));
  await waitForEvent(kube, "data-full-0", `the selector "${SELECTING_CLASS}=yes" matches 0 of`);
  const selected = targets.slice(0, 2);
  await kube.run("label", "osttarget", ...selected, `${SELECTING_CLASS}=yes`);
  await waitBound(kube, "data-full-0");
  const [map] = await mapsOf(kube);
  expect(map?.spec.copies.map(({ target }) => target).sort()).toEqual(selected);
  await eventually("the capacity of the class", DEADLINE_MS, async () => {
    const shown = await kube.in("rawstor-csi").run("get", "csistoragecapacities", "-o", "yaml");
    return shown.includes(`storageClassName: ${SELECTING_CLASS}\n`) ? true : undefined;
  });
}

/** Requests two snapshots of the claim of {@link claimSelectedTargets}, which have no room. */
export async function requestRefusedSnapshots(kube: Kube): Promise<void> {
  const head = { apiVersion: "snapshot.storage.k8s.io/v1", kind: "VolumeSnapshot" };
  const spec = { source: { persistentVolumeClaimName: "data-full-0" } };
  const names = ["first", "second"];
  for (const name of names) await kube.apply(JSON.stringify({ ...head, metadata: { name }, spec }));
  for (const name of names) {
    const status = async () =>
      JSON.stringify((await kube.get("volumesnapshot", name))?.status ?? {});
    const isRefused = async () => ((await status()).includes("no room") ? true : undefined);
    await eventually(`the refusal of ${name}`, DEADLINE_MS, isRefused, status);
  }
}

/** Begins a restore and a clone that have no room, and gives both up. */
export async function abandonRestoreAndClone(kube: Kube): Promise<void> {
  await kube.apply(claimOf("source", "8Mi", undefined, SELECTING_CLASS));
  await waitBound(kube, "data-source-0");
  await takeSnapshot(kube, "source", "data-source-0");
  const claim = { kind: "PersistentVolumeClaim", name: "data-source-0" } as const;
  await kube.apply(claimOf("restore", "2Gi", fromSnapshot("source"), SELECTING_CLASS));
  await kube.apply(claimOf("clone", "2Gi", claim, SELECTING_CLASS));
  for (const name of ["data-restore-0", "data-clone-0"]) await waitForEvent(kube, name, "no room");
  await kube.run("delete", "pvc", "data-restore-0", "data-clone-0", "--timeout=120s");
}

/** Deletes the namespace, and waits until it, its snapshots and its maps have gone. */
export async function deleteEverything(kube: Kube): Promise<void> {
  const { namespace } = kube;
  const maps = await mapsOf(kube);
  expect(maps).not.toEqual([]);
  await kube.run("delete", "namespace", namespace, "--wait=false");
  const kinds = "namespaces,pv,volumesnapshotcontents,rawstormaps";
  const ofClaims = ({ spec = {} }: { readonly spec?: Record<string, unknown> }): boolean =>
    JSON.stringify(spec).includes(`"namespace":"${namespace}"`);
  const isEmpty = async (): Promise<true | undefined> => {
    const names = [namespace, ...maps.map(({ name }) => name)];
    const all = await kube.list(kinds);
    return all.some((one) => ofClaims(one) || names.includes(one.metadata.name)) ? undefined : true;
  };
  const left = `pvc,volumesnapshots,rawstorvolumes,${kinds}`;
  await eventually(`${namespace} to go`, DEADLINE_MS, isEmpty, () => kube.run("get", left));
}

/** The maps of the namespace's volumes. */
export async function mapsOf(
  kube: Kube,
): Promise<readonly { readonly name: string; readonly spec: RawstorMapSpec }[]> {
  return (await kube.list("rawstormaps"))
    .map(({ metadata, spec }) => ({ name: metadata.name, spec: spec as unknown as RawstorMapSpec }))
    .filter(({ spec }) => spec.volume?.namespace === kube.namespace);
}

async function waitForEvent(kube: Kube, claim: string, text: string): Promise<void> {
  const messages = ["-o", "jsonpath={.items[*].message}"];
  const events = () =>
    kube.run("get", "events", `--field-selector=involvedObject.name=${claim}`, ...messages);
  const isTold = async () => ((await events()).includes(text) ? true : undefined);
  await eventually(`an Event of ${claim} with: ${text}`, DEADLINE_MS, isTold, events);
}
