// The cluster of the end-to-end tests, on which `npm run e2e` installs the system, and a
// namespace of its own for each test file.
import { networkInterfaces } from "node:os";

import type { Cluster } from "#hack/cluster/index.ts";
import { openE2eCluster } from "#hack/scripts/deploy/e2e-cluster.ts";

import { GatewayClient } from "./gateway.ts";
import { eventually, Kube } from "./kube.ts";

const NODE_PORT = 30080;
const LOCAL_NODE_PORT = 30081;
const LOCAL_SERVICE = "gateway-local";

/** The cluster and the clients that a test file uses. */
export interface World {
  readonly cluster: Cluster;
  /** The file's own namespace. */
  readonly kube: Kube;
  /** Namespace oaas-system. */
  readonly system: Kube;
  readonly gateway: GatewayClient;
  /** The `host:port` of the gateways' node port, by node. */
  readonly gateways: ReadonlyMap<string, string>;
  /**
   * Deletes the file's packages, data and namespace, without waiting for the deletion to finish.
   */
  dispose(): Promise<void>;
}

/** The world with an empty namespace of this name; in the shared cluster unless `own` is given. */
export async function openWorld(namespace: string, own?: Cluster): Promise<World> {
  const cluster = own ?? (await openE2eCluster());
  const kube = new Kube(cluster, namespace);
  await kube.run("delete", "namespace", namespace, "--ignore-not-found", "--timeout=180s");
  await kube.run("create", "namespace", namespace);
  const gateways = await gatewaysOf(cluster);
  const gateway = new GatewayClient(await gatewayUrl(gateways));
  return {
    cluster,
    kube,
    system: kube.in("oaas-system"),
    gateway,
    gateways,
    dispose: async () => {
      await kube.run("delete", "opackages", "--all", "--timeout=120s");
      await releaseRetainedDisks(kube);
      await kube.run("delete", "namespace", namespace, "--wait=false");
    },
  };
}

/**
 * Releases the disks that this file has retained, because the nodes have few and later files need
 * them.
 */
async function releaseRetainedDisks(kube: Kube): Promise<void> {
  for (const { metadata, spec = {} } of await kube.list("persistentvolumes")) {
    const claim = spec["claimRef"] as { readonly namespace?: string } | undefined;
    const isRetained = spec["persistentVolumeReclaimPolicy"] === "Retain";
    if (claim?.namespace !== kube.namespace || !isRetained || spec["local"] === undefined) continue;
    await kube.patch("pv", metadata.name, { spec: { persistentVolumeReclaimPolicy: "Delete" } });
  }
}

/**
 * Runs a gateway on every node, each behind a node port that leads only to that gateway, as with a
 * load balancer. A lost node then costs one gateway. Returns the `host:port` of each.
 * {@link oneGatewayLess} undoes this.
 */
export async function gatewayOnEveryNode(world: World): Promise<readonly string[]> {
  const { system, gateways } = world;
  const ports = [{ name: "http", port: 8080, targetPort: 8080, nodePort: LOCAL_NODE_PORT }];
  const spec = {
    type: "NodePort",
    externalTrafficPolicy: "Local",
    selector: { "app.kubernetes.io/name": "gateway" },
    ports,
  };
  const metadata = { name: LOCAL_SERVICE };
  await system.apply(JSON.stringify({ apiVersion: "v1", kind: "Service", metadata, spec }));
  await system.run("scale", "deployment", "gateway", `--replicas=${gateways.size}`);
  const addresses = [...gateways.values()].map((address) =>
    address.replace(/:\d+$/, `:${LOCAL_NODE_PORT}`),
  );
  await eventually("a gateway on every node", 120_000, async () => {
    const probe = async (address: string): Promise<boolean> => {
      const signal = AbortSignal.timeout(1_000);
      return (await fetch(`http://${address}/healthz`, { signal })).ok;
    };
    const answers = await Promise.all(addresses.map(probe));
    return answers.every(Boolean) ? true : undefined;
  });
  return addresses;
}

/** Undoes {@link gatewayOnEveryNode}. */
export async function oneGatewayLess({ system }: World): Promise<void> {
  await system.run("delete", "service", LOCAL_SERVICE, "--ignore-not-found");
  await system.run("scale", "deployment", "gateway", "--replicas=2");
}

/** Runs this many replicas of the oaas operator. The installation has two. */
export async function scaleOperator({ system }: World, replicas: number): Promise<void> {
  await system.run("scale", "deployment", "oaas-operator", `--replicas=${replicas}`);
  await eventually(`${replicas} operators`, 120_000, async () => {
    const pods = await system.list("pods", "app.kubernetes.io/name=oaas-operator");
    return pods.length === replicas ? true : undefined;
  });
  if (replicas > 0)
    await system.run("rollout", "status", "deployment/oaas-operator", "--timeout=120s");
}

/** This host's address in the network of the nodes, at which pods reach it. */
export function hostAddress({ gateways }: World): string {
  const [node = ""] = gateways.values();
  const networkOf = (address: string): string => address.split(".").slice(0, 3).join(".");
  const own = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const found = own.find(({ address }) => networkOf(address) === networkOf(node));
  if (found === undefined) throw new Error(`this host has no address beside ${node}`);
  return found.address;
}

async function gatewaysOf(cluster: Cluster): Promise<ReadonlyMap<string, string>> {
  const nodes = await new Kube(cluster, "default").list("nodes");
  return new Map(
    nodes.map(({ metadata, status }) => {
      const addresses = status?.["addresses"] as readonly { type: string; address: string }[];
      const own = addresses.find(({ type }) => type === "InternalIP")?.address;
      return [metadata.name, `${own}:${NODE_PORT}`];
    }),
  );
}

async function gatewayUrl(gateways: ReadonlyMap<string, string>): Promise<string> {
  const url = `http://${[...gateways.values()][0]}`;
  await eventually(`the gateway at ${url}`, 60_000, async () => {
    const answer = await fetch(`${url}/healthz`, { signal: AbortSignal.timeout(2_000) });
    return answer.ok ? true : undefined;
  });
  return url;
}
