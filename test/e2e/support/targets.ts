// Disks of nodes as OstTargets, and volumes on them.
import { conditions } from "#api/meta/index.ts";

import { onNode } from "./faults.ts";
import { condition, eventually, waitCondition, type AnyObject, type Kube } from "./kube.ts";
import type { World } from "./world.ts";

const READY_MS = 300_000;

/** A disk of a node. */
export interface TargetDisk {
  readonly name: string;
  readonly nodeName: string;
  readonly path: string;
  /** How much of the disk may be used; all of it by default. */
  readonly capacity?: string;
}

/** Applies one target. */
export async function applyTarget(kube: Kube, { name, ...spec }: TargetDisk): Promise<void> {
  const head = { apiVersion: "rawstor.io/v1alpha1", kind: "OstTarget", metadata: { name } };
  await kube.apply(JSON.stringify({ ...head, spec }));
}

/** Applies targets and waits until all are ready. */
export async function addTargets(kube: Kube, disks: readonly TargetDisk[]): Promise<void> {
  for (const disk of disks) await applyTarget(kube, disk);
  const isReady = { type: "Ready", status: "True" };
  for (const { name } of disks) {
    await waitCondition(kube, { kind: "osttarget", name }, isReady, READY_MS);
  }
}

/** Removes targets once nothing is on them, and leaves blank disks. */
export async function removeTargets(world: World, disks: readonly TargetDisk[]): Promise<void> {
  const names = disks.map(({ name }) => name);
  await world.kube.run("delete", "osttarget", ...names, "--ignore-not-found", "--timeout=150s");
  const records = names.map((name) => `${name}-identity`);
  const rawstor = world.kube.in("rawstor-system");
  await rawstor.run("delete", "configmap", ...records, "--ignore-not-found");
  for (const { nodeName, path } of disks) {
    await onNode(world, nodeName, "find", path, "-mindepth", "1", "-delete");
  }
}

/** Waits until the volume can be used and has all copies, and nothing is left to be done for it. */
export async function wholeVolume(
  kube: Kube,
  name: string,
  deadlineMs: number,
): Promise<AnyObject> {
  return await eventually(
    `RawstorVolume ${name} to be whole`,
    deadlineMs,
    async () => {
      const volume = await kube.get("rawstorvolume", name);
      const isWell =
        condition(volume, conditions.READY)?.status === "True" &&
        condition(volume, conditions.REDUNDANT)?.status !== "False";
      const isBusy = condition(volume, conditions.RECONCILING)?.status === "True";
      return isWell && !isBusy ? volume : undefined;
    },
    async () => JSON.stringify((await kube.get("rawstorvolume", name))?.status, null, 1),
  );
}
