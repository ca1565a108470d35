// One package over three clusters, by the commands of the guide and the runbooks. Clients write
// through every gateway from the first step to the last; the history must be linearizable, and
// every acknowledged send must arrive once.
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";

import { expect } from "@jest/globals";

import { eventually } from "../kube.ts";
import { Traffic } from "../traffic.ts";
import { NAMESPACE, type Bed, type Site } from "./bed.ts";
import { joinSite, openSitesPage, prepareHub } from "./join.ts";
import { Letters } from "./letters.ts";
import {
  applySample,
  DEADLINE_MS,
  MAILBOX,
  NAMES,
  ODGM,
  packageAt,
  packageReady,
  RAFT_PODS,
  READING,
  rowsAre,
  until,
  WHOLE,
} from "./package.ts";

/**
 * The pause between the calls of each client. Three clusters share the machine, and busier clients
 * would starve them.
 */
const PAUSE_MS = 150;
/** A roll should pause writes for less than this. It is reported, and never asserted. */
const ROLL_AIM_MS = 5_000;

/** Writes through this gateway until it succeeds. */
export async function write(at: Site, cls: string, id: string, value: string): Promise<void> {
  await eventually(`a write of ${cls} at ${at.name}`, DEADLINE_MS, async () => {
    const { status, text } = await at.gateway.put(cls, id, { value });
    if (status !== 200) throw new Error(`${status} ${text}`);
    return true;
  });
}

/** Waits until this gateway reads the value. */
export async function reads(at: Site, cls: string, id: string, value: string): Promise<void> {
  await eventually(`${id} of ${cls} at ${at.name}`, DEADLINE_MS, async () =>
    isDeepStrictEqual(await at.gateway.entries(cls, id), { value }) ? true : undefined,
  );
}

/** Retries a call that throws, for example after a timeout on a busy machine. */
async function answerOf<T>(call: () => Promise<T>): Promise<T> {
  const probe = async (): Promise<{ readonly answer: T }> => ({ answer: await call() });
  return (await eventually("an answer of a gateway", DEADLINE_MS, probe)).answer;
}

/** The steps, in the order in which a test file takes them. */
export class Scenario {
  readonly #bed: Bed;
  /** The gateways of `#traffic`, which reads this list for every call. */
  readonly #addresses: string[] = [];
  /** Distinguishes the objects of this run from those of an earlier one on the same clusters. */
  readonly #run = Date.now().toString(36);
  /** The longest pause of writes in each roll. */
  readonly #rollPausesMs: number[] = [];
  /**
   * The edit of the Raft deployment, set by `rollDataPods` and `resume`. Later steps keep it, or
   * they would replace the pods again.
   */
  #edit: { readonly telemetry?: { readonly logLevel: string } } = {};
  #traffic: Traffic | undefined;
  #letters: Letters | undefined;
  /** Set by {@link open}. */
  sites: readonly Site[] = [];

  constructor(bed: Bed) {
    this.#bed = bed;
  }

  /** Starts the clusters. Call {@link close} even if this fails. */
  async open(): Promise<void> {
    this.sites = await this.#bed.open(NAMES);
  }

  /** Joins the clusters, deploys the package, and starts the clients. */
  async deploy(environments: readonly string[] = ["cloud"]): Promise<void> {
    const hub = this.site("cloud");
    await prepareHub(this.#bed, hub);
    await applySample(hub, environments, this.#edit);
    for (const name of ["edge-a", "edge-b"]) await joinSite(this.#bed, hub, this.site(name));
    await packageReady(hub);
    if (this.#traffic !== undefined) return;
    const addresses = this.#addresses;
    addresses.push(...this.sites.map(({ address }) => address));
    const clients = { addresses, pauseMs: PAUSE_MS, prefix: this.#run };
    this.#traffic = new Traffic({ cls: MAILBOX, partitions: 2, ...clients });
    this.#letters = new Letters(addresses);
  }

  /** Reaches the state after {@link addSites}, from new clusters or after other steps. */
  async resume(): Promise<void> {
    const hub = this.site("cloud");
    const logLevel = (await packageAt(hub, "sites"))?.spec.deployments?.[0]?.telemetry?.logLevel;
    this.#edit = logLevel === undefined ? {} : { telemetry: { logLevel } };
    await this.deploy(NAMES);
    await this.settled();
    await this.writesGoOn("three sites");
  }

  /** The package gains two sites under writes, and keeps its Mst pod. The Raft pod may restart. */
  async addSites(): Promise<void> {
    const hub = this.site("cloud");
    await write(hub, READING, "early", "cloud");
    await this.writesGoOn("one site");
    const before = await this.#dataPods(`${ODGM},oaas.io/collection=${READING}`);
    expect(before).toHaveLength(1);
    await applySample(hub, NAMES);
    const rows = await rowsAre(hub, WHOLE);
    await this.settled();
    await packageReady(hub);
    await this.writesGoOn("two sites added");
    const row = { nodes: 1, replicas: 2, voters: 1, ifLost: "Nothing" };
    expect(rows).toMatchObject(NAMES.map(() => row));
    expect(await this.#dataPods()).toEqual(expect.arrayContaining([...before]));
    for (const one of this.sites) await reads(one, READING, "early", "cloud");
  }

  /** The others serve while this site is cut off, and Mst converges afterwards. */
  async cutOff(name: string): Promise<void> {
    const [away, other] = [this.site(name), this.site(name === "cloud" ? "edge-a" : "cloud")];
    const [inside, outside] = [`inside-${name}-${this.#run}`, `outside-${name}-${this.#run}`];
    await this.#bed.cut(away);
    try {
      await this.writesGoOn(`${name} cut off`);
      const refusal = await answerOf(() => away.gateway.put(MAILBOX, "minority", { value: name }));
      expect(refusal.status).not.toBe(200);
      await write(away, READING, inside, name);
      await write(other, READING, outside, name);
      await reads(away, READING, inside, name);
      expect(await answerOf(() => other.gateway.entries(READING, inside))).toBeUndefined();
      if (name !== "cloud") await rowsAre(other, { ...WHOLE, [name]: "Unreachable" });
    } finally {
      await this.#bed.heal(away);
    }
    await reads(other, READING, inside, name);
    await reads(away, READING, outside, name);
    await write(away, MAILBOX, "returned", name);
    await rowsAre(this.site("cloud"), WHOLE);
    await this.writesGoOn(`${name} back`);
  }

  /** The others serve while this site has no power, and take it back. */
  async stop(name: string): Promise<void> {
    const away = this.site(name);
    const restarted = `restarted-${name}-${this.#run}`;
    await this.#bed.cut(away);
    await this.#bed.powerOff(away);
    try {
      await this.writesGoOn(`${name} stopped`);
      // The site's pods and operator start while the site is still cut off.
      await this.#bed.powerOn(away);
      await write(away, READING, restarted, name);
    } finally {
      await this.#bed.powerOn(away);
      await this.#bed.heal(away);
    }
    for (const one of this.sites) await reads(one, READING, restarted, name);
    await write(away, MAILBOX, "returned", name);
    await rowsAre(this.site("cloud"), WHOLE);
    await this.writesGoOn(`${name} back`);
  }

  /** An edit replaces the Raft pods of every site. */
  async rollDataPods(): Promise<void> {
    const hub = this.site("cloud");
    const before = await this.#dataPods(RAFT_PODS);
    const logLevel = this.#edit.telemetry?.logLevel === "Info" ? "Warn" : "Info";
    this.#edit = { telemetry: { logLevel } };
    await this.roll("data pods rolled", async () => {
      await applySample(hub, NAMES, this.#edit);
      for (const count of [1, 2, 3]) {
        await until(`${count} of 3 new data pods`, async () => {
          const pods = await this.#dataPods(RAFT_PODS);
          return pods.filter((uid) => !before.includes(uid)).length >= count;
        });
      }
    });
  }

  /** Measures the pause of writes from the start of a planned restart until all sites are Ready. */
  async roll(what: string, restart: () => Promise<void>): Promise<void> {
    this.#traffic?.takeSilences();
    await restart();
    await this.settled();
    this.#rollPausesMs.push(await this.writesGoOn(what));
  }

  /** By the runbooks, edge-a replaces the hub and gives it up. */
  async replaceHub(): Promise<void> {
    const [lost, hub] = [this.site("cloud"), this.site("edge-a")];
    await this.#bed.cut(lost);
    await this.#bed.powerOff(lost);
    const lostHub = await openSitesPage(this.#bed, hub, "lost-hub");
    await lostHub.run("kubectl --context HUB delete", { HUB: hub.name });
    await joinSite(this.#bed, hub, this.site("edge-b"));
    await lostHub.run("kubectl --context HUB apply", { HUB: hub.name, OLD: lost.name });
    await applySample(hub, NAMES, this.#edit);
    await rowsAre(hub, { ...WHOLE, cloud: "Unreachable" });
    await this.writesGoOn("hub replaced");
    const lostSite = await openSitesPage(this.#bed, hub, "lost-site");
    const names = { HUB: hub.name, SITE: lost.name };
    const costs = await lostSite.run("kubectl --context HUB get", { ...names, NS: NAMESPACE });
    expect(costs).toBe(`${MAILBOX}: Nothing\n${READING}: RecentWrites\n`);
    await lostSite.run("uid=", names);
    await applySample(hub, ["edge-a", "edge-b"], this.#edit);
    await rowsAre(hub, { "edge-a": "Ready", "edge-b": "Ready" });
    await packageReady(hub);
    await this.writesGoOn("site given up");
  }

  /** After {@link replaceHub}: edge-b is no longer listed, and is drained. */
  async drain(): Promise<void> {
    const [hub, drained] = [this.site("edge-a"), this.site("edge-b")];
    await write(drained, READING, "last", drained.name);
    this.#addresses.fill(hub.address);
    await applySample(hub, [hub.name], this.#edit);
    await eventually("an empty site", DEADLINE_MS, async () => {
      const left = await drained.kube.list("classruntimes,odgmcollections,pods");
      return left.length === 0 ? true : undefined;
    });
    await packageReady(hub);
    await this.writesGoOn("site drained");
    await reads(hub, READING, "last", drained.name);
  }

  /**
   * Stops the clients. Checks that the history is linearizable and each acknowledged send arrived
   * once.
   */
  async checkHistory(): Promise<void> {
    await Promise.all([this.#traffic?.stop(), this.#letters?.stop()]);
    await this.#traffic?.check();
    const sends = await this.#letters?.check(this.site("edge-a").gateway);
    process.stderr.write(`sites: ${this.#traffic?.summary()}; ${sends} acknowledged sends\n`);
    if (this.#rollPausesMs.length > 0) {
      const verdict = Math.max(...this.#rollPausesMs) < ROLL_AIM_MS ? "met" : "MISSED";
      const pauses = `rolls paused writes for ${this.#rollPausesMs.join(", ")} ms`;
      process.stderr.write(`sites: ${pauses}; the aim of ${ROLL_AIM_MS} ms is ${verdict}\n`);
    }
    expect(sends).toBeGreaterThan(10);
    expect(await this.#bed.crashed()).toEqual([]);
  }

  async close(): Promise<void> {
    try {
      await Promise.all([this.#traffic?.stop(), this.#letters?.stop()]);
    } finally {
      await this.#bed.close();
    }
  }

  site(name: string): Site {
    const found = this.sites.find((one) => one.name === name);
    if (found === undefined) throw new Error(`${name} is not up`);
    return found;
  }

  /** Waits until every Raft pod is ready and needs no restart, and all three sites are Ready. */
  async settled(): Promise<void> {
    for (const { name, kube } of this.sites) {
      await until(`the current Raft pod at ${name}`, async () => {
        const status = { readyReplicas: 1, updatedReplicas: 1 };
        expect(await kube.list("statefulsets", RAFT_PODS)).toMatchObject([{ status }]);
      });
    }
    await rowsAre(this.site("cloud"), WHOLE);
  }

  /** Each of these sites in turn overwrites one object of each class, and all of them read it. */
  async servesEverywhere(classes: readonly string[], names = NAMES): Promise<void> {
    const sites = names.map((name) => this.site(name));
    const serve = async (cls: string): Promise<void> => {
      for (const writer of sites) {
        const value = randomUUID();
        await write(writer, cls, "shared", value);
        for (const reader of sites) await reads(reader, cls, "shared", value);
      }
    };
    await Promise.all(classes.map(serve));
  }

  /** Waits for writes to every partition. Prints their pauses, and returns the longest in ms. */
  async writesGoOn(what: string): Promise<number> {
    const traffic = this.#traffic;
    if (traffic === undefined) throw new Error("the clients have not started");
    await traffic.everywhere();
    const silences = traffic.takeSilences();
    const codes = traffic.takeCodes().join(", ") || "none";
    process.stderr.write(
      `sites: ${what}: ${silences.join(", ")} ms without a write; other answers: ${codes}\n`,
    );
    return Math.max(...silences);
  }

  async #dataPods(selector = ODGM): Promise<readonly string[]> {
    const pods = await Promise.all(this.sites.map(({ kube }) => kube.list("pods", selector)));
    return pods.flat().map(({ metadata }) => metadata.uid);
  }
}
