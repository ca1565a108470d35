// Enforces NetworkPolicies on a node, with iptables in the node's network namespace.
import { join } from "node:path";

import { ensureHostPrograms, FIREWALL_PROGRAMS } from "../../host-packages.ts";
import { binaries, ensureBinaries } from "../../build/binaries.ts";
import { check, type CommandRunner, type Say } from "../../run.ts";
import { waitFor } from "../../wait.ts";
import { daemonName, execOnNode, startOnNode, type NodeContext } from "./node.ts";
import { NODE_HOME } from "./node-config.ts";
import { logTail } from "./processes.ts";

/** The mark that kube-router gives to a packet which a policy admits. */
const ADMITTED = "0x10000/0x10000";
const START_DEADLINE_MS = 120_000;

/** Installs and builds the programs that {@link startFirewall} runs, unless they exist. */
export async function provideFirewall(runner: CommandRunner, say: Say): Promise<void> {
  await ensureHostPrograms(runner, say, FIREWALL_PROGRAMS, "");
  await ensureBinaries(runner, say, ["firewall"]);
}

/**
 * Starts the firewall of a booted node whose Node object exists, and waits for its chains. Packets
 * from this machine and from nodes pass, because tests reach pods directly where a user would
 * forward a port. No pod of ours uses the network of its node.
 */
export async function startFirewall(context: NodeContext): Promise<void> {
  const { layout, node, runner } = context;
  const home = join(node.folder, "lib", "oaas-node");
  // A node has its own /var/lib, so it may not see the folders that these files are in.
  await check(runner, ["cp", binaries().path("firewall"), join(home, "firewall")]);
  await check(runner, ["cp", layout.kubeconfigPath, join(home, "firewall.kubeconfig")]);
  const mark = ["-A", "PREROUTING", "-s", layout.nodeCidr, "-j", "MARK", "--set-mark", ADMITTED];
  const onNode = { run: (argv: readonly string[]) => execOnNode(context, argv) };
  await check(onNode, ["iptables", "--wait", "-t", "mangle", ...mark]);
  await startOnNode(context, "firewall", [
    `${NODE_HOME}/firewall`,
    `--kubeconfig=${NODE_HOME}/firewall.kubeconfig`,
    `--node=${node.name}`,
    `--service-cidr=${layout.serviceCidr}`,
  ]);
  await waitFor(
    async () => {
      const { code } = await onNode.run(["iptables", "--wait", "-S", "KUBE-NWPLCY-DEFAULT"]);
      return code === 0 ? { done: true, value: undefined } : { done: false, why: "no chains yet" };
    },
    {
      what: `the firewall of ${node.name}`,
      deadlineMs: START_DEADLINE_MS,
      details: () => logTail(layout, daemonName(node, "firewall")),
    },
  );
}
