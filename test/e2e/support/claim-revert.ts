// A claim is reverted to a snapshot from before its growth by the commands of the guide, and then
// to the safety snapshot that the revert has taken.
import { expect } from "@jest/globals";

import { BUSYBOX_IMAGE } from "#hack/cluster/engines/local/node-config.ts";
import type { Say } from "#hack/scripts/deploy/deploy.ts";

import { claimUser } from "./claim-user.ts";
import { eventually, type Kube } from "./kube.ts";
import { takeSnapshot } from "./snapshots.ts";

const MINUTES_3 = 180_000;

/** Needs the snapshot controller. Leaves a StatefulSet, its claim of 64Mi and two snapshots. */
export async function expectRevertAndUndo(kube: Kube, say: Say): Promise<void> {
  const [claim, pod] = ["data-reverted-0", "reverted-0"];
  const user = { name: "reverted", image: BUSYBOX_IMAGE, script: "exec sleep 3600", size: "32Mi" };
  const run = (script: string) => kube.run("exec", pod, "--", "sh", "-ec", script);
  const scale = async (replicas: number): Promise<void> => {
    await kube.run("scale", "statefulset/reverted", `--replicas=${replicas}`);
    if (replicas > 0) await kube.run("rollout", "status", "statefulset/reverted", "--timeout=180s");
  };
  /** Runs the commands of the guide, and returns the message. */
  const revert = async (value: string, phase: string): Promise<string> => {
    await kube.run("annotate", "--overwrite", "pvc", claim, `rawstor.io/revert-to=${value}`);
    const status = `jsonpath={.metadata.annotations.rawstor\\.io/revert-status}=${value}: ${phase}`;
    const message = "jsonpath={.metadata.annotations.rawstor\\.io/revert-message}";
    const read = () => kube.run("get", "pvc", claim, "-o", message);
    await kube
      .run("wait", "pvc", claim, `--for=${status}`, "--timeout=100s")
      .finally(async () => say(`${value}: ${await read()}`));
    return await read();
  };
  const write = "head -c 4194304 /dev/urandom >/data/file; sync; sha256sum /data/file";
  const sizeOf = async () => Number(await run("df -m /data | awk 'END { print $(NF - 4) }'"));
  await kube.apply(JSON.stringify(claimUser(user)));
  await scale(1);
  const monday = await run(write);
  await takeSnapshot(kube, "monday", claim);
  await kube.patch("pvc", claim, { spec: { resources: { requests: { storage: "64Mi" } } } });
  const tuesday = await run(write);
  expect(await revert("monday", "Failed")).toContain("in use on node");

  await scale(0);
  const [, safety = ""] = /VolumeSnapshot (\S+)/.exec(await revert("monday/2", "Done")) ?? [];
  await scale(1);
  expect(await run("sha256sum /data/file")).toBe(monday);
  expect(await sizeOf()).toBeGreaterThan(40);

  await scale(0);
  await revert(safety, "Done");
  // GitOps puts an earlier value back while the volume is detached.
  await revert("monday/2", "Ignored");
  await scale(1);
  expect(await run("sha256sum /data/file")).toBe(tuesday);

  const name = `pvc-${String((await kube.get("pvc", claim))?.metadata.uid)}`;
  const countOf = async () => (await kube.get("rvol", name))?.status?.["snapshotCount"];
  expect(await countOf()).toBe(3);
  await kube.run("wait", "volumesnapshot", safety, "--for=jsonpath={.status.readyToUse}=true");
  await kube.run("delete", "volumesnapshot", safety, "--timeout=120s");
  await eventually("the safety snapshot to go", MINUTES_3, async () =>
    (await countOf()) === 2 ? true : undefined,
  );
}
