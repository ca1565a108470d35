// Members without an operator (ODGM_NODE_ID, ODGM_MEMBERS), as real processes on loopback.
import { join } from "node:path";

import { afterEach, describe, expect, it } from "@jest/globals";

import { FixedMembers } from "#api/gen/oaas-members_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { createGrpcClient, openTlsFolder, silentLogger } from "#workloads/platform/index.ts";

import { freePortRange, freePorts } from "../../../support/free-ports.ts";
import { waitUntil } from "../../../support/wait.ts";
import { makeAuthority, writeLeaf } from "../support/certificates.ts";
import { DataClient, failureOf } from "../support/data-client.ts";
import { HeldFunction } from "../support/held-function.ts";
import type { OdgmProcess } from "../support/odgm-process.ts";
import { clearAll, launch, scratch, startOdgm, stopOdgm } from "../support/odgm-process.ts";

type Env = Readonly<Record<string, string>>;

const IDENTITY = "spiffe://odgm/member";
const TEST_MS = 180_000;
const options = { timeoutMs: 10_000 };

const clients: { close(): void }[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await clearAll();
});

/** Nodes that share these variables. Each keeps its folder over restarts. */
class Cluster {
  readonly #env: Env;
  readonly #home = scratch();
  readonly #running = new Map<number, OdgmProcess>();

  constructor(env: Env) {
    this.#env = env;
  }

  folderOf(id: number): string {
    return join(this.#home, String(id));
  }

  envOf(id: number, more: Env = {}): Env {
    const own = { ODGM_NODE_ID: String(id), ODGM_DATA_DIR: this.folderOf(id) };
    const ports = { ODGM_LISTEN: "127.0.0.1:0", ODGM_HEALTH_LISTEN: "127.0.0.1:0" };
    return { ...this.#env, ...own, ...ports, ...more };
  }

  async start(ids: readonly number[], more: Env = {}): Promise<void> {
    const start = async (id: number): Promise<void> => {
      this.#running.set(id, await startOdgm({ args: [], env: this.envOf(id, more) }));
    };
    await Promise.all(ids.map(start));
  }

  async kill(...ids: readonly number[]): Promise<void> {
    for (const id of ids) this.node(id).kill("SIGKILL");
    await Promise.all(ids.map((id) => this.node(id).ended));
  }

  node(id: number): OdgmProcess {
    const node = this.#running.get(id);
    if (node === undefined) throw new Error(`node ${id} was never started`);
    return node;
  }

  client(id: number, collection: string, partition = 0): DataClient {
    const client = new DataClient(this.node(id).at("grpc"), collection, partition);
    clients.push(client);
    return client;
  }

  logs(id: number, pattern: RegExp): Promise<RegExpExecArray> {
    const what = `${String(pattern)} in the log of node ${id}`;
    return waitUntil(() => pattern.exec(this.node(id).log()), { what, deadlineMs: 60_000 });
  }

  async serve(...ids: readonly number[]): Promise<void> {
    for (const id of ids) await this.logs(id, /generation in force/);
  }

  /** The status and text of /readyz. */
  async readiness(id: number): Promise<string> {
    const answer = await fetch(`http://${this.node(id).at("health")}/readyz`);
    return `${answer.status} ${await answer.text()}`;
  }

  /** Waits until the node has the object, for a replica that catches up. */
  async has(id: number, collection: string, object: string): Promise<void> {
    const client = this.client(id, collection);
    const what = `${collection}/${object} at node ${id}`;
    await waitUntil(() => client.get(object), { what, deadlineMs: 60_000 });
  }

  /** The node that has led the group in its highest term. */
  leaderOf(group: string): number {
    const led = [...this.#running].flatMap(([id, node]) =>
      node
        .log()
        .split("\n")
        .filter((line) => line.includes(" leads ") && line.includes(group))
        .map((line) => ({ id, term: Number(/term=(\d+)/.exec(line)?.[1]) })),
    );
    const [newest] = led.sort((a, b) => b.term - a.term);
    if (newest === undefined) throw new Error(`no node has led ${group}`);
    return newest.id;
  }
}

async function membersAt(count: number): Promise<string> {
  const ports = await freePorts(count);
  return ports.map((port, at) => `${at + 1}=127.0.0.1:${port}`).join();
}

/** Upstream's example of ODGM_COLLECTION, with its function at this origin. */
function example(origin: string): string {
  return `[{
    "name": "objects", "partition_count": 3, "replica_count": 2, "shard_type": "raft",
    "options": { "invoke_only_primary": "true", "mst_sync_interval": "5000" },
    "invocations": {
      "fn_routes": { "doSomething": { "url": "${origin}/invoke/doSomething" } },
      "disabled_fn": []
    }
  }]`;
}

describe("fixed members", () => {
  it(
    "run upstream's example, and refuse a member with another configuration",
    async () => {
      const fn = await HeldFunction.start();
      clients.push(fn);
      const cluster = new Cluster({
        ODGM_MEMBERS: "1,2",
        ODGM_LINK_BASE_PORT: String(await freePortRange(2)),
        ODGM_COLLECTION: example(fn.url),
      });
      const other = { ODGM_COLLECTION: example(fn.url).replace(`count": 3`, `count": 4`) };
      await Promise.all([cluster.start([2], other), cluster.start([1])]);
      await cluster.logs(2, /ERROR .*configuration differs/);
      await cluster.logs(1, /ERROR .*configuration differs/);
      expect(await failureOf(cluster.client(1, "objects").get("a"))).toMatchObject({
        code: "STORE_REFUSED",
        message: expect.stringMatching(/node 1 has .*3 partitions.* node 2 has .*4 partitions/),
      });
      expect(await cluster.readiness(1)).toMatch(/^503 the configuration differs/);

      await cluster.kill(2);
      await cluster.start([2]);
      await cluster.serve(1, 2);
      expect(await cluster.readiness(1)).toMatch(/^200 /);
      expect(cluster.node(2).log()).toMatch(/WARN .*two Raft replicas survive no loss/);
      expect(cluster.node(2).log()).toMatch(/WARN .*mst_sync_interval has no effect/);
      for (const partition of [0, 1, 2]) {
        await cluster.client(1, "objects", partition).set("a", { k: `v${partition}` });
        const read = await cluster.client(2, "objects", partition).get("a");
        expect(read).toEqual({ k: `v${partition}` });
      }
      const caller = createGrpcClient(OprcFunction, { address: cluster.node(2).at("grpc") });
      clients.push(caller);
      const request = { clsId: "objects", fnId: "doSomething", objectId: "a" };
      void fn.whenBegun(1).then((call) => call.answer("done"));
      const { payload } = await caller.invokeObj(request, options);
      expect(Buffer.from(payload ?? []).toString()).toBe("done");

      expect(await stopOdgm(cluster.node(2))).toMatchObject({ code: 0 });
      await cluster.logs(1, /member is unreachable member=node 2 \(store \w{8}\)/);
      await cluster.kill(1);
      const [changed, swapped] = await Promise.all([
        launch({ args: [], env: cluster.envOf(2, other) }).ended,
        launch({ args: [], env: cluster.envOf(2, { ODGM_DATA_DIR: cluster.folderOf(1) }) }).ended,
      ]);
      expect([changed.code, swapped.code]).toEqual([3, 3]);
      expect(changed.log).toMatch(/4 partitions.*but the store has .*3 partitions/);
      expect(swapped.log).toMatch(/formatted for node 1 .*not for node 2/);
    },
    TEST_MS,
  );

  it(
    "keep their data through a killed leader, a restart of all and a lost disk",
    async () => {
      const authority = await makeAuthority("members");
      const tlsDir = scratch();
      await writeLeaf(tlsDir, { uri: IDENTITY, by: authority });
      const cluster = new Cluster({
        ODGM_MEMBERS: await membersAt(3),
        ODGM_TLS_DIR: tlsDir,
        ODGM_COLLECTION: JSON.stringify([
          { name: "strong", replica_count: 3, shard_type: "raft" },
          { name: "merged", replica_count: 3, shard_type: "mst" },
          { name: "single", shard_type: "raft" },
        ]),
      });
      await cluster.start([3, 2]);
      await cluster.logs(3, /waits for all members: node 1: [^;\n]*$/m);
      await cluster.start([1]);
      await cluster.serve(1, 2, 3);
      await cluster.client(3, "strong").set("first", { k: "v" });
      await cluster.client(3, "merged").set("first", { k: "v" });
      await cluster.has(1, "merged", "first");
      await cluster.has(2, "merged", "first");
      await cluster.client(3, "single").set("first", { k: "v" });

      const strangerDir = scratch();
      await writeLeaf(strangerDir, { uri: "spiffe://odgm/other", by: authority });
      const folder = await openTlsFolder(strangerDir, { log: silentLogger });
      const target = { folder, serverIdentity: IDENTITY };
      const address = cluster.node(1).at("link");
      const stranger = createGrpcClient(FixedMembers, { address, tls: target });
      clients.push(stranger, folder);
      const refusal = await failureOf(stranger.greet({}, options));
      expect(refusal).toMatchObject({ code: "PEER_NOT_ADMITTED" });

      const leader = cluster.leaderOf("strong/0");
      const survivor = (leader % 3) + 1;
      await cluster.kill(leader);
      await cluster.has(survivor, "strong", "first");
      await cluster.client(survivor, "strong").set("second", { k: "v" });

      // The founder returns without its disk, and before the others.
      await cluster.kill(1, 2, 3);
      const empty = { ODGM_DATA_DIR: scratch() };
      await cluster.start([1], empty);
      await cluster.logs(1, /an empty store waits for all members/);
      await cluster.start([2, 3], { ODGM_COLLECTION: "" });
      const [, lost = ""] = await cluster.logs(1, /ERROR .*ODGM_REPLACE_STORE=([\w-]+)/);
      await cluster.has(2, "strong", "second");
      await cluster.client(2, "strong").set("third", { k: "v" });
      expect(cluster.node(1).log()).not.toMatch(/generation in force|replica begins/);
      expect([
        await failureOf(cluster.client(1, "merged").get("first")),
        await failureOf(cluster.client(2, "single").get("first")),
      ]).toMatchObject([{ code: "STORE_EMPTY" }, { code: "STORE_FOREIGN" }]);

      await cluster.kill(1);
      await cluster.start([1], { ...empty, ODGM_REPLACE_STORE: lost });
      await cluster.has(1, "merged", "first");
      await cluster.client(2, "single").set("second", { k: "v" });
      expect(await cluster.client(2, "single").get("first")).toBeUndefined();
      // As the primary, the new store leads once it has caught up and votes.
      await cluster.logs(1, / leads .*strong\/0/);
      await cluster.kill(3);
      await cluster.has(1, "strong", "third");
      await cluster.client(1, "strong").set("fourth", { k: "v" });
      for (const id of ["first", "second", "third"]) {
        expect(await cluster.client(1, "strong").get(id)).toEqual({ k: "v" });
      }
    },
    TEST_MS,
  );

  it(
    "never read from the store of another cluster",
    async () => {
      const env = {
        ODGM_MEMBERS: await membersAt(2),
        ODGM_COLLECTION: JSON.stringify([{ name: "plain", partition_count: 2 }]),
      };
      const [theirs, ours] = [new Cluster(env), new Cluster(env)];
      await theirs.start([1, 2]);
      await theirs.serve(1, 2);
      await theirs.client(1, "plain", 1).set("a", { of: "theirs" });
      await theirs.kill(1, 2);
      await ours.start([1, 2]);
      await ours.serve(1, 2);
      await ours.client(1, "plain", 1).set("a", { of: "ours" });
      await ours.kill(2);

      // Node 1 cannot answer, so nothing stops the foreign store from serving.
      ours.node(1).kill("SIGSTOP");
      await theirs.start([2]);
      await theirs.serve(2);
      ours.node(1).kill("SIGCONT");
      await ours.logs(1, /the store of node 2 belongs to another cluster/);
      const refusal = await failureOf(ours.client(1, "plain", 1).get("a"));
      expect(refusal).toMatchObject({ code: "STORE_FOREIGN" });
    },
    TEST_MS,
  );
});
