// The row of each site in the status of an OdgmGroup.
import { cutText } from "#api/base/index.ts";
import type { GroupSiteState, GroupSiteStatus } from "#api/oaas/v1alpha1/index.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { counted, present } from "#controllers/objects/index.ts";

import { knownSitesOf, overlooks } from "../plan/group/known-sites.ts";
import { lossOf, presentLossOf } from "../plan/group/losses.ts";
import { confirmationOf, isActive, lastRowOf } from "../plan/group/observed.ts";
import type { GroupPlan } from "../plan/group/plan.ts";
import type { PlannedSite } from "../plan/group/proposal.ts";
import { membersOf } from "../plan/group/roster.ts";
import { memberWord, type ReplicaSeen } from "../plan/groups.ts";

const MESSAGE_MAX = 512;

interface State {
  readonly state: GroupSiteState;
  readonly message?: string;
}

/** The status row of one site. */
export function siteRow(plan: GroupPlan, site: PlannedSite): GroupSiteStatus {
  const { environment } = site.spec;
  const { state, message } = isActive(site) ? activeState(plan, site) : leavingState(plan, site);
  const row = {
    environment,
    state,
    ...(message === undefined ? {} : { message: cutText(message, MESSAGE_MAX) }),
    ...present({ confirmed: confirmationOf(plan.observed, site) }),
  };
  const { number, cluster, nodes } = site;
  if (number === undefined || !mayTell(plan, site)) return row;
  const known = present({ knownSites: knownSitesOf(plan.observed, site) });
  return { ...row, number, cluster, nodes, ...known, ...holdings(plan, site) };
}

/**
 * Whether the site may be told its number. A generation with sites must reserve the number first,
 * so that a new hub finds it.
 */
function mayTell({ current }: GroupPlan, { number, view }: PlannedSite): boolean {
  if (current === undefined || current.sites.length === 0 || view.kind === "found") return true;
  return current.sites.some((site) => site.number === number);
}

function replicasOf({ groups }: GroupPlan, { number }: PlannedSite): readonly ReplicaSeen[] {
  return groups
    .flatMap(({ replicas }) => replicas)
    .filter(({ ordinal }) => siteNumberOf(ordinal) === number);
}

type Holdings = Pick<
  GroupSiteStatus,
  "members" | "replicas" | "leaders" | "voters" | "lagEntries" | "ifLost"
>;

function holdings(plan: GroupPlan, site: PlannedSite): Holdings {
  const { current, groups, history, observed, isNew } = plan;
  if (current === undefined) {
    // The members are remembered, so that they are asked while the site's API server is away.
    const rows = isNew ? [] : (observed.group.status?.sites ?? []);
    const members = rows.find(({ number }) => number === site.number)?.members;
    return members === undefined ? {} : { members };
  }
  const members = membersOf(current, site.number);
  const replicas = replicasOf(plan, site);
  const led = groups.filter(
    ({ leader }) => leader !== undefined && siteNumberOf(leader) === site.number,
  );
  const lags = replicas.filter(({ caughtUp }) => !caughtUp).map((replica) => replica.lagEntries);
  const lagEntries = magnitudeOf(Math.max(0, ...lags));
  return {
    ...(members.length === 0 ? {} : { members: members.map(({ ordinal }) => ordinal) }),
    replicas: replicas.length,
    ...(current.shardType === "Raft" ? { leaders: led.length } : {}),
    voters: members.filter(({ id }) => current.metaVoters.includes(id)).length,
    ...(lagEntries === 0 ? {} : { lagEntries }),
    ifLost: presentLossOf(observed, current, history.known, new Set([site.number])),
  };
}

/** Rounded down to a power of ten, so that the status does not change with every write. */
function magnitudeOf(count: number): number {
  return count === 0 ? 0 : 10 ** (String(count).length - 1);
}

function activeState(plan: GroupPlan, site: PlannedSite): State {
  const { current, observed } = plan;
  const { roster, view, number } = site;
  const objection = site.objection ?? roster.objection;
  if (objection !== undefined) return { state: "Refused", message: objection };
  const unread = view.kind === "unknown" ? view.message : undefined;
  if (number === undefined) {
    return {
      state: "Joining",
      message: unread ?? "it gets a number once the numbers in use are known",
    };
  }
  const members = membersOf(current, number);
  const remembered = holdings(plan, site).members ?? [];
  const [first] = remembered;
  if (first === undefined) {
    const message = unread ?? roster.awaited ?? "its stores wait for the next generation";
    return { state: "Joining", message };
  }
  if (remembered.every((ordinal) => observed.members.get(ordinal)?.kind !== "known")) {
    const silence = `member ${first} ${memberWord(observed.members.get(first))}`;
    return { state: "Unreachable", message: `${silence}; ${absenceCost(plan)}` };
  }
  if (view.kind === "absent") {
    return { state: "Joining", message: "its OdgmCollection does not exist" };
  }
  if (confirmationOf(observed, site) !== true) {
    const wait = "its gateways have no route until every other site confirms its stores";
    const message = unread === undefined ? wait : `${unread}; its stores may be unconfirmed`;
    return { state: "Joining", message };
  }
  const lag = members.length === 0 ? "no member reports the generation" : lagOf(plan, site);
  const lack = lag ?? missingRoutes(plan, site);
  if (lack !== undefined) return { state: "Behind", message: lack };
  return { state: "Ready", ...(unread === undefined ? {} : { message: unread }) };
}

/** Names the sites with members that this site's gateways ignore; undefined if there are none. */
function missingRoutes(
  { observed, current, sites }: GroupPlan,
  site: PlannedSite,
): string | undefined {
  const names = sites
    .filter(
      ({ number }) => membersOf(current, number).length > 0 && overlooks(observed, site, number),
    )
    .map(({ spec }) => spec.environment);
  if (names.length === 0) return undefined;
  const why = site.view.kind === "unknown" ? site.view.message : "see the status of the package";
  const detour = `its gateways reach ${names.join(" and ")} only through other members`;
  return `${detour} until its spec is updated: ${why}`;
}

function absenceCost({ current }: GroupPlan): string {
  const rules = "the site keeps the rules and API keys that it has";
  return current?.shardType === "Mst"
    ? `${rules}, and new replicas and the removal of tombstones wait for it`
    : rules;
}

/** Describes how the site lags behind; undefined if it is up to date. */
function lagOf(plan: GroupPlan, site: PlannedSite): string | undefined {
  const { current, observed, history } = plan;
  for (const { ordinal, incarnation } of membersOf(current, site.number)) {
    const status = history.known.find((one) => one.ordinal === ordinal)?.status;
    if (status === undefined)
      return `member ${ordinal} ${memberWord(observed.members.get(ordinal))}`;
    if (status.incarnation !== incarnation)
      return `the store of member ${ordinal} is being replaced`;
    if (status.generation < (current?.generation ?? 0n)) {
      return `member ${ordinal} still serves generation ${status.generation}, with its rules`;
    }
  }
  // Mst replicas miss the writes of a site that is away, which is not their own lag.
  const isMst = current?.shardType === "Mst";
  const lame = replicasOf(plan, site).find(({ serves, caughtUp }) => !(isMst ? serves : caughtUp));
  const isLeaderless = plan.groups.some(({ serving, replicas }) => !serving && replicas.length > 0);
  if (lame === undefined) return site.roster.awaited;
  if (!lame.serves) return lame.message;
  return isLeaderless ? "a partition has no leader" : `member ${lame.ordinal} has not caught up`;
}

function whyIrreplaceable({ current, history, irreplaceable }: GroupPlan): string {
  const numbers = new Set(irreplaceable.map(({ number }) => number));
  const hasOtherReplicas =
    current?.shardType === "Mst" && lossOf(current, history.known, numbers) !== "Data";
  return hasOtherReplicas
    ? "it leaves once another site serves each of its partitions. A replica that restarts will " +
        "do so, but one that is still copying from this site cannot finish"
    : "it held the only copy or the Raft majority of a partition";
}

function leavingState(plan: GroupPlan, site: PlannedSite): State {
  const { current, history, irreplaceable, isNew } = plan;
  if (irreplaceable.some(({ index }) => index === site.index)) {
    const fix = "bring it back, or restore a backup into a new class";
    const message = `${whyIrreplaceable(plan)}: ${fix}`;
    return { state: "Refused", message };
  }
  // A retired site number stays retired, so an outdated report of the removal is still correct.
  const wasRemoved = lastRowOf(plan.observed, site)?.state === "Removed";
  const isCertain = history.leader !== undefined || isNew || wasRemoved;
  if (site.number === undefined && isCertain) return { state: "Removed" };
  if (current === undefined) return { state: "Draining", message: "the generation is not known" };
  const count = replicasOf(plan, site).length;
  const moving = site.roster.objection ?? plan.groups.find(({ settled }) => !settled)?.message;
  const what =
    count === 0 ? "it is leaving the generation" : `it holds ${counted(count, "replica")}`;
  return { state: "Draining", message: moving === undefined ? what : `${what}; ${moving}` };
}
