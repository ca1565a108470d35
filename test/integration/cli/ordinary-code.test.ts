// Classes with aliases, JSX, WASM, assets and native packages. Each is built, checked by the runner
// in a folder like that of a pod, and run there without its project.
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";
import { stop } from "esbuild";
import { parse } from "yaml";

import { buildClass, type BuiltClass } from "#cli/bundle/build.ts";
import { Inputs } from "#cli/bundle/inputs.ts";
import { findClasses } from "#cli/class-files.ts";
import type { PackageObject } from "#cli/cluster/deploy.ts";
import { withAttachments, writeModule } from "#workloads/runner/module-folder.ts";

import type { Files } from "./project-folder.ts";
import { link, makeFolder, npmPackage, orderText, ROOT } from "./project-folder.ts";
import { runProgram, writeFiles } from "./project-folder.ts";

jest.setTimeout(120_000);

/** A module that exports `add(i32, i32)`. */
const ADD_WASM = Buffer.from(
  "0061736d0100000001070160027f7f017f030201000707010361646400000a09010700200020016a0b",
  "hex",
);
const READS = 'import { readFileSync } from "node:fs";';
const ONE = { "lib/one.ts": "export const one = 1;" };
/** Calls the class of the module in its argument, with the least that it needs of the SDK. */
const CALL = `globalThis[Symbol.for("oaas.sdk")] = { method: () => () => {}, OaaSObject: class {} };
  const { default: Order } = await import(process.argv[1]);
  console.log(JSON.stringify(await new Order().go()));`;

let home: string;
let project: string;
beforeEach(async () => {
  home = await makeFolder();
  project = join(home, "my project");
  await writeFiles(project, { "package.json": manifest() });
});
afterEach(() => rm(home, { recursive: true }));
afterAll(() => stop());

function manifest(more: object = {}): string {
  return JSON.stringify({ name: "shop", type: "module", ...more });
}

const tsconfig = (compilerOptions: object): Files => ({
  "tsconfig.json": JSON.stringify({ compilerOptions }),
});
const assets = (listed: unknown): Files => ({
  "package.json": manifest({ oaas: { assets: listed } }),
});
const oaas = (...args: readonly string[]) => runProgram("bin/oaas.mjs", args, { cwd: project });

async function built(imports: string, expression: string, files: Files = {}): Promise<BuiltClass> {
  const source = orderText(imports, expression);
  await writeFiles(project, { ...files, "order.ts": source });
  return await buildClass(project, { file: "order.ts", source }, new Inputs());
}

async function call(module: string): Promise<unknown> {
  const args = ["--input-type=module", "--eval", CALL, module];
  return JSON.parse((await promisify(execFile)(process.execPath, args, { cwd: home })).stdout);
}

/** What the method returns after the project is gone. */
async function result(imports: string, expression: string, files: Files = {}): Promise<unknown> {
  const build = await built(imports, expression, files);
  if (build.kind === "refused") throw new Error(build.problem);
  expect([build.imageReason, build.warnings]).toEqual([undefined, []]);
  await rm(project, { recursive: true });
  await writeModule(join(home, "pod/class.mjs"), build.module);
  return await call(join(home, "pod/class.mjs"));
}

describe("aliases", () => {
  it.each<[string, string, Files]>([
    ["paths", "@/lib/one", tsconfig({ paths: { "@/*": ["./*"] } })],
    ["a second target", "~/one.js", tsconfig({ paths: { "~/*": ["./no/*", "./lib/*"] } })],
    ["paths with #", "#lib/one", tsconfig({ paths: { "#lib/*": ["./lib/*"] } })],
    ["baseUrl", "one", tsconfig({ baseUrl: "lib" })],
    ["imports", "#lib/one", { "package.json": manifest({ imports: { "#lib/*": "./lib/*.ts" } }) }],
    [
      "extends, comments and a byte order mark",
      "@one",
      {
        "tsconfig.json": '\uFEFF// ours\r\n{ "extends": "./config/base", /* none */ }',
        "config/base.json": '\uFEFF{ "compilerOptions": { "paths": { "@one": ["../lib/one"], } } }',
      },
    ],
    [
      "the name of a package that lacks the path",
      "lib/one",
      { ...tsconfig({ baseUrl: "." }), ...npmPackage("lib", "") },
    ],
  ])("resolve with %s", async (_with, specifier, files) => {
    expect(await result(`import { one } from "${specifier}";`, "one", { ...ONE, ...files })).toBe(
      1,
    );
  });

  it.each<[string, Files]>([
    ["baseUrl", tsconfig({ baseUrl: "lib" })],
    ["paths", tsconfig({ paths: { one: ["./lib/one.ts"] } })],
    ["other options", tsconfig({ experimentalDecorators: true, useDefineForClassFields: false })],
    ["a missing base", { "tsconfig.json": '{ "extends": "absent/tsconfig.json" }' }],
    ["a syntax error", { "tsconfig.json": "{ oops" }],
  ])("a tsconfig.json with %s changes no class that builds without it", async (_with, files) => {
    const imports = 'import { one } from "one"; import { two } from "./two.tsx";';
    const others = {
      ...ONE,
      ...npmPackage("one", "exports.one = 7;"),
      "two.tsx": "export let two;",
    };
    const without = await built(imports, "[one, two]", others);
    expect(without.kind).toBe("bundle");
    expect(await built(imports, "[one, two]", files)).toEqual(without);
  });

  it.each<[string, Files, string]>([
    ["@/lib/key", {}, "define the alias under compilerOptions.paths in tsconfig.json"],
    ["~/key", {}, "define the alias"],
    ["#lib/key", {}, 'define it under "imports" in package.json'],
    ["@lib/key", tsconfig({ paths: { "@lib/*": ["./lib/*"] } }), "tsconfig.json leads to lib/key"],
    [
      "@/key",
      { "tsconfig.json": "{\n  oops" },
      "correct tsconfig.json: invalid end of input at 2:7",
    ],
    ["@/key", { "tsconfig.json": '{ "extends": "./gone" }' }, "'./gone' not found"],
    ["@/key", tsconfig({ paths: { "@/*": "./*" } }), 'compilerOptions.paths["@/*"] must be a list'],
  ])("%s is not taken for a package (%#)", async (specifier, files, advice) => {
    const build = await built(`import "${specifier}";`, "1", files);
    expect(build).toMatchObject({ problem: expect.stringContaining(advice) });
    expect(build).toMatchObject({ problem: expect.not.stringContaining("npm install") });
  });

  it("lead to a base class, which is not served itself", async () => {
    await writeFiles(project, {
      ...tsconfig({ paths: { "@/*": ["./src/*"] } }),
      "src/base.ts": orderText("", "1").replace("class", "abstract class"),
      "src/rush.ts": 'import Base from "@/base";\nexport default class Rush extends Base {}',
    });
    expect((await findClasses(project)).files).toMatchObject([{ file: "src/rush.ts" }]);
  });
});

describe("JSX", () => {
  const HELLO = "export const hello = () => <p>Hi</p>;";
  const IMPORT = 'import { hello } from "./hello";';

  it.each([{ jsx: "react-jsx" }, { jsx: "preserve" }, {}])(
    "uses React with %j",
    async (options) => {
      await link(project, "react", join(ROOT, "node_modules/react"));
      const files = { ...tsconfig(options), "hello.tsx": HELLO };
      expect(await result(IMPORT, "hello().type", files)).toBe("p");
    },
  );

  it.each<[string, object, string]>([
    ["source", { jsx: "react-jsx", jsxImportSource: "ui" }, ""],
    ["factory", { jsx: "react", jsxFactory: "h" }, 'const h = () => "factory";'],
    ["pragma", { jsx: "react-jsx" }, '/** @jsx h */ const h = () => "pragma";'],
    ["own", { jsx: "react-jsx" }, 'const React = { createElement: () => "own" };'],
    ["import", { jsx: "react-jsx" }, 'import { React } from "./h.ts";'],
    ["source", { jsxImportSource: "ui" }, "export const style = {} as React.CSSProperties;"],
    ["source", { jsxImportSource: "ui" }, 'import type * as React from "react";'],
  ])("follows the %s (%#)", async (want, options, head) => {
    const files = {
      ...tsconfig(options),
      ...npmPackage("ui", ""),
      "node_modules/ui/jsx-runtime.js": 'exports.jsx = () => "source";',
      "h.ts": 'export const React = { createElement: () => "import" };',
      "hello.tsx": `${head}\n${HELLO}`,
    };
    expect(await result(IMPORT, "hello()", files)).toBe(want);
  });

  it("names the file of a syntax error", async () => {
    expect(await built(IMPORT, "hello()", { "hello.tsx": `${HELLO} <a></b>` })).toMatchObject({
      problem: expect.stringContaining("hello.tsx:1"),
    });
  });

  it("refuses a setting that is no name", async () => {
    const files = { ...tsconfig({ jsxImportSource: "ui\nthrow 1" }), "hello.tsx": HELLO };
    expect(await built(IMPORT, "hello()", files)).toMatchObject({
      problem: expect.stringContaining("compilerOptions.jsxImportSource must be a name"),
    });
  });
});

describe("WASM", () => {
  const LOADS = `const path = require("path").join(__dirname, "./add_bg.wasm");
    const module_ = new WebAssembly.Module(require("fs").readFileSync(path));
    exports.add = new WebAssembly.Instance(module_).exports.add;`;

  it("of Automerge is carried", async () => {
    const name = "@automerge/automerge";
    await link(project, name, join(ROOT, "node_modules", name));
    expect(await result(`import { from } from "${name}";`, "from({ a: 1 }).a")).toBe(1);
  });

  it("is carried if a package names it, as tiktoken does", async () => {
    await writeFiles(project, { ...npmPackage("add", LOADS), "node_modules/add/unused.wasm": "" });
    await writeFile(join(project, "node_modules/add/add_bg.wasm"), ADD_WASM);
    expect(await result('import { add } from "add";', "add(2, 3)")).toBe(5);
    expect(await readdir(join(home, "pod"))).toEqual(["add_bg.wasm", "class.mjs", "node_modules"]);
  });

  it("fits into ConfigMaps if it would when compressed alone, like that of tiktoken", async () => {
    // Repetitions at a distance that is no multiple of three, which base64 would hide.
    const blocks = Array.from({ length: 200 }, () => randomBytes(7_000));
    await writeFiles(project, npmPackage("add", LOADS));
    const wasm = Buffer.concat(blocks.flatMap((one) => [one, one, one]));
    await writeFile(join(project, "node_modules/add/add_bg.wasm"), wasm);
    expect(await built('import "add";', "1")).toMatchObject({
      kind: "bundle",
      imageReason: undefined,
      warnings: [],
    });
  });

  it("that is too large for ConfigMaps is left out, unless it is listed", async () => {
    const wasm = randomBytes(3_300_000);
    await writeFiles(project, npmPackage("add", LOADS));
    await writeFile(join(project, "node_modules/add/add_bg.wasm"), wasm);
    expect(await built('import "add";', "1")).toMatchObject({
      imageReason: undefined,
      warnings: [expect.stringMatching(/^add_bg\.wasm is left out.*"oaas\.assets"/)],
    });
    await writeFile(join(project, "add_bg.wasm"), wasm);
    expect(await built('import "add";', "1", assets(["add_bg.wasm"]))).toMatchObject({
      imageReason: expect.stringContaining("Largest: add_bg.wasm"),
      warnings: [],
    });
  });

  it("of two packages is left out if only the name is the same", async () => {
    const imports = 'import "a"; import "b";';
    const files = (content: string): Files => ({
      ...npmPackage("a", LOADS),
      ...npmPackage("b", LOADS),
      "node_modules/a/add_bg.wasm": "a",
      "node_modules/b/add_bg.wasm": content,
    });
    expect(await built(imports, "1", files("a"))).toMatchObject({ warnings: [] });
    expect(await built(imports, "1", files("b"))).toMatchObject({
      module: expect.not.stringContaining("carries files"),
      warnings: [expect.stringContaining("a/add_bg.wasm and node_modules/b/add_bg.wasm differ")],
    });
  });

  it.each([
    ['import add from "./add.wasm";', "add"],
    ['import add from "./add.wasm" with { type: "bytes" };', "new WebAssembly.Module(add)"],
  ])("is carried once with %s", async (imports, module) => {
    await writeFile(join(project, "add.wasm"), ADD_WASM);
    const expression = `process.pid && new WebAssembly.Instance(${module}).exports.add(2, 3)`;
    expect(await result(imports, expression)).toBe(5);
    expect(await readdir(join(home, "pod"))).not.toContain("add.wasm");
  });
});

it("oaas test has the same aliases, JSX and WASM", async () => {
  await link(project, "react", join(ROOT, "node_modules/react"));
  await writeFile(join(project, "add.wasm"), ADD_WASM);
  await writeFiles(project, {
    ...tsconfig({ jsx: "react-jsx", paths: { "@/*": ["./lib/*"] } }),
    "lib/hello.tsx": "export const hello = <p>Hi</p>;",
    "a.test.ts": `import { hello } from "@/hello"; import add from "./add.wasm";
      console.log("got", hello.type, new WebAssembly.Instance(add).exports.add(2, 3));`,
  });
  expect(await oaas("test")).toMatchObject({ code: 0, stdout: expect.stringContaining("got p 5") });
});

describe("assets", () => {
  const PROMPT = { "prompt.txt": "Be brief." };

  it("lie in the working directory, without the dotfiles of folders", async () => {
    const files = { ...PROMPT, "a b/$(c)/é'.txt": "deep", "a b/.env": "secret" };
    const expression = `["prompt.txt", "a b/$(c)/é'.txt"].map((path) => readFileSync(path, "utf8"))`;
    const listed = assets(["./prompt.txt", "a b/"]);
    expect(await result(READS, expression, { ...files, ...listed })).toEqual(["Be brief.", "deep"]);
    expect(await readdir(join(home, "pod/a b"))).toEqual(["$(c)"]);
  });

  it("leave a class that cannot read files a source", async () => {
    const files = { ...PROMPT, ...assets(["prompt.txt"]) };
    expect(await built("", "1", files)).toMatchObject({ kind: "source" });
  });

  it("deploy warns of a file that is not listed", async () => {
    await built(READS, 'readFileSync("prompt.txt", "utf8")', PROMPT);
    expect(await oaas("deploy", "--print")).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/order\.ts names prompt\.txt, which a pod .*"oaas\.assets"/),
    });
  });

  it("in node_modules are to be copied, unless a native package reads its own", async () => {
    const reads = 'require("fs").readFileSync(__dirname + "/own.txt");';
    const imports = `${READS} import "fast"; readFileSync("node_modules/fonts/a.ttf");`;
    await built(imports, "1", {
      ...npmPackage("fast", reads, { version: "1.0.0", gypfile: true }),
      "node_modules/fast/own.txt": "",
      "node_modules/fonts/a.ttf": "",
    });
    const advice = "a.ttf, which a pod does not have: copy it out of node_modules";
    expect((await oaas("deploy", "--print", "--image", "shop:1")).stderr).toContain(advice);
    // The process of `oaas dev` adds its last warning to the error of a class that fails to load.
    await built(`${imports} await import("late"); throw new Error("stop");`, "1", {
      ...npmPackage("late", reads, { version: "1.0.0", gypfile: true }),
      "node_modules/late/own.txt": "",
    });
    expect((await oaas("deploy", "--print")).stderr).toContain(
      `the class reads node_modules/fonts/${advice}`,
    );
  });

  it("deploy explains a file that a package misses while it loads", async () => {
    const fonts = npmPackage("fonts", 'require("fs").readFileSync(__dirname + "/data/a.afm");');
    await built('import "fonts";', "1", fonts);
    expect(await oaas("deploy", "--print")).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/reads data\/a\.afm beside its bundle.*"oaas\.assets"/),
    });
  });

  it.each<[unknown, string]>([
    ["prompt.txt", "oaas.assets must be a list"],
    [["prompt.txt", "*.txt"], 'oaas.assets[1]: cannot read "*.txt"'],
    ...[7, "", ".", "../x", "/etc", "a\\b", "node_modules/x", "class.mjs"].map(
      (entry): [unknown, string] => [[entry], `oaas.assets[0]: ${JSON.stringify(entry)} must be`],
    ),
  ])("%j is refused", async (listed, problem) => {
    expect(await built("", "1", { ...PROMPT, ...assets(listed) })).toMatchObject({
      problem: expect.stringContaining(`package.json: ${problem}`),
    });
  });

  it("are not unpacked outside of their folder, nor skipped by an older runner", async () => {
    const bundle = withAttachments("", { files: { "../x": "" }, packages: {} });
    await expect(writeModule(join(home, "pod/class.mjs"), bundle)).rejects.toThrow('file "../x"');
    await writeFile(join(home, "whole.mjs"), bundle);
    await expect(call(join(home, "whole.mjs"))).rejects.toThrow("upgrade the operator");
  });
});

describe("an image", () => {
  const LOCKED = {
    "node_modules/fast": { version: "1.2.3", dependencies: { helper: "^1.0.0" } },
    "node_modules/helper": { version: "1.0.1" },
  };

  it("is written by build, named by deploy, and checked by the runner", async () => {
    const dependencies = { fast: "^1.0.0", plain: "^1.0.0" };
    const packages = {
      "": { dependencies },
      ...LOCKED,
      "node_modules/plain": { version: "1.0.0" },
    };
    await built('import fast from "fast";', "fast", {
      ...npmPackage("fast", "module.exports = 7;", { version: "1.2.3", gypfile: true }),
      "package.json": manifest({ dependencies }),
      "package-lock.json": JSON.stringify({ lockfileVersion: 3, packages }),
      ".npmrc": "@us:registry=http://127.0.0.1:9/",
      "cart.ts": orderText("", "1").replace("Order", "Cart"),
    });
    expect(await oaas("deploy", "--print")).toMatchObject({
      code: 1,
      stdout: "",
      stderr: expect.stringMatching(/order\.ts needs an image: package "fast".*\n.*oaas build/),
    });
    expect(await oaas("build")).toMatchObject({ code: 0, stderr: "" });
    const context = join(project, ".oaas/build");
    const lock: unknown = JSON.parse(await readFile(join(context, "package-lock.json"), "utf8"));
    expect(lock).toHaveProperty("packages", {
      "": { name: "shop", dependencies: { fast: "1.2.3" } },
      ...LOCKED,
    });
    const printed = await oaas("deploy", "--print", "--image", "shop:1");
    const [cart, order] = (parse(printed.stdout) as PackageObject).spec?.classes ?? [];
    expect([cart?.code, order?.code]).toEqual([
      { source: expect.any(String) },
      { image: { reference: "shop:1", sha256: expect.any(String) } },
    ]);

    await rename(join(project, "node_modules"), join(context, "node_modules"));
    await mkdir(join(home, "pod"));
    const check = (sha256 = "") => {
      const args = ["check", context, join(home, "pod"), "--bundle", sha256, "--image"];
      return runProgram("workloads/runner/main.ts", args, { cwd: home });
    };
    expect(await check("0".repeat(64))).toMatchObject({
      code: 1,
      stdout: expect.stringContaining("code.image: the image does not hold this version"),
    });
    // The init containers of a pod can run again on the same volumes.
    for (let run = 0; run < 2; run += 1) {
      expect(await check(order?.code?.image?.sha256)).toMatchObject({ code: 0 });
    }
    expect(await call(join(home, "pod/class.mjs"))).toBe(7);
  });

  const fast = (specifier: string, more: object = {}): Files => ({
    ...npmPackage("fast", "", { version: "1.2.3", gypfile: true, ...more }),
    "package.json": manifest({ dependencies: { fast: specifier } }),
  });

  it.each<[string, object]>([
    ["1.2.3", { private: true }],
    ...["file:fast.tgz", "fast.tgz", "../fast", "us/fast#main", "workspace:*"].map(
      (specifier): [string, object] => [specifier, {}],
    ),
  ])("gets no package of the same name for %s %j", async (specifier, more) => {
    expect(await built('import "fast";', "1", fast(specifier, more))).toMatchObject({
      problem: expect.stringContaining("publish it to a registry"),
    });
  });

  it("needs a lock file for the packages of the project's registry", async () => {
    const files = { ...fast("npm:@us/fast@^1.0.0"), ".npmrc": "@us:registry=http://127.0.0.1:9/" };
    await built('import "fast";', "1", files);
    expect(await oaas("build")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("npm install --package-lock-only fast"),
    });
  });

  it("is not written for classes that need none, and has a well-formed name", async () => {
    await built("", "1");
    expect([await oaas("build"), await oaas("deploy", "--print", "--image", "a b")]).toMatchObject([
      { code: 1, stderr: expect.stringContaining("no class of this folder needs an image") },
      { code: 1, stderr: expect.stringContaining("write an image as NAME@sha256:DIGEST") },
    ]);
  });
});
