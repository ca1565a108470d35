// Plans the next steps for an OdgmGroup, the only proposer of generations for a collection with
// sites (docs/design/sites.md). The plan reads the generation before it writes one, so a new hub
// continues where the last one stopped.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmGroup } from "#api/oaas/v1alpha1/index.ts";
import { firstOrdinalOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { invalid, refusalOf, type FieldRefusal, type Problem } from "#controllers/objects/index.ts";

import type { ApplyCall } from "../calls.ts";
import { groupsSeen, type GroupSeen } from "../groups.ts";
import { DISMISSING, planDismissals } from "../meta.ts";
import type { SeenTarget } from "../observed.ts";
import { planAdoption } from "./adoption.ts";
import { confirmationObstacle } from "./confirmation.ts";
import { planDefinition } from "./definition.ts";
import { currentGeneration, historyOf, type History } from "./history.ts";
import { planLayout, type Layout } from "./layout.ts";
import { presentLossOf } from "./losses.ts";
import { numberSites, type NumberedSite } from "./numbers.ts";
import { isActive, type ObservedGroup } from "./observed.ts";
import { podsOf } from "./pods.ts";
import { nextGroupGeneration, planGroupConversion, type PlannedSite } from "./proposal.ts";
import { membersOf, planRoster, publishedStores, type RosterInput } from "./roster.ts";

/** A call to a member. All calls are idempotent. */
export type GroupCall =
  | ApplyCall
  | ({ readonly target: SeenTarget; readonly spec: CollectionSpec } & (
      | { readonly kind: "propose"; readonly expected: bigint }
      | { readonly kind: "adopt" }
    ));

/** A reason and a message for a condition. */
export interface Told {
  readonly reason: string;
  readonly message: string;
}

/** The calls that change or distribute the generation, or the reason why there are none. */
interface Step {
  readonly calls: readonly GroupCall[];
  /** If set, no calls are made until the spec is edited. */
  readonly refusal?: FieldRefusal;
  /** The work in progress; undefined if there is none. */
  readonly progress?: Told | undefined;
}

/** The state of the group, as derived from the observations. */
interface Picture extends RosterInput {
  readonly sites: readonly PlannedSite[];
  readonly nextSite: number;
  readonly layout: Layout;
  /** Sites that were given up but cannot be removed, because data would be lost with them. */
  readonly irreplaceable: readonly NumberedSite[];
  /** Every site was asked, and no store serves a generation. */
  readonly isNew: boolean;
}

/** The decisions of one reconciliation pass. */
export type GroupPlan = Picture & Step;

/** Plans the next steps for a group. */
export function planGroup(observed: ObservedGroup): GroupPlan {
  const { spec } = observed.group;
  const history = historyOf(observed);
  const current = currentGeneration(observed, history);
  const { sites: numbered, nextSite } = numberSites(observed, current);
  const total = Math.max(effectiveOdgmGroup(spec).partitions, current?.partitions.length ?? 0);
  const input = { observed, history, current, groups: groupsOf(observed, history, current, total) };
  const { layout, problems } = planLayout(spec, numbered, current);
  const refusal = refusalOf([...unlistedSites(current, numbered), ...problems]);
  const irreplaceable = irreplaceableSites(input, numbered);
  const sites = numbered.map((site): PlannedSite => {
    const nodes = podsOf(input, site, refusal === undefined ? layout : undefined);
    const roster = planRoster(input, site, nodes);
    if (site.spec.state !== "Lost" || irreplaceable.includes(site))
      return { ...site, nodes, roster };
    const lost = membersOf(current, site.number).map(({ incarnation }) => incarnation);
    return { ...site, nodes, roster: { members: [], leaving: [], lost } };
  });
  const isNew = current === undefined && isUnused(history, numbered);
  const picture = { ...input, sites, nextSite, layout, irreplaceable, isNew };
  return { ...picture, ...(refusal === undefined ? planStep(picture) : { calls: [], refusal }) };
}

/** Reports from stores of another history, or of a site that has left, do not count. */
function groupsOf(
  { members }: ObservedGroup,
  { known }: History,
  current: CollectionSpec | undefined,
  total: number,
): readonly GroupSeen[] {
  const related = new Set(known.map(({ ordinal }) => ordinal));
  const counted = [...members].filter(
    ([ordinal, seen]) =>
      seen.kind !== "known" || related.has(ordinal) || seen.status.shards.length === 0,
  );
  return groupsSeen({ members: new Map(counted) }, current, total);
}

/** Refuses a spec that omits a site with members, or that moves a site to another place. */
function unlistedSites(
  current: CollectionSpec | undefined,
  sites: readonly NumberedSite[],
): readonly Problem[] {
  return (current?.sites ?? []).flatMap((entry): readonly Problem[] => {
    const { number, environment, cluster, name } = entry;
    const site = sites.find(({ spec }) => spec.environment === environment);
    if (site === undefined) {
      if (membersOf(current, number).length === 0) return [];
      const fix = "list it again; then it can be drained or given up";
      return [invalid("spec.sites", `the data also has a site in ${environment}: ${fix}`)];
    }
    if (site.spec.state === "Lost") return [];
    if (site.cluster === cluster && site.spec.collection === name) return [];
    const path = `spec.sites[${site.index}].${site.cluster === cluster ? "collection" : "cluster"}`;
    const where = `${environment} is OdgmCollection ${name} in cluster ${cluster}`;
    return [invalid(path, `${where}, and a site cannot move: set it back, or give the site up`)];
  });
}

/** The given-up sites, if removing them could lose data. */
function irreplaceableSites(
  { observed, current, history }: RosterInput,
  sites: readonly NumberedSite[],
): readonly NumberedSite[] {
  const lost = sites.filter(({ spec, number }) => spec.state === "Lost" && number !== undefined);
  const numbers = new Set(lost.map(({ number }) => number));
  if (current === undefined) return [];
  return presentLossOf(observed, current, history.known, numbers) === "Data" ? lost : [];
}

/** True if every store that any site has recorded answers, and none has a generation. */
function isUnused({ known }: History, sites: readonly NumberedSite[]): boolean {
  const isBlank = (ordinal: number, incarnation: string | undefined): boolean => {
    const status = known.find((one) => one.ordinal === ordinal)?.status;
    if (status === undefined || status.incarnation !== incarnation) return false;
    return status.generation === 0n && status.metaGeneration === 0n;
  };
  return sites.every((site) => {
    if (site.spec.state === "Lost") return true;
    if (!isActive(site) && site.view.kind === "absent") return true;
    const stores = publishedStores(site)?.filter(({ state }) => state === "Formatted") ?? [];
    return stores.length > 0 && stores.every((store) => isBlank(store.ordinal, store.incarnation));
  });
}

function waiting(reason: string, message: string): Step {
  return { calls: [], progress: { reason, message } };
}

function planStep(picture: Picture): Step {
  const { observed, history, current, sites } = picture;
  if (current === undefined) return planFirst(picture);
  const dismissals = planDismissals(history.known, current);
  if (history.committed === undefined || dismissals.length > 0) {
    // An irreplaceable site is expected to return, and would bring its own meta group.
    const [awaited] = picture.irreplaceable;
    if (awaited !== undefined) {
      const message = `the generation cannot change until ${awaited.spec.environment} returns`;
      return waiting(REASONS.Lost, message);
    }
    const adoption = planAdoption(observed, history, sites, current, dismissals);
    if ("obstacle" in adoption) {
      return waiting(REASONS.WaitingForData, `the generation cannot change: ${adoption.obstacle}`);
    }
    if (areVotersExpected(sites, current)) {
      const message = "the generation cannot change until a voter returns or its loss is accepted";
      return waiting(REASONS.WaitingForData, message);
    }
    if (dismissals.length > 0) {
      return { calls: dismissals, progress: { reason: REASONS.Progressing, message: DISMISSING } };
    }
    const { target } = adoption;
    const message = `the meta group is being restored at member ${target.ordinal}`;
    return {
      ...waiting(REASONS.Progressing, message),
      calls: [{ kind: "adopt", target, spec: current }],
    };
  }
  const behind = planApply(history, current);
  const obstacle =
    current.sites.length === 0
      ? handoverObstacle(picture, current)
      : confirmationObstacle(observed, history, sites, current);
  if (obstacle !== undefined) return waiting(REASONS.WaitingForPods, obstacle);
  const step = planProposal(picture, history.founder, history.leader);
  if (step.refusal !== undefined) return step;
  const message = `bringing generation ${current.generation} to ${behind.length} members`;
  const applying = behind.length === 0 ? undefined : { reason: REASONS.Progressing, message };
  return { calls: [...step.calls, ...behind], progress: step.progress ?? applying };
}

/** True if no voter's store was replaced or given up, so that the meta group may still return. */
function areVotersExpected(sites: readonly PlannedSite[], served: CollectionSpec): boolean {
  const kept = sites.flatMap(({ roster }) => roster.members).map(({ incarnation }) => incarnation);
  const voters = served.members.filter(({ id }) => served.metaVoters.includes(id));
  return voters.length > 0 && voters.every(({ incarnation }) => kept.includes(incarnation));
}

/** Plans the first generation. It has all sites, and is always proposed to the same member. */
function planFirst(picture: Picture): Step {
  const { sites, history, isNew } = picture;
  const active = sites.filter(isActive);
  const short = active.find(
    ({ roster, nodes }) => roster.members.length < nodes || roster.leaving.length > 0,
  );
  if (short !== undefined) {
    const why = short.roster.awaited ?? "its stores are not known yet";
    return waiting(REASONS.Formatting, `waiting for ${short.spec.environment}: ${why}`);
  }
  const ordinal = Math.min(...active.map(({ number }) => firstOrdinalOf(number ?? 0)));
  const founder = history.known.find((one) => one.ordinal === ordinal);
  if (!isNew || founder === undefined) {
    return waiting(REASONS.WaitingForData, "no member reports the generation yet");
  }
  return planProposal(picture, founder.status.identity, founder.target);
}

/** A collection that becomes site 0 must have stopped proposing, and run an image with sites. */
function handoverObstacle(
  { sites, history }: Picture,
  current: CollectionSpec,
): string | undefined {
  const home = sites.find(({ number }) => number === 0);
  if (home === undefined || publishedStores(home) === undefined) {
    return "waiting for the existing OdgmCollection to become a site";
  }
  // An earlier hub may have numbered an unreadable site. A generation without that site would
  // retire its number.
  const unread = sites.find(
    (site) => isActive(site) && site.number === undefined && site.view.kind === "unknown",
  );
  if (unread !== undefined) return `waiting until ${unread.spec.environment} can be read`;
  const unfit = current.members.find(
    ({ ordinal }) =>
      history.known.find((one) => one.ordinal === ordinal)?.status.servesSites !== true,
  );
  return unfit && `waiting for member ${unfit.ordinal} to answer from an image that serves sites`;
}

function planProposal(picture: Picture, founder: string, target: SeenTarget | undefined): Step {
  const { observed, sites, current, groups } = picture;
  const definition = planDefinition(observed, sites, current, groups);
  if (definition === undefined) {
    return waiting(REASONS.WaitingForChildren, "no site has accepted the class yet");
  }
  if (definition.refusal !== undefined) {
    const { reason, path, message } = definition.refusal;
    return { calls: [], refusal: { reason, message: `${path} of the sites: ${message}` } };
  }
  const conversion = planGroupConversion(picture, sites);
  const next = nextGroupGeneration({ ...picture, founder, definition, conversion });
  if (next.kind === "refused") {
    const { path, message } = next;
    if (path === undefined) return waiting(REASONS.WaitingForData, message);
    return { calls: [], refusal: { reason: REASONS.Unsupported, path: `spec.${path}`, message } };
  }
  if (next.kind === "current") return { calls: [], progress: conversion };
  const { spec } = next;
  if (target === undefined) {
    const message = `generation ${spec.generation} waits: the meta group has no leader`;
    return waiting(REASONS.WaitingForData, message);
  }
  const proposing = {
    reason: REASONS.Progressing,
    message: `proposing generation ${spec.generation}`,
  };
  const call = { kind: "propose", target, expected: current?.generation ?? 0n, spec } as const;
  return { calls: [call], progress: conversion ?? proposing };
}

/**
 * The calls that apply the committed generation to those of its members that serve an older one.
 */
function planApply({ known }: History, spec: CollectionSpec): readonly GroupCall[] {
  return known.flatMap(({ ordinal, status, target }): readonly GroupCall[] => {
    const member = spec.members.find((one) => one.ordinal === ordinal);
    if (target === undefined || member?.incarnation !== status.incarnation) return [];
    return status.generation < spec.generation ? [{ kind: "apply", target, spec }] : [];
  });
}
