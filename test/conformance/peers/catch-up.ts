// A site returns after a cut and is far behind, while the uplinks carry only 10 Mbit/s. What it
// lacks competes with the heartbeats and writes of both followers for the leader's uplink.
import { randomBytes } from "node:crypto";

import type { LinkShape } from "#test/support/slow-link.ts";
import { waitUntil } from "#test/support/wait.ts";

import { COLLECTION } from "../odgm/members.ts";
import type { Callers } from "./callers.ts";
import type { Sites } from "./sites.ts";
import { soon } from "./sites.ts";

const BITS_PER_SECOND = 10_000_000;
const VALUE_BYTES = 32 * 1024;

/** What was seen from the end of the cut until the site had caught up. */
export interface CatchUp {
  readonly seconds: number;
  /** What the site's uplink carried meanwhile, as a share of its bandwidth. */
  readonly linkShare: number;
  /** The same as a multiple of the data that the site lacked. */
  readonly bytesRatio: number;
  readonly isSnapshot: boolean;
  readonly elections: number;
  readonly longestPauseMs: number;
}

/** Cuts a follower off, writes `bytes` in `rounds` log entries or more, and lets it return. */
export async function catchUp(
  { sites, callers, uplink }: { sites: Sites; callers: Callers; uplink: LinkShape },
  { bytes, rounds }: { readonly bytes: number; readonly rounds: number },
): Promise<CatchUp> {
  const first = await sites.leader();
  const behind = sites.site((first.number + 1) % sites.all.length);
  const others = sites.all.filter((site) => site !== behind);
  behind.uplink.cut();
  // Later writes are not sent to it at all, and so cannot wait in the cut.
  await waitUntil(async () => {
    const members = (await (await sites.leader(others)).shard())?.raft?.members ?? [];
    return members.some(({ active }) => !active);
  }, soon("the leader to notice the cut"));
  const text = randomBytes(VALUE_BYTES / 2).toString("hex");
  const perRound = Math.ceil(bytes / VALUE_BYTES / rounds);
  for (let round = 0; round < rounds; round += 1) {
    const write = (_: unknown, at: number): Promise<unknown> =>
      waitUntil(
        () => first.data.set(`large-${round}-${at}`, { text }).then(() => true),
        soon("a large write"),
      );
    await Promise.all(Array.from({ length: perRound }, write));
  }
  const ahead = await (await sites.leader(others)).shard();
  if (ahead?.raft === undefined) throw new Error("the leader reports no replica");
  for (const site of sites.all) site.uplink.reshape({ ...uplink, bitsPerSecond: BITS_PER_SECOND });
  const began = { atMs: performance.now(), bytes: behind.uplink.carriedBytes, log: behind.log };
  behind.uplink.heal();
  await waitUntil(async () => ((await behind.shard())?.appliedIndex ?? 0n) >= ahead.appliedIndex, {
    what: "the site to catch up",
    deadlineMs: 120_000,
  });
  const seconds = (performance.now() - began.atMs) / 1000;
  const carried = behind.uplink.carriedBytes - began.bytes;
  const longestPauseMs = callers.longestPauseMs(began.atMs);
  for (const site of sites.all) site.uplink.reshape(uplink);
  const term = (await (await sites.leader()).shard())?.raft?.term ?? 0n;
  const round = (value: number): number => Math.round(value * 100) / 100;
  return {
    seconds: round(seconds),
    linkShare: round((8 * carried) / seconds / BITS_PER_SECOND),
    bytesRatio: round(carried / (rounds * perRound * VALUE_BYTES)),
    isSnapshot: behind.log
      .slice(began.log.length)
      .split("\n")
      .some((line) => line.includes("snapshot taken over") && line.includes(`${COLLECTION}/0`)),
    elections: Number(term - ahead.raft.term),
    longestPauseMs,
  };
}
