// A durable call during a rollout, with a real member and real runners. A TCP proxy stands for the
// Service: like that, it balances connections and not calls.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { FUNCTION_ENV, renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/index.ts";
import { checkSource } from "#workloads/runner/check.ts";

import { startProgram, type Program } from "../gateway/support/process.ts";
import { BackupBed } from "../odgm/support/backup-bed.ts";
import { COLLECTION, options } from "../odgm/support/members.ts";
import { clearAll, scratch } from "../odgm/support/odgm-process.ts";

/** The first attempt of `pay` fails after its steps. Both methods answer with their revision. */
const sourceWith = (steps: string): string => `import { method, OaaSObject } from "oaas";

export default class Order extends OaaSObject {
  @method({ durable: true })
  async pay() {
    await this.step("charge", () => 1);
    ${steps}
    let isFirst = false;
    await this.step("begin", () => void (isFirst = true));
    const ship = () => {
      if (isFirst) throw new Error("the carrier is down");
    };
    await this.step("ship", ship, { delay: 2_000 });
    return process.env.OAAS_REVISION;
  }

  @method({ readonly: true })
  async wait() {
    await new Promise((resolve) => setTimeout(resolve, 200));
    return process.env.OAAS_REVISION;
  }
}`;
const EDITED = sourceWith('await this.step("reserve", () => 1);');
const SOURCES = { old: sourceWith(""), new: EDITED, resized: EDITED };
/** The pool replaces one connection a second, so these outlast the search for other code. */
const POOLED = 60;

const runners = new Map<string, { readonly port: number; readonly program: Program }>();
const sockets = new Set<Socket>();
let target = "";
let bed: BackupBed;
let client: GrpcClient<typeof OprcFunction>;
let generation = 1n;

const service = createServer((near) => {
  const far = connect(runners.get(target)?.port ?? 0, "127.0.0.1");
  for (const [from, to] of [
    [near, far],
    [far, near],
  ] as const) {
    sockets.add(from);
    from.on("error", () => to.destroy()).on("close", () => to.destroy());
    from.pipe(to);
  }
});

function functionsOf(codeRevision: string) {
  const url = `http://127.0.0.1:${(service.address() as AddressInfo).port}`;
  return [
    { name: "pay", url, method: true, concurrency: "Exclusive", durable: true, codeRevision },
    { name: "wait", url, method: true, immutable: true },
  ];
}

async function announce(codeRevision: string): Promise<void> {
  const { spec } = await bed.grid.pod(0).admin.getServed({}, options);
  const wanted = bed.grid.spec(1, {
    members: spec?.members ?? [],
    functions: functionsOf(codeRevision),
  });
  generation = await bed.grid.rollOut(generation, wanted);
}

async function call(objectId: string, fnId: string): Promise<unknown> {
  const request = { clsId: COLLECTION, objectId, fnId };
  const { payload = [] } = await client.invokeObj(request, { timeoutMs: 60_000 });
  return JSON.parse(Buffer.from(payload).toString());
}

/** Ends all connections, and leaves the member with many to this revision. */
async function fillPool(revision: string): Promise<void> {
  target = revision;
  for (const socket of sockets) socket.destroy();
  sockets.clear();
  await Promise.all(Array.from({ length: POOLED }, () => call("any", "wait")));
}

/** Starts a call on the new code, and returns when its first attempt has failed. */
async function begin(id: string): Promise<{ readonly ended: Promise<unknown> }> {
  await fillPool("new");
  const ended = call(id, "pay");
  const hasFailed = (): boolean =>
    runners
      .get("new")
      ?.program.lines.some((line) => line.includes("function failed") && line.includes(id)) ===
    true;
  await waitUntil(hasFailed, { what: "the first attempt", deadlineMs: 30_000, intervalMs: 20 });
  return { ended };
}

beforeAll(async () => {
  await once(service.listen(0, "127.0.0.1"), "listening");
  const functions = functionsOf("");
  bed = await BackupBed.start({ shardType: "Basic", members: 1, partitions: 1, functions });
  const odgmService = bed.grid.pod(0).odgm.at("grpc");
  client = createGrpcClient(OprcFunction, { address: odgmService });
  for (const [revision, source] of Object.entries(SOURCES)) {
    const [folder, port] = [scratch(), await freePort()];
    await checkSource(source, "order.ts", join(folder, "class.mjs"));
    const config = { port, host: "127.0.0.1", odgmService, class: COLLECTION };
    const env = { ...renderFunctionEnv(config), [FUNCTION_ENV.revision]: revision };
    const program = await startProgram("runner", ["serve", folder], "functions are served", env);
    runners.set(revision, { port, program });
  }
}, 90_000);

afterAll(async () => {
  client.close();
  bed.close();
  await Promise.all([...runners.values()].map(({ program }) => program.kill()));
  await clearAll();
  service.close();
});

it("a call stays on its code, although all pooled connections lead to other code", async () => {
  await announce("new,old");
  const { ended } = await begin("stays");
  await fillPool("old");
  target = "new";
  expect(await ended).toBe("new");
}, 90_000);

it("a call moves to pods that have the same code", async () => {
  await announce("new,resized");
  const { ended } = await begin("moves");
  await fillPool("resized");
  target = "new";
  expect(await ended).toBe("resized");
}, 90_000);

it("a call that looks for its code moves when that code stops serving", async () => {
  await announce("new,old");
  const { ended } = await begin("leaves");
  await fillPool("old");
  const pooled = sockets.size;
  await waitUntil(() => sockets.size > pooled + 10, { what: "the search", deadlineMs: 30_000 });
  await announce("");
  const startMs = performance.now();
  expect(await ended).toBe("old");
  expect(performance.now() - startMs).toBeLessThan(15_000);
}, 90_000);
