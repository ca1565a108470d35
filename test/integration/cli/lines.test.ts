// `oaas dev --seed`, `oaas export` and `oaas import`, with a class that reads the imported data.
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { connect, start } from "#workloads/sdk/client/index.ts";

import { link, makeFolder, ROOT, runProgram, writeFiles } from "./project-folder.ts";

const CART = `import { index, method, OaaSObject, sleep, Table } from "oaas";

export default class Cart extends OaaSObject {
  static indexes = { byOwner: index("owner") };
  owner = "";
  total = 0n;
  seen = new Map<string, Date>();
  items = new Table<string>();

  @method() async add() {
    const before = this.seen.get("last")?.getTime();
    this.seen.set("last", new Date(5));
    this.setAlarm("add", { after: 3_600_000 });
    await this.items.push("milk");
    return [String(++this.total), before ?? null, await this.items.size()];
  }

  @method({ workflow: true }) pay() { return sleep("term", { after: 3_600_000 }); }
  @method() async order() { await this.object(this.ref).send("add", null, { after: 3_600_000 }); }
  @method() fail(text: string) { console.log(text); throw new Error(text); }
}
`;
const SEED = `\uFEFF{"class":"shop.Cart","id":"Anna","fields":{"total":"9007199254740992"}}\r
\r
{"class":"shop.Cart","id":"Anna","table":"items","key":"000000000000","value":"tea"}\r
`;

let folder: string;
let port: number;
let dev: OaasDev;

const oaas = (...args: string[]) => runProgram("bin/oaas.mjs", args, { cwd: folder });

function post(id: string, path: string, body?: unknown): Promise<Response> {
  const url = `http://localhost:${port}/api/class/shop.Cart/objects/${encodeURIComponent(id)}`;
  const headers = { "content-type": "application/json" };
  return fetch(`${url}/${path}`, { method: "POST", headers, body: JSON.stringify(body) });
}

async function add(id = "Anna"): Promise<unknown> {
  return await (await post(id, "invokes/add")).json();
}

beforeAll(async () => {
  [folder, port] = [await makeFolder(), await freePort()];
  await writeFiles(folder, {
    "package.json": '{"name":"shop","type":"module","oaas":{"package":"shop"}}',
    "cart.ts": CART,
    "seed.jsonl": SEED,
    "bad.jsonl": `${SEED}{"class":`,
  });
  await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
  dev = new OaasDev(folder, port, "--seed", "seed.jsonl");
  await dev.prints("oaas dev: package");
}, 120_000);

afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

it("seeds before the first call, and returns an object to its exported state", async () => {
  const [early, added] = await Promise.all([oaas("export"), add()]);
  expect(early.stderr).toContain("exported 1 object,");
  expect(added).toEqual(["9007199254740993", null, 2]);
  const { stderr } = await oaas("export", "Cart", "-o", "out.jsonl");
  expect(stderr).toContain("pending calls are left out (1)");
  expect(await add()).toEqual(["9007199254740994", 5, 3]);
  expect((await oaas("import", "--replace", "out.jsonl")).stdout).toBe("imported 1 object\n");
  const refused = await oaas("import", "--replace", "bad.jsonl");
  expect([refused.code, refused.stderr]).toEqual([1, expect.stringContaining("bad.jsonl, line 4")]);
  expect(await add()).toEqual(["9007199254740994", 5, 3]);
  expect((await readdir(join(folder, ".oaas"))).join()).not.toContain("lines");
}, 120_000);

it("warns of pending calls and erased ids when it imports objects of an export", async () => {
  expect((await oaas("import", "out.jsonl")).stderr).not.toContain("warning");
  expect((await oaas("import", "--replace", "seed.jsonl")).stderr).not.toContain("warning");
  expect((await oaas("import", "--replace", "out.jsonl")).stderr).toMatch(
    /^warning: an export has no pending calls.*\nwarning: .*erased ids/m,
  );
}, 120_000);

it("names the objects whose pending calls it leaves out, up to twenty", async () => {
  const named = async () => (await oaas("export")).stderr.match(/^ {2}.*/gm) ?? [];
  const client = connect({ url: `http://localhost:${port}` });
  await start(client.object<{ pay(): void }>("shop.Cart", "pay\ner")).pay();
  expect((await post("sender", "invokes/order")).ok).toBe(true);
  await oaas("invoke", "Cart/done", "fail", '"a"', "--key", "once");
  await Promise.all([add(), add("Bob")]);
  expect(await named()).toEqual(
    ["Anna", "Bob", "pay\\ner", "sender"].map((id) => `  shop.Cart/${id}`),
  );
  await Promise.all(Array.from({ length: 30 }, (_, at) => add(`many${at}`)));
  expect((await named()).slice(19)).toEqual([expect.stringContaining("Cart/"), "  and more"]);
}, 120_000);

it("lets no id forge a line of a listing, and no method control the terminal", async () => {
  await Promise.all([add("odd\nforged"), add("odd\u200f")]);
  const list = ["object", "list", "Cart"];
  expect((await oaas(...list, "--prefix", "odd")).stdout).toBe("odd\\nforged\nodd\u200f\n");
  expect((await oaas(...list, "--index", "byOwner")).stdout).toContain("odd\\nforged\t{");
  await post("odd\u202e", "invokes/fail", "red \u001b[31m");
  await dev.prints("Error: red ");
  expect(dev.output).toContain("red \\u001b[31m");
  expect(dev.output).not.toMatch(/[^\P{Cc}\n]|\u202e/u);
  const { stderr } = await oaas("object", "set", "Cart/Anna", "a\u202e/b=1");
  expect(stderr).toContain("if a\\u202e/b is a row");
}, 120_000);

it("refuses to write a value that is nested too deeply, and shows a stored one", async () => {
  const deep = `${'[{"0":'.repeat(20_000)}1${"}]".repeat(20_000)}`;
  const lines = ["1", deep].map(
    (a, id) => `{"class":"shop.Cart","id":"d${id}","fields":{"a":${a}}}`,
  );
  await writeFiles(folder, { "deep.jsonl": lines.join("\n") });
  await add("stored");
  const values = { a: { data: btoa(deep), type: 0 }, b: { data: btoa("[1]"), type: 0 } };
  expect((await post("stored", "batch-set", { values })).ok).toBe(true);
  const shown = await oaas("object", "get", "Cart/stored");
  expect(shown.stderr).toBe("");
  expect(shown.stdout.replace(deep, "DEEP")).toContain('{"a":DEEP,"b":[1],');
  const listed = await oaas("object", "list", "Cart", "--index", "byOwner", "--select", "a,b");
  expect(listed.stdout.replace(deep, "DEEP")).toContain('stored\t{"a":DEEP,"b":[1]}\n');
  expect((await oaas("import", "deep.jsonl")).stderr).toMatch(
    /^error: deep.jsonl, line 2: it nests more than 1000 .*\n {2}nothing was imported\n$/m,
  );
  await post("stored", "batch-set", {
    values: { a: { data: btoa("[".repeat(999) + "]".repeat(999)), type: 0 } },
  });
  const { stdout, stderr } = await oaas("export");
  const line = stdout.split("\n").findIndex((text) => text.includes("[[[[")) + 1;
  expect(stderr).toContain(`over 1000 levels, so edit or remove these lines: ${line}\n`);
  const field = `a=${"[".repeat(5000)}${"]".repeat(5000)}`;
  expect((await oaas("object", "set", "Cart/d0", field)).stderr).toMatch(/^error: field a nests/);
  const watched = await oaas("watch", "Cart/d0", "add", field.slice(2));
  expect(watched.stderr).toMatch(/^error: the payload nests/);
  expect((await oaas("object", "list", "Cart", "--prefix", "d")).stdout).toBe("");
}, 120_000);

it("names a class whose file is gone, and does not wait for it", async () => {
  await rm(join(folder, "cart.ts"));
  await dev.prints("cart.ts: removed");
  expect((await oaas("export")).stderr).toContain("shop.Cart is left out");
}, 60_000);
