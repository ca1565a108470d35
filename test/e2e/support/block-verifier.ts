// `fio --verify` on a whole raw block claim, pass after pass. Every block carries its offset and
// the number of its pass. `nextVerifiedPass` of verifier.ts follows the pod.
import { ensureFio, FIO } from "#test/support/fio.ts";

import { loadToolImage } from "./tool-image.ts";
import type { World } from "./world.ts";

const NAME = "verifier";
const DEVICE = "/dev/claim";

/** The claim, and the node that the pod takes if it can. */
export interface BlockVerifier {
  readonly storageClassName: string;
  readonly mib: number;
  readonly preferredNode: string;
}

/**
 * Passes take the two halves of the device in turns, so the half of the last finished pass is
 * always whole. The first 4 KiB hold that pass's number, and shift the requests across chunk
 * boundaries.
 */
function scriptOf(mib: number): string {
  const halfKib = (mib / 2) * 1024 - 128;
  return `
fail() { echo FAILED; exec sleep 86400; }
pass() {
  ${FIO} --name=verify --thread --filename=${DEVICE} --offset=$((4 + n % 2 * ${halfKib}))k \\
    --size=${halfKib}k --rw=randwrite --bs=128k --direct=1 --end_fsync=1 --rate=16m \\
    --output=/dev/null --verify=pattern --verify_pattern="$(printf 0x%08x $n)%o" \\
    --verify_fatal=1 --verify_state_save=0 "$@" || fail
}
n=$(head -c 16 ${DEVICE} | tr -dc 0-9)
if [ -n "$n" ]; then pass --verify_only; else n=0; fi
while :; do
  n=$((n + 1))
  pass
  { echo $n | dd of=${DEVICE} bs=4096 conv=sync,notrunc,fsync status=none; } || fail
  echo "verified $n"
done`;
}

/** Loads the image onto the nodes, and returns the StatefulSet. */
export async function blockVerifier({ cluster }: World, wanted: BlockVerifier): Promise<object> {
  const { storageClassName, mib, preferredNode } = wanted;
  await ensureFio("verifies the blocks of a claim");
  const container = {
    name: NAME,
    image: await loadToolImage(cluster, { name: "fio", programs: [FIO] }),
    command: ["sh", "-c", scriptOf(mib)],
    volumeDevices: [{ name: "data", devicePath: DEVICE }],
  };
  const matchExpressions = [
    { key: "kubernetes.io/hostname", operator: "In", values: [preferredNode] },
  ];
  const preferred = [{ weight: 100, preference: { matchExpressions } }];
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } };
  const claim = {
    accessModes: ["ReadWriteOnce"],
    volumeMode: "Block",
    storageClassName,
    resources: { requests: { storage: `${mib}Mi` } },
  };
  const labels = { app: NAME };
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: NAME },
    spec: {
      serviceName: NAME,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { terminationGracePeriodSeconds: 1, affinity, containers: [container] },
      },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    },
  };
}
