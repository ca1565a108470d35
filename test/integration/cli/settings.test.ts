// Tests the oaas.yaml that `oaas init` writes, and the messages of other commands about that file.
import { existsSync } from "node:fs";
import { readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { packageOf, packageText } from "#cli/cluster/deploy.ts";
import { initClass } from "#cli/init.ts";
import { openProject } from "#cli/project.ts";
import { deploymentWarnings, readSettings, SETTINGS_FILE } from "#cli/settings/file.ts";

import { makeFolder, writeFiles } from "./project-folder.ts";

let folder: string;
beforeEach(async () => {
  folder = await makeFolder();
  await initClass(folder, "shop.Cart");
});
afterEach(() => rm(folder, { recursive: true }));

const read = (...classes: readonly string[]) =>
  readSettings({ folder, packageName: "shop" }, classes);

it("a further class gets the grid and a memory limit, and comments and line ends stay", async () => {
  const text =
    "\uFEFF# ours\r\nspec:\r\n  deployments:\r\n    - { name: a, class: Cart, grid: main }\r\n";
  await writeFiles(folder, { [SETTINGS_FILE]: text });
  await initClass(folder, "Wish_List");
  expect(await readFile(join(folder, SETTINGS_FILE), "utf8")).toBe(
    `${text.slice(1)}    - name: wish-list\r\n      class: Wish_List\r\n      grid: main\r\n` +
      "  classes:\r\n    - name: Wish_List\r\n      code:\r\n" +
      "        resources: { requests: { memory: 96Mi }, limits: { memory: 512Mi } }\r\n" +
      '        env: [ { name: OAAS_BLOCK_SECONDS_MAX, value: "30" } ]\r\n',
  );
}, 60_000);

it.each(["", "# ours\n", "spec: {}\n"])("a class gets its limit in the file %j", async (text) => {
  await writeFiles(folder, { [SETTINGS_FILE]: text });
  await initClass(folder, "Order");
  expect((await read("Cart", "Order"))?.spec).toMatchObject({
    classes: [{ name: "Order", code: { resources: { limits: { memory: "512Mi" } } } }],
  });
});

it("a new project has edition 2 with its values, and deploy passes them on", async () => {
  await initClass(folder, "Order");
  expect(await readFile(join(folder, SETTINGS_FILE), "utf8")).toContain("replicas: 1 # A single");
  const settings = await read("Cart", "Order");
  expect(packageOf("shop", undefined, [], undefined, settings).spec).toMatchObject({
    edition: 2,
    durableCalls: "Hold",
    deployments: ["Cart", "Order"].map((name) => ({ class: name, grid: "data", replicas: 1 })),
  });
  expect(packageOf("shop", undefined, [], undefined).spec).toEqual({ classes: [] });
}, 60_000);

it.each([
  [{ replicas: 1 }, { replicas: 1 }],
  [{ shardType: "Raft", replicas: 3 }, { replicas: 1 }],
  [
    { grid: "main", shardType: "Raft", replicas: 3 },
    { grid: "main", shardType: "Raft", replicas: 3 },
  ],
])("under edition 2, a class beside %j gets %j", async (first, added) => {
  const spec = { edition: 2, deployments: [{ name: "cart", class: "Cart", ...first }] };
  await writeFiles(folder, { [SETTINGS_FILE]: JSON.stringify({ spec }) });
  await initClass(folder, "Order");
  const [, second] = (await read("Cart", "Order"))?.spec?.deployments ?? [];
  expect(second).toEqual({ name: "order", class: "Order", ...added });
});

it("package.json may begin with a byte order mark", async () => {
  await writeFiles(folder, { "package.json": '\uFEFF{ "name": "stall" }' });
  expect((await openProject(folder)).packageName).toBe("stall");
});

it("a project without the file keeps separate data pods", async () => {
  await rm(join(folder, SETTINGS_FILE));
  await initClass(folder, "Order");
  expect(existsSync(join(folder, SETTINGS_FILE))).toBe(false);
});

it("a class that is added by hand gets a warning with its entry", async () => {
  expect(deploymentWarnings(await read("Cart", "Wish"), ["Cart", "Wish"])).toEqual([
    expect.stringContaining("add { name: wish, class: Wish, grid: data, replicas: 1 }"),
  ]);
}, 60_000);

it("errors name file, line and field, and a misnamed file is an error", async () => {
  await expect(read("Order")).rejects.toThrow(/^oaas\.yaml:12: spec\.deployments\[0\]\.class: /m);
  await rename(join(folder, SETTINGS_FILE), join(folder, "oaas.yml"));
  await expect(read("Cart")).rejects.toThrow("oaas.yml: settings are read only from oaas.yaml");
}, 60_000);

it("prints text in quotes that kubectl would read as a boolean", () => {
  const document = packageOf("shop", undefined, [], undefined, {
    metadata: { labels: { a: "on" } },
  });
  expect(packageText(document)).toContain('a: "on"');
});
