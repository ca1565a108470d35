// Real clusters of the local engine, 100 ms apart (wide-area.ts), each with one pod of the
// operator, the gateway and the relay.
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";

import type { Pod } from "kubernetes-types/core/v1.js";

import { GATEWAY_PORTS } from "#api/workload/oaas/programs/gateway.ts";
import { RELAY_PORTS } from "#api/workload/oaas/programs/relay.ts";
import { API_PORT } from "#hack/cluster/engines/local/layout.ts";
import { nameInCheckout, openCluster } from "#hack/cluster/index.ts";
import { together } from "#hack/cluster/wait.ts";
import { applyManifest, deploymentsIn, installKinds } from "#hack/scripts/deploy/deploy.ts";
import type { BuiltImage } from "#hack/images/index.ts";
import { archivesOf, buildImages } from "#hack/images/index.ts";

import { GatewayClient } from "../gateway.ts";
import { Kube } from "../kube.ts";
import { logsOf } from "../own-cluster.ts";
import type { Bed, Plane, Site } from "./bed.ts";
import { NAMESPACE, readPlane, SYSTEM, writeContexts } from "./bed.ts";
import { publicHostOf, WideArea } from "./wide-area.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..", "..");
const IMAGES = ["operator-oaas", "gateway", "odgm", "runner"];

/** A bed whose clusters have kubelets, containers and disks. It needs Linux and root. */
export class RealBed implements Bed {
  readonly kubeconfigPath: string;
  readonly folder: string;
  readonly #name: string;
  readonly #planes: Plane[] = [];
  readonly #network = new WideArea();
  readonly #crashed = new Set<string>();

  /** `name` has at most six characters. */
  constructor(name: string) {
    this.#name = name;
    this.folder = join(ROOT, ".build", "beds", name);
    this.kubeconfigPath = join(this.folder, "kubeconfig");
  }

  /** A cluster that `nodes` does not name has one node. */
  async open(
    names: readonly string[],
    nodes: Readonly<Record<string, number>> = {},
  ): Promise<readonly Site[]> {
    await rm(this.folder, { recursive: true, force: true });
    await mkdir(this.folder, { recursive: true });
    const images = await buildImages(IMAGES);
    for (const name of names) await this.#openPlane(name, nodes[name] ?? 1);
    await writeContexts(this.kubeconfigPath, this.#planes);
    await together(this.#planes.map((plane) => install(plane, images)));
    for (const to of this.#planes) {
      const relay = await serviceHost(to, "relay");
      const others = this.#planes.filter((from) => from !== to);
      for (const from of others) await this.#network.connect(from, to, relay);
    }
    for (const plane of this.#planes) await this.#network.attach(plane);
    return await Promise.all(this.#planes.map(siteOf));
  }

  async cut({ name }: Site): Promise<void> {
    await this.#network.setCut(name, true);
  }

  async heal({ name }: Site): Promise<void> {
    await this.#network.setCut(name, false);
  }

  async powerOff(site: Site): Promise<void> {
    const plane = this.#planeOf(site);
    this.#network.detach(plane);
    await together(plane.cluster.nodes.map((node) => plane.cluster.node(node).stop()));
  }

  async powerOn(site: Site): Promise<void> {
    const plane = this.#planeOf(site);
    await together(plane.cluster.nodes.map((node) => plane.cluster.node(node).start()));
    await this.#network.attach(plane);
  }

  /** A pod's status shows only its last termination, so earlier crashes are remembered here. */
  async crashed(): Promise<readonly string[]> {
    for (const { name, cluster } of this.#planes) {
      const { stdout } = await cluster.kubectl(["get", "pods", "-A", "-o", "json"]);
      const { items } = JSON.parse(stdout) as { readonly items: readonly Pod[] };
      for (const crash of items.flatMap(crashesOf)) this.#crashed.add(`${name}/${crash}`);
    }
    return [...this.#crashed];
  }

  async close(): Promise<void> {
    try {
      await together(this.#planes.map(({ cluster }) => cluster.logs(logsOf(cluster))));
    } finally {
      await this.#network.close();
      await together(this.#planes.map(({ cluster }) => cluster.down()));
      await rm(this.folder, { recursive: true, force: true });
    }
  }

  async #openPlane(name: string, nodes: number): Promise<void> {
    const spec = { name: nameInCheckout(`${this.#name}-${name}`), nodes, disks: { raw: 0 } };
    const cluster = await openCluster({
      ...spec,
      engine: "local",
      fresh: true,
      audit: false,
      networkPolicies: true,
    });
    this.#planes.push(await readPlane(name, cluster));
    await rm(logsOf(cluster), { recursive: true, force: true });
  }

  #planeOf({ name }: Site): Plane {
    const plane = this.#planes.find((one) => one.name === name);
    if (plane === undefined) throw new Error(`${name} is not up`);
    return plane;
  }
}

async function install({ cluster }: Plane, images: readonly BuiltImage[]): Promise<void> {
  await cluster.loadImages(archivesOf(images));
  await installKinds(cluster);
  const { stdout: manifests } = await cluster.kubectl(["kustomize", SYSTEM]);
  await applyManifest(cluster, manifests, images);
  await cluster.kubectl(["create", "namespace", NAMESPACE]);
  for (const { namespace, name } of deploymentsIn(manifests)) {
    const args = ["-n", namespace, "rollout", "status", `deployment/${name}`, "--timeout=300s"];
    await cluster.kubectl(args, { timeoutMs: 310_000 });
  }
}

/** The host has a route to the Services of every cluster. */
async function serviceHost({ cluster }: Plane, name: string): Promise<string> {
  const system = new Kube(cluster, "oaas-system");
  return await system.run("get", "service", name, "-o", "jsonpath={.spec.clusterIP}");
}

async function siteOf(plane: Plane): Promise<Site> {
  const address = `${await serviceHost(plane, "gateway")}:${GATEWAY_PORTS.api}`;
  return {
    name: plane.name,
    kube: new Kube(plane.cluster, NAMESPACE),
    address,
    gateway: new GatewayClient(`http://${address}`, NAMESPACE, 5_000),
    peerAddress: `${publicHostOf(plane)}:${RELAY_PORTS.peer}`,
    server: `https://${publicHostOf(plane)}:${API_PORT}`,
  };
}

/** containerd gives the reason `Unknown` to a container that a power failure has ended. */
function crashesOf({ metadata, status }: Pod): readonly string[] {
  return (status?.containerStatuses ?? []).flatMap(({ lastState }) => {
    const end = lastState?.terminated;
    if (end === undefined || end.reason === "Unknown") return [];
    return [`${metadata?.name}: ${end.reason}, exit code ${end.exitCode}`];
  });
}
