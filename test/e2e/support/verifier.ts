// `fio --verify` in a pod with a claim, pass after pass. Every block carries its offset and the
// number of its pass, so a lost, old or misplaced block is found, also by the next pod on another
// node.
import { ensureFio, FIO } from "#test/support/fio.ts";

import { claimUser } from "./claim-user.ts";
import { eventually, type Kube } from "./kube.ts";
import { loadToolImage } from "./tool-image.ts";
import type { World } from "./world.ts";

const NAME = "verifier";
/** The pod's name. */
export const VERIFIER_POD = `${NAME}-0`;

/** Passes take two files in turns, so the file of the last finished pass is always whole. */
const SCRIPT = `
fail() { echo FAILED; exec sleep 86400; }
pass() {
  ${FIO} --name=verify --thread --filename=/data/file-$((n % 2)) --size=1M --rw=randwrite --bs=4k \\
    --direct=1 --fsync=32 --end_fsync=1 --rate_iops=,64 --output=/dev/null --verify=pattern \\
    --verify_pattern="$(printf 0x%08x $n)%o" --verify_fatal=1 --verify_state_save=0 "$@" || fail
}
n=0
if [ -e /data/done ]; then n=$(cat /data/done); pass --verify_only; fi
while :; do
  n=$((n + 1))
  pass
  { echo $n | dd of=/data/done conv=notrunc,fsync status=none; } || fail
  echo "verified $n"
done`;

/** Starts the pod. */
export async function startVerifier({ cluster, kube }: World): Promise<void> {
  await ensureFio("verifies the blocks of a claim");
  const image = await loadToolImage(cluster, { name: "fio", programs: [FIO] });
  await kube.apply(JSON.stringify(claimUser({ name: NAME, image, script: SCRIPT, size: "64Mi" })));
}

/** Waits until the pod finishes another pass; returns its number. Throws if a pass has failed. */
export async function nextVerifiedPass(kube: Kube, deadlineMs: number): Promise<number> {
  const lastIn = (log: string): number => Number(/verified (\d+)\n$/.exec(log)?.[1] ?? 0);
  let first: number | undefined;
  const log = await eventually("a pass of fio", deadlineMs, async () => {
    const text = await kube.run("logs", VERIFIER_POD, "--request-timeout=5s");
    first ??= lastIn(text);
    return text.includes("FAILED") || lastIn(text) > first ? text : undefined;
  });
  if (log.includes("FAILED")) throw new Error(`fio failed:\n${log.slice(-2_000)}`);
  return lastIn(log);
}
