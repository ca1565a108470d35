import { expect, it } from "@jest/globals";

import { OaaSObject, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";

const DAY_MS = 86_400_000;

class Report extends OaaSObject {
  runs: string[] = [];
  add({ event_info: { context } }: { event_info: { context: Record<string, string> } }): void {
    const dueMs = Number(context["due"]);
    if (Date.now() < dueMs) throw new Error("the timer is early");
    this.runs.push(`${context["timer"]} ${new Date(dueMs).toISOString().slice(11, 19)}`);
  }
  tick(): void {
    this.log("info", "tick");
  }
}
expose(Report, { add: {}, tick: { stateless: true } });

it("fires each timer at each due time, with the event that a data pod sends", async () => {
  const add = { class: "Report", function: "add", object: "all" };
  const timers = [
    { name: "nightly", schedule: "0 3 * * *", target: add },
    { name: "paused", intervalSeconds: 1, target: add, suspend: true },
    { name: "hourly", intervalSeconds: 3_600, target: { function: "tick" } },
  ];
  const world = new TestWorld({ "t.Report": Report }, { timers: { "t.Report": timers } });
  await world.pass(2 * DAY_MS);
  const runs = await world.object("t.Report", "all").get("runs");
  expect(runs).toEqual(["nightly 03:00:00", "nightly 03:00:00"]);
  expect(world.lines).toHaveLength(48);
});

it.each([
  [{ schedule: "0 3 31 2 *" }, "timer t of t.Report needs either"],
  [{ intervalSeconds: 0 }, "intervalSeconds from 1"],
  [{ intervalSeconds: 1, target: { function: "tock" } }, "t.Report has no method tock"],
  [{ intervalSeconds: 1, target: { function: "add" } }, "add is not stateless"],
])("refuses the timer %j", (fields, message) => {
  const timers = { "t.Report": [{ name: "t", target: { function: "tick" }, ...fields }] };
  expect(() => new TestWorld({ "t.Report": Report }, { timers })).toThrow(message);
});
