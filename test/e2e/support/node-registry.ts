// A registry on a node: its kubelet pulls from the node's loopback, where plain HTTP is allowed,
// and the host pushes to the node's address.
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Cluster } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureDebianProgram } from "#hack/images/push/debian.ts";
import { waitUntil } from "#test/support/wait.ts";

const PORT = 5055;

/** A registry without a password. */
export interface NodeRegistry {
  /** The registry's address as seen from the node. */
  readonly onNode: string;
  /** The registry's address as seen from the host. */
  readonly fromHost: string;
  readonly stop: () => Promise<void>;
}

/** Starts an empty registry on a node. */
export async function startNodeRegistry(cluster: Cluster, node: string): Promise<NodeRegistry> {
  const say = (line: string): void => void process.stderr.write(`registry: ${line}\n`);
  const exclude = ["./usr/share/*", "./usr/lib/*"];
  const program = await ensureDebianProgram(
    { names: ["docker-registry"], package: "docker-registry", exclude },
    { runner: hostRunner, say },
  );
  const path = "jsonpath={.status.addresses[?(@.type=='InternalIP')].address}";
  const { stdout: address } = await cluster.kubectl(["get", "node", node, "-o", path]);
  const folder = await mkdtemp(join(tmpdir(), "node-registry-"));
  const config = {
    version: "0.1",
    log: { level: "warn" },
    storage: { filesystem: { rootdirectory: join(folder, "data") } },
    http: { addr: `:${PORT}`, secret: "test" },
  };
  await writeFile(join(folder, "config.yml"), JSON.stringify(config));
  const script = 'echo $$ > "$1/pid"; exec "$2" serve "$1/config.yml"';
  const ended = cluster.node(node).exec(["sh", "-c", script, "sh", folder, program]);
  const fromHost = `${address.trim()}:${PORT}`;
  const stop = async (): Promise<void> => {
    process.kill(Number(await readFile(join(folder, "pid"), "utf8")), "SIGKILL");
    await ended;
    await rm(folder, { recursive: true, force: true });
  };
  await waitUntil(async () => (await fetch(`http://${fromHost}/v2/`)).ok, {
    what: "the registry",
    deadlineMs: 60_000,
  });
  return { onNode: `127.0.0.1:${PORT}`, fromHost, stop };
}
