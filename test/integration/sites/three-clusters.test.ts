// One package over three clusters without kubelets (bed.ts), by the commands of the guide and the
// runbooks. Clients write through every gateway from the first test to the last; one history must
// explain all answers, and every acknowledged send must arrive once.
import { isDeepStrictEqual } from "node:util";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { eventually } from "#test/e2e/support/kube.ts";
import { Traffic } from "#test/e2e/support/traffic.ts";

import type { Site } from "./bed.ts";
import { Bed, NAMESPACE } from "./bed.ts";
import { joinSite, openSitesPage, prepareHub } from "./join.ts";
import { Letters } from "./letters.ts";
import {
  applySample,
  DEADLINE_MS,
  MAILBOX,
  NAMES,
  packageReady,
  READING,
  rowsAre,
} from "./package.ts";

const WHOLE = { cloud: "Ready", "edge-a": "Ready", "edge-b": "Ready" } as const;
const ODGM = "app.kubernetes.io/component=odgm";

jest.setTimeout(3 * DEADLINE_MS);

const bed = new Bed("sites");
let sites: readonly Site[] = [];
/** The gateways of `traffic`, which reads this list for every call. */
const addresses: string[] = [];
let traffic: Traffic | undefined;
let letters: Letters | undefined;

function site(name: string): Site {
  const found = sites.find((one) => one.name === name);
  if (found === undefined) throw new Error(`${name} is not up`);
  return found;
}

/** Waits for writes to every partition, and prints how long they had paused. */
async function writesGoOn(what: string): Promise<void> {
  if (traffic === undefined) throw new Error("the clients have not started");
  await traffic.everywhere();
  const silences = traffic.takeSilences().join(", ");
  const codes = traffic.takeCodes().join(", ") || "none";
  process.stderr.write(`sites: ${what}: ${silences} ms without a write; other answers: ${codes}\n`);
}

async function dataPods(): Promise<readonly string[]> {
  const pods = await Promise.all(sites.map(({ kube }) => kube.list("pods", ODGM)));
  return pods.flat().map(({ metadata }) => metadata.uid);
}

async function write(at: Site, cls: string, id: string, value: string): Promise<void> {
  await eventually(`a write of ${cls} at ${at.name}`, DEADLINE_MS, async () => {
    const { status, text } = await at.gateway.put(cls, id, { value });
    if (status !== 200) throw new Error(`${status} ${text}`);
    return true;
  });
}

async function reads(at: Site, cls: string, id: string, value: string): Promise<void> {
  await eventually(`${id} of ${cls} at ${at.name}`, DEADLINE_MS, async () =>
    isDeepStrictEqual(await at.gateway.entries(cls, id), { value }) ? true : undefined,
  );
}

beforeAll(async () => {
  sites = await bed.open(NAMES);
  await prepareHub(bed, site("cloud"));
  await applySample(site("cloud"), ["cloud"]);
  for (const name of ["edge-a", "edge-b"]) await joinSite(bed, site("cloud"), site(name));
  await packageReady(site("cloud"));
  addresses.push(...sites.map(({ address }) => address));
  traffic = new Traffic({ cls: MAILBOX, partitions: 2, addresses });
  letters = new Letters(addresses);
});

afterAll(async () => {
  await Promise.all([traffic?.stop(), letters?.stop()]);
  await bed.close();
});

describe("a package at the hub", () => {
  it("gains two sites under writes, and keeps its data pods", async () => {
    const hub = site("cloud");
    await write(hub, READING, "early", "cloud");
    await writesGoOn("one site");
    const before = await dataPods();
    await applySample(hub, NAMES);
    const rows = await rowsAre(hub, WHOLE);
    await packageReady(hub);
    await writesGoOn("two sites added");
    expect(rows).toMatchObject(NAMES.map(() => ({ replicas: 2, voters: 1, ifLost: "Nothing" })));
    expect(await dataPods()).toEqual(expect.arrayContaining([...before]));
    for (const one of sites) await reads(one, READING, "early", "cloud");
  });

  it.each(NAMES)("serves while %s is cut off, and Mst converges afterwards", async (name) => {
    const [away, other] = [site(name), site(name === "cloud" ? "edge-a" : "cloud")];
    bed.cut(away);
    try {
      await writesGoOn(`${name} cut off`);
      expect((await away.gateway.put(MAILBOX, "minority", { value: name })).status).not.toBe(200);
      await write(away, READING, `inside-${name}`, name);
      await write(other, READING, `outside-${name}`, name);
      await reads(away, READING, `inside-${name}`, name);
      expect(await other.gateway.entries(READING, `inside-${name}`)).toBeUndefined();
      if (name !== "cloud") await rowsAre(other, { ...WHOLE, [name]: "Unreachable" });
    } finally {
      bed.heal(away);
    }
    await reads(other, READING, `inside-${name}`, name);
    await reads(away, READING, `outside-${name}`, name);
    await write(away, MAILBOX, "returned", name);
    await rowsAre(site("cloud"), WHOLE);
    await writesGoOn(`${name} back`);
  });

  it.each(NAMES)("serves while %s has no power, and takes it back", async (name) => {
    const away = site(name);
    bed.cut(away);
    await away.node.powerOff();
    try {
      await writesGoOn(`${name} stopped`);
      // Its pods and its operator start while it is still cut off.
      away.node.powerOn();
      await write(away, READING, `restarted-${name}`, name);
    } finally {
      away.node.powerOn();
      bed.heal(away);
    }
    for (const one of sites) await reads(one, READING, `restarted-${name}`, name);
    await write(away, MAILBOX, "returned", name);
    await rowsAre(site("cloud"), WHOLE);
    await writesGoOn(`${name} back`);
  });

  it("replaces the data pods of every site after an edit", async () => {
    const hub = site("cloud");
    const pods = async (): Promise<readonly string[]> => {
      const selector = `${ODGM},oaas.io/collection=${MAILBOX}`;
      const found = await Promise.all(sites.map(({ kube }) => kube.list("pods", selector)));
      return found.flat().map(({ metadata }) => metadata.uid);
    };
    const before = await pods();
    const edit = { op: "add", path: "/spec/deployments/0/telemetry", value: { logLevel: "Info" } };
    await hub.kube.run("patch", "opackage", "sites", "--type=json", "-p", JSON.stringify([edit]));
    await eventually("other pods", 2 * DEADLINE_MS, async () => {
      const others = (await pods()).filter((uid) => !before.includes(uid));
      return others.length === 3 ? true : undefined;
    });
    await rowsAre(hub, WHOLE);
    await writesGoOn("rolled");
  });

  it("gets a new hub when the first is lost, and gives up its site", async () => {
    const [lost, hub] = [site("cloud"), site("edge-a")];
    bed.cut(lost);
    await lost.node.powerOff();
    const lostHub = await openSitesPage(bed, hub, "lost-hub");
    await lostHub.run("kubectl --context HUB delete", { HUB: hub.name });
    await joinSite(bed, hub, site("edge-b"));
    await lostHub.run("kubectl --context HUB apply", { HUB: hub.name, OLD: lost.name });
    await applySample(hub, NAMES);
    await rowsAre(hub, { ...WHOLE, cloud: "Unreachable" });
    await writesGoOn("hub replaced");
    const lostSite = await openSitesPage(bed, hub, "lost-site");
    const names = { HUB: hub.name, SITE: lost.name };
    const costs = await lostSite.run("kubectl --context HUB get", { ...names, NS: NAMESPACE });
    expect(costs).toBe(`${MAILBOX}: Nothing\n${READING}: RecentWrites\n`);
    await lostSite.run("uid=", names);
    await applySample(hub, ["edge-a", "edge-b"]);
    await rowsAre(hub, { "edge-a": "Ready", "edge-b": "Ready" });
    await packageReady(hub);
    await writesGoOn("site given up");
  });

  it("drains a site that is no longer listed", async () => {
    const [hub, drained] = [site("edge-a"), site("edge-b")];
    addresses.fill(hub.address);
    await applySample(hub, [hub.name]);
    await eventually("an empty site", DEADLINE_MS, async () => {
      const left = await drained.kube.list("classruntimes,odgmcollections,pods");
      return left.length === 0 ? true : undefined;
    });
    await packageReady(hub);
    await writesGoOn("site drained");
    await reads(hub, READING, "inside-edge-b", "edge-b");
  });

  it("has one history, and every acknowledged send has arrived once", async () => {
    await Promise.all([traffic?.stop(), letters?.stop()]);
    await traffic?.check();
    const sends = await letters?.check(site("edge-a").gateway);
    process.stderr.write(`sites: ${traffic?.summary()}; ${sends} acknowledged sends\n`);
    expect(sends).toBeGreaterThan(10);
    expect(sites.flatMap(({ node }) => [...node.crashed])).toEqual([]);
  });
});
