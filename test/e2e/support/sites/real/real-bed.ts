// Real clusters of the local engine that enforce NetworkPolicies, 100 ms apart (wide-area.ts). Each
// has an operator, a gateway, and two relays behind a load balancer.
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";

import type { Pod } from "kubernetes-types/core/v1.js";

import { GATEWAY_PORTS } from "#api/workload/oaas/programs/gateway.ts";
import { RELAY_PORTS } from "#api/workload/oaas/programs/relay.ts";
import { nameInCheckout, openCluster } from "#hack/cluster/index.ts";
import { together } from "#hack/cluster/wait.ts";

import { GatewayClient } from "../../gateway.ts";
import { Kube } from "../../kube.ts";
import { logsOf } from "../../own-cluster.ts";
import { NAMESPACE, readPlane, writeContexts, type Bed, type Plane, type Site } from "../bed.ts";
import { Balancer } from "./balancer.ts";
import { currentSystem, formerSystem, install } from "./install.ts";
import { addHost } from "./public-names.ts";
import { followRelays } from "./relay-targets.ts";
import { publicAddressesOf, WideArea } from "./wide-area.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..", "..", "..");

/** The settings of a {@link RealBed}. */
export interface RealBedOptions {
  /** The first cluster starts with the former release. The clusters are then always new. */
  readonly hasFormerHub: boolean;
  /** Running clusters are reused, and `close` leaves them running unless one has no power. */
  readonly isKept: boolean;
}

/** A bed whose clusters have kubelets, containers and disks. It needs Linux and root. */
export class RealBed implements Bed {
  readonly folder = join(ROOT, ".build", "beds", "real");
  readonly kubeconfigPath = join(this.folder, "kubeconfig");
  readonly #options: RealBedOptions;
  readonly #planes: Plane[] = [];
  readonly #network = new WideArea();
  readonly #balancers = new Map<string, Balancer>();
  /** The tasks that register relays with the balancers, until `close` aborts `#closing`. */
  readonly #followers: Promise<void>[] = [];
  readonly #closing = new AbortController();
  /** Names of the clusters between `powerOff` and `powerOn`. */
  readonly #off = new Set<string>();
  readonly #crashed = new Set<string>();

  constructor(options: RealBedOptions) {
    this.#options = options;
  }

  /** The first cluster has two nodes, so that one can be drained. The others have one. */
  async open(names: readonly string[]): Promise<readonly Site[]> {
    await rm(this.folder, { recursive: true, force: true });
    await mkdir(this.folder, { recursive: true });
    const current = await currentSystem();
    const first = this.#options.hasFormerHub ? await formerSystem() : current;
    for (const [at, name] of names.entries()) await this.#openPlane(name, at === 0 ? 2 : 1);
    await writeContexts(this.kubeconfigPath, this.#planes);
    for (const to of this.#planes) {
      const { address } = await this.#openBalancer(to);
      for (const from of this.#planes) await this.#network.connect(from, to, address);
    }
    for (const plane of this.#planes) await this.#network.attach(plane);
    await together(
      this.#planes.map(({ cluster }, at) => install(cluster, at === 0 ? first : current)),
    );
    return await Promise.all(this.#planes.map(siteOf));
  }

  /** The load balancer before the site's relays. */
  balancerOf({ name }: Site): Balancer {
    const balancer = this.#balancers.get(name);
    if (balancer === undefined) throw new Error(`${name} is not up`);
    return balancer;
  }

  /** See {@link WideArea.moveRelays}. */
  async moveRelays(): Promise<void> {
    await this.#network.moveRelays();
  }

  async cut({ name }: Site): Promise<void> {
    await this.#network.setCut(name, true);
  }

  async heal({ name }: Site): Promise<void> {
    await this.#network.setCut(name, false);
  }

  async powerOff(site: Site): Promise<void> {
    const plane = this.#planeOf(site);
    this.#off.add(site.name);
    this.#network.detach(plane);
    await together(plane.cluster.nodes.map((node) => plane.cluster.node(node).stop()));
  }

  async powerOn(site: Site): Promise<void> {
    const plane = this.#planeOf(site);
    await together(plane.cluster.nodes.map((node) => plane.cluster.node(node).start()));
    await this.#network.attach(plane);
    this.#off.delete(site.name);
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

  /** Writes the objects, events and logs of each cluster, and returns the folders. */
  async keepLogs(subfolder: string): Promise<readonly string[]> {
    const keep = async ({ cluster }: Plane): Promise<string> => {
      const folder = join(logsOf(cluster), subfolder);
      await cluster.logs(folder);
      return folder;
    };
    return await Promise.all(this.#planes.map(keep));
  }

  async close(): Promise<void> {
    this.#closing.abort();
    try {
      await together([this.keepLogs("end"), ...this.#followers]);
    } finally {
      await this.#network.close();
      await together([...this.#balancers.values()].map(({ stop }) => stop()));
      if (!this.#options.isKept || this.#off.size > 0) {
        await together(this.#planes.map(({ cluster }) => cluster.down()));
        await rm(this.folder, { recursive: true, force: true });
      }
    }
  }

  async #openPlane(name: string, nodes: number): Promise<void> {
    const cluster = await openCluster({
      name: nameInCheckout(`real-${name}`),
      nodes,
      disks: { raw: 0, large: 0 },
      engine: "local",
      fresh: this.#options.hasFormerHub || !this.#options.isKept,
      audit: false,
      networkPolicies: true,
    });
    this.#planes.push(await readPlane(name, cluster));
    await rm(logsOf(cluster), { recursive: true, force: true });
    await mkdir(logsOf(cluster), { recursive: true });
  }

  async #openBalancer(plane: Plane): Promise<Balancer> {
    const { name, cluster } = plane;
    const balancer = await Balancer.start({
      folder: logsOf(cluster),
      sourceHost: await addHost(plane, 1),
      targetPort: RELAY_PORTS.peer,
    });
    this.#balancers.set(name, balancer);
    this.#followers.push(followRelays(cluster.kubeconfigPath, balancer, this.#closing.signal));
    return balancer;
  }

  #planeOf({ name }: Site): Plane {
    const plane = this.#planes.find((one) => one.name === name);
    if (plane === undefined) throw new Error(`${name} is not up`);
    return plane;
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
    ...publicAddressesOf(plane),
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
