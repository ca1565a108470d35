// One counter class on three servers, all on loopback. Each syncs a write before it answers.
import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { hostRunner } from "#hack/cluster/run-host.ts";
import type { Say } from "#hack/cluster/run.ts";
import { check } from "#hack/cluster/run.ts";
import { ROOT, writeFiles } from "#test/integration/cli/project-folder.ts";
import { freePort, freePorts } from "#test/support/free-ports.ts";

import { Server } from "./server.ts";

/** The npm packages of the peers, published by their makers. */
export const PEER_VERSIONS = {
  workerd: "1.20261211.1",
  "@restatedev/restate-server": "1.8.1",
  "@restatedev/restate-sdk": "1.17.2",
} as const;

const PEERS = join(ROOT, ".build", `bench-peers-${Object.values(PEER_VERSIONS).join("-")}`);
const peers = createRequire(join(PEERS, "package.json"));

/** Starts a server in an empty folder. It calls `started` first, so that it can be stopped. */
export type Start = (folder: string, started: (server: Server) => void) => Promise<void>;

/** Installs the peers below .build, once, without running their scripts. */
export async function installPeers(say: Say): Promise<void> {
  if (existsSync(join(PEERS, "installed"))) return;
  say(`installing ${Object.keys(PEER_VERSIONS).join(", ")}`);
  const manifest = JSON.stringify({ private: true, dependencies: PEER_VERSIONS });
  await writeFiles(PEERS, { "package.json": manifest });
  const flags = ["--prefix", PEERS, "--ignore-scripts", "--no-audit", "--no-fund"];
  await check(hostRunner, ["npm", "install", ...flags], { cwd: PEERS });
  await writeFiles(PEERS, { installed: "" });
}

const OUR_COUNTER = `import { method, OaaSObject } from "oaas";

export default class Counter extends OaaSObject {
  count = 0;

  @method()
  add() {
    return ++this.count;
  }

  @method({ readonly: true })
  read() {
    return this.count;
  }
}
`;

/** `oaas dev`: gateway and data service in one process, the class in another. */
export const startOurs: Start = (folder, started) => oursAt(ROOT, process.env)(folder, started);

/** The same from the sources in `root`. */
export const oursAt =
  (root: string, env: NodeJS.ProcessEnv): Start =>
  async (folder, started) => {
    const manifest = JSON.stringify({ name: "bench", private: true, type: "module" });
    await writeFiles(folder, { "package.json": manifest, "counter.ts": OUR_COUNTER });
    const port = await freePort();
    const base = "/api/class/bench.Counter/objects";
    const server = new Server("ours", port, (id, method) => `${base}/${id}/invokes/${method}`);
    started(server);
    server.spawn(
      [process.execPath, join(root, "bin/oaas.mjs"), "dev", "--port", `${port}`],
      folder,
      env,
    );
    await server.waitFor(server.url + server.pathOf("o1", "read"));
  };

const WORKER = `import { DurableObject } from "cloudflare:workers";

export class Counter extends DurableObject {
  async read() {
    return (await this.ctx.storage.get("count")) ?? 0;
  }

  async add() {
    const count = (await this.read()) + 1;
    await this.ctx.storage.put("count", count);
    return count;
  }
}

export default {
  async fetch(request, { counters }) {
    const [, id, method] = new URL(request.url).pathname.split("/");
    return Response.json(await counters.get(counters.idFromName(id))[method]());
  },
};
`;

function workerdConfig(port: number): string {
  return `using Workerd = import "/workerd/workerd.capnp";

const config :Workerd.Config = (
  sockets = [(name = "http", address = "127.0.0.1:${port}", http = (), service = "counters")],
  services = [
    (name = "counters", worker = (
      compatibilityDate = "2025-01-01",
      modules = [(name = "worker.js", esModule = embed "worker.js")],
      bindings = [(name = "counters", durableObjectNamespace = "Counter")],
      durableObjectNamespaces = [(className = "Counter", uniqueKey = "bench", enableSql = true)],
      durableObjectStorage = (localDisk = "data"),
    )),
    (name = "data", disk = (path = "data", writable = true)),
    (name = "internet", network = (allow = [])),
  ],
);
`;
}

/** A Durable Object with SQLite storage, in the process that stores it. */
export const startWorkerd: Start = async (folder, started) => {
  const port = await freePort();
  await writeFiles(folder, { "worker.js": WORKER, "config.capnp": workerdConfig(port) });
  await mkdir(join(folder, "data"));
  const server = new Server("workerd", port, (id, method) => `/${id}/${method}`);
  started(server);
  const { default: program } = peers("workerd") as { readonly default: string };
  server.spawn([program, "serve", "config.capnp"], folder);
  await server.waitFor(server.url + server.pathOf("o1", "read"));
};

function restateService(port: number): string {
  const sdk = pathToFileURL(peers.resolve("@restatedev/restate-sdk")).href;
  return `import { createServer } from "node:http2";
import * as restate from ${JSON.stringify(sdk)};

const read = async (context) => (await context.get("count")) ?? 0;
const add = async (context) => {
  const count = (await read(context)) + 1;
  context.set("count", count);
  return count;
};
const handlers = { add, read: restate.handlers.object.shared((context) => read(context)) };
const services = [restate.object({ name: "Counter", handlers })];
createServer(restate.createEndpointHandler({ services })).listen(${port}, "127.0.0.1");
`;
}

/** A virtual object, which the Restate server calls in a Node process. */
export const startRestate: Start = async (folder, started) => {
  const [ingress = 0, admin = 0, node = 0, service = 0] = await freePorts(4);
  const config = [
    ...['bind-ip = "127.0.0.1"', 'advertised-host = "127.0.0.1"', 'listen-mode = "tcp"'],
    ...[`bind-port = ${node}`, "disable-telemetry = true", 'log-filter = "warn"'],
    ...["[ingress]", `bind-port = ${ingress}`, "[admin]", `bind-port = ${admin}`],
  ].join("\n");
  await writeFiles(folder, { "service.mjs": restateService(service), "restate.toml": config });
  const server = new Server("Restate", ingress, (id, method) => `/Counter/${id}/${method}`);
  started(server);
  const platform = `${process.platform}-${process.arch}`;
  const program = peers.resolve(`@restatedev/restate-server-${platform}/bin/restate-server`);
  const env = { PATH: process.env["PATH"], DO_NOT_TRACK: "1", RESTATE_LOGGING: "WARN" };
  server.spawn([program, "--config-file", "restate.toml"], folder, env);
  server.spawn([process.execPath, "service.mjs"], folder, env);
  await server.waitFor(`http://127.0.0.1:${admin}/deployments`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ uri: `http://127.0.0.1:${service}` }),
  });
  await server.waitFor(server.url + server.pathOf("o1", "read"));
};
