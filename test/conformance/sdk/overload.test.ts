// A real member and a real runner get more calls than they can run.
import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";
import { stop } from "esbuild";

import { waitUntil } from "#test/support/wait.ts";

import { eventually } from "../odgm/support/durable-function.ts";
import { options } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { CounterBed } from "./counter-bed.ts";

jest.setTimeout(120_000);

const SOURCE = `import { method, OaaSObject } from "oaas";

let release = () => {};
const released = new Promise<void>((resolve) => (release = resolve));

export default class Counter extends OaaSObject {
  count = 0;

  @method() peek() { return this.count; }
  @method() add() { return (this.count += 1); }
  @method() fill() {
    for (const end = performance.now() + 20; performance.now() < end; );
    console.error("worked on " + this.ref.id);
    return (this.count += 1);
  }
  @method() async tell() { return await this.object("other.Class/0/o").invoke("hear"); }
  @method() async addHalf() { console.error("waits"); await released; return 0; }
  @method() refuse() { release(); return 0; }
}`;

let bed: CounterBed;

beforeAll(async () => {
  bed = await CounterBed.start({}, { callFormat: 3 });
  await bed.serve(SOURCE);
  await bed.ready();
});
afterAll(async () => {
  await bed.close();
  await clearAll();
  await stop();
});

const names = (prefix: string, length: number): string[] =>
  Array.from({ length }, (_, at) => `${prefix}${at}`);

async function shed(fn: string): Promise<number> {
  const address = bed.members.grid.pod(0).odgm.at("health");
  const text = await (await fetch(`http://${address}/metrics`)).text();
  return Number(
    new RegExp(`^oaas_function_shed_total.*"${fn}"} (\\d+)$`, "m").exec(text)?.[1] ?? 0,
  );
}

/** Makes the runner announce the window of a method that computes. */
async function narrowWindow(): Promise<void> {
  for (let count = 0; count < 20; count += 1) await bed.call("warm-up", "fill");
}

it("withdraws a keyed call that waits for its object when its caller leaves", async () => {
  const heard = Promise.withResolvers<void>();
  bed.onHear = () => heard.promise;
  const holding = bed.call("held", "tell");
  await waitUntil(() => bed.heard.length > 0, eventually("the nested call"));
  const patient = bed.call("held", "add", "", "patient");
  expect(await bed.call("held", "add", "", "left", AbortSignal.timeout(1_000))).toBe("failed");
  await waitUntil(async () => (await shed("add")) === 1, eventually("the withdrawal"));
  heard.resolve();
  await holding;
  expect([await patient, await bed.call("held", "peek")]).toEqual(["1", "1"]);
  const retry = (): Promise<string> => bed.call("held", "add", "", "left");
  expect([await retry(), await retry()]).toEqual(["2", "2"]);
});

it("does not work off the calls whose callers have left, and runs each retry once", async () => {
  await narrowWindow();
  const objects = names("surge-", 200);
  const callAll = (signal?: AbortSignal): Promise<string[]> =>
    Promise.all(objects.map((id) => bed.call(id, "fill", "", "key", signal)));
  const worked = (): number => bed.logged("worked on surge-").length;
  const leaving = new AbortController();
  const surge = callAll(leaving.signal);
  await waitUntil(() => worked() >= 20, eventually("the first calls"));
  leaving.abort();
  await surge;
  await bed.call("after", "fill");
  await bed.logs("worked on after");
  expect(worked()).toBeLessThan(100);
  expect(await shed("fill")).toBeGreaterThan(0);
  const { overloaded } = await bed.members.grid.pod(0).admin.getStatus({}, options);
  expect(overloaded.map((one) => one.function)).toEqual(["fill"]);
  expect(await callAll()).toEqual(objects.map(() => "1"));
  expect(
    bed.members.grid
      .pod(0)
      .odgm.log()
      .match(/is overloaded.*fill/g),
  ).toHaveLength(1);
});

it("begins more calls than its window holds if they only wait", async () => {
  await narrowWindow();
  const waiting = names("waits-", 500).map((id) => bed.call(id, "addHalf"));
  await waitUntil(() => bed.logged("waits").length === 500, eventually("all calls"));
  await bed.call("other", "refuse");
  expect(new Set(await Promise.all(waiting))).toEqual(new Set(["0"]));
});
