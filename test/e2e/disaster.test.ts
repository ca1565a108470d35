// A package with alarms is backed up to a real S3 server under writes. Its namespace is deleted and
// applied again from the same manifests, and the schedule backs up the empty class. The old backup
// survives that, and brings back every object and alarm here and in another namespace.
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import type { FinishedBackup } from "#api/oaas/v1alpha1/index.ts";
import { ensureCondaProgram } from "#test/support/conda.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { freePort } from "#test/support/free-ports.ts";

import { GatewayClient } from "./support/gateway.ts";
import { eventually, waitCondition } from "./support/kube.ts";
import { hostAddress, openWorld, type World } from "./support/world.ts";

const OAAS = "oaas.io/v1alpha1";
const CLASS = "disaster.Ticket";
const BUCKET = "backups";
const KEYS = { AWS_ACCESS_KEY_ID: "shop", AWS_SECRET_ACCESS_KEY: "only-for-this-test" };
const TICKETS = Array.from({ length: 20 }, (_, n) => `ticket-${n}`);
const READY = { type: "Ready", status: "True" };
/** The alarms' delay. It leaves time for the next scheduled backup, which must see them pending. */
const ALARM_MS = 120_000;
const SOURCE = `
import { method, OaaSObject } from "oaas";

export default class Ticket extends OaaSObject {
  title = "";
  reminders = 0;

  @method()
  open({ title, remindAt }: { title: string; remindAt?: number }) {
    this.title = title;
    if (remindAt !== undefined) this.setAlarm("remind", { at: new Date(remindAt) });
  }

  @method()
  remind() {
    this.reminders += 1;
  }

  @method({ readonly: true })
  show() {
    return { title: this.title, reminders: this.reminders };
  }
}
`;

let folder: string;
let stopS3: (() => Promise<void>) | undefined;
let s3: object;
let home: World;
let other: World;
let good: FinishedBackup;
/** Objects without alarms whose writes were answered before the backup began. */
let early: readonly string[];

const say = (line: string): void => void process.stderr.write(`disaster: ${line}\n`);

async function apply({ kube }: World, kind: string, name: string, spec: object): Promise<void> {
  await kube.apply(JSON.stringify({ apiVersion: OAAS, kind, metadata: { name }, spec }));
}

async function call(world: World, id: string, method: string, input?: object): Promise<unknown> {
  const gateway = new GatewayClient(world.gateway.url, world.kube.namespace);
  const answer = await gateway.invokeOn(CLASS, id, method, JSON.stringify(input ?? null));
  if (answer.status !== 200) throw new Error(`${method}: ${answer.status} ${answer.text}`);
  return answer.text === "" ? null : JSON.parse(answer.text);
}

/** Applies the manifests that a repository would hold for the namespace. */
async function applyManifests(world: World): Promise<void> {
  const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "s3" }, stringData: KEYS };
  await world.kube.apply(JSON.stringify(secret));
  await apply(world, "OPackage", "disaster", {
    classes: [{ name: "Ticket", code: { source: SOURCE } }],
    deployments: [{ name: "ticket", class: "Ticket", deletionPolicy: "Delete" }],
  });
  if (world === other) return;
  const schedule = { schedule: "* * * * *", keep: 1 };
  await apply(world, "OdgmBackup", "often", { classes: [CLASS], ...schedule, target: { s3 } });
}

async function untilServing(world: World): Promise<void> {
  await waitCondition(world.kube, { kind: "opackage", name: "disaster" }, READY, 240_000);
  await eventually("the first call", 60_000, () => call(world, "probe", "show"));
}

/** The first good backup of the schedule that began after this time. */
async function backupAfter(ms: number): Promise<FinishedBackup> {
  return await eventually(
    "a scheduled backup",
    180_000,
    async () => {
      const { status } = (await home.kube.get("odgmbackup", "often")) ?? {};
      const last = status?.["lastBackup"] as FinishedBackup | undefined;
      return last !== undefined && Date.parse(last.startedAt) > ms ? last : undefined;
    },
    () => home.kube.run("describe", "odgmbackup", "often"),
  );
}

async function expectRestored(world: World): Promise<void> {
  const restore = await waitCondition(
    world.kube,
    { kind: "odgmrestore", name: "back" },
    READY,
    120_000,
  );
  say(`\n${await world.kube.run("get", "odgmrestores", "-o", "wide")}`);
  expect(restore.status?.["restored"]).toMatchObject({
    history: good.history,
    pendingCalls: TICKETS.length,
  });
  for (const id of early)
    expect(await call(world, id, "show")).toEqual({ title: id, reminders: 0 });
  const show = () => Promise.all(TICKETS.map((id) => call(world, id, "show")));
  await eventually("every alarm has fired", ALARM_MS + 60_000, async () => {
    expect(await show()).toEqual(TICKETS.map((title) => ({ title, reminders: 1 })));
    return true;
  });
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "disaster-"));
  await mkdir(join(folder, "s3", BUCKET), { recursive: true });
  home = await openWorld("e2e-disaster");
  other = await openWorld("e2e-disaster-drill");
  const rclone = await ensureCondaProgram("rclone", "rclone=1.73.3");
  const [host, port] = [hostAddress(home), await freePort()];
  const key = `--auth-key=${Object.values(KEYS).join(",")}`;
  const argv = [rclone, "serve", "s3", join(folder, "s3"), `--addr=${host}:${port}`, key] as const;
  stopS3 = await startDaemon({ host, port, logPath: join(folder, "s3.log"), argv });
  const endpoint = `http://${host}:${port}`;
  s3 = { bucket: BUCKET, folder: "team/tickets", endpoint, secretRef: { name: "s3" } };
  await applyManifests(home);
  await untilServing(home);
}, 600_000);

afterAll(async () => {
  await Promise.all([home.dispose(), other.dispose()]);
  await stopS3?.();
  await rm(folder, { recursive: true, force: true });
}, 300_000);

it("a class with alarms is backed up while clients write", async () => {
  const remindAt = Date.now() + ALARM_MS;
  for (const title of TICKETS) await call(home, title, "open", { title, remindAt });
  const answered: { readonly title: string; readonly atMs: number }[] = [];
  let isStopped = false;
  const writing = (async () => {
    while (!isStopped) {
      const title = `late-${answered.length}`;
      await call(home, title, "open", { title });
      answered.push({ title, atMs: Date.now() });
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  })();
  const backup = backupAfter(Date.now()).finally(() => (isStopped = true));
  [good] = await Promise.all([backup, writing]);
  await home.kube.run("delete", "namespace", home.kube.namespace, "--timeout=180s");
  early = answered
    .filter(({ atMs }) => atMs < Date.parse(good.startedAt))
    .map(({ title }) => title);
  expect(good.pendingCalls).toBe(TICKETS.length);
  expect(good.objects).toBeGreaterThanOrEqual(TICKETS.length + early.length);
}, 420_000);

it("the rebuilt namespace backs up its empty class twice, as another history", async () => {
  await home.kube.run("create", "namespace", home.kube.namespace);
  await Promise.all([home, other].map(applyManifests));
  await Promise.all([home, other].map(untilServing));
  const first = await backupAfter(0);
  const second = await backupAfter(Date.parse(first.startedAt));
  expect(second).toMatchObject({ objects: 0, history: first.history });
  expect(second.history).not.toBe(good.history);
}, 600_000);

it("a restore without a history is Stalled and lists both", async () => {
  await apply(home, "OdgmRestore", "back", { backup: "often" });
  const stalled = { type: "Stalled", status: "True", reason: "AmbiguousHistory" };
  await waitCondition(home.kube, { kind: "odgmrestore", name: "back" }, stalled, 120_000);
  const shown = await home.kube.run("get", "odgmrestores", "-o", "wide");
  say(`\n${shown}`);
  expect(shown).toContain(`${good.history} (by ${home.kube.namespace}/often`);
  expect(shown).toContain("its objects: 0)");
}, 180_000);

it("every object and alarm comes back, here and in another namespace", async () => {
  const { history } = good;
  await apply(home, "OdgmRestore", "back", { backup: "often", history });
  await apply(other, "OdgmRestore", "back", { source: { s3 }, classes: [CLASS], history });
  await Promise.all([home, other].map(expectRestored));
}, 420_000);
