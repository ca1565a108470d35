// Tests classes with imports: the bundles that the CLI builds from them, and the runner's `check`
// of those bundles.
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { stop } from "esbuild";
import { parseAllDocuments } from "yaml";

import type { BundlePartConfigMap } from "#api/workload/oaas/classes/bundle.ts";
import { BUNDLE_PART_KEY, bundlePartFile } from "#api/workload/oaas/classes/bundle.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { buildClass, type BuiltClass } from "#cli/bundle/build.ts";
import { Inputs } from "#cli/bundle/inputs.ts";
import { packBundle, type PackedBundle } from "#cli/bundle/parts.ts";
import { findClasses } from "#cli/class-files.ts";
import { packagedClasses } from "#cli/cluster/classes.ts";
import type { PackageObject } from "#cli/cluster/deploy.ts";
import { initClass } from "#cli/init.ts";

import type { Files } from "./project-folder.ts";
import { link, makeFolder, npmPackage, orderText, ROOT } from "./project-folder.ts";
import { runProgram, writeFiles } from "./project-folder.ts";

const MONEY = { "money.ts": "export const double = (n: number) => n * 2;\nexport type Cents = 1;" };
const ORDER = orderText('import { double } from "./money.ts";', "double(2)");
const USES_FAST = orderText('import fast from "fast";', "fast");

let folder: string;
beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(() => rm(folder, { recursive: true }));
afterAll(() => stop());

async function built(source: string, files: Files = {}, project = folder): Promise<BuiltClass> {
  await writeFiles(project, { ...files, "order.ts": source });
  return await buildClass(project, { file: "order.ts", source }, new Inputs());
}

async function moduleOf(source: string, files: Files = {}, project = folder): Promise<string> {
  const result = await built(source, files, project);
  if (result.kind === "refused") throw new Error(result.problem);
  return result.module;
}

/** Mounts the parts as a pod does, and runs the runner's `check`. */
async function check({ reference, parts }: PackedBundle, env: NodeJS.ProcessEnv = {}) {
  const [source, compiled] = [join(folder, "pod/source"), join(folder, "pod/compiled")];
  for (const path of [source, compiled]) await mkdir(path, { recursive: true });
  for (const [index, { binaryData }] of parts.entries()) {
    await writeFile(
      join(source, bundlePartFile(index)),
      binaryData[BUNDLE_PART_KEY] ?? "",
      "base64",
    );
  }
  const flags = ["--bundle", reference.sha256, "--parts", String(reference.parts.length)];
  const args = ["check", source, compiled, ...flags];
  return await runProgram("workloads/runner/main.ts", args, { cwd: folder, env });
}

const pack = (module: string): PackedBundle =>
  packBundle({ package: "shop", class: "Order" }, module, []);

it.each([
  ["", "source"],
  ['import { join } from "node:path"; join();', "source"],
  ['import type { Cents } from "./money.ts";', "source"],
  ['import { type Cents } from "./money.ts"; import type { Z } from "not-installed";', "source"],
  ['import { join } from "path"; join();', "bundle"],
  ['import { double } from "./money"; double(1);', "bundle"],
  ['import { double } from "./money.js"; double(1);', "bundle"],
])("a class with %j is sent as %s", async (imports, kind) => {
  const tsconfig = '{"compilerOptions":{"verbatimModuleSyntax":true}}';
  const files = { ...MONEY, "tsconfig.json": tsconfig };
  expect(await built(orderText(imports, "1"), files)).toMatchObject({ kind });
});

it("a file that is too long for `source` is sent as a bundle", async () => {
  expect((await built(orderText("", `"${"x".repeat(131_072)}"`))).kind).toBe("bundle");
});

it("a bundle is the same in every folder, with installed or linked packages", async () => {
  const source = orderText(
    'import pad from "pad"; import { double } from "./money.ts";',
    "pad(double(1))",
  );
  const pad = npmPackage("pad", "module.exports = (n) => ` ${n}`;");
  const installed = await moduleOf(source, { ...MONEY, ...pad }, join(folder, "a"));
  const other = join(folder, "b/déep er");
  const checkout = Object.entries(pad).map(([path, text]) => [
    path.replace("node_modules/", ""),
    text,
  ]);
  await writeFiles(join(folder, "checkouts"), Object.fromEntries(checkout) as Files);
  await link(other, "pad", join(folder, "checkouts/pad"));
  const crlf = { "money.ts": MONEY["money.ts"].replaceAll("\n", "\r\n") };
  expect(await moduleOf(source.replaceAll("\n", "\r\n"), crlf, other)).toBe(installed);
  await link(join(folder, "c"), "pad", join(folder, "a/node_modules/pad"));
  expect(await moduleOf(source, MONEY, join(folder, "c"))).toBe(installed);
  const map = Buffer.from(installed.split("base64,").at(-1) ?? "", "base64").toString();
  expect(JSON.parse(map)).toMatchObject({
    sources: ["node_modules/pad/index.js", "order.ts", "money.ts"],
  });
  expect(installed + map).not.toContain("oaas-project-");
});

describe("a class that needs an image", () => {
  const fast = (code: string, manifest: object = {}): Files =>
    npmPackage("fast", code, { version: "1.2.3", ...manifest });

  it.each<[string, Files]>([
    ["gypfile", fast("'inside'()", { gypfile: true })],
    ["a loader", fast("'inside'()", { dependencies: { "node-gyp-build": "4" } })],
    ["binaries", fast("'inside'()", { optionalDependencies: { "@fast/linux-x64": "1" } })],
    ["binding.gyp", { ...fast("'inside'()"), "node_modules/fast/binding.gyp": "" }],
    ["an addon", { ...fast("'inside'(require('./a.node'))"), "node_modules/fast/a.node": "" }],
  ])("leaves out a native package with %s", async (_sign, files) => {
    expect(await built(USES_FAST, files)).toMatchObject({
      imageReason: 'package "fast" has native code',
      module: expect.not.stringContaining("inside"),
    });
  });

  it("names a native dependency, unless that is optional", async () => {
    const addon = npmPackage("addon", "throw 'bundled'", { gypfile: true, version: "1.0.0" });
    const code = 'exports.load = () => [require("addon"), require("absent")];';
    const absent = { peerDependenciesMeta: { absent: { optional: true } } };
    expect(await built(USES_FAST, { ...addon, ...fast(code, absent) })).toMatchObject({
      imageReason: 'package "addon" has native code',
    });
    const optional = { ...absent, optionalDependencies: { addon: "1" } };
    expect(await built(USES_FAST, fast(code, optional))).toMatchObject({
      imageReason: undefined,
      module: expect.not.stringContaining("bundled"),
    });
  });

  it("names the largest package of a bundle over the limit", async () => {
    const code = `module.exports = "${randomBytes(3.3e6).toString("base64")}";`;
    expect(await built(USES_FAST, fast(code))).toMatchObject({
      imageReason: expect.stringMatching(/limit is 3145728\. Largest: package "fast" /),
    });
  }, 120_000);

  it("has another digest with another version of its package", async () => {
    const first = await moduleOf(USES_FAST, fast("", { gypfile: true }));
    expect(await moduleOf(USES_FAST, fast("", { gypfile: true, version: "2.0.0" }))).not.toBe(
      first,
    );
  });

  it("is refused with a linked native package, two versions of one, or a bare addon", async () => {
    const manifest = (version: string) => JSON.stringify({ name: "fast", gypfile: true, version });
    await writeFiles(folder, { "checkout/package.json": manifest("1.0.0") });
    await link(join(folder, "linked"), "fast", join(folder, "checkout"));
    const twice = {
      ...fast("", { gypfile: true }),
      ...npmPackage("old", 'require("fast");'),
      "node_modules/old/node_modules/fast/package.json": manifest("0.1.0"),
    };
    expect([
      await built(USES_FAST, {}, join(folder, "linked")),
      await built(orderText('import "fast"; import "old";', "1"), twice),
      await built(orderText('import "./a.node";', "1"), { "a.node": "" }),
    ]).toMatchObject([
      { problem: expect.stringContaining("install it from a registry") },
      { problem: expect.stringContaining("in versions 0.1.0 and 1.2.3: install only one") },
      { problem: expect.stringContaining("a.node is native code and cannot be bundled") },
    ]);
  });
});

describe("refusals", () => {
  it.each<[Files, RegExp]>([
    [{}, /^order\.ts:2:\d+: Could not resolve "fast": .*"npm install fast"$/],
    [
      npmPackage("fast", "", { exports: { "./a": "./index.js" } }),
      /not exported by package "fast"$/,
    ],
    [npmPackage("fast", "\nlet let"), /^node_modules\/fast\/index\.js:2:/],
  ])("a broken import is told with its place (%#)", async (files, problem) => {
    expect(await built(USES_FAST, files)).toMatchObject({
      problem: expect.stringMatching(problem),
    });
  });
});

it("imported files are not classes, unless they have or inherit methods", async () => {
  const base = 'import { OaaSObject } from "oaas";\n';
  await writeFiles(folder, {
    "order.ts": orderText(
      'import pay from "./pay";\nimport { Base } from "./base.ts";\nimport Root from "./root.js";',
      "1",
    ),
    "pay.ts": "export default class Pay extends Error {}",
    "base.ts": `${base}export class Base extends OaaSObject {}`,
    "root.ts": `${base}export default abstract class Root extends OaaSObject {}`,
    "src/rush.ts": 'import Order from "../order.ts";\nexport default class Rush extends Order {}',
  });
  const { files, warnings } = await findClasses(folder);
  expect([files.map(({ file }) => file), warnings]).toEqual([["order.ts", "src/rush.ts"], []]);
});

it("deploy knows the number of migrations of a class", async () => {
  const source = ORDER.replace("@method", "static migrations = [(a) => a, (b) => b];\n@method");
  await writeFiles(folder, { ...MONEY, "order.ts": source });
  const program = join(ROOT, "cli/dev/class/main.ts");
  const classes = await packagedClasses({ folder, packageName: "shop" }, program, () => undefined);
  expect(classes).toMatchObject([{ name: "Order", migrations: 2 }]);
});

describe("the runner's check", () => {
  it("loads what deploy --print emits, with zod and a CommonJS package", async () => {
    await initClass(folder, "shop.Order");
    await initClass(folder, "Cart");
    await link(folder, "zod", join(ROOT, "node_modules/zod"));
    const legacy = `const { OaaSError } = require("oaas");
      exports.Order = class Order extends OaaSError {};
      exports.home = require("path").basename(__dirname);
      exports.noise = "${randomBytes(200_000).toString("base64")}";`;
    const imports =
      'import { z } from "zod"; import legacy from "legacy"; z.string().parse(legacy.home);';
    const source = orderText(imports, "Order.name").replace(
      "method()",
      "method({ timeout: 70000 })",
    );
    await writeFiles(folder, { ...npmPackage("legacy", legacy), "order.ts": source });
    const printed = await runProgram("bin/oaas.mjs", ["deploy", "--print", "-n", "prod"], {
      cwd: folder,
    });
    expect(printed).toMatchObject({ code: 0, stderr: "" });
    const documents = parseAllDocuments(printed.stdout).map((one): unknown => one.toJS());
    const parts = documents.slice(0, -1) as readonly BundlePartConfigMap[];
    const { spec } = documents.at(-1) as PackageObject;
    const reference = { sha256: "", parts: [], ...spec?.classes?.[1]?.code?.bundle };
    expect(spec).toMatchObject({
      classes: [
        {
          name: "Cart",
          code: {
            source: `${await readFile(join(folder, "cart.ts"), "utf8")}//# sourceURL=cart.ts\n`,
          },
        },
        { name: "Order", code: { bundle: { methodTimeoutMs: 70_000 } } },
      ],
      deployments: [
        { name: "order", class: "Order", grid: "data" },
        { name: "cart", class: "Cart", grid: "data" },
      ],
    });
    expect(parts.length).toBeGreaterThan(1);
    expect(parts).toMatchObject(
      reference.parts.map((name) => ({ metadata: { name, namespace: "prod" } })),
    );
    await rm(join(folder, "node_modules"), { recursive: true });
    expect(await check({ reference, parts })).toMatchObject({
      code: 0,
      stdout: "methods go::70000:f3\n",
    });
  }, 240_000);

  it("runs nothing of a bundle with another digest or a missing part", async () => {
    const { reference, parts } = pack(await moduleOf(ORDER, MONEY));
    expect(
      await check({ reference: { ...reference, sha256: "0".repeat(64) }, parts }),
    ).toMatchObject({
      code: 1,
      stdout: `the bundle has the digest ${reference.sha256}, not ${"0".repeat(64)}\n`,
    });
    expect(await check({ reference: { ...reference, parts: ["a", "b"] }, parts })).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/^the bundle cannot be read: .*bundle\.1/),
    });
    expect(existsSync(join(folder, "pod/compiled/class.mjs"))).toBe(false);
  }, 120_000);

  it("names the author's file and line of an error while loading", async () => {
    const files = {
      ...npmPackage("strict", 'exports.open = () => { throw new Error("no key"); };'),
      "src/pay ment.ts": 'import { open } from "strict";\n\nopen();',
    };
    const module = await moduleOf(orderText('import "./src/pay ment.ts";', "1"), files);
    expect((await check(pack(module))).stdout).toBe("src/pay ment.ts:3:1: no key\n");
  }, 120_000);

  it("refuses fewer migrations than the serving pods have", async () => {
    const source = ORDER.replace("@method()", "static migrations = [(old) => old];\n@method()");
    const bundle = pack(await moduleOf(source, MONEY));
    const after = (count: string) => check(bundle, { [RUNNER_ENV.migrationsMin]: count });
    expect((await after("1")).stdout).toMatch(/^methods go/);
    expect(await after("2")).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/has 1 of the 2 migrations.*only append/),
    });
    expect((await after("none")).stdout).toContain("OAAS_MIGRATIONS_MIN must be a whole number");
  }, 120_000);

  it("refuses a durable method on Mst shards", async () => {
    const bundle = pack(
      await moduleOf(ORDER.replace("method()", "method({ durable: true })"), MONEY),
    );
    expect((await check(bundle, { [RUNNER_ENV.shardType]: "Raft" })).stdout).toBe(
      "methods go:d::f3\n",
    );
    expect(await check(bundle, { [RUNNER_ENV.shardType]: "Mst" })).toMatchObject({
      code: 1,
      stdout: expect.stringContaining("Mst shards do not support durable methods"),
    });
  }, 120_000);
});
