// Three sites with CAs of their own keep one Raft history through relays, over uplinks with delay
// and jitter, while each is cut off silently, stops, or returns over a narrow link.
import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import { DEAD_AFTER_MS } from "#workloads/platform/stream/limits.ts";

import { failureOf } from "../odgm/support/data-client.ts";
import { COLLECTION } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { Callers } from "./callers.ts";
import { catchUp } from "./catch-up.ts";
import { ADMIN_CALL, Sites, soon, type Site } from "./sites.ts";

/** A round trip takes 80 to 120 ms. */
const UPLINK = { oneWayMs: 20, jitterMs: 10 };

jest.setTimeout(240_000);

const sites = new Sites();
let spec: CollectionSpec;
let callers: Callers;
let remaining: readonly Site[] = sites.all;

const allBut = (site: Site): readonly Site[] => sites.all.filter((other) => other !== site);

beforeAll(async () => {
  spec = await sites.start(3, UPLINK, { shardType: "Raft", options: { logEntriesMax: "30" } });
  callers = new Callers(sites.all);
  await callers.writesAt(sites.all);
});

afterAll(async () => {
  try {
    await callers.stop();
  } finally {
    await sites.close();
    await clearAll();
  }
});

describe("an operator of another cluster", () => {
  it("reads the status; only the hub's applies, and none formats", async () => {
    const [hub, edge, other] = [sites.site(0).cluster, sites.site(1).cluster, sites.site(2)];
    const asHub = other.adminFor(await hub.open(hub.operator));
    const asEdge = other.adminFor(await edge.open(edge.operator));
    expect((await asEdge.getStatus({}, ADMIN_CALL)).ordinal).toBe(other.ordinal);
    await asHub.apply({ spec }, ADMIN_CALL);
    const format = { collection: COLLECTION, ordinal: other.ordinal, identity: "another" };
    const refused = [asEdge.apply({ spec }, ADMIN_CALL), asHub.format(format, ADMIN_CALL)];
    const failures = await Promise.all(refused.map(failureOf));
    expect(failures.map(({ code }) => code)).toEqual(["PEER_NOT_ADMITTED", "PEER_NOT_ADMITTED"]);
  });
});

describe("a Raft partition in three sites", () => {
  it("takes writes while each site in turn is cut off, and while its leader's site is down", async () => {
    const pauses: number[] = [];
    const first = await sites.leader();
    for (const site of [first, ...allBut(first)]) {
      site.uplink.cut();
      pauses.push(await callers.writesAt(allBut(site)));
      site.uplink.heal();
      await callers.writesAt(sites.all);
    }
    const leader = await sites.leader();
    leader.uplink.cut();
    await leader.kill();
    pauses.push(await callers.writesAt(allBut(leader)));
    await leader.start();
    leader.uplink.heal();
    await callers.writesAt(sites.all);
    process.stdout.write(`sites: both other sites wrote again after ${pauses.join(", ")} ms\n`);
  });

  it.each(["drained", "silent"])(
    "takes writes while all relays are replaced and %s",
    async (how) => {
      const old = await Promise.all(sites.all.map((site) => site.replaceRelay()));
      try {
        await callers.writesAt(sites.all);
        const sinceMs = performance.now();
        if (how === "silent") for (const { pid } of old) process.kill(pid, "SIGSTOP");
        else expect(await Promise.all(old.map((relay) => relay.stop()))).toEqual([0, 0, 0]);
        await callers.writesAt(sites.all);
        const pauseMs = callers.longestPauseMs(sinceMs);
        process.stdout.write(`sites: relays ${how}: ${pauseMs} ms without a write\n`);
        // The links did not have to wait until their peers counted as dead.
        expect(pauseMs).toBeLessThan(DEAD_AFTER_MS);
      } finally {
        await Promise.all(old.map((relay) => relay.kill()));
      }
    },
  );

  it("takes writes while two sites evict their members at once", async () => {
    const evictions = allBut(sites.site(2)).map(async (site) => ({
      site,
      log: await site.evict(),
    }));
    const first = await Promise.race(evictions);
    await callers.writesAt(allBut(first.site));
    await first.site.start();
    for (const { site, log } of await Promise.all(evictions)) {
      expect(log).not.toContain("stopping without a majority");
      if (site === first.site) continue;
      expect(log).toContain("the shutdown waits for a majority");
      await callers.writesAt(allBut(site));
      await site.start();
    }
    await callers.writesAt(sites.all);
  });

  it("sends a snapshot over 10 Mbit/s while writes go on", async () => {
    const lack = { bytes: 3 << 20, needsSnapshot: true };
    const seen = await catchUp({ sites, callers, uplink: UPLINK }, lack);
    process.stdout.write(`sites: ${JSON.stringify(seen)}\n`);
    await callers.writesAt(sites.all);
  });

  it("goes on without a site whose cluster is revoked, which still runs and writes nothing", async () => {
    const revoked = await sites.leader();
    const { uid } = revoked.cluster;
    for (const site of allBut(revoked)) {
      const { cluster } = site;
      await cluster.setPeers(
        cluster.peers.map((one) => ({ ...one, isRevoked: one.cluster === uid })),
      );
    }
    for (const site of allBut(revoked)) {
      const status = async () => (await site.admin()).getStatus({}, ADMIN_CALL);
      const hasApplied = async () => (await status()).revokedClusters.includes(uid);
      await waitUntil(hasApplied, soon("the revocation"));
    }
    await callers.writesAt(allBut(revoked));
    await failureOf(revoked.data.set("by-the-revoked", { text: "x" }));
    const { data } = await sites.leader(allBut(revoked));
    const read = () => data.get("by-the-revoked").then((found) => ({ found }));
    expect(await waitUntil(read, soon("a read"))).toEqual({ found: undefined });
    remaining = allBut(revoked);
  });

  it("has lost no acknowledged write, and its history is linearizable", async () => {
    await callers.stop();
    expect(await callers.problemsAt(await sites.leader(remaining))).toEqual([]);
  });
});
