// csi-sanity, the conformance suite of CSI drivers, on the volumes of a cluster: with snapshots,
// clones and growth. It runs in a pod that reaches the sockets of the controller and of the node.
import { expect } from "@jest/globals";

import { CSI_DRIVER_NAME, csiPaths } from "#api/workload/rawstor/csi.ts";
import { CSI_SANITY } from "#hack/cluster/build/published.ts";
import { buildPublished } from "#hack/cluster/build/sidecars.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import type { Say } from "#hack/scripts/deploy/deploy.ts";

import { apply } from "./claims.ts";
import { eventually } from "./kube.ts";
import { loadToolImage } from "./tool-image.ts";
import type { World } from "./world.ts";

const NAME = "csi-sanity";
const MIB = 1 << 20;

/** The socket of a controller's pod has a path that is too long to connect to, hence the link. */
function scriptOf(program: string, controllerUid: string, namespace: string): string {
  const { kubelet, socket } = csiPaths;
  const folder = `${kubelet}/${NAME}`;
  const args = [
    `--csi.endpoint=unix://${kubelet}/plugins/${CSI_DRIVER_NAME}/${socket}`,
    `--csi.controllerendpoint=unix:///tmp/controller/${socket}`,
    "--csi.testvolumeparameters=/tmp/parameters.yaml",
    `--csi.stagingdir=${folder}-staging`,
    `--csi.mountdir=${folder}-mount`,
    `--csi.testvolumesize=${16 * MIB}`,
    `--csi.testvolumeexpandsize=${24 * MIB}`,
    "--ginkgo.no-color",
    "--ginkgo.v",
  ];
  return [
    `ln -s ${kubelet}/pods/${controllerUid}/volumes/kubernetes.io~empty-dir/socket /tmp/controller`,
    `echo 'csi.storage.k8s.io/pvc/namespace: ${namespace}' > /tmp/parameters.yaml`,
    `exec ${program} ${args.join(" ")}`,
  ].join("\n");
}

/** Runs the suite. It counts volumes and snapshots, so no others may come or go meanwhile. */
export async function expectSanityPasses({ cluster, kube }: World, say: Say): Promise<void> {
  const csi = kube.in("rawstor-csi");
  const program = await buildPublished(hostRunner, say, CSI_SANITY);
  const image = await loadToolImage(cluster, { name: NAME, programs: [], files: [program] });
  const controllers = await csi.list("pods", "app.kubernetes.io/name=csi-controller");
  const controller = controllers.find(({ metadata }) => !("deletionTimestamp" in metadata));
  const container = {
    name: NAME,
    image,
    command: ["sh", "-ec", scriptOf(program, String(controller?.metadata.uid), kube.namespace)],
    volumeMounts: [
      { name: "kubelet", mountPath: csiPaths.kubelet, mountPropagation: "HostToContainer" },
    ],
  };
  const spec = {
    restartPolicy: "Never",
    nodeName: controller?.spec?.["nodeName"],
    containers: [container],
    volumes: [{ name: "kubelet", hostPath: { path: csiPaths.kubelet } }],
  };
  await apply(csi, "v1/Pod", NAME, spec);
  const logs = (): Promise<string> => csi.run("logs", NAME);
  const ended = async () => {
    const phase = (await csi.get("pod", NAME))?.status?.["phase"];
    return phase === "Succeeded" || phase === "Failed" ? phase : undefined;
  };
  const run = async () => ({
    phase: await eventually("csi-sanity to end", 840_000, ended, logs),
    said: await logs(),
  });
  const { phase, said } = await run().finally(() => csi.run("delete", "pod", NAME));
  const [summary = "", passed] = /(\d+) Passed \|.*/.exec(said) ?? [];
  say(phase === "Succeeded" ? summary : said);
  expect(said.split("\n").filter((line) => line.includes("[FAIL]"))).toEqual([]);
  expect(phase).toBe("Succeeded");
  expect(said).not.toMatch(/(CreateSnapshot|ListSnapshots|Cloning) not supported/);
  expect(Number(passed)).toBeGreaterThan(60);
}
