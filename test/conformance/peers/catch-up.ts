// A site returns after a cut and is far behind, while the uplinks carry only 10 Mbit/s. The data
// that it lacks competes with the heartbeats and writes of both followers for the leader's uplink.
import { randomBytes } from "node:crypto";

import type { LinkShape } from "#test/support/slow-link.ts";
import { waitUntil } from "#test/support/wait.ts";

import { COLLECTION } from "../odgm/support/members.ts";
import type { Callers } from "./callers.ts";
import { soon, type Site, type Sites } from "./sites.ts";

const BITS_PER_SECOND = 10_000_000;
const VALUE_BYTES = 32 * 1024;
const ROUNDS = 32;
/** Matches a snapshot of the partition in a member's log, but not one of the meta group. */
const SNAPSHOT = new RegExp(`snapshot taken over.*${COLLECTION}/0`);

/** The measurements from the end of the network cut until the site had caught up. */
export interface CatchUp {
  readonly seconds: number;
  /** The traffic on the site's uplink in its busiest second, as a share of its bandwidth. */
  readonly linkShare: number;
  /** The total traffic on the uplink, as a multiple of the data that the site lacked. */
  readonly bytesRatio: number;
  readonly elections: number;
  readonly longestPauseMs: number;
}

/**
 * Cuts a follower off, writes `bytes` in {@link ROUNDS} log entries or more, and lets it return.
 * With `needsSnapshot` it rejects unless the follower has taken a snapshot.
 */
export async function catchUp(
  { sites, callers, uplink }: { sites: Sites; callers: Callers; uplink: LinkShape },
  { bytes, needsSnapshot }: { readonly bytes: number; readonly needsSnapshot: boolean },
): Promise<CatchUp> {
  const behind = sites.site(((await sites.leader()).number + 1) % sites.all.length);
  const others = sites.all.filter((site) => site !== behind);
  const leading = () =>
    waitUntil(async () => (await (await sites.leader(others)).shard())?.raft, soon("its status"));
  behind.uplink.cut();
  // Once the leader notices, it stops sending writes to the follower, so none queue up in the cut
  // link.
  const isNoticed = async () => (await leading()).members.some(({ active }) => !active);
  await waitUntil(isNoticed, soon("the leader to notice the cut"));
  const written = await writeLarge(await sites.leader(others), bytes);
  const ahead = await leading();
  for (const site of sites.all) site.uplink.reshape({ ...uplink, bitsPerSecond: BITS_PER_SECOND });
  const sample = (): Sample => ({ atMs: performance.now(), bytes: behind.uplink.carriedBytes });
  const [began, loggedChars] = [sample(), behind.log.length];
  const samples = [began];
  behind.uplink.heal();
  const hasCaughtUp = async (): Promise<boolean> => {
    samples.push(sample());
    return ((await behind.shard())?.appliedIndex ?? 0n) >= ahead.commitIndex;
  };
  await waitUntil(hasCaughtUp, { what: "the site to catch up", deadlineMs: 120_000 });
  const [ended, longestPauseMs] = [sample(), callers.longestPauseMs(began.atMs)];
  for (const site of sites.all) site.uplink.reshape(uplink);
  if (needsSnapshot) {
    await waitUntil(() => SNAPSHOT.test(behind.log.slice(loggedChars)), soon("a snapshot"));
  }
  const round = (value: number): number => Math.round(value * 100) / 100;
  return {
    seconds: round((ended.atMs - began.atMs) / 1000),
    linkShare: round(peakBitsPerSecond([...samples, ended]) / BITS_PER_SECOND),
    bytesRatio: round((ended.bytes - began.bytes) / written),
    elections: Number((await leading()).term - ahead.term),
    longestPauseMs,
  };
}

/** Writes at least `bytes` bytes, and returns the number written. */
async function writeLarge({ data }: Site, bytes: number): Promise<number> {
  const text = randomBytes(VALUE_BYTES / 2).toString("hex");
  const perRound = Math.ceil(bytes / VALUE_BYTES / ROUNDS);
  for (let round = 0; round < ROUNDS; round += 1) {
    const write = (_: unknown, at: number): Promise<unknown> =>
      waitUntil(() => data.set(`large-${round}-${at}`, { text }).then(() => true), soon("a write"));
    await Promise.all(Array.from({ length: perRound }, write));
  }
  return ROUNDS * perRound * VALUE_BYTES;
}

interface Sample {
  readonly atMs: number;
  readonly bytes: number;
}

function peakBitsPerSecond(samples: readonly Sample[]): number {
  const rates = samples.map((from) => {
    const to = samples.find(({ atMs }) => atMs >= from.atMs + 1000);
    return to === undefined ? 0 : (8000 * (to.bytes - from.bytes)) / (to.atMs - from.atMs);
  });
  return Math.max(...rates);
}
