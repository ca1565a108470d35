// A container that appends numbered lines to /data/log and prints each number once it is synced.
// It first checks the lines of its predecessors, and exits at the first wrong line or I/O error.
import { BUSYBOX_IMAGE } from "#hack/cluster/engines/local/node-config.ts";

import { eventually, type Kube } from "./kube.ts";

const DEADLINE_MS = 180_000;
/** The number of new lines that proves that writes continue. */
const LINES = 5;

const SCRIPT = `
trap 'exit 0' TERM
touch /data/log || exit 1
i=$(awk '$1 != sprintf("%08d", NR - 1) { bad = NR } END { print bad ? "wrong line " bad : NR }' /data/log)
echo "found $i"
case $i in wrong*) exit 1;; esac
while :; do
  printf '%08d\\n' "$i" | dd of=/data/log oflag=append conv=notrunc,fsync 2>/tmp/error || {
    cat /tmp/error; exit 1; }
  echo "$i"
  i=$((i + 1))
  sleep 0.2
done`;

/** The spec of a pod that runs `script` with the claim `claimName` at /data. */
export function podOnClaim(claimName: string, script: string = SCRIPT): Record<string, unknown> {
  const volumeMounts = [{ name: "data", mountPath: "/data" }];
  return {
    terminationGracePeriodSeconds: 2,
    containers: [
      { name: "main", image: BUSYBOX_IMAGE, command: ["sh", "-c", script], volumeMounts },
    ],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName } }],
  };
}

/** The progress that a writer has printed. */
export interface Progress {
  /** The number of lines that the writer found at its start. */
  readonly found: number;
  /** The number of the last line that the pod has synced. */
  readonly last: number;
}

/** Waits until the pod has synced further lines. Fails if its container has ever ended. */
export async function keepsWriting(kube: Kube, pod: string): Promise<Progress> {
  let first: number | undefined;
  const progress = await eventually(
    `${pod} to write`,
    DEADLINE_MS,
    async () => {
      const log = await kube.run("logs", pod, "--request-timeout=5s");
      const [head = "", ...lines] = log.trim().split("\n");
      const last = Number(lines.at(-1));
      if (Number.isNaN(last)) throw new Error(`it printed ${log.slice(-200)}`);
      first ??= last;
      return last >= first + LINES ? { found: Number(head.split(" ")[1]), last } : undefined;
    },
    () => kube.run("describe", "pod", pod),
  );
  const statuses = (await kube.get("pod", pod))?.status?.["containerStatuses"];
  const [{ restartCount }] = statuses as readonly [{ readonly restartCount: number }];
  if (restartCount > 0) throw new Error(`${pod} ended: ${await kube.run("logs", pod, "-p")}`);
  return progress;
}
