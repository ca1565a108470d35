// The network between local clusters. In each cluster, the public names of all clusters lead to
// delaying proxies on the host, and iptables rules in the nodes drop every other packet for another
// cluster. The proxies have the true ports, which egress rules name. The host's firewall stays as
// it is.
import type { HostPort } from "#api/workload/host-port.ts";
import { RELAY_PORTS } from "#api/workload/oaas/programs/relay.ts";
import { API_PORT } from "#hack/cluster/engines/local/layout.ts";
import { SlowLink } from "#test/support/slow-link.ts";

import { ONE_WAY_MS, type Plane, type Site } from "../bed.ts";
import { addHost, networkOf, publicName, publish } from "./public-names.ts";

/** One direction between two clusters, or from a cluster to its own public names. */
interface Route {
  readonly from: Plane;
  readonly to: Plane;
  readonly link: SlowLink;
  readonly apiHost: string;
  /** The address in the relay's DNS name, and one that drops packets. `moveRelays` swaps them. */
  relayHosts: readonly [published: string, silent: string];
}

/** The addresses by which every cluster knows this one. */
export function publicAddressesOf({ name }: Plane): Pick<Site, "peerAddress" | "server"> {
  return {
    peerAddress: `${publicName(`relay-${name}`)}:${RELAY_PORTS.peer}`,
    server: `https://${publicName(`api-${name}`)}:${API_PORT}`,
  };
}

/** The proxies, and the rules of every node. */
export class WideArea {
  readonly #routes: Route[] = [];
  /** Names of the clusters that are cut off. */
  readonly #cut = new Set<string>();
  /** The clusters whose nodes have the rules: added by `attach`, removed by `detach`. */
  readonly #attached = new Set<Plane>();

  /** Opens the proxies from one cluster to the API server and the load balancer of another. */
  async connect(from: Plane, to: Plane, balancer: HostPort): Promise<void> {
    const first = 10 * (this.#routesFrom(from).length + 1);
    const apiHost = await addHost(from, first);
    const relayHosts = [await addHost(from, first + 1), await addHost(from, first + 2)] as const;
    const link = new SlowLink({ oneWayMs: from === to ? 0 : ONE_WAY_MS });
    this.#routes.push({ from, to, link, apiHost, relayHosts });
    const api = { host: apiHost, port: API_PORT };
    await link.proxy({ host: to.apiHost, port: API_PORT }, { listen: api });
    await publish(from, `api-${to.name}`, api);
    const port = RELAY_PORTS.peer;
    for (const host of relayHosts) await link.proxy(balancer, { listen: { host, port } });
    await publish(from, `relay-${to.name}`, { host: relayHosts[0], port });
  }

  /** Gives the name of every relay another address, and silences the former one. */
  async moveRelays(): Promise<void> {
    for (const route of this.#routes) {
      const [former, host] = route.relayHosts;
      route.relayHosts = [host, former];
      await publish(route.from, `relay-${route.to.name}`, { host, port: RELAY_PORTS.peer });
    }
    await Promise.all([...this.#attached].map((plane) => this.#applyDrops(plane)));
  }

  /** Gives the cluster's nodes their rules, which a node loses with its power. */
  async attach(plane: Plane): Promise<void> {
    await this.#applyDrops(plane);
    this.#attached.add(plane);
  }

  /** Call before the cluster's nodes stop. */
  detach(plane: Plane): void {
    this.#attached.delete(plane);
  }

  /** Starts or ends dropping the packets between this cluster and the proxies of all its routes. */
  async setCut(name: string, isCut: boolean): Promise<void> {
    if (isCut) this.#cut.add(name);
    else this.#cut.delete(name);
    // The proxies also hold back data in flight, without notifying the far end.
    for (const route of this.#routes) {
      if (this.#isCut(route)) route.link.cut();
      else route.link.heal();
    }
    await Promise.all([...this.#attached].map((plane) => this.#applyDrops(plane)));
  }

  async close(): Promise<void> {
    await Promise.all(this.#routes.map(({ link }) => link.close()));
  }

  #routesFrom(plane: Plane): readonly Route[] {
    return this.#routes.filter(({ from }) => from === plane);
  }

  #isCut({ from, to }: Route): boolean {
    return from !== to && (this.#cut.has(from.name) || this.#cut.has(to.name));
  }

  /**
   * These chains of the table mangle have no other rules, so they are replaced whole. PREROUTING is
   * left alone, because the node's firewall admits this machine there.
   */
  async #applyDrops(plane: Plane): Promise<void> {
    const routes = this.#routesFrom(plane);
    const others = routes.map(({ to }) => to).filter((to) => to !== plane);
    const silent = routes.flatMap((route) =>
      this.#isCut(route) ? [route.apiHost, ...route.relayHosts] : [route.relayHosts[1]],
    );
    await applyRules(plane, [
      "-F INPUT",
      "-F FORWARD",
      "-F POSTROUTING",
      ...others.map((to) => `-A POSTROUTING -d ${networkOf(to)}.0.0/16 -j DROP`),
      ...silent.flatMap((host) => [
        `-A POSTROUTING -d ${host} -j DROP`,
        `-A INPUT -s ${host} -j DROP`,
        `-A FORWARD -s ${host} -j DROP`,
      ]),
    ]);
  }
}

async function applyRules(plane: Plane, rules: readonly string[]): Promise<void> {
  const input = ["*mangle", ...rules, "COMMIT", ""].join("\n");
  for (const node of plane.cluster.nodes) {
    const argv = ["iptables-restore", "--noflush", "--wait"];
    const { code, stderr } = await plane.cluster.node(node).exec(argv, { input });
    if (code !== 0) throw new Error(`iptables on ${node} of ${plane.name}: ${stderr}\n${input}`);
  }
}
