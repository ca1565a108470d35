// Decides which stores are members of the next generation. A store joins only if its site has
// published it and its own report agrees. A member leaves only if its site was given up, or if it
// holds no data and its site is drained or has released it. An unreachable member stays.
import type { CollectionMember, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { SiteStore } from "#api/oaas/v1alpha1/index.ts";
import { memberAddresses } from "#api/workload/oaas/programs/odgm-names.ts";
import { firstOrdinalOf, siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import type { FormattedMember } from "../assignment.ts";
import { ACCEPT_DATA_LOSS } from "../generation.ts";
import { memberWord, type GroupSeen } from "../groups.ts";
import { founderOf, type History } from "./history.ts";
import { hasLostStore, losesQuorum } from "./losses.ts";
import { claimOf, discardAdvice, emptyItAdvice, type NumberedSite } from "./numbers.ts";
import { collectionOf, isActive, type ObservedGroup } from "./observed.ts";

/** The input of {@link planRoster}. */
export interface RosterInput {
  readonly observed: ObservedGroup;
  readonly history: History;
  /** The newest known generation. */
  readonly current: CollectionSpec | undefined;
  readonly groups: readonly GroupSeen[];
}

/** The stores of one site. */
export interface SiteRoster {
  readonly members: readonly FormattedMember[];
  /** Ordinals of the members that must give up all their data. */
  readonly leaving: readonly number[];
  /** Incarnations whose loss was accepted. */
  readonly lost: readonly string[];
  /** Why a store cannot join until an administrator acts. */
  readonly objection?: string | undefined;
  /** The reason why a wanted member has not joined yet. */
  readonly awaited?: string | undefined;
}

type Verdict =
  | { readonly kind: "admitted"; readonly incarnation: string }
  | { readonly kind: "awaited" | "refused"; readonly message: string };

/** The members of a numbered site that needs `nodes` data pods. */
export function planRoster(input: RosterInput, site: NumberedSite, nodes: number): SiteRoster {
  const { number } = site;
  if (number === undefined) return { members: [], leaving: [], lost: [] };
  const had = membersOf(input.current, number);
  const stores = publishedStores(site);
  const first = firstOrdinalOf(number);
  // A site removes the pods beyond its own count, which may not have been raised yet.
  const running = collectionOf(site)?.spec.nodes ?? 0;
  const end = first + (isActive(site) ? Math.min(nodes, running === 0 ? nodes : running) : 0);
  const wanted = Array.from({ length: isActive(site) ? nodes : 0 }, (_, at) => first + at);
  const ordinals = [...new Set([...wanted, ...had.map(({ ordinal }) => ordinal)])];
  const entries = ordinals.map((ordinal) => {
    const before = had.find((member) => member.ordinal === ordinal);
    const store = stores?.find((one) => one.ordinal === ordinal);
    const verdict = judge(input, site, { ordinal, before, store });
    const incarnation = verdict.kind === "admitted" ? verdict.incarnation : before?.incarnation;
    const isReleased = stores !== undefined && (store?.state ?? "Evacuated") === "Evacuated";
    const isLeaving = ordinal >= end || store?.state === "Evacuated";
    const isGone = isLeaving && (isReleased || !isActive(site)) && holdsNothing(input, before);
    return { ordinal, verdict, isLeaving, incarnation: isGone ? undefined : incarnation };
  });
  const messageOf = (kind: Verdict["kind"]): string | undefined =>
    entries.flatMap(({ verdict, ordinal }) =>
      verdict.kind !== "admitted" &&
      verdict.kind === kind &&
      (kind === "refused" || wanted.includes(ordinal))
        ? [verdict.message]
        : [],
    )[0];
  return {
    members: entries.flatMap(({ ordinal, incarnation }) =>
      incarnation === undefined ? [] : [formatted(input, site, ordinal, incarnation)],
    ),
    leaving: entries.filter(({ isLeaving }) => isLeaving).map(({ ordinal }) => ordinal),
    lost: had
      .filter((member) => isLossAccepted(input, site, member))
      .map(({ incarnation }) => incarnation),
    objection: strayStores(input, site) ?? messageOf("refused"),
    awaited: messageOf("awaited"),
  };
}

/** The members of a generation that belong to this site. */
export function membersOf(
  generation: CollectionSpec | undefined,
  site: number | undefined,
): readonly CollectionMember[] {
  return generation?.members.filter(({ ordinal }) => siteNumberOf(ordinal) === site) ?? [];
}

/** The stores that a site has recorded; undefined if it has not published them for this number. */
export function publishedStores(site: NumberedSite): readonly SiteStore[] | undefined {
  const published = collectionOf(site)?.status?.site;
  if (published === undefined || published.number !== site.number) return undefined;
  return published.stores ?? [];
}

function strayStores({ observed }: RosterInput, site: NumberedSite): string | undefined {
  const collection = collectionOf(site);
  const { collection: name } = observed.group.spec;
  if (collection === undefined) return undefined;
  if (collection.spec.collection !== name) {
    return `its OdgmCollection holds ${collection.spec.collection}, not ${name}`;
  }
  const claim = claimOf(site);
  if (collection.status?.site === undefined || claim === site.number) return undefined;
  const advice = discardAdvice(observed.namespace, site.spec.collection);
  return `its stores belong to site ${claim ?? 0}, not to site ${site.number ?? 0}: ${advice}`;
}

interface Place {
  readonly ordinal: number;
  readonly before: CollectionMember | undefined;
  readonly store: SiteStore | undefined;
}

function judge(input: RosterInput, site: NumberedSite, { ordinal, before, store }: Place): Verdict {
  const { observed, history } = input;
  const awaited = (message: string): Verdict => ({ kind: "awaited", message });
  const refused = (message: string): Verdict => ({ kind: "refused", message });
  const { incarnation, state } = store ?? {};
  if (state !== "Formatted" || incarnation === undefined) {
    if (before !== undefined) return { kind: "admitted", incarnation: before.incarnation };
    return awaited(`the site has not formatted the store of member ${ordinal} yet`);
  }
  if (incarnation === before?.incarnation) return { kind: "admitted", incarnation };
  const seen = observed.members.get(ordinal);
  if (seen?.kind !== "known") return awaited(`member ${ordinal} ${memberWord(seen)}`);
  const { status } = seen;
  if (status.incarnation !== incarnation || status.collection !== observed.group.spec.collection) {
    return awaited(`member ${ordinal} does not run on the store that its site has recorded`);
  }
  if (!["", history.founder].includes(founderOf(status))) {
    const advice = emptyItAdvice(observed.namespace, site.spec.collection);
    return refused(`member ${ordinal} serves another history of this class: ${advice}`);
  }
  if (!status.servesSites) return awaited(`member ${ordinal} runs an image without sites`);
  if (
    before !== undefined &&
    isNeeded(input, site, before) &&
    !isLossAccepted(input, site, before)
  ) {
    return refused(
      `member ${ordinal} held partitions as incarnation ${before.incarnation}: bring its volume ` +
        `back, or set the annotation ${ACCEPT_DATA_LOSS}=${before.incarnation} on OdgmGroup ` +
        `${input.observed.group.metadata.name} to go on without its data`,
    );
  }
  return { kind: "admitted", incarnation };
}

/**
 * True if data would be lost with this member's store. A Raft partition survives while a majority
 * of its stores remains. A site that has lost its record has lost all its stores at once.
 */
function isNeeded(input: RosterInput, site: NumberedSite, member: CollectionMember): boolean {
  const { observed, current } = input;
  if (current?.shardType !== "Raft") return holds(input, member);
  const recorded = publishedStores(site)?.map(({ incarnation }) => incarnation) ?? [];
  const gone = [
    ...membersOf(current, site.number).filter(({ incarnation }) => !recorded.includes(incarnation)),
    ...current.members.filter((one) => hasLostStore(observed, one)),
  ];
  const goneIds = new Set(gone.map(({ id }) => id));
  return current.partitions.some(
    ({ members }) => members.includes(member.id) && losesQuorum(members, goneIds),
  );
}

/** True if the OdgmGroup or the site's OdgmCollection has the annotation that accepts this loss. */
function isLossAccepted(
  { observed }: RosterInput,
  site: NumberedSite,
  { incarnation }: CollectionMember,
): boolean {
  const collection = collectionOf(site);
  const accepted = [observed.group, collection].map(
    (object) => object?.metadata.annotations?.[ACCEPT_DATA_LOSS],
  );
  return accepted.includes(incarnation);
}

function holds({ current }: RosterInput, { id }: CollectionMember): boolean {
  const partitions = current?.partitions ?? [];
  return partitions.some(({ members, retiring }) => members.includes(id) || retiring.includes(id));
}

/** True if the member has no partition and no vote, and all groups have reached that generation. */
function holdsNothing(input: RosterInput, member: CollectionMember | undefined): boolean {
  if (member === undefined) return true;
  const { history, groups, current } = input;
  if (holds(input, member) || current?.metaVoters.includes(member.id) !== false) return false;
  return history.isWhole && groups.every(({ settled, replicas }) => settled || !replicas.length);
}

function formatted(
  { observed }: RosterInput,
  { spec }: NumberedSite,
  ordinal: number,
  incarnation: string,
): FormattedMember {
  const { link, data } = memberAddresses(observed.namespace, spec.collection, ordinal);
  return { environment: spec.environment, ordinal, incarnation, linkAddress: link, dataUrl: data };
}
