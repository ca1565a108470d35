// Our side: a gateway, a data pod and a runner, with mutual TLS, API keys and a rule. Gateway and
// data pod are bundled and started as in their images.
import { hash } from "node:crypto";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { stop as stopEsbuild } from "esbuild";

import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { collectionOf } from "#cli/dev/collection.ts";
import { Server } from "#test/bench/classes/server.ts";
import type { Start } from "#test/bench/classes/subjects.ts";
import { bundle, nodeArgs } from "#test/bench/odgm/subject.ts";
import { hashedClass, writeRoutes } from "#test/conformance/gateway/support/routes.ts";
import { keyOf, pathOf } from "#test/conformance/gateway/support/watch-bed.ts";
import { COLLECTION, GATEWAY, Grid, MEMBER } from "#test/conformance/odgm/support/members.ts";
import { ROOT } from "#test/integration/cli/project-folder.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { PROGRAM_ENV } from "#test/support/program-env.ts";
import { waitUntil } from "#test/support/wait.ts";
import { checkSource } from "#workloads/runner/check.ts";

const SOURCE = `import { method, OaaSError, OaaSObject, presence, Table } from "oaas";

export default class Room extends OaaSObject {
  count = 0;
  members: string[] = [];
  messages = new Table<unknown>();

  @method()
  create(users: string[]) {
    this.members = users;
  }

  @method()
  post(message: unknown) {
    this.messages.push({ user: this.member(), message });
  }

  @method({ readonly: true })
  history() {
    this.member();
    return this.messages.feed({ last: 50 });
  }

  @method({ readonly: true })
  enter() {
    return presence({ user: this.member() });
  }

  @method()
  add() {
    return ++this.count;
  }

  @method({ readonly: true })
  read() {
    return this.count;
  }

  private member() {
    const user = this.caller!.id.slice("key:".length);
    if (!this.members.includes(user)) throw new OaaSError("members only");
    return user;
  }
}
`;

/** Preloaded into the gateway. Buffers are freed after the collection that has found them dead. */
const HEAP_PROBE = `import { writeFileSync } from "node:fs";

process.on("SIGUSR2", () => {
  gc();
  gc();
  const { heapUsed, external } = process.memoryUsage();
  writeFileSync("retained", String(heapUsed + external));
});
`;
const NAMESPACE = "shop";
const RULE = 'caller.id != ""';

/** Starts our three programs, with keys for these users. `clearAll` ends the data pod. */
export const oursFor =
  (users: readonly string[]): Start =>
  async (folder, started) => {
    const [port = 0, runnerPort = 0] = await freePorts(2);
    const server = new Server("ours", port, (id, method) => `${pathOf(id)}/invokes/${method}`);
    started(server);
    const { methods } = await checkSource(SOURCE, "room.ts", join(folder, "class.mjs"));
    const [odgmMain, gatewayMain] = [await bundle("odgm"), await bundle("gateway")];
    await stopEsbuild();
    const url = `http://127.0.0.1:${runnerPort}`;
    const { functions } = collectionOf({ name: COLLECTION, url, methods }, "Folded");

    const grid = await Grid.make({ main: odgmMain, nodeArgs: nodeArgs("odgm") });
    const { odgm } = await grid.start(0);
    server.include("data pod", odgm.pid);
    await grid.format();
    const resolvedClassJson = JSON.stringify({ allow: {}, consistency: "ReadYourWrites" });
    await grid.rollOut(0n, grid.spec(1, { functions, resolvedClassJson }));
    grid.close();

    await writeRoute(join(folder, "routes.json"), odgm.at("link"), functions, users);
    await writeFile(join(folder, "probe.mjs"), HEAP_PROBE);
    const gateway = `127.0.0.1:${port}`;
    const argv = [
      ...[process.execPath, ...nodeArgs("gateway"), "--expose-gc", "--import", "./probe.mjs"],
      ...[gatewayMain, "--listen", gateway, "--health-listen", "127.0.0.1:0", "--sockets"],
      ...["--routes", "routes.json", "--tls-dir", grid.tlsDir(GATEWAY)],
    ];
    server.spawn("gateway", argv, folder, PROGRAM_ENV);

    const caFile = join(grid.tlsDir(MEMBER), "ca.crt");
    const config = renderFunctionEnv({
      host: "127.0.0.1",
      port: runnerPort,
      class: COLLECTION,
      odgmService: odgm.at("grpc"),
      trust: { namespace: NAMESPACE, caFile, signers: [GATEWAY, MEMBER] },
    });
    const runner = [process.execPath, join(ROOT, "workloads/runner/main.ts"), "serve", folder];
    const env = { ...PROGRAM_ENV, ...config, [RUNNER_ENV.gateway]: gateway };
    server.spawn("runner", runner, folder, env);
    const headers = { authorization: `Bearer ${keyOf(users[0] ?? "")}` };
    await server.waitFor(server.url + server.pathOf("o1", "read"), { method: "POST", headers });
  };

async function writeRoute(
  path: string,
  link: string,
  functions: readonly CollectionFunction[],
  users: readonly string[],
): Promise<void> {
  const apiKeys = users.map((name) => ({ name, sha256: hash("sha256", keyOf(name)) }));
  const route = hashedClass(COLLECTION, [link, link], {
    partitions: 1,
    slots: [{ first: 0, last: 4095, partition: 0 }],
    routing: [{ data: { linkAddress: link } }],
    namespace: NAMESPACE,
    linkIdentity: MEMBER,
    functions: functions.map(({ name, url, immutable }) => ({ name, url, immutable })),
    protection: { call: RULE, apiKeys },
  });
  await writeRoutes(path, [route]);
}

/** The gateway's heap and buffers after a garbage collection. `folder` is that of its start. */
export async function retainedBytes(server: Server, folder: string): Promise<number> {
  const file = join(folder, "retained");
  await rm(file, { force: true });
  for (const { name, pid } of server.processes()) {
    if (name === "gateway") process.kill(pid, "SIGUSR2");
  }
  const read = async (): Promise<number | false> => Number(await readFile(file, "utf8")) || false;
  return await waitUntil(read, { what: "the gateway's heap", deadlineMs: 10_000, intervalMs: 20 });
}
