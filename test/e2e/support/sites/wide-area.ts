// The network between local clusters. Each cluster has one public address, on which no program
// listens: iptables rules in the other clusters' nodes rewrite it to delaying proxies on the host,
// and drop every other packet for that cluster. The host's own firewall stays as it is.
import { RELAY_PORTS } from "#api/workload/oaas/programs/relay.ts";
import { API_PORT } from "#hack/cluster/engines/local/layout.ts";
import { SlowLink } from "#test/support/slow-link.ts";

import type { Plane } from "./bed.ts";
import { ONE_WAY_MS } from "./bed.ts";

/** One direction between two clusters. */
interface Route {
  readonly from: Plane;
  readonly to: Plane;
  readonly link: SlowLink;
  /** `proxyPort` is on the host's address in the network of `from`. */
  readonly ports: { readonly publicPort: number; readonly proxyPort: number }[];
}

/** `10.N`: everything of a local cluster is in `10.N.0.0/16`. */
function networkOf({ apiHost }: Plane): string {
  return apiHost.split(".").slice(0, 2).join(".");
}

/** No node, pod or Service has this address, and the guard route keeps it on this machine. */
export function publicHostOf(plane: Plane): string {
  return `${networkOf(plane)}.1.1`;
}

/** The proxies, and the rules of every node. */
export class WideArea {
  readonly #routes: Route[] = [];
  /** Names of the clusters that are cut off. */
  readonly #cut = new Set<string>();
  /** The clusters whose nodes have the rules: added by `attach`, removed by `detach`. */
  readonly #attached = new Set<Plane>();

  /** Opens the proxies from one cluster to the API server and the relay of another. */
  async connect(from: Plane, to: Plane, relayHost: string): Promise<void> {
    const route: Route = { from, to, link: new SlowLink({ oneWayMs: ONE_WAY_MS }), ports: [] };
    this.#routes.push(route);
    const targets = [
      { host: to.apiHost, port: API_PORT },
      { host: relayHost, port: RELAY_PORTS.peer },
    ];
    for (const target of targets) {
      const { port } = await route.link.proxy(target, { listen: { host: from.apiHost, port: 0 } });
      route.ports.push({ publicPort: target.port, proxyPort: port });
    }
  }

  /** Gives the cluster's nodes their rules, which a node loses with its power. */
  async attach(plane: Plane): Promise<void> {
    if (this.#attached.has(plane)) return;
    const rewrites = this.#routesFrom(plane).flatMap(({ to, ports }) =>
      ports.flatMap(({ publicPort, proxyPort }) => {
        const match = `-d ${publicHostOf(to)} -p tcp --dport ${publicPort}`;
        const rule = `${match} -j DNAT --to-destination ${plane.apiHost}:${proxyPort}`;
        return [`-I PREROUTING ${rule}`, `-I OUTPUT ${rule}`];
      }),
    );
    await this.#applyDrops(plane);
    await applyRules(plane, "nat", rewrites);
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
    return this.#cut.has(from.name) || this.#cut.has(to.name);
  }

  /**
   * These chains of the table mangle have no other rules, so they are replaced whole. PREROUTING is
   * left alone, because the node's firewall admits this machine there.
   */
  async #applyDrops(plane: Plane): Promise<void> {
    const routes = this.#routesFrom(plane);
    const cutPorts = routes.filter((route) => this.#isCut(route)).flatMap(({ ports }) => ports);
    await applyRules(plane, "mangle", [
      "-F INPUT",
      "-F FORWARD",
      "-F POSTROUTING",
      ...routes.map(({ to }) => `-A POSTROUTING -d ${networkOf(to)}.0.0/16 -j DROP`),
      ...cutPorts.flatMap(({ proxyPort }) => [
        `-A POSTROUTING -d ${plane.apiHost} -p tcp --dport ${proxyPort} -j DROP`,
        `-A INPUT -s ${plane.apiHost} -p tcp --sport ${proxyPort} -j DROP`,
        `-A FORWARD -s ${plane.apiHost} -p tcp --sport ${proxyPort} -j DROP`,
      ]),
    ]);
  }
}

async function applyRules(plane: Plane, table: string, rules: readonly string[]): Promise<void> {
  const input = [`*${table}`, ...rules, "COMMIT", ""].join("\n");
  for (const node of plane.cluster.nodes) {
    const argv = ["iptables-restore", "--noflush", "--wait"];
    const { code, stderr } = await plane.cluster.node(node).exec(argv, { input });
    if (code !== 0) throw new Error(`iptables on ${node} of ${plane.name}: ${stderr}\n${input}`);
  }
}
