// One counter class on three servers, all on loopback. Each syncs a write before it answers.
import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check, type Say } from "#hack/cluster/run.ts";
import { ROOT, writeFiles } from "#test/integration/cli/project-folder.ts";
import { freePort, freePorts } from "#test/support/free-ports.ts";
import type { OidcProvider } from "#test/support/oidc-provider.ts";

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

const counterWith = (methods: string): string => `import { method, OaaSObject } from "oaas";

export default class Counter extends OaaSObject {
  count = 0;

  @method()
  add() {
    return ++this.count;
  }

  @method({ durable: true })
  async steps() {
    for (const name of ["a", "b", "c"]) await this.step(name, () => name);
    return ++this.count;
  }

  @method({ readonly: true })
  read() {
    return this.count;
  }
${methods}}
`;

/** The source of our class, without the workflow, which the commits of `tracing` do not know. */
export const OUR_COUNTER = counterWith("");

/** The source of our class with the workflows. */
export const OUR_COUNTER_WITH_ORDER = counterWith(`
  @method({ workflow: true })
  async order({ number }: { number: number }) {
    const a = await this.step("a", () => number + 1);
    const b = await this.step("b", () => a * 2);
    return await this.step("c", () => b + 3);
  }

  @method({ workflow: true })
  async nested() {
    const self = this.object(this.ref);
    await self.invoke("add");
    await self.invoke("add");
    return 42 + Number(await self.invoke("add"));
  }
`);

/** The source of a class that does what real ones do: it awaits, and stores its caller in a row. */
export const OUR_COUNTER_WITH_ROWS = `import { Table } from "oaas";
${counterWith(`
  posts = new Table<{ by: string | undefined; text: string }>();

  @method()
  async post() {
    await this.posts.push({ by: this.caller?.subject, text: "hello" });
    return ++this.count;
  }
`)}`;

/** One version of our server. */
export interface Ours {
  readonly name: string;
  /** The root of its repository. */
  readonly root: string;
  /** Added to the environment of its processes. */
  readonly env: Readonly<Record<string, string>>;
  /** The issuer of the callers' tokens, if the class has a rule. */
  readonly login?: OidcProvider | undefined;
}

/** `oaas dev`: gateway and data service in one process, the class in another. */
export const oursInDev =
  ({ name, root, env }: Ours): Start =>
  async (folder, started) => {
    const spec = { durableCalls: "Hold" };
    const manifest = { apiVersion: "oaas.io/v1alpha1", kind: "OPackage", spec };
    await writeFiles(folder, { "oaas.yaml": JSON.stringify(manifest) });
    await oursAt(root, { ...process.env, ...env }, OUR_COUNTER, name)(folder, started);
  };

/** Starts our server from the sources in `root`. The class must be a `Counter` with `read`. */
export const oursAt =
  (root: string, env: NodeJS.ProcessEnv, source = OUR_COUNTER, name = "ours"): Start =>
  async (folder, started) => {
    const manifest = JSON.stringify({ name: "bench", private: true, type: "module" });
    await writeFiles(folder, { "package.json": manifest, "counter.ts": source });
    const port = await freePort();
    const base = "/api/class/bench.Counter/objects";
    const server = new Server(name, port, (id, method) => `${base}/${id}/invokes/${method}`);
    started(server);
    server.spawn(
      "dev",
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
  async fetch(request, { objects }) {
    const [, id, method] = new URL(request.url).pathname.split("/");
    return Response.json(await objects.get(objects.idFromName(id))[method]());
  },
};
`;

function workerdConfig(port: number, className: string): string {
  return `using Workerd = import "/workerd/workerd.capnp";

const config :Workerd.Config = (
  sockets = [(name = "http", address = "127.0.0.1:${port}", http = (), service = "main")],
  services = [
    (name = "main", worker = (
      compatibilityDate = "2025-01-01",
      modules = [(name = "worker.js", esModule = embed "worker.js")],
      bindings = [(name = "objects", durableObjectNamespace = "${className}")],
      durableObjectNamespaces = [(className = "${className}", uniqueKey = "b", enableSql = true)],
      durableObjectStorage = (localDisk = "data"),
    )),
    (name = "data", disk = (path = "data", writable = true)),
    (name = "internet", network = (allow = [])),
  ],
);
`;
}

/**
 * A Durable Object with SQLite storage, in the process that stores it. The worker finds its class
 * in the binding `objects`, and must answer a POST of /o1/read.
 */
export const workerdWith =
  (worker: string, className: string): Start =>
  async (folder, started) => {
    const port = await freePort();
    const config = workerdConfig(port, className);
    await writeFiles(folder, { "worker.js": worker, "config.capnp": config });
    await mkdir(join(folder, "data"));
    const server = new Server("workerd", port, (id, method) => `/${id}/${method}`);
    started(server);
    const { default: program } = peers("workerd") as { readonly default: string };
    server.spawn("workerd", [program, "serve", "config.capnp"], folder);
    await server.waitFor(server.url + server.pathOf("o1", "read"));
  };

/** The counter class in workerd. */
export const startWorkerd: Start = workerdWith(WORKER, "Counter");

const RESTATE_COUNTER = `
const read = async (context) => (await context.get("count")) ?? 0;
const add = async (context) => {
  const count = (await read(context)) + 1;
  context.set("count", count);
  return count;
};
const steps = async (context) => {
  for (const name of ["a", "b", "c"]) await context.run(name, () => name);
  return await add(context);
};
const handlers = { add, steps, read: restate.handlers.object.shared((context) => read(context)) };
const run = async (context, { number }) => {
  const a = await context.run("a", () => number + 1);
  const b = await context.run("b", () => a * 2);
  return await context.run("c", () => b + 3);
};
const services = [
  restate.object({ name: "Counter", handlers }),
  restate.workflow({ name: "Order", handlers: { run } }),
];
`;

/** `services` is source text that defines a variable of that name. */
function restateService(port: number, services: string): string {
  const sdk = pathToFileURL(peers.resolve("@restatedev/restate-sdk")).href;
  return `import { createServer } from "node:http2";
import * as restate from ${JSON.stringify(sdk)};
${services}
createServer(restate.createEndpointHandler({ services })).listen(${port}, "127.0.0.1");
`;
}

/**
 * The configuration of one node. A cluster stores each record on two nodes, as a Raft group does.
 */
function restateConfig(
  nodes: readonly RestatePorts[],
  own: RestatePorts,
  partitions: number,
): string {
  const addresses = JSON.stringify(nodes.map(({ node }) => `http://127.0.0.1:${node}`));
  const cluster = [
    ...[`auto-provision = ${own === nodes[0]}`, "default-replication = 2"],
    ...[`default-num-partitions = ${partitions}`, "[metadata-client]", `addresses = ${addresses}`],
  ];
  return [
    ...['bind-ip = "127.0.0.1"', 'advertised-host = "127.0.0.1"', 'listen-mode = "tcp"'],
    ...[`bind-port = ${own.node}`, "disable-telemetry = true", 'log-filter = "warn"'],
    `node-name = "node-${own.node}"`,
    ...(nodes.length === 1 ? [] : cluster),
    ...["[ingress]", `bind-port = ${own.ingress}`, "[admin]", `bind-port = ${own.admin}`],
  ].join("\n");
}

type RestatePorts = Readonly<Record<"node" | "ingress" | "admin", number>>;

/**
 * A virtual object and a workflow in a Node process, which this many Restate servers call.
 * `partitions` applies to a cluster.
 */
export const restateWith =
  (count: number, partitions = 1, services = RESTATE_COUNTER): Start =>
  async (folder, started) => {
    const [service = 0, ...ports] = await freePorts(1 + 3 * count);
    const nodes = Array.from({ length: count }, (_, at): RestatePorts => {
      const [node = 0, ingress = 0, admin = 0] = ports.slice(3 * at);
      return { node, ingress, admin };
    });
    const { ingress = 0, admin = 0 } = nodes[0] ?? {};
    const server = new Server("Restate", ingress, (id, method) =>
      method === "order" ? `/Order/${id}/run` : `/Counter/${id}/${method}`,
    );
    started(server);
    const platform = `${process.platform}-${process.arch}`;
    const program = peers.resolve(`@restatedev/restate-server-${platform}/bin/restate-server`);
    const env = { PATH: process.env["PATH"], DO_NOT_TRACK: "1", RESTATE_LOGGING: "WARN" };
    for (const own of nodes) {
      const file = `restate-${own.node}.toml`;
      await writeFiles(folder, { [file]: restateConfig(nodes, own, partitions) });
      server.spawn("servers", [program, "--config-file", file], folder, env);
    }
    await writeFiles(folder, { "service.mjs": restateService(service, services) });
    server.spawn("service", [process.execPath, "service.mjs"], folder, env);
    await server.waitFor(`http://127.0.0.1:${admin}/deployments`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ uri: `http://127.0.0.1:${service}` }),
    });
    await server.waitFor(server.url + server.pathOf("o1", "read"));
  };
