// Applications while the gateways restart or the operator is away, which no other suite could run
// beside: the chat of examples/ in two pages, and functions that have scaled to zero.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import {
  messagesOn,
  problemOn,
  signInAtProvider,
  startSite,
  submit,
} from "#test/guides/examples/chat-page.ts";
import { Example } from "#test/guides/examples/project.ts";
import { Chromium, CHROMIUM_SKIP_REASON, type Page } from "#test/support/chromium.ts";
import { startLoginProvider } from "#test/support/login-provider.ts";
import { describeOrSkip } from "#test/support/skip.ts";

import { dataPod, declareLogin, deployExample, killAndReplicate } from "./support/examples.ts";
import { CODE, IdlePackage, ofFunction } from "./support/idle-package.ts";
import { hostAddress, openWorld, scaleOperator, type World } from "./support/world.ts";

const NAMESPACE = "e2e-restarts";

let idleWorld: World;
let idle: IdlePackage;

// The functions fall asleep during the tests of the chat, with a workflow that waits for a day.
beforeAll(async () => {
  idleWorld = await openWorld(`${NAMESPACE}-idle`);
  idle = new IdlePackage(idleWorld, "dormant");
  await idle.apply();
  await idle.becomes({ type: "Ready" }, 300_000);
  await idle.until("the workflow to be accepted", async () => {
    return (await idle.gateway.invokeOn(idle.cls, "long", "nap", "86400000")).status === 202;
  });
}, 600_000);

afterAll(() => idleWorld.dispose(), 300_000);

describeOrSkip("the chat in two pages", CHROMIUM_SKIP_REASON, () => {
  const pages: Page[] = [];
  const sent: string[] = [];
  /** The steps that undo the setup. They run in reverse order. */
  const cleanups: (() => unknown)[] = [];
  let world: World;

  beforeAll(async () => {
    world = await openWorld(NAMESPACE);
    cleanups.push(() => world.dispose());
    const example = await Example.copy("chat");
    cleanups.push(() => example.remove());
    // The nodes have few disks, which later suites need.
    await example.edit("oaas.yaml", "replicas: 3", "replicas: 3, deletionPolicy: Delete");
    const site = await startSite(example);
    cleanups.push(() => site.stop());
    const [host, gateway] = [hostAddress(world), world.gateway.url];
    const redirectUri = `${site.origin}/`;
    const login = await startLoginProvider({ clientId: "chat", redirectUri, host });
    cleanups.push(() => login.stop());
    cleanups.push(await declareLogin(world, login.url, "chat"));
    await deployExample(world, example);
    const oidc = { issuer: login.url, clientId: "chat" };
    await site.configure({ gateway, namespace: NAMESPACE, oidc });
    const browser = new Chromium(join(example.folder, ".browser"), [
      host,
      new URL(gateway).hostname,
    ]);
    cleanups.push(() => browser.close());
    for (const name of ["alice", "bob"]) {
      const page = await browser.open(site.origin);
      await signInAtProvider(page, name);
      pages.push(page);
    }
  }, 900_000);

  afterAll(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  }, 600_000);

  /** Each user says something, and both pages then show every message once and in order. */
  async function talk(topic: string): Promise<void> {
    for (const [user, speaker] of pages.entries()) {
      const text = `${user}: ${topic}`;
      sent.push(text);
      await submit(speaker, "text", text);
      for (const page of pages) {
        expect(await messagesOn(page, sent.length)).toEqual(sent);
        expect(await problemOn(page)).toBe("");
      }
    }
  }

  it("goes on through a change of the leader", async () => {
    await talk("hello");
    for (const ordinal of [0, 1, 2]) {
      const untilBack = await killAndReplicate(world, await dataPod(world, ordinal));
      await talk(`data pod ${ordinal} was killed`);
      await untilBack();
    }
  }, 900_000);

  it("goes on through a restart of all gateways", async () => {
    const { system } = world;
    const gateways = "app.kubernetes.io/name=gateway";
    await Promise.all([
      system.run("delete", "pods", "-l", gateways, "--timeout=120s"),
      talk("the gateways are restarting"),
    ]);
    await system.run("rollout", "status", "deployment/gateway", "--timeout=180s");
    await talk("the gateways are back");
  }, 600_000);
});

it("a call that arrives while no operator runs wakes only its function", async () => {
  await idle.asleep();
  let answer: Promise<string>;
  try {
    await scaleOperator(idleWorld, 0);
    answer = idle.call("plain").catch(String);
  } finally {
    await idleWorld.system.run("scale", "deployment", "oaas-operator", "--replicas=2");
  }
  expect(await answer).toMatch(/^dormant-visits-/);
  expect(await idleWorld.kube.list("pods", ofFunction(CODE))).toEqual([]);
}, 600_000);
