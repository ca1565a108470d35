// csi-sanity, the conformance suite of CSI drivers, on the volumes of a cluster: with snapshots,
// clones and growth. It runs in a pod that reaches the sockets of the controller and of the node.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { CSI_DRIVER_NAME, csiPaths } from "#api/workload/rawstor/csi.ts";
import { CSI_SANITY } from "#hack/cluster/build/published.ts";
import { buildPublished } from "#hack/cluster/build/sidecars.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { installDriver } from "./support/driver.ts";
import { eventually, type Kube } from "./support/kube.ts";
import { addTargets, removeTargets, type TargetDisk } from "./support/targets.ts";
import { loadToolImage } from "./support/tool-image.ts";
import { openWorld, type World } from "./support/world.ts";

const NAME = "csi-sanity";
const MIB = 1 << 20;
const DISKS: readonly TargetDisk[] = ["node-1", "node-2"].map((nodeName) => {
  return { name: `sanity-${nodeName}`, nodeName, path: "/var/lib/rawstor/disks/disk-1" };
});

let world: World;
let csi: Kube;

const say = (line: string): void => void process.stderr.write(`sanity: ${line}\n`);

beforeAll(async () => {
  world = await openWorld("e2e-sanity");
  csi = world.kube.in("rawstor-csi");
  await installDriver(world.cluster, say);
  await addTargets(world.kube, DISKS);
}, 1_800_000);

afterAll(async () => {
  await csi.run("delete", "pod", NAME, "--ignore-not-found");
  await removeTargets(world, DISKS);
  await world.dispose();
}, 400_000);

/** The socket of a controller's pod has a path that is too long to connect to, hence the link. */
function scriptOf(program: string, controllerUid: string): string {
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
    `echo 'csi.storage.k8s.io/pvc/namespace: ${world.kube.namespace}' > /tmp/parameters.yaml`,
    `exec ${program} ${args.join(" ")}`,
  ].join("\n");
}

it("passes csi-sanity with snapshots and clones", async () => {
  const program = await buildPublished(hostRunner, say, CSI_SANITY);
  const image = await loadToolImage(world.cluster, { name: NAME, programs: [], files: [program] });
  const controllers = await csi.list("pods", "app.kubernetes.io/name=csi-controller");
  const controller = controllers.find(({ metadata }) => !("deletionTimestamp" in metadata));
  const container = {
    name: NAME,
    image,
    command: ["sh", "-ec", scriptOf(program, String(controller?.metadata.uid))],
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
  await csi.apply(
    JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: NAME }, spec }),
  );
  const logs = (): Promise<string> => csi.run("logs", NAME);
  const ended = async () => {
    const phase = (await csi.get("pod", NAME))?.status?.["phase"];
    return phase === "Succeeded" || phase === "Failed" ? phase : undefined;
  };
  const phase = await eventually("csi-sanity to end", 840_000, ended, logs);
  const said = await logs();
  const [summary = "", passed] = /(\d+) Passed \|.*/.exec(said) ?? [];
  say(phase === "Succeeded" ? summary : said);
  expect(said.split("\n").filter((line) => line.includes("[FAIL]"))).toEqual([]);
  expect(phase).toBe("Succeeded");
  expect(said).not.toMatch(/(CreateSnapshot|ListSnapshots|Cloning) not supported/);
  expect(Number(passed)).toBeGreaterThan(60);
}, 1_200_000);
