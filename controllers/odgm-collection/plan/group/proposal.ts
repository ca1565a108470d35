// The next generation of a collection with sites, computed by the planner of a single collection.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { REASONS } from "#api/meta/index.ts";
import { effectiveOdgmGroup } from "#api/oaas/v1alpha1/index.ts";

import type { NextGeneration, WantedCollection, WantedSites } from "../assignment.ts";
import { nextGeneration } from "../assignment.ts";
import { planCallFormat } from "../call-format.ts";
import { planConversion, unaskedConversionRefusal, type ConversionPlan } from "../conversion.ts";
import { isWhole } from "../groups.ts";
import { handoversSeen } from "../handover.ts";
import { slotsSeen } from "../slots.ts";
import { describeSites, type Definition } from "./definition.ts";
import { overlooks } from "./known-sites.ts";
import type { Layout, LayoutSite } from "./layout.ts";
import type { NumberedSite } from "./numbers.ts";
import { collectionOf, isActive } from "./observed.ts";
import { membersOf, type RosterInput, type SiteRoster } from "./roster.ts";
import { votersInSites } from "./voters.ts";

/** A site with its planned pods and members. */
export interface PlannedSite extends NumberedSite {
  /** The number of data pods that the site needs. */
  readonly nodes: number;
  readonly roster: SiteRoster;
}

/** The input of {@link nextGroupGeneration}. */
export interface ProposalInput extends RosterInput {
  readonly sites: readonly PlannedSite[];
  readonly nextSite: number;
  readonly layout: Layout;
  readonly founder: string;
  readonly definition: Definition;
  readonly conversion: ConversionPlan | undefined;
}

/** The generation after `current`. */
export function nextGroupGeneration(input: ProposalInput): NextGeneration {
  const { observed, current, groups, sites, definition, conversion } = input;
  const { collection } = observed.group.spec;
  const { partitions, replicas, shardType } = effectiveOdgmGroup(observed.group.spec);
  const rosters = sites.map(({ roster }) => roster);
  const members = rosters.flatMap((roster) => roster.members);
  // Basic data cannot leave its member until it is converted.
  const pinned = current?.shardType === "Basic" ? holdersOf(current) : [];
  const leaving = new Set(
    rosters.flatMap((roster) => roster.leaving).filter((ordinal) => !pinned.includes(ordinal)),
  );
  const answering = answeringOf(input);
  const isComplete = sites.filter(isActive).every(({ roster, nodes }) => {
    const able = roster.members.filter(({ ordinal }) => answering.has(ordinal));
    return able.filter(({ ordinal }) => !leaving.has(ordinal)).length >= nodes;
  });
  const placed = current?.partitions.length ?? partitions;
  const formats = sites
    .filter((site) => isActive(site) || site.roster.members.length > 0)
    .map((site) => collectionOf(site)?.spec.callFormat);
  const dot = collection.lastIndexOf(".");
  const wanted: WantedCollection = {
    ...definition,
    collection,
    package: dot < 0 ? "" : collection.slice(0, dot),
    // New partitions wait until every site has its members, so that they start with all replicas.
    partitions: isComplete ? partitions : Math.min(partitions, placed),
    shardType,
    conversion: conversion?.step,
    replicas,
    inMemory: false,
    functions: [],
    callFormat: planCallFormat(current, formats, observed.members),
    members,
    leaving,
    settled: new Set(groups.filter(({ settled }) => settled).map(({ partition }) => partition)),
    isWell: groups.every(isWhole),
    moving: slotsSeen(observed, current),
    handovers: handoversSeen(observed, current, groups),
    lost: new Set(rosters.flatMap((roster) => roster.lost)),
    sites: wantedSites(input, { leaving, answering }),
  };
  return nextGeneration(current, wanted);
}

/** Ordinals of the members that hold a replica. */
export function holdersOf({ members, partitions }: CollectionSpec): readonly number[] {
  const holding = new Set(partitions.flatMap((entry) => entry.members));
  return members.filter(({ id }) => holding.has(id)).map(({ ordinal }) => ordinal);
}

function answeringOf({ sites, history }: ProposalInput): ReadonlySet<number> {
  const running = new Map(history.known.map(({ ordinal, status }) => [ordinal, status]));
  const members = sites.flatMap(({ roster }) => roster.members);
  return new Set(
    members
      .filter(({ ordinal, incarnation }) => running.get(ordinal)?.incarnation === incarnation)
      .map(({ ordinal }) => ordinal),
  );
}

function wantedSites(
  { observed, current, sites, nextSite, layout, founder }: ProposalInput,
  state: Pick<WantedCollection, "leaving"> & Pick<WantedSites, "answering">,
): WantedSites {
  // Every site number must appear in a generation before it is removed, so that `nextSite` proves
  // the removal.
  const listed = sites.filter(
    (site) =>
      site.number !== undefined &&
      (isActive(site) || site.roster.members.length > 0 || site.number >= (current?.nextSite ?? 0)),
  );
  const ordered = [...listed.filter(isActive), ...listed.filter((site) => !isActive(site))];
  const order = ordered.flatMap(({ number }) => number ?? []);
  // A leader calls the functions of its own site, so a site that has none yet does not lead.
  const isIdle = ({ number }: LayoutSite): boolean =>
    current?.shardType === "Raft" &&
    current.functions.length > 0 &&
    !current.sites.some((site) => site.number === number && site.functions.length > 0);
  // Writes take one more hop from a site whose gateways have no route to the leader.
  const isOverlooked = ({ number }: LayoutSite): boolean =>
    current?.shardType === "Raft" &&
    listed.some((site) => isActive(site) && overlooks(observed, site, number));
  const byFitness = (a: LayoutSite, b: LayoutSite): number =>
    Number(isIdle(a)) - Number(isIdle(b)) || Number(isOverlooked(a)) - Number(isOverlooked(b));
  return {
    layout: layout.map((owners) => owners.toSorted(byFitness).map(({ number }) => number)),
    answering: state.answering,
    fieldsFor: (members) => {
      const described = describeSites(observed, ordered, current, members);
      const functions = described.find((site) => site.functions.length > 0)?.functions ?? [];
      const metaVoters = votersInSites({ ...state, current, order }, members);
      return { sites: described, nextSite, founder, metaVoters, functions };
    },
  };
}

/** The next step of a conversion from Basic, which waits until an edit is known to ask for it. */
export function planGroupConversion(
  { observed, current }: RosterInput,
  sites: readonly NumberedSite[],
): ConversionPlan | undefined {
  const { partitions, shardType } = effectiveOdgmGroup(observed.group.spec);
  const seen = { members: observed.members, pods: [] };
  const planned = planConversion(seen, current, { shardType, partitions, nodes: 0 });
  if (planned === undefined || current === undefined) return undefined;
  const holders = holdersOf(current);
  const homes = sites.filter(({ number }) =>
    membersOf(current, number).some(({ ordinal }) => holders.includes(ordinal)),
  );
  const [obstacle] = homes.flatMap((site) => {
    const collection = collectionOf(site);
    const { environment } = site.spec;
    if (collection?.spec.shardType !== "Raft") return `${environment} is not told to convert yet`;
    const refusal = unaskedConversionRefusal({ collection }, collection.status?.site, current);
    return refusal === undefined ? [] : `${environment}: ${refusal.message}`;
  });
  if (obstacle === undefined) return planned;
  return { step: "wait", isBusy: false, reason: REASONS.Converting, message: obstacle };
}
