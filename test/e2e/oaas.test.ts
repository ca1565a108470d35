// Tests the command `oaas` with a cluster: a folder is deployed, called, changed and deployed
// again, and its objects and log are read. This is the last step of docs/guides/first-class.md.
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { RULES_FILE } from "#cli/rules/file.ts";
import { waitUntil } from "#test/support/wait.ts";

import { openWorld, type World } from "./support/world.ts";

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

/**
 * Runs the command in the folder and reports its duration. Returns its output, including the errors
 * if it fails.
 */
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

const edit = async (from: string, to: string, file = "cart.ts"): Promise<void> => {
  const path = join(folder, file);
  const text = await readFile(path, "utf8");
  expect(text).toContain(from);
  await writeFile(path, text.replace(from, to));
};

it("deploys a folder, and the class admits only its own namespace", async () => {
  await oaas("init", "till.Cart");
  expect(await oaas("deploy", "-n", NAMESPACE)).toContain("till.Cart is served");
  expect(await oaas("invoke", "-n", NAMESPACE, "Cart/anna", "add", '{"sku":"tea"}')).toBe("1");
  const anonymous = await world.gateway.invokeOn("till.Cart", "anna", "add", '{"sku":"tea"}');
  expect(anonymous.status).toBe(401);
}, 300_000);

it("deploys an API key and a rule that admits it", async () => {
  const key = await oaas("key", "create", "billing");
  await edit("call: ", 'call: caller.id == "key:billing" || ', RULES_FILE);
  expect(await oaas("deploy", "-n", NAMESPACE)).toContain("till.Cart is served");
  const path = "/api/class/till.Cart/objects/anna/invokes";
  const call = (method: string) =>
    world.gateway.request("POST", `${path}/${method}`, '{"sku":"tea"}', {
      authorization: `Bearer ${key}`,
    });
  const isAdmitted = async (): Promise<boolean> => (await call("list")).status === 200;
  await waitUntil(isAdmitted, { what: "the gateway to admit the key", deadlineMs: 60_000 });
  expect((await call("add")).text).toBe("2");
}, 300_000);

it("does not open the package when the rules file is missing", async () => {
  const path = join(folder, RULES_FILE);
  await rename(path, `${path}.away`);
  const said = await oaas("deploy", "-n", NAMESPACE);
  await rename(`${path}.away`, path);
  expect(said).toContain("would remove them");
}, 120_000);

it("deploys a change, which counts for the next call", async () => {
  await edit("return (this", 'this.log("info", `adding ${sku}`);\n    return (this');
  await edit("count = 1", "count = 10");
  expect(await oaas("deploy", "-n", NAMESPACE)).toContain("till.Cart is served");
  expect(await oaas("invoke", "-n", NAMESPACE, "Cart/anna", "add", '{"sku":"tea"}')).toBe("12");
  expect(await oaas("logs", "Cart", "-n", NAMESPACE)).toContain("adding tea");
}, 300_000);

it("reads, writes and lists objects", async () => {
  await oaas("object", "set", "-n", NAMESPACE, "Cart/ben", 'items={"ink":3}');
  expect(JSON.parse(await oaas("object", "get", "-n", NAMESPACE, "till.Cart/ben"))).toEqual({
    items: { ink: 3 },
  });
  expect(await oaas("object", "list", "-n", NAMESPACE, "Cart")).toBe("anna\nben");
  await oaas("object", "delete", "-n", NAMESPACE, "Cart/ben");
  expect(await oaas("object", "list", "-n", NAMESPACE, "Cart")).toBe("anna");
}, 120_000);

it("rolls back code whose Secret lacks a key, and tries again once it is corrected", async () => {
  await world.kube.run("create", "secret", "generic", "pay", "--from-literal=PAY_ULR=x");
  const check = 'if (!process.env.PAY_URL) throw new Error("PAY_URL is not set");';
  await edit("export default", `${check}\nexport default`);
  const envFrom = "envFrom: [{ secretRef: { name: pay } }]";
  await edit("code:\n", `code:\n        ${envFrom}\n`, "oaas.yaml");
  await writeFile(join(folder, ".env"), "PAY_URL=placeholder\n");
  const fault = /cart\.ts:3:\d+: PAY_URL is not set/;
  expect(await oaas("deploy", "-n", NAMESPACE)).toMatch(fault);
  const logs = await oaas("logs", "Cart", "-n", NAMESPACE, "--since", "10m");
  expect(logs).toMatch(new RegExp(`was rolled back: .*${fault.source}`));
  await world.kube.run("patch", "secret", "pay", "-p", '{"stringData":{"PAY_URL":"x"}}');
  expect(await oaas("deploy", "-n", NAMESPACE)).toContain("till.Cart is served");
}, 600_000);

it("keeps the objects of a class that is renamed as the guide says", async () => {
  await edit("{ method,", "{ method, service,");
  await edit("export default class Cart", '@service("Cart")\nexport default class Basket');
  expect(await oaas("deploy", "-n", NAMESPACE)).toContain("till.Cart is served");
  expect(await oaas("invoke", "-n", NAMESPACE, "Cart/anna", "list")).toContain("12");
}, 300_000);

it("sends no broken class, and says what is wrong in a cluster", async () => {
  await edit("items: Record", "items Record");
  expect(await oaas("deploy", "-n", NAMESPACE)).toContain("cart.ts:6:8");
  expect(await oaas("invoke", "-n", NAMESPACE, "Cart/anna", "nope")).toContain("@method()");
  expect(await oaas("logs", "till.Nope", "-n", NAMESPACE)).toContain("no pod of till.Nope");
  expect(await oaas("deploy", "--context", "nowhere")).toContain('no context "nowhere"');
}, 120_000);
