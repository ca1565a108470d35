// The command `oaas` with a cluster: a folder is deployed, called, changed and deployed again, and its
// objects and log are read. docs/guides/first-class.md, last step.
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import type { World } from "./support/world.ts";
import { openWorld } from "./support/world.ts";

const NAMESPACE = "e2e-oaas";
const OAAS = join(import.meta.dirname, "../../bin/oaas.mjs");

let world: World;
let folder: string;
beforeAll(async () => {
  world = await openWorld(NAMESPACE);
  folder = await mkdtemp(join(tmpdir(), "oaas-e2e-"));
}, 300_000);
afterAll(async () => {
  await rm(folder, { recursive: true, force: true });
  await world.dispose();
}, 300_000);

/** Runs the command in the folder; answers what it printed, with the errors if it fails, and tells the time. */
function oaas(...args: readonly string[]): Promise<string> {
  const env = { ...process.env, KUBECONFIG: world.cluster.kubeconfigPath };
  const startedAt = performance.now();
  return new Promise((resolve) => {
    execFile(process.execPath, [OAAS, ...args], { cwd: folder, env }, (failure, out, error) => {
      const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
      console.log(`oaas ${args.join(" ")}: ${seconds} s`);
      resolve((failure === null ? out : out + error).trim());
    });
  });
}

const edit = async (from: string, to: string): Promise<void> => {
  const path = join(folder, "cart.ts");
  const text = await readFile(path, "utf8");
  expect(text).toContain(from);
  await writeFile(path, text.replace(from, to));
};

it("deploys a folder, and the class is called at the address that it has in oaas dev", async () => {
  await oaas("init", "till.Cart");
  expect(await oaas("deploy", "-n", NAMESPACE)).toContain("till.Cart is served");
  expect(await oaas("invoke", "--cluster", "Cart/anna", "add", '{"sku":"tea"}')).toBe("1");
  const answer = await world.gateway.invokeOn("till.Cart", "anna", "add", '{"sku":"tea"}');
  expect([answer.status, answer.text]).toEqual([200, "2"]);
}, 300_000);

it("deploys a change, which counts for the next call", async () => {
  await edit("return (this", 'this.log("info", `adding ${sku}`);\n    return (this');
  await edit("count = 1", "count = 10");
  expect(await oaas("deploy", "-n", NAMESPACE)).toContain("till.Cart is served");
  expect(await oaas("invoke", "--cluster", "Cart/anna", "add", '{"sku":"tea"}')).toBe("12");
  expect(await oaas("logs", "Cart", "-n", NAMESPACE)).toContain("adding tea");
}, 300_000);

it("reads, writes and lists objects", async () => {
  await oaas("object", "set", "--cluster", "Cart/ben", 'items={"ink":3}');
  expect(JSON.parse(await oaas("object", "get", "--cluster", "till.Cart/ben"))).toEqual({
    items: { ink: 3 },
  });
  expect(await oaas("object", "list", "--cluster", "Cart")).toBe("anna\nben");
  await oaas("object", "delete", "-n", NAMESPACE, "Cart/ben");
  expect(await oaas("object", "list", "-n", NAMESPACE, "Cart")).toBe("anna");
}, 120_000);

it("sends no broken class, and says what is wrong in a cluster", async () => {
  await edit("items: Record", "items Record");
  expect(await oaas("deploy", "-n", NAMESPACE)).toContain("cart.ts:4:8");
  expect(await oaas("invoke", "--cluster", "Cart/anna", "nope")).toContain("@method()");
  expect(await oaas("logs", "till.Nope", "-n", NAMESPACE)).toContain("no pod of till.Nope");
  expect(await oaas("deploy", "--context", "nowhere")).toContain('no context "nowhere"');
}, 120_000);
