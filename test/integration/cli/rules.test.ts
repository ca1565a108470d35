// The rules file of a project: what `init` and `key create` write, and what `deploy` applies to a
// small API server on loopback.
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text as readText } from "node:stream/consumers";

import { KubeConfig } from "@kubernetes/client-node";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import type { PackageObject } from "#cli/cluster/deploy.ts";
import { checkEntries, deploy, openWarning, packageOf } from "#cli/cluster/deploy.ts";
import { classText, initClass } from "#cli/init.ts";
import { readRules, RULES_FILE } from "#cli/rules/file.ts";
import { createKey } from "#cli/rules/key.ts";

const OAAS = join(import.meta.dirname, "../../../bin/oaas.mjs");
const OWN = "caller.namespace == object.namespace";
const CLOSED = { call: OWN, read: OWN, write: OWN };
const CART = [{ name: "Cart", source: "", methods: [] }];

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "oaas-rules-"));
  await initClass(folder, "shop.Cart");
});
afterEach(() => rm(folder, { recursive: true }));

function oaas(...args: readonly string[]): Promise<{ stdout: string; stderr: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [OAAS, ...args], { cwd: folder }, (_failure, stdout, stderr) => {
      resolve({ stdout, stderr });
    });
  });
}

const rulesText = (): Promise<string> => readFile(join(folder, RULES_FILE), "utf8");

it("every class of a new project is closed, also one that is added by hand", async () => {
  await initClass(folder, "order");
  expect(await rulesText()).toMatch(/^# .*docs\/guides\/identity\.md.*Cart.*Order/s);
  await writeFile(join(folder, "wish.ts"), classText("Wish"));
  const { stdout, stderr } = await oaas("deploy", "--print");
  expect((parse(stdout) as PackageObject).spec?.classes).toMatchObject(
    ["Cart", "Order", "Wish"].map((name) => ({ name, allow: CLOSED })),
  );
  expect(stderr).toMatch(/^warning: .* no entry for class Wish.*\nwarning: .* Wish.*\n$/);
}, 120_000);

it("a project without rules stays open, and init and deploy say so", async () => {
  await rm(join(folder, RULES_FILE));
  expect((await initClass(folder, "order")).join()).toContain("open to every caller");
  const { stdout, stderr } = await oaas("deploy", "--print");
  expect(stdout).toContain("name: Order");
  expect(stdout).not.toContain("allow");
  expect(stderr).toContain("package shop is open");
}, 120_000);

it("an entry for a class that does not exist is an error", () => {
  const rules = { classes: [{ name: "Kart", allow: {} }] };
  expect(() => checkEntries(rules, CART)).toThrow("no class Kart");
});

it("a rule for a method that does not exist is an error, also with --print", async () => {
  const text = "classes: [{ name: Cart, allow: {}, functions: [{ name: Add, allow: false }] }]";
  await writeFile(join(folder, RULES_FILE), text);
  expect(await oaas("deploy", "--print")).toEqual({
    stdout: "",
    stderr: expect.stringMatching(/^error: .*Cart has no method Add; did you mean add\?/),
  });
}, 120_000);

it.each(["oaas-rules.yml", "OaaS-Rules.yaml"])("%s is an error", async (name) => {
  await rename(join(folder, RULES_FILE), join(folder, name));
  await expect(readRules(folder)).rejects.toThrow(
    `${name}: rules are read only from ${RULES_FILE}`,
  );
});

it("an error in a rule names its line", async () => {
  const text = "classes:\n  - name: Cart\n    allow:\n      read: true\n      call: caller.di\n";
  await writeFile(join(folder, RULES_FILE), text);
  await expect(readRules(folder)).rejects.toThrow(`${RULES_FILE}:5: classes[0].allow.call`);
});

describe("key create", () => {
  it("prints only the key, and stores only its hash beside the comments", async () => {
    const before = await rulesText();
    const { stdout, stderr } = await oaas("key", "create", "billing");
    expect(stdout).toMatch(/^oaas_[\w-]{43}\n$/);
    expect(stderr).toContain('caller.id == "key:billing"');
    const key = stdout.trim();
    const sha256 = createHash("sha256").update(key).digest("hex");
    expect((await readRules(folder))?.apiKeys).toEqual([{ name: "billing", sha256 }]);
    expect(await rulesText()).toContain(before);
    for (const file of await readdir(folder)) {
      expect(await readFile(join(folder, file), "utf8")).not.toContain(key);
    }
    await expect(createKey(folder, "billing")).rejects.toThrow("already has a key billing");
    await expect(createKey(folder, "Big Co")).rejects.toThrow("cannot name a key");
  }, 120_000);

  it("prints the entry where there is no rules file", async () => {
    await rm(join(folder, RULES_FILE));
    const { notes } = await createKey(folder, "billing");
    expect(notes.join()).toMatch(/apiKeys:\n {2}- name: billing\n {4}sha256: \w{64}/);
    expect(await readRules(folder)).toBeUndefined();
  });
});

describe("deploy to a cluster whose package has rules", () => {
  const PROTECTED = packageOf("shop", "prod", CART, { classes: [] });
  const status = { conditions: [{ type: "Ready", status: "True" }] };
  const config = new KubeConfig();
  let stored: PackageObject;
  /** Another field manager owns the rules, so an apply leaves them. */
  let keepsRules: boolean;

  const api = createServer((request, response) => {
    void readText(request).then((body) => {
      const { pathname, searchParams } = new URL(request.url ?? "", "http://api.invalid");
      const applied = body === "" || keepsRules ? stored : (parse(body) as PackageObject);
      if (!searchParams.has("dryRun")) stored = applied;
      const resources = [{ name: "opackages", kind: "OPackage", namespaced: true }];
      const answer = pathname.endsWith("/shop") ? { ...applied, status } : { resources, items: [] };
      response.setHeader("content-type", "application/json").setHeader("connection", "close");
      response.end(JSON.stringify(answer));
    });
  });

  beforeAll(async () => {
    await once(api.listen(0, "127.0.0.1"), "listening");
    const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
    config.loadFromClusterAndUser({ name: "test", server, skipTLSVerify: true }, { name: "test" });
  });
  beforeEach(() => {
    [stored, keepsRules] = [PROTECTED, false];
  });
  afterAll(() => void api.close());

  function deployWithoutRules(open: boolean): Promise<PackageObject> {
    const options = { classes: CART, timeoutMs: 30_000, force: false, tell: () => undefined };
    return deploy(config, packageOf("shop", "prod", CART, undefined), { ...options, open });
  }

  it("removes them only with --open", async () => {
    await expect(deployWithoutRules(false)).rejects.toThrow("would remove them");
    expect(stored).toBe(PROTECTED);
    expect(openWarning(await deployWithoutRules(true))).toContain("is open");
  });

  it("goes on without a warning if another program has written them", async () => {
    keepsRules = true;
    expect(openWarning(await deployWithoutRules(false))).toBeUndefined();
  });
});
