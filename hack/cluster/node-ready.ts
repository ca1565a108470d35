// Checks through kubectl whether a node is Ready, for engines without direct API access.
import type { Cluster } from "./engine.ts";
import type { Probe } from "./wait.ts";

/**
 * Returns a probe that succeeds once the node is Ready and has renewed its lease after `sinceMs`
 * (wall clock).
 */
export async function nodeReadyByKubectl(
  cluster: Pick<Cluster, "kubectl">,
  node: string,
  sinceMs: number,
): Promise<Probe<undefined>> {
  const lease = ["get", "lease", node, "--namespace=kube-node-lease"];
  const renewed = await cluster.kubectl([...lease, "-o", "jsonpath={.spec.renewTime}"]);
  if (!(Date.parse(renewed.stdout) >= sinceMs)) return { done: false, why: "no new heartbeat" };
  const path = '{.status.conditions[?(@.type=="Ready")].status}';
  const ready = await cluster.kubectl(["get", "node", node, "-o", `jsonpath=${path}`]);
  if (ready.stdout === "True") return { done: true, value: undefined };
  return { done: false, why: `Ready is ${ready.stdout || "unknown"}` };
}
