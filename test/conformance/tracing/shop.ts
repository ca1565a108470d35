// Three classes, one per shard type, each with a real data pod and a real runner, behind a real
// gateway. Every program gets its own OTEL_* variables.
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

import { Partitioning } from "#api/gen/oprc-route_pb.ts";
import type { Macro } from "#api/oaas/v1alpha1/index.ts";
import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { bundleProgram } from "#hack/images/app-layer.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import { checkSource } from "#workloads/runner/check.ts";

import type { GatewayProgram, Program } from "../gateway/support/process.ts";
import { startGatewayProgram, startProgram } from "../gateway/support/process.ts";
import { explicitClass, writeRoutes, type ClassInit } from "../gateway/support/routes.ts";
import { Grid, options } from "../odgm/support/members.ts";
import { scratch, type OdgmProcess } from "../odgm/support/odgm-process.ts";

const SOURCE = `import { method, OaaSError, OaaSObject } from "oaas";

const failed = new Set<string>();

export default class Part extends OaaSObject {
  count = 0;

  @method() add() { return ++this.count; }
  @method({ readonly: true }) look() { this.log("info", "looked"); }
  @method({ readonly: true }) heard() {}
  @method() refuse() { throw new OaaSError("a secret of the object"); }
  @method({ durable: true }) async reserve() {
    await this.step("ask", () => this.object("shop.Mail/0/" + this.ref.id).invoke("look"));
    await this.object("shop.Order/0/" + this.ref.id + "-log").send("look");
    return ++this.count;
  }
  @method({ durable: true }) flaky() {
    if (failed.has(this.callId)) return;
    failed.add(this.callId);
    throw new Error("the first attempt fails");
  }
}
`;

const CHECKOUT: Macro = {
  steps: [
    { name: "count", function: "add", target: "$.self" },
    {
      name: "reserve",
      function: "reserve",
      target: "shop.Stock/0/{$.input}",
      dependsOn: ["count"],
    },
    { name: "notify", function: "add", target: "shop.Mail/0/{$.input}", dependsOn: ["reserve"] },
  ],
};
const target = { function: "heard", object: "$source" };
const TRIGGERS = [
  { name: "changed", source: { key: "count", events: ["Created", "Updated"] }, target },
  { name: "reserved", source: { function: "reserve", events: ["Completed"] }, target },
];
const SHARD_TYPES = { "shop.Order": "Basic", "shop.Stock": "Raft", "shop.Mail": "Mst" };

type Env = Readonly<Record<string, string>>;

/** The variables of each kind of program, and what the routing table says about sampling. */
export interface ShopOptions {
  readonly gateway: Env;
  readonly data: (cls: string) => Env;
  readonly runner: (cls: string) => Env;
  readonly samplingRatios: Readonly<Record<string, number>>;
}

/** Bundles the gateway as for its image, where only native packages exist beside the bundle. */
async function bundledGateway(): Promise<string> {
  const root = join(import.meta.dirname, "..", "..", "..");
  const source = { name: "gateway", folder: "workloads/gateway" };
  const { files, nativePackages } = await bundleProgram(root, source);
  const folder = scratch();
  for (const file of files) {
    if (file.kind === "file") writeFileSync(join(folder, basename(file.path)), file.data);
  }
  mkdirSync(join(folder, "node_modules"));
  for (const name of nativePackages) {
    symlinkSync(join(root, "node_modules", name), join(folder, "node_modules", name));
  }
  return join(folder, "main.mjs");
}

/** The running programs. */
export class Shop {
  readonly data = new Map<string, OdgmProcess>();
  readonly runners = new Map<string, Program>();
  gateway: GatewayProgram | undefined;
  readonly #grids: Grid[] = [];

  async start(given: ShopOptions): Promise<void> {
    const folder = scratch();
    await checkSource(SOURCE, "part.ts", join(folder, "class.mjs"));
    const [port = 0, ...ports] = await freePorts(4);
    const gateway = `127.0.0.1:${port}`;
    const routes = await Promise.all(
      Object.entries(SHARD_TYPES).map(([cls, shardType], at) =>
        this.#startClass(given, { cls, shardType, folder, gateway, port: ports[at] ?? 0 }),
      ),
    );
    const table = join(folder, "routes.json");
    await writeRoutes(table, routes);
    const args = ["--listen", gateway, "--insecure", "--routes", table];
    this.gateway = await startGatewayProgram(args, given.gateway, await bundledGateway());
    for (const cls of Object.keys(SHARD_TYPES)) {
      const serves = async (): Promise<boolean> => (await this.call(cls, "first", "add")).ok;
      await waitUntil(serves, { what: `${cls} to serve`, deadlineMs: 60_000, intervalMs: 50 });
    }
  }

  /** Calls a method through the gateway, with the object's id as its argument. */
  call(cls: string, id: string, method: string, headers: Env = {}): Promise<Response> {
    const url = `${this.gateway?.url ?? ""}/api/class/${cls}/objects/${id}/invokes/${method}`;
    return fetch(url, { method: "POST", body: JSON.stringify(id), headers });
  }

  /** Ends the gateway and the runners; `clearAll` ends the data pods. */
  async close(): Promise<void> {
    await Promise.all([this.gateway, ...this.runners.values()].map(async (one) => one?.kill()));
    for (const grid of this.#grids) grid.close();
  }

  async #startClass(
    given: ShopOptions,
    place: { cls: string; shardType: string; folder: string; gateway: string; port: number },
  ): Promise<ClassInit> {
    const { cls, shardType, folder, gateway, port } = place;
    const grid = await Grid.make({
      isPlain: true,
      env: { ...given.data(cls), ODGM_GATEWAY: gateway },
    });
    this.#grids.push(grid);
    const { odgm, admin } = await grid.start(0, ["--member", cls]);
    this.data.set(cls, odgm);
    const { incarnation } = await admin.format({ collection: cls, identity: "shop" }, options);
    const url = `http://127.0.0.1:${port}`;
    const concurrency = shardType === "Mst" ? "Shared" : "Exclusive";
    const durable = shardType !== "Mst";
    const functions = [
      ...["add", "refuse"].map((name) => ({ name, url, concurrency })),
      ...["look", "heard"].map((name) => ({ name, url, immutable: true })),
      ...["reserve", "flaky"].map((name) => ({ name, url, concurrency, durable })),
      { name: "checkout", macro: JSON.stringify(CHECKOUT) },
    ];
    const founding = shardType === "Raft" ? { founded: 1n, founders: [incarnation] } : {};
    const spec = grid.spec(1, {
      collection: cls,
      shardType,
      functions,
      members: grid.spec(1).members.map((member) => ({ ...member, incarnation })),
      partitions: [{ partition: 0, members: [1n], ...founding }],
      resolvedClassJson: JSON.stringify({ triggers: TRIGGERS }),
    });
    // The first proposal founds the meta group, which refuses it until its election has ended.
    const patient = { what: "the first generation", deadlineMs: 60_000, intervalMs: 50 };
    const generation = await waitUntil(() => grid.rollOut(0n, spec), patient);
    const own = renderFunctionEnv({
      port,
      host: "127.0.0.1",
      odgmService: odgm.at("grpc"),
      class: cls,
    });
    const env = { ...own, ...given.runner(cls), [RUNNER_ENV.gateway]: gateway };
    const runner = await startProgram("runner", ["serve", folder], "functions are served", env);
    this.runners.set(cls, runner);
    const samplingRatio = given.samplingRatios[cls];
    return explicitClass(cls, odgm.at("link"), {
      partitions: 1,
      generation,
      shardType,
      partitioning: Partitioning.HASHED,
      slots: [{ first: 0, last: 4095, partition: 0 }],
      functions: spec.functions.map(({ name, url, durable }) => ({ name, url, durable })),
      ...(samplingRatio === undefined ? {} : { samplingRatio }),
    });
  }
}
