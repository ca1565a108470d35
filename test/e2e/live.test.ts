// Ten tabs of Chromium edit a document and chat, through nginx with TLS as the guide configures it,
// while the classes are deployed again or broken, pods are killed, and a tab goes offline or gets
// another user. Screenshots go to .build/logs/live.
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { startProxy } from "#test/conformance/gateway/support/proxies.ts";
import { serverCertificate } from "#test/conformance/gateway/support/server-certificate.ts";
import { startSite } from "#test/guides/examples/chat-page.ts";
import type { Example } from "#test/guides/examples/project.ts";
import { makeFolder, ROOT } from "#test/integration/cli/project-folder.ts";
import { CHROMIUM_SKIP_REASON } from "#test/support/chromium.ts";
import { start as startOidcProvider } from "#test/support/oidc-provider.ts";
import { launchBrowser } from "#test/support/playwright.ts";
import { describeOrSkip } from "#test/support/skip.ts";
import { SlowLink } from "#test/support/slow-link.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect, feed, type Remote } from "#workloads/sdk/client/index.ts";

import type Doc from "../../examples/document/doc.ts";

import { DATA_PODS, declareLogin, deployExample, killPods } from "./support/examples.ts";
import { RECOVERY_MS, untilReplicated } from "./support/examples.ts";
import type { AnyObject } from "./support/kube.ts";
import { Tab, type Shown } from "./support/live/tab.ts";
import { copyWorkspace } from "./support/live/workspace.ts";
import { hostAddress, openWorld, type World } from "./support/world.ts";

jest.setTimeout(600_000);

const NAMESPACE = "e2e-live";
const SCREENSHOTS = join(ROOT, ".build/logs/live");
const NAMES = ["anna", "ben", "cleo", "dev", "emil", "fay", "gus", "hana", "ivo", "jo"];
/** A user who may chat, but is no member of the document. */
const STRANGER = "kim";
const GATEWAYS = "app.kubernetes.io/name=gateway";
/** The time for which docs/guides/live.md lets a removed member receive. */
const GRANT_MS = 5_000;
const WAIT = { deadlineMs: RECOVERY_MS, intervalMs: 500 };

let world: World;
let example: Example;
let openTab: (name: string, gateway?: string) => Promise<Tab>;
let nginxPort: number;
const tokens = new Map<string, string>();
/** The document for a user's program, beside the tabs. */
let documentOf: (name: string) => Remote<Doc>;
let tabs: Tab[] = [];
const words: string[] = [];
const messages: string[] = [];
/** The steps that undo the setup. They run in reverse order. */
const cleanups: (() => unknown)[] = [];

describeOrSkip("ten tabs behind nginx", CHROMIUM_SKIP_REASON, () => {
  beforeAll(setUp, 900_000);
  afterAll(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  });

  it("edit and chat on one WebSocket each", async () => {
    await workDuring(() => Promise.resolve());
    expectFirstSockets();
    await screenshot("1-ten-tabs", tabs[0]);
  });

  it("keep their sockets through a deploy", async () => {
    await workDuring(deployAgain);
    expectFirstSockets();
  });

  it("keep their sockets while the Raft leaders are killed", async () => {
    for (const pod of await leaders()) {
      await workDuring(async () => (await killPods(world, [pod]))());
      await untilReplicated(world);
    }
    expectFirstSockets();
  });

  it("return to one socket each after every gateway was killed in turn", async () => {
    const pods = await world.system.list("pods", GATEWAYS);
    expect(pods.length).toBeGreaterThanOrEqual(2);
    for (const pod of pods) {
      await workDuring(async () => (await killPods({ ...world, kube: world.system }, [pod]))());
    }
    await untilEach("one new socket", (tab) => {
      expect([tab.sockets[0]?.isClosed(), tab.openSockets]).toEqual([true, 1]);
    });
    await screenshot("2-after-the-faults", tabs[4]);
  });

  it("lose a closed tab from their lists, and a new tab loads the compacted document", replaceTab);
  it("say when they are offline, and store what was typed meanwhile", goOffline);
  it("keep and get nothing of a former user", changeUser);
  it("show a bad deploy, and heal after its revert", deployBadly);
  it("send a removed member nothing after five seconds", removeMember);
});

async function setUp(): Promise<void> {
  await rm(SCREENSHOTS, { recursive: true, force: true });
  world = await openWorld(NAMESPACE);
  cleanups.push(() => world.dispose());
  example = await copyWorkspace();
  cleanups.push(() => example.remove());
  const site = await startSite(example);
  cleanups.push(() => site.stop());
  const login = await startOidcProvider({ host: hostAddress(world), audience: "live" });
  cleanups.push(() => login.stop(), await declareLogin(world, login.url, "live"));
  await deployExample(world, example);
  nginxPort = await startNginx();
  await site.configure({ gateway: `https://127.0.0.1:${nginxPort}`, namespace: NAMESPACE });

  for (const name of [...NAMES, STRANGER]) {
    tokens.set(name, await login.tokenFor(name, { ttlSeconds: 3600 }));
  }
  documentOf = (name) => {
    const options = { namespace: NAMESPACE, token: tokens.get(name), retryMs: RECOVERY_MS };
    return connect({ url: world.gateway.url, ...options }).object<Doc>("document.Doc", "notes");
  };
  const owner = documentOf("anna");
  await waitUntil(() => owner.open(), { what: "the first call", ...WAIT });
  for (const name of NAMES.slice(1)) await owner.invite({ user: `login:${name}` });

  const browser = await launchBrowser();
  cleanups.push(() => browser.close());
  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  context.setDefaultTimeout(WAIT.deadlineMs);
  openTab = (name, gateway = "") =>
    Tab.open(context, name, `${site.origin}/?${gateway}#${tokens.get(name)}`);
  for (const name of NAMES) tabs.push(await openTab(name));
}

/** Starts nginx on this host, before the Service of the gateways. Returns its port. */
async function startNginx(): Promise<number> {
  const gatewayHost = String((await world.system.get("service", "gateway"))?.spec?.["clusterIP"]);
  const [folder, tls] = [await makeFolder(), await serverCertificate()];
  const nginx = await startProxy("nginx", { folder, tls, gatewayHost, publicPort: 8081 });
  cleanups.push(() => rm(folder, { recursive: true }), nginx.stop);
  return nginx.port;
}

async function deployAgain(): Promise<void> {
  await example.edit("doc.ts", "you are not a member", "you are no member");
  await example.edit("room.ts", "sign in first", "please sign in");
  await replaceClasses();
}

/** Deploys a change of both classes, and waits until none of their former pods is left. */
async function replaceClasses(): Promise<void> {
  const classPods = async (): Promise<string[]> => {
    const pods = await world.kube.list("pods", "app.kubernetes.io/component=function");
    return pods.map(({ metadata }) => metadata.name);
  };
  const former = await classPods();
  expect(former).not.toHaveLength(0);
  await deployExample(world, example);
  const isReplaced = async () => (await classPods()).every((name) => !former.includes(name));
  await waitUntil(isReplaced, { what: "the former pods to end", ...WAIT });
}

/** The data pods that lead the document's group or the room's. */
async function leaders(): Promise<AnyObject[]> {
  const find = async (): Promise<AnyObject[] | undefined> => {
    const found: AnyObject[] = [];
    for (const pod of await world.kube.list("pods", DATA_PODS)) {
      const metrics = await fetch(`http://${String(pod.status?.["podIP"])}:9090/metrics`);
      if (/^odgm_raft_groups_leading\S* [1-9]/m.test(await metrics.text())) found.push(pod);
    }
    return found.length > 0 ? found : undefined;
  };
  return await waitUntil(find, { what: "the leaders", ...WAIT });
}

/** All tabs work before, during and after the fault. Then they must agree. */
async function workDuring(fault: () => Promise<void>): Promise<void> {
  let isOver = false;
  const work = async (tab: Tab): Promise<void> => {
    for (let turn = 0; !isOver; turn += 1) {
      const word = `${tab.name}${words.length}`;
      await tab.edit(word, (words.push(word) * 0.618) % 1);
      if (turn % 3 === 0) messages.push(`${word} says hello`);
      if (turn % 3 === 0) await tab.say(`${word} says hello`);
      await sleep(1_500);
    }
  };
  const progress = async (): Promise<void> => {
    const wanted = words.length + 2 * tabs.length;
    await waitUntil(() => words.length >= wanted, { what: "edits", ...WAIT });
  };
  const faulted = progress()
    .then(fault)
    .then(progress)
    .finally(() => (isOver = true));
  await Promise.all([faulted, ...tabs.map(work)]);
  await untilAgreed();
}

/**
 * Every tab has every edit and message once, in the same order, and sees all other tabs. A `late`
 * tab has loaded only the latest messages.
 */
async function untilAgreed(late?: Tab): Promise<void> {
  const all = await untilEach("all edits, messages and members", async (tab) => {
    const shown = await tab.shown();
    const others = tabs.flatMap(({ name }) => (name === tab.name ? [] : [name])).sort();
    expect(shown).toMatchObject({ status: "Saved", notice: "", unsent: 0 });
    expect(shown).toMatchObject({ here: others, carets: others });
    expect(shown.text.trimEnd().split(" ").sort()).toEqual(words.toSorted());
    if (tab === late) expect(shown.messages.at(-1)).toBe(messages.at(-1));
    else expect(shown.messages.toSorted()).toEqual(messages.toSorted());
    return shown;
  });
  for (const { text, messages: own } of all) {
    expect([text, own]).toEqual([all[0]?.text, all[0]?.messages.slice(-own.length)]);
  }
  expect(tabs.flatMap(({ errors }) => errors)).toEqual([]);
}

function untilEach<T>(what: string, check: (tab: Tab) => T | Promise<T>): Promise<T[]> {
  return waitUntil(() => Promise.all(tabs.map(async (tab) => await check(tab))), { what, ...WAIT });
}

function expectFirstSockets(): void {
  const used = tabs.map((tab) => [tab.sockets.length, tab.openSockets, tab.fallbacks]);
  expect(used).toEqual(tabs.map(() => [1, 1, []]));
}

async function replaceTab(): Promise<void> {
  const isCompacted = async (): Promise<boolean> => {
    for await (const { rows } of feed(documentOf("anna")).changes())
      return Number(rows[0]?.key) > 0;
    return false;
  };
  await workDuring(
    async () => void (await waitUntil(isCompacted, { what: "a compaction", ...WAIT })),
  );
  const closed = tabs.pop();
  await closed?.page.close();
  await untilAgreed();
  await screenshot("3-jo-has-left", tabs[0]);
  const fresh = await openTab("jo");
  expect((await fresh.shown()).text).toBe((await tabs[0]?.shown())?.text);
  await fresh.page.close();
}

/** Opens a tab of "jo" on a link of its own. `offline` closes that link while its steps run. */
async function openLinkedTab() {
  const link = new SlowLink({ oneWayMs: 0 });
  cleanups.push(() => link.close());
  const nginx = { host: "127.0.0.1", port: nginxPort };
  const listen = await link.proxy(nginx);
  const tab = await openTab("jo", `https://127.0.0.1:${listen.port}`);
  const offline = async (steps: () => Promise<void>): Promise<void> => {
    await link.close();
    await steps();
    await link.proxy(nginx, { listen });
  };
  return { tab, offline };
}

async function untilShows(tab: Tab, wanted: Partial<Record<keyof Shown, unknown>>): Promise<void> {
  const shows = async (): Promise<boolean> => {
    expect(await tab.shown()).toMatchObject(wanted);
    return true;
  };
  await waitUntil(shows, { what: `the tab of ${tab.name}`, ...WAIT });
}

/** Lets one more tab edit and agree with all others, and closes it. */
async function agreeAndClose(tab: Tab, shot: string): Promise<void> {
  const word = `back${words.length}`;
  words.push(word);
  await tab.edit(word, 0);
  tabs.push(tab);
  try {
    await untilAgreed(tab);
    await screenshot(shot, tab);
  } finally {
    await tabs.pop()?.page.close();
  }
}

async function goOffline(): Promise<void> {
  const { tab, offline } = await openLinkedTab();
  await offline(async () => {
    words.push("Hello", "world", "missed");
    messages.push("first while offline", "second while offline");
    await tab.type("Hello world ");
    for (const text of messages.slice(-2)) await tab.say(text);
    await tabs[0]?.edit("missed", 1);
    await untilShows(tab, { status: "Offline", notice: "Offline. Reconnecting…", unsent: 2 });
    await screenshot("4-offline", tab);
  });
  await agreeAndClose(tab, "5-online-again");
  const fresh = await openTab("jo");
  await untilShows(fresh, { text: expect.stringContaining("Hello world ") });
  expect((await tabs[0]?.shown())?.messages.slice(-2)).toEqual(messages.slice(-2));
  await fresh.page.close();
}

async function changeUser(): Promise<void> {
  const [owner, { tab, offline }] = [tabs[0] as Tab, await openLinkedTab()];
  const become = (name: string) => tab.changeUser(name, tokens.get(name) ?? "");
  await offline(async () => {
    await tab.edit("UNSENT", 0);
    await tab.say("UNSENT");
    await untilShows(tab, { status: "Offline", unsent: 1 });
    await become(STRANGER);
    await untilShows(tab, { text: "", messages: [], unsent: 0, here: [], carets: [] });
  });
  const refused = { status: expect.stringContaining("member of this document"), notice: "" };
  await untilShows(tab, refused);
  const others = tabs.slice(1).map(({ name }) => name);
  await untilShows(owner, { here: [...others, STRANGER].sort(), carets: others.sort() });
  words.push("SECRET");
  messages.push("after the secret");
  await owner.edit("SECRET", 0);
  await untilShows(tabs[1] as Tab, { text: expect.stringContaining("SECRET") });
  await owner.say("after the secret");
  await untilShows(tab, { messages: expect.arrayContaining(["after the secret"]) });
  expect(await tab.shown()).toMatchObject({ text: "", carets: [] });
  await screenshot("6-another-user", tab);
  // The chat has reported its dropped message. To agree, no tab may have that or the dropped edit.
  expect(tab.errors.splice(0)).toHaveLength(1);
  await become("jo");
  await untilShows(tab, { status: "Saved" });
  await agreeAndClose(tab, "7-the-first-user-again");
}

async function deployBadly(): Promise<void> {
  const bug = 'if (Date.now() > 0) throw new TypeError("a bad deploy");';
  const methods = { "doc.ts": "member(): Promise<string> {", "room.ts": "history() {" };
  const places = Object.entries(methods);
  for (const [file, head] of places) await example.edit(file, head, head + bug);
  try {
    await replaceClasses();
    await untilEach("the failure", async ({ page }) => {
      const failures = page.locator("#document > [role=alert], #connection:not(:empty)");
      expect(await failures.count()).toBe(2);
    });
    await screenshot("8-a-bad-deploy", tabs[0]);
  } finally {
    for (const [file] of places) await example.edit(file, bug, "");
    await replaceClasses();
  }
  await untilAgreed();
  await workDuring(() => Promise.resolve());
  await screenshot("9-after-the-revert", tabs[0]);
}

async function removeMember(): Promise<void> {
  const [owner, removed] = [tabs[0] as Tab, tabs.at(-1) as Tab];
  // The page stops at the first refusal, but this reader takes all that the feed delivers.
  let received = "";
  const read = async (): Promise<void> => {
    for await (const { rows } of feed(documentOf(removed.name)).changes()) {
      for (const { value } of rows) received += Buffer.from(value.bytes).toString("latin1");
    }
  };
  const ended = read().catch((cause: unknown) => cause);
  const edit = async (word: string): Promise<void> => {
    words.push(word);
    await owner.edit(word, 0);
  };
  await edit("EARLY");
  await waitUntil(() => received.includes("EARLY"), { what: "an edit", ...WAIT });
  await untilAgreed();

  await owner.page.getByLabel(`Remove login:${removed.name}`).click();
  await owner.page.getByLabel(`Remove login:${removed.name}`).waitFor({ state: "detached" });
  // The document stays busy, so that a grant is in use when it ends.
  for (const endMs = performance.now() + GRANT_MS; performance.now() < endMs; await sleep(250)) {
    await edit(`meanwhile${words.length}`);
  }
  await edit("LATE");
  tabs = tabs.slice(0, -1);
  await untilEach("the late edit, without the member's caret", async (tab) => {
    const { text, carets } = await tab.shown();
    expect([text.includes("LATE"), carets.includes(removed.name)]).toEqual([true, false]);
  });
  // The text of the second deploy.
  const message = "you are no member of this document";
  expect(await ended).toMatchObject({ status: 422, message });
  await removed.page.getByText(message).waitFor();
  const { text, carets } = await removed.shown();
  expect([received.includes("LATE"), text.includes("LATE"), carets]).toEqual([false, false, []]);
  await screenshot("10-the-owner", owner);
  await screenshot("11-the-removed-member", removed);
  process.stderr.write(`live: ${words.length} edits, ${messages.length} messages\n`);
}

async function screenshot(name: string, tab: Tab | undefined): Promise<void> {
  await tab?.page.screenshot({ path: join(SCREENSHOTS, `${name}.png`) });
}
