// Tests how members handle a generation that has sites. There is no site 0: `home` has founded the
// collection, `edge` holds the second replica, and `bare` holds none.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";

import { waitUntil } from "../../../support/wait.ts";
import { makeAuthority } from "../support/certificates.ts";
import { failureOf } from "../support/data-client.ts";
import { HeldFunction } from "../support/held-function.ts";
import { COLLECTION } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";
import { options, Site, specOver } from "../support/sites-bed.ts";

const TEST_MS = 240_000;

let home: Site;
let edge: Site;
let bare: Site;
let stranger: Site;
/** The workload of each site. */
const workloads = new Map<Site, HeldFunction>();
let generation = 0n;

function until<T>(what: string, condition: () => Promise<T>): Promise<unknown> {
  return waitUntil(condition, { what, deadlineMs: 60_000 });
}

/** Repeats a write until the site serves it. */
function write(site: Site, id: string): Promise<unknown> {
  const what = `the write of ${id} at site ${site.number}`;
  return until(what, () => site.data.set(id, { v: "1" }).then(() => true));
}

/** "all" runs in every site, "home" and "bare" only in that one, and "none" in none. */
function functionsOf(site: Site) {
  const runs = { all: true, home: site === home, bare: site === bare, none: false };
  return Object.entries(runs).map(([name, isRun]) =>
    isRun ? { name, url: workloads.get(site)?.url ?? "" } : { name, disabled: true },
  );
}

function specOf(sites: readonly Site[], holders: readonly Site[] = [home, edge]): CollectionSpec {
  return specOver(sites, holders, {
    founder: home.record,
    nextSite: generation === 0n ? stranger.number : stranger.number + 1,
    metaVoters: [home.id],
    functions: functionsOf(home),
    sites: sites.map((site) => ({ ...site.entry, functions: functionsOf(site) })),
  });
}

async function rollOut(wanted: CollectionSpec, to: readonly Site[]): Promise<CollectionSpec> {
  ({ generation } = await home.admin.propose({ expectedGeneration: generation, wanted }, options));
  const spec = { ...wanted, generation };
  for (const { admin } of to) await admin.apply({ spec }, options);
  return spec;
}

/** Calls a function at a site. Returns the number of the site that ran it, or the refusal. */
async function runBy(at: Site, fnId: string, objectId?: string): Promise<number | string> {
  const client = createGrpcClient(OprcFunction, { address: at.odgm.at("grpc") });
  const request = { clsId: COLLECTION, fnId };
  const begun = [...workloads].map(([{ number }, held]) =>
    held.whenBegun(held.begun.length + 1).then((call) => call.answer(String(number))),
  );
  const answer =
    objectId === undefined
      ? client.invokeFn(request, options)
      : client.invokeObj({ ...request, objectId }, options);
  try {
    await Promise.race([...begun, answer]);
    return Number(Buffer.from((await answer).payload ?? []).toString());
  } catch {
    return (await failureOf(answer)).code;
  } finally {
    client.close();
  }
}

async function contactOf(site: Site, other: Site) {
  const { sites } = await site.admin.getStatus({}, options);
  return sites.find((contact) => contact.site === other.number);
}

beforeAll(async () => {
  const authority = await makeAuthority("test");
  const start = (number: number): Promise<Site> => Site.start(number, authority);
  [home, edge, bare, stranger] = await Promise.all([start(1), start(2), start(4), start(5)]);
  for (const site of [home, edge, bare]) workloads.set(site, await HeldFunction.start());
  await rollOut(specOf([home, edge, bare]), [home, edge, bare]);
  for (const site of [home, edge, bare]) {
    await write(site, "first");
  }
}, TEST_MS);

afterAll(async () => {
  await Promise.all([home, edge, bare, stranger].map((site) => site.close()));
  for (const held of workloads.values()) held.close();
  await clearAll();
});

it("a site without replicas forwards reads and writes", async () => {
  await bare.data.set("forwarded", { v: "1" });
  for (const site of [home, edge]) await until("the write", () => site.data.get("forwarded"));
  expect(await bare.data.get("forwarded")).toEqual({ v: "1" });
  expect(await bare.admin.getStatus({}, options)).toMatchObject({
    servesSites: true,
    founder: home.record,
    shards: [],
  });
});

describe("a function", () => {
  it("is called in the site of the member that runs the call", async () => {
    for (const site of [home, edge, bare]) expect(await runBy(site, "all")).toBe(site.number);
    for (const site of [home, edge]) expect(await runBy(site, "all", "a")).toBe(site.number);
    expect([home.number, edge.number]).toContain(await runBy(bare, "all", "a"));
  });

  it("that a site has disabled is called in another", async () => {
    for (const site of [edge, bare]) {
      expect(await runBy(site, "home")).toBe(home.number);
      expect(await runBy(site, "home", "a")).toBe(home.number);
    }
    expect(await runBy(home, "bare")).toBe(bare.number);
  });

  it("is refused if no site can run the call", async () => {
    expect(await runBy(edge, "none")).toBe("FUNCTION_DISABLED");
    for (const site of [home, bare])
      expect(await runBy(site, "bare", "a")).toBe("FUNCTION_DISABLED");
  });
});

it(
  "a site that is cut off serves after a restart, is reported, and converges",
  async () => {
    for (const { inbound } of [home, edge, bare]) inbound.cut();
    await edge.restart();
    await write(edge, "at-edge");
    await home.data.set("at-home", { v: "1" });
    expect(await edge.data.get("first")).toEqual({ v: "1" });
    expect(await edge.data.get("at-home")).toBeUndefined();
    await until("silence", async () => (await contactOf(home, edge))?.reachable === false);
    expect(await home.metric("odgm_site_reachable", edge)).toBe(0);
    expect(await home.metric("odgm_site_silent_seconds", edge)).toBeGreaterThanOrEqual(3);
    expect(await home.metric("odgm_site_lag_seconds", edge)).toBeGreaterThan(0);
    expect(await home.metric("odgm_site_lag_seconds", bare)).toBe(0);

    for (const { inbound } of [home, edge, bare]) inbound.heal();
    await until("the edge's write at home", () => home.data.get("at-edge"));
    await until("the home's write at the edge", () => edge.data.get("at-home"));
    await until("an answer", async () => (await home.metric("odgm_site_reachable", edge)) === 1);
  },
  TEST_MS,
);

it(
  "a store that serves another history never joins",
  async () => {
    // Its own generation lists the same sites, so its link admits their members.
    const all = [home, edge, bare, stranger];
    const own = specOver(all, [stranger], { generation: 1n, founder: stranger.record });
    await stranger.admin.apply({ spec: own }, options);
    await write(stranger, "other");

    const spec = await rollOut(specOf(all), [home, edge]);
    expect((await failureOf(stranger.admin.apply({ spec }, options))).code).toBe("OTHER_HISTORY");
    expect((await failureOf(stranger.admin.adopt({ spec }, options))).code).toBe("OTHER_HISTORY");
    await until("several questions", async () => {
      return ((await contactOf(home, stranger))?.silentMs ?? 0n) > 3_000n;
    });
    expect(await contactOf(home, stranger)).toMatchObject({ reachable: false, generation: 0n });
    expect(await stranger.data.get("other")).toEqual({ v: "1" });
  },
  TEST_MS,
);

it(
  "a site that has missed a generation is behind, and one that it leaves out is shut out",
  async () => {
    const behind = (): Promise<unknown> => home.metric("odgm_site_generations_behind", bare);
    await until("the missed generation", async () => (await behind()) === 1);
    await write(bare, "late");
    await rollOut(specOf([home, edge]), [home, edge]);
    await until("silence", async () => (await contactOf(bare, home))?.reachable === false);
    await failureOf(bare.data.set("shut-out", { v: "1" }));
    expect(await home.data.get("shut-out")).toBeUndefined();
  },
  TEST_MS,
);

it(
  "a member refuses a newer generation that lists a site which has left",
  async () => {
    const spec = { ...specOf([home, edge, bare]), generation: generation + 5n };
    expect((await failureOf(edge.admin.apply({ spec }, options))).code).toBe("OTHER_HISTORY");
    expect((await edge.admin.getStatus({}, options)).generation).toBe(generation);
    // An older one is only late.
    const late = { ...spec, generation: 1n };
    expect((await edge.admin.apply({ spec: late }, options)).generation).toBe(generation);
  },
  TEST_MS,
);

it(
  "a former voter adopts its generation after it is told that the voters are lost",
  async () => {
    const authority = await makeAuthority("test");
    const start = (number: number): Promise<Site> => Site.start(number, authority);
    const all = await Promise.all([start(1), start(2), start(3)]);
    const [voter, former, third] = all;
    const specWith = (number: bigint, voters: readonly Site[]): CollectionSpec => {
      const metaVoters = voters.map(({ id }) => id);
      return specOver(all, [former], { generation: number, founder: voter.record, metaVoters });
    };
    const meta = async () => (await former.admin.getStatus({}, options)).meta;
    try {
      const wanted = specWith(1n, all);
      await voter.admin.propose({ expectedGeneration: 0n, wanted }, options);
      for (const { admin } of all) await admin.apply({ spec: wanted }, options);
      await until("three voters", async () => (await meta())?.voters.length === 3);
      for (const site of [voter, third]) site.odgm.kill("SIGKILL");
      const spec = specWith(2n, [voter]);
      await former.admin.apply({ spec }, options);
      await until("the loss of the leader", async () => (await meta())?.leader === "");
      await former.admin.apply({ spec, votersLost: true }, options);
      expect(await meta()).toBeUndefined();
      expect((await former.admin.adopt({ spec }, options)).generation).toBe(2n);
    } finally {
      await Promise.all(all.map((site) => site.close()));
    }
  },
  TEST_MS,
);
