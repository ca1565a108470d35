// Three Garage nodes on loopback, with three copies, both fsync options and no compression.
import { execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { ensureCondaProgram } from "#test/support/conda.ts";
import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";

import { BUCKET, KEY, REGION, type Defer, type Subject } from "./subject.ts";

const run = promisify(execFile);

interface GarageNode {
  readonly pid: number;
  readonly port: number;
  /** The node's name, as id@address. */
  readonly name: string;
  command(...args: readonly string[]): Promise<string>;
}

async function startNode(folder: string, secret: string, defer: Defer): Promise<GarageNode> {
  const program = await ensureCondaProgram("garage", "garage=2.2.0");
  const [rpcPort, port] = [await freePort(), await freePort()];
  const config = join(folder, "garage.toml");
  const lines = [
    `metadata_dir = ${JSON.stringify(join(folder, "meta"))}`,
    `data_dir = ${JSON.stringify(join(folder, "data"))}`,
    `db_engine = "lmdb"`,
    "replication_factor = 3",
    "metadata_fsync = true",
    "data_fsync = true",
    `compression_level = "none"`,
    `rpc_bind_addr = "127.0.0.1:${rpcPort}"`,
    `rpc_public_addr = "127.0.0.1:${rpcPort}"`,
    `rpc_secret = "${secret}"`,
    "[s3_api]",
    `s3_region = "${REGION}"`,
    `api_bind_addr = "127.0.0.1:${port}"`,
  ];
  mkdirSync(folder, { recursive: true });
  writeFileSync(config, lines.join("\n"));
  const env = { RUST_LOG: "error", NO_COLOR: "1" };
  const child = spawn(program, ["-c", config, "server"], { env, stdio: ["ignore", 2, 2] });
  defer(async () => child.kill("SIGKILL") && (await once(child, "exit")));
  const command = async (...args: readonly string[]): Promise<string> =>
    (await run(program, ["-c", config, ...args], { env })).stdout.trim();
  const answers = (): Promise<boolean> => command("status").then(Boolean, () => false);
  await waitUntil(answers, { what: "Garage to answer", deadlineMs: 60_000 });
  return { pid: child.pid ?? 0, port, name: await command("node", "id", "--quiet"), command };
}

/** Starts the nodes below `folder`. Requests go to the first one. */
export async function startGarage(folder: string, defer: Defer): Promise<Subject> {
  const secret = randomBytes(32).toString("hex");
  const start = (name: string) => startNode(join(folder, name), secret, defer);
  const nodes = [await start("g0"), await start("g1"), await start("g2")] as const;
  const [first, second, third] = nodes;
  await first.command("node", "connect", second.name);
  await first.command("node", "connect", third.name);
  await second.command("node", "connect", third.name);
  for (const [at, { name }] of nodes.entries()) {
    await first.command("layout", "assign", "-z", `z${at}`, "-c", "10G", name.slice(0, 16));
  }
  await first.command("layout", "apply", "--version", "1");
  await first.command("bucket", "create", BUCKET);
  await first.command("key", "import", "--yes", KEY.id, KEY.secret);
  await first.command("bucket", "allow", "--read", "--write", BUCKET, "--key", KEY.id);
  return { port: first.port, pids: { nodes: nodes.map(({ pid }) => pid) } };
}
