// Tests a class built from source, in real programs. Calls that hold each other's objects finish,
// and every acknowledged call has happened exactly once although the programs are killed.
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { stop } from "esbuild";

import type { Macro } from "#api/oaas/v1alpha1/index.ts";
import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import { silentLogger } from "#workloads/platform/index.ts";
import { checkSource } from "#workloads/runner/check.ts";
import { GridWorld } from "#workloads/sdk/classes/host/grid-world.ts";
import { ObjectProxy, ObjectRef } from "#workloads/sdk/classes/index.ts";

import { startProgram, type Program } from "../gateway/support/process.ts";
import { COLLECTION, Grid } from "../odgm/support/members.ts";
import { clearAll, scratch } from "../odgm/support/odgm-process.ts";

const SOURCE = `import { method, OaaSError, OaaSObject } from "oaas";

export default class Account extends OaaSObject {
  balance = 0;

  @method()
  add({ by }: { by: number }) {
    return (this.balance += by);
  }

  @method()
  async transfer({ to, amount }: { to: string; amount: number }) {
    if (this.balance < amount) throw new OaaSError("only " + this.balance);
    this.balance -= amount;
    await this.object("${COLLECTION}/0/" + to).invoke("add", { by: amount });
    return this.balance;
  }

  @method()
  async give({ to, amount }: { to: string; amount: number }) {
    this.balance -= amount;
    await this.object("${COLLECTION}/0/" + to).send("add", { by: amount });
  }
}
`;
const MAIN = join(import.meta.dirname, "..", "..", "..", "workloads", "runner", "main.ts");
const ORDER: Macro = {
  steps: ["x", "y", "z"].map((name) => ({
    name,
    function: "add",
    target: `m-${name}`,
    args: [{ name: "by", value: "1" }],
  })),
};

let grid: Grid;
let runner: Program;
let world: GridWorld;
let ports: { readonly odgm: number; readonly runner: number };
const folder = scratch();

const account = (id: string): ObjectProxy =>
  new ObjectProxy(ObjectRef.from(COLLECTION, 0, id), world);

async function startRunner(): Promise<void> {
  const odgm = `127.0.0.1:${ports.odgm}`;
  const config = { port: ports.runner, odgmService: odgm, class: COLLECTION };
  const env = { ...renderFunctionEnv(config), [RUNNER_ENV.gateway]: odgm };
  runner = await startProgram("runner", ["serve", folder], "functions are served", env, MAIN);
}

const startOdgm = () => grid.start(0, ["--listen", `127.0.0.1:${ports.odgm}`]);

beforeAll(async () => {
  await checkSource(SOURCE, "account.ts", join(folder, "class.mjs"));
  const [odgm = 0, runner = 0] = await freePorts(2);
  ports = { odgm, runner };
  grid = await Grid.make({ isPlain: true });
  await startOdgm();
  await grid.format();
  const url = `http://127.0.0.1:${ports.runner}`;
  const methods = ["add", "transfer", "give"].map((name) => {
    return { name, url, concurrency: "Exclusive", timeoutMs: 20_000 };
  });
  const macro = { name: "order", macro: JSON.stringify(ORDER), timeoutMs: 120_000 };
  await grid.rollOut(0n, grid.spec(4, { functions: [...methods, macro] }));
  await startRunner();
  const gateway = `127.0.0.1:${ports.odgm}`;
  world = new GridWorld({ dataService: gateway, class: "none", gateway, log: silentLogger });
}, 60_000);

afterAll(async () => {
  world.close();
  await runner.stop();
  grid.close();
  await clearAll();
  await stop();
});

/** Runs all jobs, `callers` at a time, while the programs are killed. */
async function underKills(callers: number, jobs: readonly (() => Promise<unknown>)[]) {
  const left = [...jobs];
  const work = async (): Promise<void> => {
    for (let job = left.shift(); job !== undefined; job = left.shift()) await job();
  };
  const done = Promise.all(Array.from({ length: callers }, work));
  for (const share of [0.8, 0.6, 0.4, 0.2]) {
    const isThere = () => left.length <= jobs.length * share;
    await waitUntil(isThere, { what: "calls between kills", deadlineMs: 100_000, intervalMs: 5 });
    if (share === 0.8 || share === 0.4) {
      await runner.kill();
      await startRunner();
    } else {
      await grid.kill(0);
      await startOdgm();
    }
  }
  await done;
}

describe("objects that call each other", () => {
  it("end and keep the sum, in whatever order they take their locks", async () => {
    for (const id of ["a", "b"]) await account(id).invoke("add", { by: 100 });
    const moves = Array.from({ length: 40 }, (_, at) => {
      const [from = "", to = ""] = at % 2 === 0 ? ["a", "b"] : ["b", "a"];
      return account(from).invoke("transfer", { to, amount: 1 });
    });
    await Promise.all(moves);
    expect(await Promise.all(["a", "b"].map((id) => account(id).get("balance")))).toEqual([
      100, 100,
    ]);
  }, 60_000);
});

describe("while the programs die", () => {
  it("1,000 increments of 50 callers count 1,000", async () => {
    const increments = Array.from({ length: 1_000 }, () => () => {
      return account("counter").invoke("add", { by: 1 });
    });
    await underKills(50, increments);
    expect(await account("counter").get("balance")).toBe(1_000);
  }, 200_000);

  it("100 runs of a macro, and 100 sent calls, take each step once", async () => {
    const runs = Array.from({ length: 100 }, (_, at) => async () => {
      await account(`run-${at}`).invoke("order");
      await account("giver").invoke("give", { to: "taker", amount: 1 });
    });
    await underKills(20, runs);
    const sums = () => Promise.all(["m-x", "m-y", "m-z"].map((id) => account(id).get("balance")));
    expect(await sums()).toEqual([100, 100, 100]);
    const isTaken = async () => (await account("taker").get("balance")) === 100;
    await waitUntil(isTaken, { what: "all sent calls", deadlineMs: 30_000 });
    expect(await account("giver").get("balance")).toBe(-100);
  }, 200_000);
});
