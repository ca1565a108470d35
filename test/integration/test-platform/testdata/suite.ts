// What a user can expect of `oaas/testing`, however the platform starts. WAY has the options that
// choose the way, and TMPDIR is an empty folder.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { cp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { after, before, describe, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";

import { files } from "oaas/client";
import { startPlatform, StartError } from "oaas/testing";
import type { PlatformOptions, TestPlatform } from "oaas/testing";

import type Cart from "./shop/cart.ts";

const WAY = JSON.parse(process.env["WAY"] ?? "") as PlatformOptions;

/** Options with a variable by which all processes of the platform can be found. */
function marked(mark: string, folder = "shop"): PlatformOptions {
  return { ...WAY, folder, env: { MARK: mark } };
}

function processesOf(mark: string): readonly string[] {
  return readdirSync("/proc").filter((pid) => {
    try {
      return /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/environ`).includes(`MARK=${mark}`);
    } catch {
      // The process has ended or belongs to another user.
      return false;
    }
  });
}

async function until(isReached: () => boolean): Promise<void> {
  for (let tries = 0; tries < 600 && !isReached(); tries += 1) await delay(50);
  assert.ok(isReached(), `not reached: ${String(isReached)}`);
}

/** Processes and temporary files, except the lock file that testcontainers keeps for itself. */
function leftOf(mark: string): readonly string[] {
  const names = readdirSync(tmpdir()).filter((name) => !/^testcontainers-.*\.lock$/.test(name));
  return [...processesOf(mark), ...names];
}

describe("two platforms", () => {
  const mark = randomUUID();
  let one: TestPlatform;
  let other: TestPlatform;
  let listed: readonly string[];

  before(async () => {
    await writeFile("shop/.env", "MARK=file\nCURRENCY=EUR\n");
    listed = await readdir("shop");
    [one, other] = await Promise.all([startPlatform(marked(mark)), startPlatform(marked(mark))]);
  });
  after(() => Promise.all([one?.stop(), other?.stop()]));

  test("have objects of their own", async () => {
    const add = ({ client }: TestPlatform) => client.object<Cart>("shop.Cart", "a").add("tea");
    assert.deepEqual([await add(one), await add(one), await add(other)], [1, 2, 1]);
    await until(() => one.output.includes("[shop.Cart] adding tea"));
  });

  test("apply the rules to each caller", async () => {
    const cartOf = (caller: string, claims = {}) =>
      one.as(caller, claims).object<Cart>("shop.Cart", "login:anna");
    const claims = { roles: ["buyer"], zip: "12345" };
    assert.deepEqual(await cartOf("login:anna", claims).who(), { id: "login:anna", claims });
    await assert.rejects(cartOf("login:bob").who(), { status: 403 });
    await assert.rejects(cartOf("anonymous").who(), { status: 401 });
    assert.throws(() => one.as("anna"), { name: "TypeError", message: /ISSUER:SUBJECT/ });
  });

  test("answer a webhook at their URL", async () => {
    const headers = { authorization: `Bearer ${one.tokenOf("anonymous")}` };
    const url = `${one.url}/api/class/shop.Cart/http/hook`;
    const response = await fetch(url, { method: "POST", headers, body: "paid" });
    assert.deepEqual([response.status, await response.text()], [202, "got paid"]);
  });

  test("give the classes their variables, then those of .env", async () => {
    const cart = one.client.object<Cart>("shop.Cart", "a");
    assert.deepEqual([await cart.variable("MARK"), await cart.variable("CURRENCY")], [mark, "EUR"]);
  });

  test("store files", async () => {
    const stored = files(one.client.object<Cart>("shop.Cart", "a"));
    await stored.put("note", new Blob(["ring twice"]));
    assert.equal(await (await fetch((await stored.url("note")) ?? "")).text(), "ring twice");
  });

  test("leave no process and no file", async () => {
    await one.client.object<Cart>("shop.Cart", "a").startProgram();
    assert.ok(processesOf(mark).length >= 5);
    {
      await using _disposed = one;
      await other.stop();
    }
    assert.deepEqual(leftOf(mark), []);
    assert.deepEqual(await readdir("shop"), listed);
    await assert.rejects(one.client.object<Cart>("shop.Cart", "a").who(), { code: "CLOSED" });
  });
});

for (const [file, text, expected] of [
  ["variables.ts", "\nexport const variableOf = ;", /has not started:\nvariables\.ts:2:\d+: Unexpected/],
  ["oaas-rules.yaml", "classes: [{ name: Card, allow: {} }]", /has not started:\noaas-rules\.yaml.*Card/],
  ["oaas.yaml", "spec: { durableCall: Hold }", /has not started:\noaas\.yaml:1.*durableCall/],
] as const) {
  test(`a fault in ${file} is reported with its place`, async () => {
    const mark = randomUUID();
    await rm("faulty", { recursive: true, force: true });
    await cp("shop", "faulty", { recursive: true });
    await writeFile(`faulty/${file}`, text);
    await assert.rejects(startPlatform(marked(mark, "faulty")), (error) => {
      assert.ok(error instanceof StartError);
      assert.match(error.message, expected);
      return true;
    });
    assert.deepEqual(leftOf(mark), []);
  });
}

for (const [title, mode] of [
  ["is killed with its process group", "wait"],
  ["forgets to stop it", "end"],
] as const) {
  test(`nothing is left of a platform whose test ${title}`, async () => {
    const mark = randomUUID();
    const owner = spawn(process.execPath, ["owner.ts", JSON.stringify(marked(mark)), mode], {
      stdio: ["pipe", "pipe", "inherit"],
      detached: true,
    });
    const ended = once(owner, "exit");
    assert.equal(String(await Promise.race([once(owner.stdout, "data"), ended])), "started\n");
    if (mode === "wait") {
      assert.notDeepEqual(processesOf(mark), []);
      process.kill(-Number(owner.pid), "SIGKILL");
    }
    assert.deepEqual(await ended, mode === "wait" ? [null, "SIGKILL"] : [0, null]);
    await until(() => leftOf(mark).length === 0);
  });
}
