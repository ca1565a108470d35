// The scenario of several sites on three real clusters of one node, 100 ms apart.
import { afterAll, afterEach, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { eventually, waitCondition } from "./support/kube.ts";
import { ONE_WAY_MS } from "./support/sites/bed.ts";
import { DEADLINE_MS, NAMES } from "./support/sites/package.ts";
import { privateAddresses, publicAddresses, reach } from "./support/sites/reach.ts";
import { RealBed } from "./support/sites/real-bed.ts";
import { reads, Scenario, write } from "./support/sites/scenario.ts";

const SILENCE_MS = 2_000;
const NOTES = `
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata: { name: notes }
spec:
  classes:
    - { name: Note, storage: { size: 128Mi } }
  deployments:
    - name: notes
      class: Note
      members: ${JSON.stringify(NAMES.map((environment, at) => ({ id: at + 1, environment, template: "Dev" })))}
      shardType: Basic
      deletionPolicy: Delete
`;

jest.setTimeout(3 * DEADLINE_MS);

const bed = new RealBed("real");
const scenario = new Scenario(bed);

beforeAll(() => scenario.open());

// A later step may replace a pod that has crashed; the last test reports what was found.
afterEach(async () => {
  await bed.crashed();
});

afterAll(() => scenario.close());

describe("the network", () => {
  it.each(NAMES)("leads from %s only to the others' delayed public addresses", async (name) => {
    const from = scenario.site(name);
    const others = scenario.sites.filter((site) => site !== from);
    const own = await privateAddresses(from);
    const foreign = (await Promise.all(others.map(privateAddresses))).flat();
    expect(await reach(from, own, 60_000)).toEqual(own.map(() => expect.any(Number)));
    expect(await reach(from, foreign, SILENCE_MS)).toEqual(foreign.map(() => "dropped"));
    for (const took of await reach(from, others.flatMap(publicAddresses), 60_000)) {
      expect(took).toBeGreaterThanOrEqual(2 * ONE_WAY_MS);
    }
  });

  it("drops packets in both directions during a cut", async () => {
    const [away, other] = [scenario.site("edge-a"), scenario.site("cloud")];
    await bed.cut(away);
    try {
      expect(await reach(away, publicAddresses(other), SILENCE_MS)).toEqual(["dropped", "dropped"]);
      expect(await reach(other, publicAddresses(away), SILENCE_MS)).toEqual(["dropped", "dropped"]);
    } finally {
      await bed.heal(away);
    }
  });
});

describe("a package at the hub", () => {
  beforeAll(() => scenario.deploy());

  it("gains two sites under writes, and keeps its data pods", () => scenario.addSites());

  it.each(NAMES)("serves while %s is cut off, and Mst converges afterwards", (name) =>
    scenario.cutOff(name),
  );

  it.each(NAMES)("serves while %s has no power, and takes it back", (name) => scenario.stop(name));

  it("replaces the data pods of every site after an edit", () => scenario.rollDataPods());

  it.each(NAMES)("serves while the operator, gateway and relay of %s are rolled", async (name) => {
    const system = scenario.site(name).kube.in("oaas-system");
    const pods = async (): Promise<readonly string[]> =>
      (await system.list("pods")).map(({ metadata }) => metadata.uid);
    const before = await pods();
    await system.run("rollout", "restart", "deployment");
    await eventually(`other pods at ${name}`, DEADLINE_MS, async () =>
      (await pods()).some((uid) => before.includes(uid)) ? undefined : true,
    );
    await scenario.writesGoOn(`${name} rolled its system`);
  });

  it("serves a Basic class at every gateway, and deletes its package everywhere", async () => {
    const { kube } = scenario.site("cloud");
    const objects = async (): Promise<readonly string[]> => {
      const kinds = "classruntimes,odgmcollections,odgmgroups,statefulsets,services,pvc";
      const found = await Promise.all(scenario.sites.map((site) => site.kube.list(kinds)));
      return found.flat().map(({ kind, metadata }) => `${kind} ${metadata.name} ${metadata.uid}`);
    };
    const before = await objects();
    await kube.apply(NOTES);
    const ready = { type: "Ready", status: "True" };
    await waitCondition(kube, { kind: "opackage", name: "notes" }, ready, DEADLINE_MS);
    for (const writer of scenario.sites) {
      await write(writer, "notes.Note", "note", writer.name);
      for (const reader of scenario.sites) await reads(reader, "notes.Note", "note", writer.name);
    }
    await kube.run("delete", "opackage", "notes", "--wait=false");
    await eventually("the deletion in every cluster", DEADLINE_MS, async () => {
      expect(await kube.get("opackage", "notes")).toBeUndefined();
      expect(await objects()).toEqual(before);
      return true;
    });
    await scenario.writesGoOn("another package deleted");
  });

  it("gets a new hub when the first is lost, and gives up its site", () => scenario.replaceHub());

  it("drains a site that is no longer listed", () => scenario.drain());

  it("has one history, and every acknowledged send has arrived once", () =>
    scenario.checkHistory());
});
