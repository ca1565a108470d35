// Runs the shared suite of classes in TestWorld.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";
import { stop } from "esbuild";

import { encodeCodeReport, parseCodeReport } from "#api/workload/oaas/classes/code.ts";
import type { CodeReport } from "#api/workload/oaas/classes/code.ts";
import { describeClasses, PROBE, type Place } from "#test/support/class-suite/everywhere.ts";
import { LEDGER_SOURCE } from "#test/support/class-suite/ledger-source.ts";
import { describeLedger, LEDGER } from "#test/support/class-suite/ledger.ts";
import { PROBE_SOURCE } from "#test/support/class-suite/source.ts";
import { checkSource } from "#workloads/runner/check.ts";
import { loadClass } from "#workloads/runner/load.ts";
import { TestWorld } from "#workloads/sdk/classes/index.ts";

let folder: string;
let report: CodeReport;
let ledgerReport: CodeReport;
let probe: new () => object;
let world: TestWorld;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "test-world-"));
  report = await checkSource(PROBE_SOURCE, "probe.ts", join(folder, "probe.mjs"));
  probe = await loadClass(join(folder, "probe.mjs"));
  ledgerReport = await checkSource(LEDGER_SOURCE, "ledger.ts", join(folder, "ledger.mjs"));
  world = new TestWorld({ [PROBE]: probe, [LEDGER]: await loadClass(join(folder, "ledger.mjs")) });
});
afterAll(async () => {
  await stop();
  await rm(folder, { recursive: true });
});

const place: Place = {
  object: (id, cls = PROBE) => world.object(cls, id),
  pass: (ms) => world.pass(ms),
  log: () => Promise.resolve(world.lines.map(({ message }) => message).join("\n")),
};
describeClasses(place);
describeLedger(place);

it("reports durable methods, tables and migrations", () => {
  const text = encodeCodeReport(ledgerReport);
  expect(text).toMatch(/^methods check:::tm2 .* pay:d /);
  expect(parseCodeReport(text)).toEqual(ledgerReport);
});

it("reports timeouts, capped at 15 minutes", () => {
  const text = encodeCodeReport(report);
  expect(text).toContain(" hang::100 forever::900000 slow::120000 ");
  expect(parseCodeReport(text)).toEqual(report);
});

it("moves Date for the methods of one world only", async () => {
  const YEAR_MS = 365 * 86_400_000;
  const realDate = Date;
  const [early, late] = [new TestWorld({ [PROBE]: probe }), new TestWorld({ [PROBE]: probe })];
  await late.pass(YEAR_MS);
  const objects = [early, late].map((one) => one.object(PROBE, "a"));
  await Promise.all(objects.map((one) => one.invoke("arm", 1)));
  const times = await Promise.all(objects.map((one) => one.get("value")));
  expect(times.map((ms) => Math.abs(Math.round((Number(ms) - Date.now()) / YEAR_MS)))).toEqual([
    0, 1,
  ]);
  expect(Date).toBe(realDate);
});

it("applies the Folded rule when asked to", async () => {
  const folded = new TestWorld({ [PROBE]: probe }, { objectIds: "Folded" });
  const add = (id: string): Promise<unknown> => folded.object(PROBE, id).invoke("add", { by: 1 });
  expect([await add("xY"), await add("Xy")]).toEqual([1, 2]);
  await expect(add("a@b")).rejects.toThrow("object id may only hold");
  const sent = folded.object(PROBE, "a").invoke("sendTo", { ref: `${PROBE}/0/a@b`, name: "keep" });
  await expect(sent).rejects.toThrow("object id may only hold");
});
