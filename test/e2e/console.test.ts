// `oaas console` in Chromium against a cluster. The page is loaded once, so everything that it
// shows later has come through its watches. Screenshots go to .build/logs/console.
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, expect, it } from "@jest/globals";
import type { Browser, Locator, Page } from "playwright-core";
import { parseDocument } from "yaml";

import { conditions } from "#api/meta/index.ts";
import { classPath } from "#api/workload/oaas/classes/class-address.ts";
import type { CallPage, CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";
import { CONSOLE_PATHS } from "#cli/console/protocol.ts";
import { makeFolder, ROOT, runProgram } from "#test/integration/cli/project-folder.ts";
import type { RunningConsole } from "#test/support/oaas-console.ts";
import { askConsole, followResources, startOaasConsole } from "#test/support/oaas-console.ts";
import { launchBrowser } from "#test/support/playwright.ts";
import { waitUntil } from "#test/support/wait.ts";

import { condition, waitCondition } from "./support/kube.ts";
import { addTargets, removeTargets, type TargetDisk } from "./support/targets.ts";
import { openWorld, type World } from "./support/world.ts";

const NAMESPACE = "e2e-console";
const CLASS = `${NAMESPACE}/desk.Order`;
const API = CONSOLE_PATHS.gateway + classPath("desk.Order", NAMESPACE);
const SCREENSHOTS = join(ROOT, ".build/logs/console");
const PAGE_MS = 30_000;
const CLUSTER_MS = 240_000;
const TEST_MS = 600_000;
const FAULT = 'throw new Error("the printer is out of paper");';
const ORDER = `import { method, OaaSObject } from "oaas";

export default class Order extends OaaSObject {
  state = "open";

  @method({ durable: true })
  async pay({ cents }: { cents: number }) {
    const receipt = await this.step("charge", () => "receipt-" + crypto.randomUUID());
    ${FAULT}
    this.state = "paid " + cents + " with " + receipt;
  }
}
`;
const DISKS: readonly TargetDisk[] = ["node-1", "node-2", "node-3"].map((nodeName) => {
  return { name: `console-${nodeName}`, nodeName, path: "/var/lib/rawstor/disks/disk-2" };
});

let world: World;
let folder: string;
let served: RunningConsole;
let browser: Browser;
let page: Page;
let loads = 0;
/** Exceptions, dialogs and violations of the content security policy. */
const faults: string[] = [];

async function oaas(...args: readonly string[]): Promise<void> {
  const env = { KUBECONFIG: world.cluster.kubeconfigPath };
  const { code, stderr } = await runProgram("bin/oaas.mjs", args, { cwd: folder, env });
  if (code !== 0) throw new Error(`oaas ${args.join(" ")}: ${stderr}`);
}

async function deploy(source: string): Promise<void> {
  await writeFile(join(folder, "order.ts"), source);
  await oaas("deploy", "-n", NAMESPACE);
}

async function addVolume(): Promise<void> {
  await addTargets(world.kube, DISKS);
  const head = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume" };
  const policy = { redundancy: { copies: DISKS.length } };
  const spec = { size: "32Mi", policy, deletionPolicy: "Delete" };
  await world.kube.apply(JSON.stringify({ ...head, metadata: { name: "ledger" }, spec }));
}

async function openConsole(): Promise<void> {
  served = await startOaasConsole(folder, world.cluster.kubeconfigPath);
  browser = await launchBrowser();
  page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(PAGE_MS);
  page.on("load", () => (loads += 1));
  page.on("pageerror", ({ message }) => faults.push(message));
  page.on("dialog", (dialog) => faults.push(dialog.message()));
  page.on("console", (line) => {
    if (line.text().includes("Content Security Policy")) faults.push(line.text());
  });
  await page.goto(served.url, { timeout: CLUSTER_MS });
}

beforeAll(async () => {
  await rm(SCREENSHOTS, { recursive: true, force: true });
  await mkdir(SCREENSHOTS, { recursive: true });
  world = await openWorld(NAMESPACE);
  folder = await makeFolder();
  await oaas("init", "desk.Order");
  await Promise.all([deploy(ORDER), addVolume(), openConsole()]);
}, TEST_MS);

afterEach(() => {
  expect({ loads, faults: faults.splice(0) }).toEqual({ loads: 1, faults: [] });
});

afterAll(async () => {
  served.stop();
  await browser.close();
  await rm(folder, { recursive: true, force: true });
  await world.kube.run("delete", "rawstorvolumes", "--all", "--timeout=120s");
  await Promise.all([removeTargets(world, DISKS), world.dispose()]);
}, TEST_MS);

async function go(route: string): Promise<void> {
  await page.goto(new URL(`#/${route}`, served.url).href);
}

function link(name: string): Locator {
  return page.getByRole("link", { name, exact: true }).first();
}

function row(table: string, hasText: string): Locator {
  return page.getByRole("table", { name: table, exact: true }).getByRole("row").filter({ hasText });
}

async function screenshot(name: string): Promise<void> {
  await page.getByRole("heading", { level: 1 }).waitFor();
  await page.getByText("Loading…").first().waitFor({ state: "detached" });
  await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage: true });
}

function failingCall(attemptsMin: number): Promise<CallSummary> {
  return waitUntil(
    async () => {
      const answer = await askConsole(served.url, `${API}/calls?state=failing`);
      if (!answer.ok) throw new Error(await answer.text());
      const { calls } = (await answer.json()) as CallPage;
      return calls.find(({ attempts }) => attempts >= attemptsMin);
    },
    { what: `${attemptsMin} failed attempts`, deadlineMs: PAGE_MS },
  );
}

/** Lets the call fail until its backoff leaves time for a deployment. */
async function postponedCall(): Promise<CallSummary> {
  let call = await failingCall(1);
  while (Date.parse(call.due_at ?? "") < Date.now() + CLUSTER_MS) {
    const retry = `${API}/objects/anna/calls/${call.id}/retry`;
    const { status } = await askConsole(served.url, retry, { method: "POST" });
    expect(status).toBe(204);
    call = await failingCall(call.attempts + 1);
  }
  return call;
}

it(
  "finds a failing durable call, and retries it after its code is fixed",
  async () => {
    await go(`objects/${CLASS}/anna`);
    await page.getByLabel("Argument").fill('{"cents":250}');
    await page.getByRole("button", { name: "Call", exact: true }).click();
    await postponedCall();
    const isFailing = { type: conditions.CALLS_FAILING, status: "True" };
    await waitCondition(world.kube, { kind: "opackage", name: "desk" }, isFailing, CLUSTER_MS);
    await link("Overview").click();
    await page.getByText("Retrying").first().waitFor();
    await screenshot("overview-failing");
    await link("Calls").click();
    await row("Calls", "anna").getByText("the printer is out of paper").waitFor();
    await screenshot("calls-failing");
    await link("pay").click();
    const [receipt] = /receipt-[\da-f-]{36}/.exec(await row("Steps", "charge").innerText()) ?? [];
    await screenshot("call");

    const postponed = await postponedCall();
    await deploy(ORDER.replace(FAULT, ""));
    await link("anna").click();
    expect(await failingCall(1)).toEqual(postponed);
    await page.getByRole("button", { name: "Retry" }).click();
    // The same receipt shows that the step has not run again.
    await page.getByText(`paid 250 with ${receipt}`).waitFor();
    // The scheduled attempt is still in the future, so the click has caused this one.
    expect(Date.now()).toBeLessThan(Date.parse(postponed.due_at ?? ""));
    await row("Calls and alarms", "pay").waitFor({ state: "detached" });
    await row("Finished durable calls", "pay").getByText("Succeeded").waitFor();
    await screenshot("object");
    await waitUntil(
      async () => {
        const found = await world.kube.get("opackage", "desk");
        return found !== undefined && condition(found, conditions.CALLS_FAILING) === undefined;
      },
      { what: "the package to lose its condition", deadlineMs: CLUSTER_MS, intervalMs: 1000 },
    );
  },
  TEST_MS,
);

it(
  "shows an object named like an HTML tag as text",
  async () => {
    const [id, value] = ["<img src=x onerror=alert(1)>", "<script>alert(2)</script>"];
    const entry = `${API}/objects/${encodeURIComponent(id)}/entries/state`;
    const body = JSON.stringify(value);
    expect((await askConsole(served.url, entry, { method: "PUT", body })).status).toBe(200);
    await go(`objects?class=${CLASS}`);
    await link(id).click();
    await page.getByText(value).waitFor();
    expect(await page.getByRole("heading", { level: 1 }).textContent()).toBe(id);
    expect(await page.locator("#root img[src=x], #root script").count()).toBe(0);
    await screenshot("object-html");
  },
  TEST_MS,
);

it(
  "shows every page",
  async () => {
    const lists = [
      "Packages",
      "Objects",
      "Calls",
      "Nodes",
      "Disks",
      "Volumes",
      "Snapshots",
      "Buckets",
    ];
    const pages = [
      ...lists.map((title) => [title.toLowerCase(), title] as const),
      ["", "Overview"],
      ["resources", /resources/i],
      [`classes/${CLASS}`, "desk.Order"],
      ["resources/OstTarget/-/console-node-1", "console-node-1"],
      [`resources/OPackage/${NAMESPACE}/desk`, "desk"],
      ["resources/Node/-/node-1", "node-1"],
      ["runbooks/failing-calls", /calls/i],
    ] as const;
    for (const [route, name] of pages) {
      await go(route);
      await page.getByRole("heading", { level: 1, name }).waitFor();
      await screenshot(route.replaceAll("/", "-") || "overview");
    }
  },
  TEST_MS,
);

it(
  "shows one namespace to a user who may view only that one",
  async () => {
    await world.kube.run("create", "rolebinding", "ben", "--clusterrole=view", "--user=ben");
    const config = parseDocument(await readFile(world.cluster.kubeconfigPath, "utf8"));
    config.setIn(["users", 0, "user", "as"], "ben");
    config.setIn(["contexts", 0, "context", "namespace"], NAMESPACE);
    await writeFile(join(folder, "kubeconfig"), config.toString());
    const { url, stop } = await startOaasConsole(folder, join(folder, "kubeconfig"));
    try {
      const next = await followResources(url);
      expect(await next("OPackage")).toMatchObject({ items: [{ metadata: { name: "desk" } }] });
      expect(await next("Node")).toMatchObject({ reason: "Forbidden" });
      expect(await (await askConsole(url, `${API}/objects`)).text()).toContain("oaas-caller");
    } finally {
      stop();
    }
  },
  TEST_MS,
);

it(
  "keeps reading objects after all gateway pods are replaced",
  async () => {
    await world.system.run("delete", "pods", "--selector=app.kubernetes.io/name=gateway");
    await world.system.run("rollout", "status", "deployment/gateway", "--timeout=180s");
    expect(await (await askConsole(served.url, `${API}/objects`)).text()).toContain('{"objects":');
  },
  TEST_MS,
);

it(
  "shows a volume as degraded while a node is stopped, and as whole afterwards",
  async () => {
    const shows = (text: string): Promise<void> =>
      row("Volumes", "ledger").getByText(text, { exact: true }).waitFor({ timeout: CLUSTER_MS });
    await go("volumes");
    await shows("Ready");
    const node = world.cluster.node(await nodeWithoutOperator());
    await node.stop();
    try {
      await shows("Degraded");
      await screenshot("volumes-degraded");
      await row("Volumes", "ledger").getByRole("link", { name: "ledger" }).click();
      await row("Copies", "console-node-1").waitFor();
      await screenshot("volume-degraded");
      await go("volumes");
      await shows("Degraded");
    } finally {
      await node.start();
    }
    await shows("Ready");
    await shows("3 of 3 current");
  },
  TEST_MS,
);

/** The operator of volumes has to keep running to report the loss. */
async function nodeWithoutOperator(): Promise<string> {
  const pods = await world.kube.in("rawstor-system").list("pods");
  const taken = pods
    .filter(({ metadata }) => metadata.name.includes("operator"))
    .map(({ spec }) => spec?.["nodeName"]);
  const free = world.cluster.nodes.findLast((name) => !taken.includes(name));
  if (free === undefined) throw new Error("the operator runs on every node");
  return free;
}
