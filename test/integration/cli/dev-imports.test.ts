// `oaas dev` and `oaas test` with a class whose imported files are edited.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { freePort } from "#test/support/free-ports.ts";
import { OaasDev, SHELL_ENV } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import { link, makeFolder, npmPackage, orderText, ROOT, writeFiles } from "./project-folder.ts";

jest.setTimeout(180_000);

const LIVE = "shop.Order is live";
const OAAS = join(ROOT, "bin/oaas.mjs");

let folder: string;
let port: number;
let dev: OaasDev;

beforeAll(async () => {
  folder = await makeFolder();
  await link(folder, ".bin/oaas", OAAS);
  await link(folder, "oaas", ROOT);
  await writeFiles(folder, {
    "package.json": '{ "name": "shop", "type": "module" }',
    "order.ts": orderText('import double from "./money";', "double(2)"),
    "money.ts": "export default (n: number) => n * 2;",
  });
  port = await freePort();
  dev = new OaasDev(folder, port);
  await dev.prints(LIVE);
});
afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

async function go(): Promise<string> {
  const url = `http://127.0.0.1:${port}/api/class/shop.Order/objects/a/invokes/go`;
  return await (await fetch(url, { method: "POST" })).text();
}

it("serves the last version while an import is missing, and reloads when it appears", async () => {
  expect(await go()).toBe("4");
  await writeFiles(folder, {
    "money.ts": 'import rate from "./lib/tax/rate.json";\nexport default (n: number) => n * rate;',
  });
  await dev.prints('money.ts:1:17: Could not resolve "./lib/tax/rate.json"');
  expect(await go()).toBe("4");
  for (const rate of [3, 5]) {
    await writeFiles(folder, { "lib/tax/rate.json": String(rate) });
    await dev.prints(LIVE);
    expect(await go()).toBe(String(2 * rate));
  }
  expect(dev.output.match(/Could not resolve/g)).toHaveLength(1);
});

it("oaas test resolves the same imports, and --watch runs again when one is saved", async () => {
  await writeFiles(folder, {
    "order.test.ts": `import { test } from "node:test";
import { TestWorld } from "oaas";
import Order from "./order.js";
const result = await new TestWorld({ "shop.Order": Order }).object("shop.Order", "a").invoke("go");
test(\`result \${result}\`, () => {});`,
  });
  const child = spawn(process.execPath, [OAAS, "test", "--watch"], { cwd: folder, env: SHELL_ENV });
  let output = "";
  child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const prints = (text: string) =>
    waitUntil(() => output.includes(text), { what: text, deadlineMs: 60_000 }).catch(
      (cause: unknown) => {
        throw new Error(output, { cause });
      },
    );
  try {
    await prints("result 10");
    await writeFiles(folder, { "lib/tax/rate.json": "7" });
    await prints("result 14");
    await dev.prints(LIVE);
  } finally {
    child.kill("SIGINT");
    await once(child, "close");
  }
});

it("reloads when a missing package is installed, and logs an error with its own line", async () => {
  await writeFiles(folder, {
    "money.ts": 'import { fail } from "strict";\n\nexport default () => fail();',
  });
  await dev.prints('"npm install strict"');
  await writeFiles(folder, {
    "node_modules/strict/index.js": 'exports.fail = () => { throw new Error("declined"); };',
    "node_modules/strict/package.json": '{ "name": "strict" }',
    "node_modules/.package-lock.json": "{}",
  });
  await dev.prints(LIVE);
  await go();
  await dev.prints("(money.ts:3:22)");
});

it("follows the aliases of tsconfig.json when it changes", async () => {
  const aliasTo = (path: string) =>
    JSON.stringify({ compilerOptions: { paths: { "@/*": [path] } } });
  await writeFiles(folder, {
    "a/n.ts": "export default 1;",
    "b/n.ts": "export default 2;",
    "order.ts": orderText('import n from "@/n";', "n"),
  });
  await dev.prints("define the alias");
  for (const [path, result] of Object.entries({ "./a/*": "1", "./b/*": "2" })) {
    await writeFiles(folder, { "tsconfig.json": aliasTo(path) });
    await dev.prints(LIVE);
    expect(await go()).toBe(result);
  }
});

it("warns of a read that would fail in a pod, and reloads a listed file", async () => {
  const read = 'readFile(["prompts", "a.txt"].join("/"), "utf8")';
  await writeFiles(folder, {
    "prompts/a.txt": "one",
    "order.ts": orderText('import { readFile } from "node:fs/promises";', read),
  });
  await dev.prints(LIVE);
  expect([await go(), await go()]).toEqual(['"one"', '"one"']);
  await dev.prints('reads prompts/a.txt, which a pod does not have: list it under "oaas.assets"');
  const manifest = { name: "shop", type: "module" };
  await writeFiles(folder, {
    "package.json": JSON.stringify({ ...manifest, oaas: { assets: ["prompts"] } }),
  });
  await dev.prints(LIVE);
  await writeFiles(folder, { "prompts/a.txt": "two" });
  await dev.prints(LIVE);
  expect(await go()).toBe('"two"');
  expect(dev.output.match(/the class reads/g)).toHaveLength(1);
  await writeFiles(folder, { "package.json": JSON.stringify(manifest) });
  await dev.prints(LIVE);
});

it("loads a native package from the project at a call, and says that it needs an image", async () => {
  await writeFiles(folder, {
    ...npmPackage("fast", "module.exports = __dirname;", { gypfile: true, version: "1.0.0" }),
    "order.ts": orderText("", '(await import("fast")).default'),
  });
  await dev.prints('oaas build": package "fast" has native code');
  await dev.prints(LIVE);
  expect(JSON.parse(await go())).toBe(join(folder, "node_modules/fast"));
});

it("a class that refers to itself keeps its name", async () => {
  await writeFiles(folder, { "order.ts": orderText("", "Order.name") });
  await dev.prints(LIVE);
  expect(await go()).toBe('"Order"');
});

it("checks oaas.yaml when it is saved", async () => {
  await writeFiles(folder, { "oaas.yaml": "spec:\n  clases: []" });
  await dev.prints("oaas.yaml:2: spec.clases: is not a known field; did you mean classes?");
  await writeFiles(folder, { "oaas.yaml": "spec:\n  classes: []" });
  await dev.prints("oaas.yaml: valid; its settings apply only in a cluster");
});

it("fires timers, and lets a long step finish on its old code", async () => {
  const source = (version: string) => `import { method, OaaSObject } from "oaas";
export default class Order extends OaaSObject {
  @method({ stateless: true }) tick({ event_info }) { console.log(event_info.context.timer, "fired"); }
  @method({ durable: true }) go() {
    return this.step("slow", async () => {
      console.log("the step runs");
      await new Promise((resolve) => process.once("SIGTERM", () => setTimeout(resolve, 6000)));
      return "${version}";
    });
  }
}`;
  await writeFiles(folder, { "order.ts": source("old") });
  await dev.prints(LIVE);
  const answer = go();
  await dev.prints("the step runs");
  await writeFiles(folder, {
    "order.ts": source("new"),
    "oaas.yaml": `spec:
  classes:
    - name: Order
      functions: [{ name: tick }]
      timers: [{ name: often, intervalSeconds: 1, target: { class: Order, function: tick } }]`,
  });
  await dev.prints("often fired");
  expect(await answer).toBe('"old"');
});

it("keeps serving a class whose file comes back while its last call runs", async () => {
  const source = (version: string): string => `import { existsSync } from "node:fs";
import { method, OaaSObject } from "oaas";
export default class Order extends OaaSObject {
  @method({ stateless: true }) async go() {
    if (${version === "old"}) {
      process.once("SIGTERM", () => console.log("the process must end"));
      console.log("the call runs");
      while (!existsSync(${JSON.stringify(join(folder, "released"))})) {
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
      process.once("exit", () => console.log("the process has ended"));
    }
    return "${version}";
  }
  @method() ${version}Version() {}
}`;
  await rm(join(folder, "oaas.yaml"), { force: true });
  await writeFiles(folder, { "order.ts": source("old") });
  await dev.prints("oldVersion");
  const answer = go();
  await dev.prints("the call runs");
  await rm(join(folder, "order.ts"));
  await dev.prints("the process must end");
  await writeFiles(folder, { "order.ts": source("new") });
  await dev.prints("newVersion");
  await writeFiles(folder, { released: "" });
  expect(await answer).toBe('"old"');
  await dev.prints("the process has ended");
  // Another class loads only after the removal has had its turn.
  await writeFiles(folder, { "other.ts": source("new").replace("Order", "Other") });
  await dev.prints("shop.Other is live");
  expect(await go()).toBe('"new"');
});
