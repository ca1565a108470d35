// The reader of metric definitions, against samples and against registries that really run.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { createMetrics } from "#controllers/runtime/base/metrics.ts";

import { repositoryRoot } from "../generator.ts";
import { metricsIn } from "./metric-definitions.ts";
import { readMetrics, renderMetricsPage } from "./metrics.ts";

it.each([
  [
    'const P = "a_"; new Counter({ name: `${P}b`, help: "x" + "y", labelNames: ["l"] });',
    [{ name: "a_b", type: "counter", help: "xy", labels: ["l"] }],
  ],
  [
    'const add = (name, ...labelNames) => new Gauge({ name, help: "h", labelNames });' +
      'for (const [name] of [["a"], ["b"]]) add(name); add("c", "l", "m");',
    [
      { name: "a", type: "gauge", help: "h", labels: [] },
      { name: "b", type: "gauge", help: "h", labels: [] },
      { name: "c", type: "gauge", help: "h", labels: ["l", "m"] },
    ],
  ],
  [
    'addMeasured(registry, { name: "a", help: "h", type: "gauge" }, lines);',
    [{ name: "a", type: "gauge", help: "h", labels: undefined }],
  ],
  [
    'new Endings({ counter: { name: "a", help: "h" }, labels: ["l"], how: "code" });',
    [{ name: "a", type: "counter", help: "h", labels: ["l", "code"] }],
  ],
])("reads %s", (text, want) => {
  expect(metricsIn("a.ts", text)).toEqual(want);
});

it("refuses a name that it cannot follow, with its line", () => {
  const text = '\nnew Gauge({ name: nameOf(kind), help: "h" });';
  expect(() => metricsIn("a.ts", text)).toThrow(/^a\.ts:2: .* cannot follow nameOf\(kind\)/);
});

it("refuses a file that belongs to no program", () => {
  expect(() => renderMetricsPage(new Map([["workloads/new/a.ts", []]]))).toThrow("workloads/new");
});

it("finds what the framework registers when it runs", async () => {
  const path = "controllers/runtime/base/metrics.ts";
  const found = metricsIn(path, await readFile(join(repositoryRoot, path), "utf8"));
  const lines = ({ name, type, help }: { name: string; type: unknown; help: string }): string =>
    `${name} ${String(type)} ${help}`;
  const registered = await createMetrics().registry.getMetricsAsJSON();
  expect(found.map(lines).sort()).toEqual(registered.map(lines).sort());
});

it("finds every metric of ours that an alert or a dashboard uses", async () => {
  const names = [...(await readMetrics()).values()].flat().map(({ name }) => name);
  const users = ["config/monitoring/rules.yaml", "hack/gen/dashboards/pages.ts"];
  for (const path of users) {
    const text = await readFile(join(repositoryRoot, path), "utf8");
    const used = text.match(/(?<![\w:])(oaas|odgm|rawstor)_\w+(?![\w:])/g) ?? [];
    expect(used).not.toEqual([]);
    const unknown = used.filter(
      (name) => !names.includes(name.replace(/_(bucket|sum|count)$/, "")),
    );
    expect(unknown).toEqual([]);
  }
});
