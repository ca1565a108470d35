// Users' bugs, with a real Argo CD and Prometheus, and twenty callers whose balances must be exact.
// One package gets bad commits while another gets bad inputs. The commands are those of the runbook.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { WINDOW_CLEAR_MS } from "#controllers/class-runtime/plan/canary.ts";
import { start } from "#workloads/sdk/client/index.ts";

import { removeArgoCd, startArgoCd } from "./support/argocd.ts";
import { Application } from "./support/bad-days/application.ts";
import { Customers, lineOf, SOURCE, walletPackage } from "./support/bad-days/wallets.ts";
import { eventually } from "./support/kube.ts";
import { orLogs } from "./support/own-cluster.ts";
import { startClusterPrometheus, type ClusterPrometheus } from "./support/prometheus.ts";
import { openRunbook, type Runbook } from "./support/runbook.ts";
import { openWorld, type World } from "./support/world.ts";

const NS = "e2e-bad-days";
const HEALTH_SCRIPTS = join(import.meta.dirname, "../../config/argocd/health");
const DEADLINE_MS = 900_000;
const CREDIT = "this.cents += cents;";

let world: World;
let folder: string;
let runbook: Runbook;
let prometheus: ClusterPrometheus | undefined;
let stopArgo: (() => Promise<void>) | undefined;

const say = (line: string): void => void process.stderr.write(`bad-days: ${line}\n`);

beforeAll(async () => {
  world = await openWorld(NS);
  folder = await mkdtemp(join(tmpdir(), "bad-days-"));
  runbook = await openRunbook("bad-deploy", world.cluster);
  await removeArgoCd(world.cluster);
  stopArgo = await startArgoCd(world.cluster, join(folder, "argocd"));
  const apply = ["apply", "--server-side", "--field-manager=oaas", "-k", HEALTH_SCRIPTS];
  await world.cluster.kubectl(apply);
  const head = { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata: { name: NS } };
  await world.kube.apply(JSON.stringify({ ...head, spec: {} }));
}, DEADLINE_MS);

afterAll(async () => {
  await stopArgo?.();
  await prometheus?.stop();
  await Promise.all([removeArgoCd(world.cluster), world.dispose()]);
  await world.kube.run("delete", "environment", NS, "--ignore-not-found");
  await rm(folder, { recursive: true, force: true });
}, 300_000);

async function deploy(name: string, environment: string) {
  const application = new Application(world.kube, name, folder);
  await application.create(walletPackage(name, environment, SOURCE));
  await application.shows(/Healthy/, /Available/);
  const values = { CLASS: `${name}.Wallet`, NS };
  return { application, values, customers: new Customers(world.gateway.url, NS, values.CLASS) };
}

async function expectExactBalances(customers: Customers): Promise<void> {
  expect(customers.failures).toEqual([]);
  const balances = await eventually("every credit", 120_000, async () => {
    const found = await customers.balances();
    expect(found).toEqual(customers.expected);
    return found;
  });
  say(`${customers.calls} payments, none failed; the sum is ${balances.reduce((a, b) => a + b)}`);
}

async function badCommits(): Promise<void> {
  const { application, values, customers } = await deploy("commits", NS);
  const dataPods = await world.kube.list("pods", "statefulset.kubernetes.io/pod-name");
  prometheus = await startClusterPrometheus(
    world,
    dataPods.filter(({ metadata }) => metadata.name.startsWith("commits")),
  );
  await world.kube.patch("environment", NS, { spec: { prometheusUrl: prometheus.url } });
  const commit = (source: string) => application.commit(walletPackage("commits", NS, source));
  await customers.during(async () => {
    // A canary needs a window of metrics in which the data was available.
    await delay(WINDOW_CLEAR_MS + 15_000);
    await commit(SOURCE.replace(CREDIT, "this.cents += cents.amount.value;"));
    const why = await application.shows(/Degraded/, /RolledBack.*TypeError/);
    say(`Argo CD: ${why}`);
    expect(why).toContain("failed in credit");
    const status = await runbook.run("kubectl get", { PACKAGE: "commits", NS });
    expect(status).toMatch(/^commits .*(DeadLetters|FailureRate)/m);
    const logs = await runbook.run("oaas logs", values);
    expect(logs).toMatch(new RegExp(`rolled back.*credit: TypeError.*${lineOf(CREDIT)}`));

    await commit(SOURCE.replace(/static migrations.*/, ""));
    say(`Argo CD: ${await application.shows(/Degraded/, /RolledBack.*0 of the 1 migrations/)}`);
    await commit(SOURCE);
    await application.shows(/Healthy/, /dead letters/);

    const letters = { ...values, METHOD: "credit" };
    const preview = await runbook.run("oaas calls retry --dry-run", letters);
    const count = Number(/would retry (\d+) calls/.exec(preview)?.[1]);
    const retried = await runbook.run("oaas calls retry CLASS", letters);
    say(retried);
    expect(count).toBeGreaterThan(0);
    expect(retried).toContain(`retried ${count} of ${count} calls`);
  });
  await expectExactBalances(customers);
  await application.shows(/Healthy/, /^(?!.*CallsFailing)/);
}

/** Repeats a looping input on a customer's wallet and on fresh ones. */
async function loop(customers: Customers): Promise<void> {
  for (let round = 0; round < 20; round += 1) {
    const wallet = customers.wallet(round % 2 === 0 ? "w0" : `fresh-${round}`);
    const looping = wallet.instalments({ cents: 100, each: 0 });
    await expect(looping).rejects.toMatchObject({ code: "CALL_CRASHED" });
    expect(await wallet.instalments({ cents: 100, each: 25 })).toBe(4);
    await delay(1_000);
  }
}

async function badInputs(): Promise<void> {
  // This environment has no Prometheus, which status must not need.
  const { application, values, customers } = await deploy("inputs", "default");
  const looping = new RegExp(`instalments.*${lineOf("cents -= each")}`);
  await customers.during(async () => {
    await loop(customers);
    say(`Argo CD: ${await application.shows(/Healthy|Degraded/, looping)}`);
    await start(customers.wallet("greedy")).statement({ pages: -1 });
    say(`Argo CD: ${await application.shows(/Healthy|Degraded/, /statement.*greedy.*memory/i)}`);
    await application.shows(/Healthy|Degraded/, /1 dead letter, such as statement/);
  });
  await expectExactBalances(customers);

  const [, letter = "", ...others] = (await runbook.run("oaas calls list", values))
    .trim()
    .split("\n");
  expect(others).toEqual([]);
  const ID = letter.split(" ").at(-1) ?? "";
  const shown = await runbook.run("oaas calls show", { ...values, OBJECT: "greedy", ID });
  expect(shown).toMatch(/CALL_CRASHED.*statement.*greedy.*memory/);
  const cancelled = await runbook.run("oaas calls cancel", { ...values, METHOD: "statement" });
  expect(cancelled).toContain("cancelled 1 of 1");

  const losses = (await runbook.run("oaas logs", values)).match(/the process ends.*/g) ?? [];
  expect(losses).toContainEqual(expect.stringMatching(looping));
  const longestMs = Math.round(customers.longestMs);
  say(`the other callers' longest delay was ${longestMs} ms; ${losses.length} processes were lost`);
  const restarts = "jsonpath={.items[*].status.containerStatuses[*].restartCount}";
  const pods = ["get", "pods", "-l", "oaas.io/package=inputs", "-o", restarts];
  expect(await world.kube.run(...pods)).toMatch(/^0( 0)+$/);
}

it.concurrent(
  "rolls back a broken send and a removed migration, and one command delivers the letters",
  () => orLogs(world.cluster, badCommits),
  DEADLINE_MS,
);

it.concurrent(
  "names a looping input and a call that exhausts memory, and fails no other call",
  () => orLogs(world.cluster, badInputs),
  DEADLINE_MS,
);
