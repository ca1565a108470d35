// One pod with many small claims. Each claim holds a file of random bytes, whose checksum the pod
// prints when it starts.
import { claimOf } from "./claim-user.ts";
import { eventually, type Kube } from "./kube.ts";
import { waitBound } from "./snapshots.ts";
import { loadToolImage } from "./tool-image.ts";
import type { World } from "./world.ts";

const POD = "checksums";
const DEADLINE_MS = 180_000;

/** Each claim has 32 MiB, of which the file takes 18. */
const SCRIPT = `set -e
for folder in /claims/*; do
  [ -e $folder/file ] || dd if=/dev/urandom of=$folder/file bs=1M count=18 conv=fsync status=none
  sha256sum $folder/file
done
echo done
exec sleep 86400`;

/** Creates the claims `data-NAME-0`, and waits until they are bound. */
export async function createSmallClaims(kube: Kube, names: readonly string[]): Promise<void> {
  await kube.apply(names.map((name) => claimOf(name, "32Mi")).join("\n---\n"));
  for (const name of names) await waitBound(kube, `data-${name}-0`);
}

/** Starts a new pod, which mounts the claims anew, and returns a line with a checksum for each. */
export async function readChecksums(
  { cluster, kube }: World,
  names: readonly string[],
): Promise<readonly string[]> {
  await kube.run("delete", "pod", POD, "--ignore-not-found");
  await eventually("the claims to be unmounted", DEADLINE_MS, async () => {
    const claims = await kube.list("persistentvolumeclaims");
    const own = claims.filter(({ metadata }) =>
      names.some((one) => metadata.name === `data-${one}-0`),
    );
    const volumes = own.map(({ spec }) => String(spec?.["volumeName"]));
    const nodes = await kube.run(
      "get",
      "rvol",
      ...volumes,
      "-o",
      "jsonpath={.items[*].status.node}",
    );
    return nodes.trim() === "" ? true : undefined;
  });
  const container = {
    name: POD,
    image: await loadToolImage(cluster, { name: "busybox", programs: [] }),
    command: ["sh", "-c", SCRIPT],
    volumeMounts: names.map((name) => ({ name, mountPath: `/claims/${name}` })),
  };
  const spec = {
    terminationGracePeriodSeconds: 1,
    securityContext: { runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532 },
    containers: [container],
    volumes: names.map((name) => ({
      name,
      persistentVolumeClaim: { claimName: `data-${name}-0` },
    })),
  };
  await kube.apply(
    JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: POD }, spec }),
  );
  const read = async (): Promise<readonly string[] | undefined> => {
    const lines = (await kube.run("logs", POD)).trim().split("\n");
    return lines.pop() === "done" ? lines : undefined;
  };
  return await eventually("the checksums", DEADLINE_MS, read, () =>
    kube.run("describe", "pod", POD),
  );
}
