// Injects faults into the processes, links and disks of a collection's pods, using the nodes' own
// tools. A caller that breaks a link or a disk must repair it.
import { condition, eventually, type AnyObject, type Kube } from "./kube.ts";
import type { World } from "./world.ts";

/** Where a data pod runs and what it stores on. */
export interface Place {
  readonly pod: string;
  readonly node: string;
  /** Folder of its volume, on its node. */
  readonly folder: string;
  /** Claim of its volume. */
  readonly claim: string;
}

interface PodParts {
  readonly nodeName?: string;
  readonly volumes?: readonly {
    readonly persistentVolumeClaim?: { readonly claimName: string };
  }[];
}

/** The data pods of a collection by ordinal, each with its place. */
export async function placesOf(kube: Kube, selector: string): Promise<readonly Place[]> {
  const pods = [...(await kube.list("pods", selector))].sort((one, two) =>
    one.metadata.name.localeCompare(two.metadata.name, "en", { numeric: true }),
  );
  const claims = await kube.list("persistentvolumeclaims", selector);
  const volumes = await kube.list("persistentvolumes");
  return pods.map((pod) => {
    const { nodeName: node = "", volumes: mounts = [] } = (pod.spec ?? {}) as PodParts;
    const claim = mounts.find((one) => one.persistentVolumeClaim)?.persistentVolumeClaim?.claimName;
    const volumeName = named(claims, claim ?? "").spec?.["volumeName"];
    const { local } = named(volumes, String(volumeName)).spec as { local?: { path: string } };
    if (claim === undefined || local === undefined)
      throw new Error(`no disk: ${pod.metadata.name}`);
    return { pod: pod.metadata.name, node, folder: local.path, claim };
  });
}

function named(list: readonly AnyObject[], name: string): AnyObject {
  const found = list.find((one) => one.metadata.name === name);
  if (found === undefined) throw new Error(`there is no ${name}`);
  return found;
}

/** Runs a program on a node. Throws with its output if it fails. */
export async function onNode(
  world: Pick<World, "cluster">,
  node: string,
  ...argv: readonly string[]
): Promise<string> {
  const { code, stdout, stderr } = await world.cluster.node(node).exec(argv);
  if (code !== 0) throw new Error(`${argv.join(" ")} on ${node}: ${code} ${stderr}`);
  return stdout;
}

/** Container of a pod that runs, as containerd names it. */
async function containerOf({ kube }: World, pod: string): Promise<string | undefined> {
  const statuses = (await kube.get("pod", pod))?.status?.["containerStatuses"] as
    | readonly { readonly containerID?: string; readonly state?: object }[]
    | undefined;
  const [first] = statuses ?? [];
  if (first?.state === undefined || !("running" in first.state)) return undefined;
  return first.containerID?.replace("containerd://", "");
}

/** Ends the process of a pod's first container at once, as a crash does. */
export async function killProcess(
  world: World,
  { pod, node }: Pick<Place, "pod" | "node"> & Partial<Place>,
): Promise<void> {
  const id = await containerOf(world, pod);
  if (id === undefined) throw new Error(`${pod} does not run`);
  await onNode(world, node, "ctr", "-n", "k8s.io", "tasks", "kill", "-s", "SIGKILL", id);
}

/**
 * Starts a stopped node and waits until this pod on it is Ready again. The collection's status is
 * not enough: if the operator ran on that node, the status dates from before the loss until an
 * operator is back, and shows nothing missing.
 */
export async function takeBack(world: World, { pod, node }: Place): Promise<void> {
  const before = await containerOf(world, pod);
  await world.cluster.node(node).start();
  await eventually(`${pod} to be Ready again`, 120_000, async () => {
    const now = await containerOf(world, pod);
    if (now === undefined || now === before) return undefined;
    const isReady = condition(await world.kube.get("pod", pod), "Ready")?.status === "True";
    return isReady ? true : undefined;
  });
}

/**
 * Drops the packets that other nodes and their pods send to this node. Its own packets still
 * arrive, as does traffic with the host (clients, API server). {@link hear} ends the fault.
 */
export async function deafen(world: World, node: string): Promise<void> {
  await onNode(world, node, ...(await deafness(world, node, "-A")));
}

/** Undoes {@link deafen}. */
export async function hear(world: World, node: string): Promise<void> {
  await onNode(world, node, ...(await deafness(world, node, "-D")));
}

async function deafness(world: World, node: string, verb: "-A" | "-D"): Promise<readonly string[]> {
  const route = await onNode(world, node, "ip", "route", "show", "default");
  const host = /via (\S+)/.exec(route)?.[1];
  if (host === undefined) throw new Error(`${node} has no way to the host: ${route}`);
  return `iptables -t raw ${verb} PREROUTING -i eth0 ! -s ${host} -j DROP`.split(" ");
}

const FOREIGN = "not-ours";

/**
 * Fills a volume to this percentage of its file system. With 100, it writes until no space is left.
 */
export async function fillDisk(world: World, place: Place, percent: number): Promise<void> {
  const file = `${place.folder}/${FOREIGN}`;
  if (percent === 100) {
    // cat is expected to fail once the disk is full.
    await onNode(world, place.node, "sh", "-c", `! cat /dev/zero >> ${file} 2> /dev/null`);
    return;
  }
  const table = await onNode(world, place.node, "df", "-k", "--output=size,used", place.folder);
  const [size = 0, used = 0] = (table.trim().split("\n")[1] ?? "").trim().split(/\s+/).map(Number);
  const missing = Math.ceil((size * percent) / 100) - used;
  await onNode(world, place.node, "fallocate", "-l", `${missing}KiB`, file);
}

/** Undoes {@link fillDisk}. */
export async function freeDisk(world: World, { node, folder }: Place): Promise<void> {
  await onNode(world, node, "rm", "-f", `${folder}/${FOREIGN}`);
}

/** Removes everything from a volume, as if an empty disk stood in the place of the old one. */
export async function emptyDisk(world: World, { node, folder }: Place): Promise<void> {
  await onNode(world, node, "find", folder, "-mindepth", "1", "-delete");
}

/** Tags an image on the nodes with a new name, which Kubernetes treats as a different image. */
export async function renameImage(world: World, from: string, to: string): Promise<void> {
  for (const node of world.cluster.nodes) {
    await onNode(world, node, "ctr", "-n", "k8s.io", "images", "tag", "--force", from, to);
  }
}
