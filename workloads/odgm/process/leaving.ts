// The steps of a shutdown that keep the member's Raft groups available.
import type { Logger } from "#api/base/index.ts";

import type { Member } from "../member/member.ts";
import type { Calls } from "../serve/calls.ts";

/** How long a member that shuts down refuses leadership. */
const RESIGN_MS = 60_000;
/** How long it waits for other members to take over its leadership, polling every `LOOK_MS`. */
const HAND_OVER_MS = 1_500;
const LOOK_MS = 20;

/** Keeps the member serving while a group needs it for a majority; 0 does not even ask. */
export async function awaitMajority(member: Member, log: Logger, waitMsMax = 0): Promise<void> {
  const { groups } = member;
  if (groups === undefined || waitMsMax === 0) return;
  let isLogged = false;
  const end = await groups.departure.wait(waitMsMax, () => {
    if (!isLogged) log.info("the shutdown waits for a majority without this member", { waitMsMax });
    isLogged = true;
    member.resign(RESIGN_MS);
  });
  if (end !== "spared") log.warn("stopping without a majority of other members", { reason: end });
}

/**
 * Hands over the leadership of Raft groups, waiting only briefly. Within that time it also waits
 * for running methods: an open port tells them that their token is stale, and they would retry a
 * closed one.
 */
export async function handOver(member: Member, calls: Pick<Calls, "isStaging">): Promise<void> {
  const { groups } = member;
  if (groups === undefined || groups.stats().holding === 0) return;
  member.resign(RESIGN_MS);
  const endMs = performance.now() + HAND_OVER_MS;
  while ((groups.stats().holding > 0 || calls.isStaging) && performance.now() < endMs) {
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}
