// Authors run TestWorld under their own test runner, and so under any Node that the package admits.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, expect, it } from "@jest/globals";
import { build, stop } from "esbuild";

import { ROOT } from "#test/integration/cli/project-folder.ts";

/** The Node that has started npm may be newer than 20, so the program removes what 20 lacks. */
const AS_NODE_20 = `
const iterator = Object.getPrototypeOf(Object.getPrototypeOf([].values()));
for (const name of Object.getOwnPropertyNames(iterator)) delete iterator[name];
for (const name of ["union", "intersection", "difference", "isSubsetOf"]) delete Set.prototype[name];
delete Promise.withResolvers, delete Promise.try, delete Array.fromAsync;
delete Object.groupBy, delete Map.groupBy;
`;

const PROGRAM = `import { method, OaaSObject, Table, TestWorld } from "./workloads/sdk/classes/index.ts";

let failures = 1;
class Item extends OaaSObject {
  rows = new Table<string>();

  @method({ durable: true })
  async pay(to: string) {
    await this.step("mail", (_key, { signal }) => {
      if (!signal.aborted && failures-- > 0) throw new Error("mail is down");
    }, { attempts: 2 });
    await this.object("p.Item/0/" + to).invoke("note", "called");
    await this.object("p.Item/0/" + to).send("note", "sent");
  }

  @method()
  async note(text: string) {
    this.rows.push(text);
    return (await this.rows.list()).map(({ value }) => value);
  }
}

const world = new TestWorld({ "p.Item": Item }, { durableCalls: "Hold" });
const [a, b] = [world.object("p.Item", "a"), world.object("p.Item", "b")];
await Promise.all([a.invoke("pay", "b"), b.invoke("pay", "a")]);
await world.pass();
console.log(String(await b.invoke("note", "last")));
`;

afterAll(stop);

it("TestWorld runs steps, cycles, sends and tables with what Node 20 has", async () => {
  const outfile = join(ROOT, ".build", "oldest-node.mjs");
  await build({
    stdin: { contents: PROGRAM, loader: "ts", resolveDir: ROOT },
    banner: { js: AS_NODE_20 },
    outfile,
    bundle: true,
    packages: "external",
    format: "esm",
    platform: "node",
    target: "node20",
  });
  const node = process.env["npm_node_execpath"] ?? process.execPath;
  const { stdout } = await promisify(execFile)(node, [outfile]);
  expect(stdout).toBe("called,sent,last\n");
}, 60_000);
