// Sources of classes as authors write them: compiled, loaded and reported as in a pod.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";
import { stop } from "esbuild";

import { encodeCodeReport, parseCodeReport } from "#api/workload/oaas/classes/code.ts";
import { classText } from "#cli/init.ts";
import { runProgram } from "#test/integration/cli/project-folder.ts";
import { checkSource } from "#workloads/runner/check.ts";
import { compileClass } from "#workloads/runner/compile.ts";
import { loadClass } from "#workloads/runner/load.ts";
import { withSourceName } from "#workloads/runner/source-name.ts";
import { TestWorld } from "#workloads/sdk/classes/index.ts";

let folder: string;
let count = 0;
beforeAll(async () => void (folder = await mkdtemp(join(tmpdir(), "classes-"))));
afterAll(async () => {
  await stop();
  await rm(folder, { recursive: true });
});

const path = () => join(folder, `class-${(count += 1)}.mjs`);

const CART = classText("Cart");

it("the class of `oaas init` is compiled, reported and called", async () => {
  const file = path();
  const report = await checkSource(CART, "cart.ts", file);
  const text = encodeCodeReport(report);
  expect(text).toBe("methods add list:r");
  expect(parseCodeReport(text)).toEqual(report);
  const anna = new TestWorld({ "shop.Cart": await loadClass(file) }).object("shop.Cart", "anna");
  await anna.invoke("add", { sku: "tea" });
  await anna.invoke("add", { sku: "tea", count: 2 });
  expect(await anna.invoke("list")).toEqual({ tea: 3 });
});

it("a source that names its file has that name in errors and in its source map", async () => {
  const named = (source: string): string => withSourceName(source, "src/my ledger.ts");
  await expect(checkSource(named("let a b"), "class.ts", path())).rejects.toThrow(
    /^src\/my ledger\.ts:1:/,
  );
  const folderOfPod = await mkdtemp(join(folder, "pod-"));
  await writeFile(join(folderOfPod, "class.ts"), named('\nthrow new Error("no PAY_URL");'));
  const args = ["check", join(folderOfPod, "class.ts"), folderOfPod];
  const { stdout } = await runProgram("workloads/runner/main.ts", args, { cwd: folderOfPod });
  expect(stdout).toBe("src/my ledger.ts:2:7: no PAY_URL\n");
}, 120_000);

it("a class in the style of upstream's needs only another import", async () => {
  const source = `import { service, method, getter, OaaSObject, OaaSError } from "oaas";
@service("Counter", { package: "example" })
class Counter extends OaaSObject {
  count: number = 0;
  history: string[] = [];
  @method()
  async increment(amount: number = 1): Promise<number> {
    if (amount < 0) throw new OaaSError("negative");
    this.count += amount;
    this.history.push(String(amount));
    this.log("info", "counted");
    return this.count;
  }
  @getter("count")
  getCount(): number { return this.count; }
}
export default Counter;`;
  const file = path();
  expect((await checkSource(source, "counter.ts", file)).methods.map(({ name }) => name)).toEqual([
    "increment",
  ]);
  const world = new TestWorld({ "example.Counter": await loadClass(file) });
  const one = world.object("example.Counter", "one");
  expect([await one.invoke("increment", 2), await one.invoke("increment")]).toEqual([2, 3]);
  expect(world.lines.map(({ message }) => message)).toEqual(["counted", "counted"]);
});

it.each([
  ["in a method", "for (const step of Doc.migrations) step?.(this);", ""],
  ["by destructuring", "const { migrations } = Doc; migrations.forEach((one) => one?.(this));", ""],
  ["in a function", "upgrade(this);", "function upgrade(doc) { Doc.migrations[0](doc); }"],
  ["through a parameter", "run(Doc, this);", "function run(cls, doc) { cls.migrations[0](doc); }"],
])("a class that runs its own `static migrations` %s keeps them", async (_how, body, outside) => {
  const source = `import { method, OaaSObject } from "oaas";
export default class Doc extends OaaSObject {
  static migrations = [(doc) => ({ version: (doc.version += 1) })];
  version = 0;
  text = "";
  @method()
  open() { ${body} return [this.version, this.text]; }
}
${outside}`;
  const file = path();
  expect((await checkSource(source, "doc.ts", file)).migrations).toBeUndefined();
  const world = new TestWorld({ "p.Doc": await loadClass(file) });
  const doc = world.object("p.Doc", "a");
  await doc.setMany({ version: 0, text: "kept" });
  expect(await doc.invoke("open")).toEqual([1, "kept"]);
  expect(world.lines.map(({ message }) => message).join()).toContain("reads the list itself");
});

it("a list that continues its base's, is counted, or is named in a comment, is run", async () => {
  const source = `import { method, OaaSObject } from "oaas";
class Base extends OaaSObject {
  static migrations = [(old) => old];
}
export default class Doc extends Base {
  static migrations = [...Base.migrations, (old) => old];
  @method()
  open() {
    /*! See Doc.migrations. */
    return Doc.migrations.length;
  }
}`;
  expect((await checkSource(source, "doc.ts", path())).migrations).toBe(2);
});

it.each([
  ["a syntax error", CART.replace("sku: string;", "sku: string;;;)"), /^cart\.ts:7:\d+: /],
  ["a package", CART.replace('"oaas"', '"lodash"'), /^cart\.ts:1:\d+: "lodash" cannot be imported/],
  ["a misspelt name", CART.replace("{ method,", "{ methods,"), /^cart\.ts:\d+:\d+: /],
  ["no class", "export const a = 1;", /no class as default export/],
  ["no method", "export default class A {}", /no method to call/],
  ["a throw", `${CART}\nthrow new Error("at once");`, /^cart\.ts:17:\d+: at once/],
])("%s is told with its place", async (_what, source, message) => {
  await expect(checkSource(source, "cart.ts", path())).rejects.toThrow(message);
});

it("a module that never loads is given up", async () => {
  const stuck = path();
  const compiled = await compileClass(`${CART}\nawait new Promise(() => {});`, "cart.ts");
  if (compiled.kind !== "ok") throw new Error("it compiles");
  await writeFile(stuck, compiled.code);
  await expect(loadClass(stuck, 200)).rejects.toThrow("has not loaded within 200 ms");
});

it("two classes in upstream's style, with transfer and greeting, need only another import", async () => {
  const counter = `import { service, method, getter, OaaSObject, OaaSError, ObjectRef } from "oaas";

@service("Counter", { package: "example" })
class Counter extends OaaSObject {
  count: number = 0;
  history: string[] = [];

  @method()
  async increment(amount: number = 1): Promise<number> {
    this.count += amount;
    this.history.push(\`+\${amount}\`);
    return this.count;
  }

  @method({ timeout: 5000 })
  async transfer(request: { to: string; amount: number }): Promise<{ from: number; to: number }> {
    if (request.amount > this.count) throw new OaaSError("not enough");
    const target = this.object(ObjectRef.from(this.ref.cls, this.ref.partition, request.to));
    const received = (await target.invoke("increment", request.amount)) as number;
    this.count -= request.amount;
    this.history.push(\`-\${request.amount} to \${request.to}\`);
    return { from: this.count, to: received };
  }

  @getter("history")
  getHistory(): string[] { return this.history; }
}

export default Counter;`;
  const greeting = `import { service, method, OaaSObject } from "oaas";

@service("Greeter", { package: "example" })
export default class Greeter extends OaaSObject {
  greeting: string = "Hello";

  @method({ stateless: true })
  async greet(name: string): Promise<string> { return \`\${this.greeting}, \${name}!\`; }

  @method()
  async setGreeting(greeting: string): Promise<void> {
    this.log("info", \`from \${this.greeting} to \${greeting}\`);
    this.greeting = greeting;
  }
}`;
  const [first, second] = [path(), path()];
  await checkSource(counter, "counter.ts", first);
  await checkSource(greeting, "greeting.ts", second);
  const world = new TestWorld({
    "example.Counter": await loadClass(first),
    "example.Greeter": await loadClass(second),
  });
  const one = world.object("example.Counter", "one");
  await one.invoke("increment", 5);
  expect(await one.invoke("transfer", { to: "two", amount: 2 })).toEqual({ from: 3, to: 2 });
  expect(await one.get("history")).toEqual(["+5", "-2 to two"]);
  await expect(one.invoke("transfer", { to: "two", amount: 9 })).rejects.toThrow("not enough");
  const greeter = world.object("example.Greeter", "g");
  expect(await greeter.invoke("greet", "Anna")).toBe("Hello, Anna!");
  await greeter.invoke("setGreeting", "Hi");
  expect(await greeter.get("greeting")).toBe("Hi");
});
