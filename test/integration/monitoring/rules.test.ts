// The rules of config/monitoring as Prometheus itself reads them, and whether alerts come when they
// should (testdata/alerts.yaml).
import { existsSync } from "node:fs";
import { copyFile, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { stringify } from "yaml";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensurePromtool } from "#test/support/services/host.ts";

import { dashboardQueries, metricsIn, ruleFile } from "./queries.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

let promtool: string;
let folder: string;

beforeAll(async () => {
  promtool = await ensurePromtool();
  folder = await mkdtemp(join(tmpdir(), "oaas-rules-"));
  await writeFile(join(folder, "rules.yaml"), stringify(ruleFile()));
}, 300_000);

afterAll(() => rm(folder, { recursive: true, force: true }));

/** Returns the problems that promtool reports, or an empty string if there are none. */
async function problems(...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await hostRunner.run([promtool, ...args], { cwd: folder });
  return code === 0 ? "" : `${stdout}${stderr}`;
}

it("are rules of Prometheus", async () => {
  expect(await problems("check", "rules", "--lint-fatal", "rules.yaml")).toBe("");
});

it("raise alerts when they should", async () => {
  await copyFile(join(import.meta.dirname, "testdata", "alerts.yaml"), join(folder, "alerts.yaml"));
  expect(await problems("test", "rules", "alerts.yaml")).toBe("");
});

it("name a runbook in each alert, and the page exists", () => {
  const alerts = ruleFile().groups.flatMap(({ rules }) => rules.filter((rule) => rule.alert));
  expect(alerts.length).toBeGreaterThan(0);
  const pages = alerts.map(({ alert, annotations }) => [alert, annotations?.["runbook_url"] ?? ""]);
  expect(pages.filter(([, page = ""]) => !existsSync(join(ROOT, page)) || page === "")).toEqual([]);
});

describe("dashboards", () => {
  it("ask what Prometheus understands", async () => {
    const rules = [...dashboardQueries().values()].map((expr, at) => ({ record: `q${at}`, expr }));
    expect(rules.length).toBeGreaterThan(0);
    await writeFile(join(folder, "queries.yaml"), stringify({ groups: [{ name: "q", rules }] }));
    expect(await problems("check", "rules", "queries.yaml")).toBe("");
  });
});

it.each([
  ['sum by (a, b) (rate(x_total{c="d_e"}[5m])) / on (f) g', ["x_total", "g"]],
  ["max(a:b:rate1h) - time() < 5 * 86400 or vector(0)", ["a:b:rate1h"]],
])("metrics in %s", (query, want) => {
  expect(metricsIn(query)).toEqual(want);
});
