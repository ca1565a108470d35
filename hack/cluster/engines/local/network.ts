// The network of a local cluster: one Linux bridge, one network namespace per node, and routes by
// which the pods of all nodes and the host reach each other without masquerading. The host's own
// forwarding, firewall and other routes stay unchanged.
import { existsSync } from "node:fs";
import { check, type CommandRunner } from "../../run.ts";
import type { LocalContext } from "./context.ts";
import { guardSlot } from "./guard-route.ts";
import type { ClusterLayout, NodeLayout } from "./layout.ts";

/** Adds the guard route, then makes the bridge with the host's address on it. */
export async function createBridge(context: LocalContext, layout: ClusterLayout): Promise<void> {
  await guardSlot(context, layout.slot);
  await ipBatch(context.runner, [
    // A bridge without its own MAC address takes that of a port, and loses it when the port is
    // removed. The other nodes would then use the old address until their neighbour tables time
    // out.
    `link add ${layout.bridge} address ${macAddress(layout.slot, 1)} type bridge`,
    `addr add ${layout.bridgeAddress}/24 dev ${layout.bridge}`,
    `link set ${layout.bridge} up`,
  ]);
}

/** Creates a node's network namespace, veth pair and routes, and the host's route to its pods. */
export async function createNodeNetwork(
  runner: CommandRunner,
  layout: ClusterLayout,
  node: NodeLayout,
): Promise<void> {
  // Keep the MAC address across power-offs, so that the neighbour tables of other nodes stay valid.
  const mac = macAddress(layout.slot, Number(node.address.split(".")[3]));
  await check(runner, ["ip", "netns", "add", node.netns]);
  await ipBatch(runner, [
    `link add ${node.hostLink} type veth peer name eth0 address ${mac} netns ${node.netns}`,
    `link set ${node.hostLink} master ${layout.bridge} up`,
    `route replace ${node.podCidr} via ${node.address} dev ${layout.bridge}`,
  ]);
  const others = layout.nodes.filter((other) => other.name !== node.name);
  await ipBatch(
    runner,
    [
      "link set lo up",
      `addr add ${node.address}/24 dev eth0`,
      "link set eth0 up",
      `route add default via ${layout.bridgeAddress}`,
      ...others.map((other) => `route add ${other.podCidr} via ${other.address}`),
    ],
    node.netns,
  );
}

/** Removes a node's network namespace and veth pair, if they exist. */
export async function removeNodeNetwork(
  runner: CommandRunner,
  node: Pick<NodeLayout, "netns" | "hostLink">,
): Promise<void> {
  if (existsSync(`/sys/class/net/${node.hostLink}`)) {
    await check(runner, ["ip", "link", "del", node.hostLink]);
  }
  if (existsSync(`/run/netns/${node.netns}`)) {
    await check(runner, ["ip", "netns", "del", node.netns]);
  }
}

/** Removes the bridge if it exists, and with it all of the host's routes into the cluster. */
export async function removeBridge(runner: CommandRunner, layout: ClusterLayout): Promise<void> {
  if (!existsSync(`/sys/class/net/${layout.bridge}`)) return;
  await check(runner, ["ip", "link", "del", layout.bridge]);
}

/** Sets the host's end of a node's veth pair up or down. */
export async function setCable(
  runner: CommandRunner,
  node: NodeLayout,
  state: "up" | "down",
): Promise<void> {
  await check(runner, ["ip", "link", "set", node.hostLink, state]);
}

/**
 * Routes the host's traffic to Services through these nodes. Without nodes they are unreachable.
 */
export async function routeServices(
  runner: CommandRunner,
  layout: ClusterLayout,
  nodes: readonly NodeLayout[],
): Promise<void> {
  if (nodes.length === 0) {
    await check(runner, ["ip", "route", "replace", "unreachable", layout.serviceCidr]);
    return;
  }
  // Delete the unreachable route first; `replace` would keep it, since it has another type.
  await runner.run(["ip", "route", "del", "unreachable", layout.serviceCidr]);
  const hops = nodes.flatMap((node) => ["nexthop", "via", node.address, "dev", layout.bridge]);
  await check(runner, ["ip", "route", "replace", layout.serviceCidr, ...hops]);
}

/** Removes the unreachable route to Services, which does not vanish with the bridge. */
export async function removeServiceRoute(
  runner: CommandRunner,
  layout: ClusterLayout,
): Promise<void> {
  await runner.run(["ip", "route", "del", "unreachable", layout.serviceCidr]);
}

/** A locally administered address that no other port of any cluster of this host has. */
export function macAddress(slot: number, number: number): string {
  const hex = (value: number): string => value.toString(16).padStart(2, "0");
  return `02:6f:61:73:${hex(slot)}:${hex(number)}`;
}

async function ipBatch(
  runner: CommandRunner,
  lines: readonly string[],
  netns?: string,
): Promise<void> {
  const where = netns === undefined ? [] : ["-n", netns];
  await check(runner, ["ip", ...where, "-batch", "-"], { input: `${lines.join("\n")}\n` });
}
