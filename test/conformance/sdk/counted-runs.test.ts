// Real members count each kind of work under the version of the real runner that ran it.
import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";
import { stop } from "esbuild";

import { waitUntil } from "#test/support/wait.ts";

import { eventually } from "../odgm/support/durable-function.ts";
import { options } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { CounterBed, REVISION } from "./counter-bed.ts";

jest.setTimeout(120_000);

const SOURCE = `import { method, OaaSError, OaaSObject } from "oaas";

export default class Counter extends OaaSObject {
  count = 0;

  fail(name: string) { console.error("ran " + name); throw new Error("broken"); }

  @method() peek() { return 0; }
  @method() refuse() { throw new OaaSError("no"); }
  @method() async add() {
    this.count += 1;
    await this.object(this.ref).send("tell");
    await this.object({ ...this.ref, id: "other" }).send("pay");
    this.setAlarm("fill", { after: 1 });
  }
  @method() tell() { this.fail("send"); }
  @method() fill() { this.fail("alarm"); }
  @method() addHalf() { this.fail("trigger"); }
  @method({ durable: true }) async pay() { await this.step("charge", () => this.fail("step")); }
  @method() addAndTell() { process.exit(1); }
}`;

let bed: CounterBed;

beforeAll(async () => {
  const source = { key: "count", events: ["Updated"] };
  const triggers = [{ name: "added", source, target: { function: "addHalf", object: "$source" } }];
  bed = await CounterBed.start({}, { resolvedClassJson: JSON.stringify({ triggers }) }, ["pay"]);
  await bed.serve(SOURCE);
  await bed.ready();
});
afterAll(async () => {
  await bed.close();
  await clearAll();
  await stop();
});

async function recentRuns(name: string) {
  const status = await bed.members.grid.pod(0).admin.getStatus({}, options);
  return status.recentRuns.filter((one) => one.function === name);
}

async function scrape(): Promise<string> {
  return await (await fetch(`http://${bed.members.grid.pod(0).odgm.at("health")}/metrics`)).text();
}

it("counts one failure for a send, an alarm, a trigger and a step, despite retries", async () => {
  await bed.call("a", "peek");
  await bed.call("a", "add");
  await bed.call("a", "refuse");
  const areRetried = () => ["trigger", "step"].every((one) => bed.logged(`ran ${one}`).length > 2);
  await waitUntil(areRetried, eventually("two retries"));
  for (const name of ["add", "refuse"])
    expect(await recentRuns(name)).toMatchObject([{ revision: REVISION, runs: 1, failed: 0 }]);
  await scrape();
  const metrics = await scrape();
  for (const name of ["tell", "fill", "addHalf", "pay"]) {
    expect(await recentRuns(name)).toMatchObject([{ function: name, runs: 1, failed: 1 }]);
    expect(metrics).toContain(`"${name}",revision="${REVISION}",kind="stored",outcome="failed"} 1`);
  }
  expect(metrics).toMatch(/^oaas_background_delay_seconds\{namespace=.*"tell"\} 0$/m);
});

it("reports the object, cause and line of a crash", async () => {
  expect(await bed.call("evil", "addAndTell")).toBe("failed");
  const crash = { object: "evil", cause: "exited", line: expect.stringMatching(/counter.ts:20$/) };
  expect(await recentRuns("addAndTell")).toMatchObject([{ revision: REVISION, crash }]);
});
