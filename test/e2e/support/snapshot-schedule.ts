// A snapshot schedule from the template of a StatefulSet, with both replicas of the CSI controller.
import { expect } from "@jest/globals";

import { SCHEDULED_FOR_LABEL, scheduleAnnotations as KEYS } from "#api/workload/rawstor/csi.ts";
import { BUSYBOX_IMAGE } from "#hack/cluster/engines/local/node-config.ts";

import { claimOf, claimUser } from "./claim-user.ts";
import { eventually, type AnyObject, type Kube } from "./kube.ts";
import { fromSnapshot, takeSnapshot } from "./snapshots.ts";

const NAME = "scheduled";
const CLAIM = `data-${NAME}-0`;
const SIZE = "32Mi";
const WAIT_MS = 180_000;

/** The annotations of a claim that gets a snapshot every minute, and keeps one. */
export const EVERY_MINUTE = { [KEYS.schedule]: "* * * * *", [KEYS.keep]: "1" };

/**
 * Shows runs, pruning, a bad annotation, the metric, and a restore after the claim's deletion. Needs
 * the driver, targets and the snapshot controller. Takes about three minutes, and removes its objects.
 */
export async function expectScheduledSnapshots(kube: Kube): Promise<void> {
  await startUser(kube, NAME, "echo undo > /data/file; sync", EVERY_MINUTE);
  await takeSnapshot(kube, `${NAME}-manual`, CLAIM);
  const first = await waitScheduled(kube, CLAIM);
  const uid = String((await kube.get("pvc", CLAIM))?.metadata.uid);
  const series = () => kube.list("volumesnapshots", `${SCHEDULED_FOR_LABEL}=${uid}`);
  const kept = await eventually(`${first} to be pruned`, WAIT_MS, async () => {
    const [only, ...others] = await series();
    return only?.metadata.name === first || others.length > 0 ? undefined : only;
  });
  expect(kept.status?.["readyToUse"]).toBe(true);
  await waitDue(kube, (seconds) => seconds > 0);

  await kube.run("annotate", "pvc", CLAIM, "--overwrite", `${KEYS.keep}=many`);
  await waitDue(kube, (seconds) => seconds === 0);
  await eventually("the Event about the annotation", WAIT_MS, async () => {
    const text = await kube.run("describe", "pvc", CLAIM);
    return text.includes(`${KEYS.keep} is "many"`) || undefined;
  });

  await kube.run("delete", `statefulset/${NAME}`, `pvc/${CLAIM}`, "--timeout=120s");
  const last = (await series()).at(-1)?.metadata.name ?? "";
  await kube.apply(claimOf("undone", SIZE, fromSnapshot(last)));
  await startUser(kube, "undone", "true");
  expect(await kube.run("exec", "undone-0", "--", "cat", "/data/file")).toBe("undo\n");
  await kube.run("delete", "statefulset/undone", "pvc/data-undone-0", "--timeout=120s");
  // This fails if the schedule has pruned the manual snapshot.
  await kube.run("delete", "volumesnapshot", `${NAME}-manual`);
  await kube.run("delete", "volumesnapshots", "-l", `${SCHEDULED_FOR_LABEL}=${uid}`);
}

/** Starts a StatefulSet with these annotations on its claim, and waits until `script` has run. */
export async function startUser(
  kube: Kube,
  name: string,
  script: string,
  annotations: Readonly<Record<string, string>> = {},
): Promise<void> {
  const user = { name, image: BUSYBOX_IMAGE, size: SIZE, annotations };
  await kube.apply(
    JSON.stringify(claimUser({ ...user, script: `${script}; echo done; sleep 1d` })),
  );
  await waitStarted(kube, name);
}

/** Waits until the pod of {@link startUser} has run its script. */
export async function waitStarted(kube: Kube, name: string): Promise<void> {
  await eventually(
    `${name}-0 to start`,
    WAIT_MS,
    async () => (await kube.run("logs", `${name}-0`)).includes("done") || undefined,
    () => kube.run("describe", "pods,pvc"),
  );
}

/** Waits for a Ready scheduled snapshot of the claim, and returns its name. */
export async function waitScheduled(kube: Kube, claim: string): Promise<string> {
  const uid = String((await kube.get("pvc", claim))?.metadata.uid);
  const isReady = ({ status }: AnyObject): boolean => status?.["readyToUse"] === true;
  const found = await eventually(
    `a scheduled snapshot of ${claim}`,
    WAIT_MS,
    async () => (await kube.list("volumesnapshots", `${SCHEDULED_FOR_LABEL}=${uid}`)).find(isReady),
    () => kube.run("describe", "pvc,volumesnapshots"),
  );
  return found.metadata.name;
}

/** Waits until every replica exports such a due time for the claim. */
async function waitDue(kube: Kube, holds: (seconds: number) => boolean): Promise<void> {
  const labels = `namespace="${kube.namespace}",persistentvolumeclaim="${CLAIM}"`;
  const series = `rawstor_snapshot_due_timestamp_seconds{${labels}} `;
  await eventually(`the metric ${series}`, WAIT_MS, async () => {
    const pods = await kube.in("rawstor-csi").list("pods", "app.kubernetes.io/name=csi-controller");
    for (const { status } of pods) {
      const page = await (await fetch(`http://${String(status?.["podIP"])}:9090/metrics`)).text();
      const line = page.split("\n").find((one) => one.startsWith(series));
      if (line === undefined || !holds(Number(line.slice(series.length)))) return undefined;
    }
    return pods.length > 0 || undefined;
  });
}
