// The status of an OdgmGroup.
import { conditions, REASONS, type ConditionDraft, type StatusBase } from "#api/meta/index.ts";
import type { GroupSiteStatus, OdgmGroupStatus } from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmGroup } from "#api/oaas/v1alpha1/index.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import type { FieldRefusal } from "#controllers/objects/index.ts";
import { present, refusedFields, statusProblems } from "#controllers/objects/index.ts";

import { losesQuorum, presentLossOf } from "../plan/group/losses.ts";
import { collectionOf, isActive } from "../plan/group/observed.ts";
import type { GroupPlan, Told } from "../plan/group/plan.ts";
import { membersOf } from "../plan/group/roster.ts";
import { slotsLeft } from "../plan/slots.ts";
import { committedShardType } from "./conversion.ts";
import { siteRow } from "./group-sites.ts";
import { summarize, type Summary } from "./partitions.ts";

/** The status without conditions. */
export type GroupFields = Omit<OdgmGroupStatus, keyof StatusBase>;

type Rows = readonly GroupSiteStatus[];

/** Computes the status fields and conditions. The framework adds refusals and failures. */
export function computeGroupStatus(
  plan: GroupPlan,
  refusal: FieldRefusal | undefined,
): { readonly fields: GroupFields; readonly conditions: readonly ConditionDraft[] } {
  const rows = plan.sites.map((site) => siteRow(plan, site));
  const summary = summarize(plan.groups);
  const { total, serving, whole, moving } = summary;
  const ready = rows.filter(({ state }) => state === "Ready").length;
  return {
    fields: {
      ...present({ problems: statusProblems(refusedFields(refusal)) }),
      sites: rows,
      readySites: `${ready}/${plan.sites.filter(isActive).length}`,
      copies: `${summary.copies}/${effectiveOdgmGroup(plan.observed.group.spec).replicas}`,
      partitions: {
        total,
        serving,
        unavailable: total - serving,
        degraded: serving - whole,
        moving,
      },
      ...remembered(plan),
    },
    conditions: drafts(plan, rows, summary),
  };
}

/** The status fields from the generation. They stay in the status while no member answers. */
function remembered({
  observed,
  current,
  history,
  isNew,
}: GroupPlan): Pick<GroupFields, "assignmentGeneration" | "founder" | "nextSite" | "shardType"> {
  const before = observed.group.status;
  const nextSite = Math.max(current?.nextSite ?? 0, before?.nextSite ?? 0);
  const earlier = isNew ? undefined : before;
  return present({
    assignmentGeneration: current ? Number(current.generation) : earlier?.assignmentGeneration,
    founder: current ? history.founder : earlier?.founder,
    nextSite: nextSite === 0 ? undefined : nextSite,
    shardType: committedShardType(current, earlier),
  });
}

function draft(type: string, isTrue: boolean, { reason, message }: Told): ConditionDraft {
  return { type, status: isTrue ? "True" : "False", reason, message };
}

function drafts(plan: GroupPlan, rows: Rows, summary: Summary): readonly ConditionDraft[] {
  const survival = survivesSiteLoss(plan, rows);
  if (plan.sites.filter(isActive).every((site) => collectionOf(site)?.spec.nodes === 0)) {
    const rests = { reason: REASONS.Disabled, message: "no site has data pods; the data is kept" };
    const types = [conditions.DATA_READY, conditions.FULLY_REPLICATED];
    const absent = types.map((type) => draft(type, false, rests));
    return [draft(conditions.READY, true, rests), ...absent, survival];
  }
  const data = dataReady(plan, rows, summary);
  const lost = plan.irreplaceable.length > 0 ? REASONS.Lost : REASONS.AmbiguousHistory;
  const stalled = firstRow(rows, "Refused", lost);
  const joining = firstRow(rows, "Joining", REASONS.WaitingForPods);
  const unready = stalled ?? (data.status === "True" ? joining : data);
  const busy = work(plan, rows, summary) ?? unready;
  return [
    draft(conditions.READY, unready === undefined, unready ?? data),
    data,
    fullyReplicated(plan, rows, data, summary),
    survival,
    ...(stalled === undefined ? [] : [draft(conditions.STALLED, true, stalled)]),
    ...(stalled !== undefined || busy === undefined
      ? []
      : [draft(conditions.RECONCILING, true, busy)]),
  ];
}

function firstRow(rows: Rows, state: GroupSiteStatus["state"], reason: string): Told | undefined {
  const row = rows.find((one) => one.state === state);
  return row && { reason, message: `${row.environment}: ${row.message ?? state}` };
}

function work(plan: GroupPlan, rows: Rows, { moving, total }: Summary): Told | undefined {
  const told = plan.progress ?? firstRow(rows, "Draining", REASONS.Draining);
  if (told !== undefined) return told;
  const { current } = plan;
  if (moving > 0)
    return { reason: REASONS.Moving, message: `${moving} of ${total} partitions move` };
  if (current?.partitioning !== "Hashed") return undefined;
  const left = slotsLeft(current);
  if (left === 0 && current.moves.length === 0) return undefined;
  return { reason: REASONS.Moving, message: `${left} slots are still to move to new partitions` };
}

function dataReady(plan: GroupPlan, rows: Rows, summary: Summary): ConditionDraft {
  const type = conditions.DATA_READY;
  const counts = `${summary.serving} of ${summary.total} partitions serve`;
  if (summary.serving < summary.total) {
    const first = { reason: REASONS.WaitingForData, message: summary.troubled[0]?.message ?? "" };
    const why = firstRow(rows, "Unreachable", REASONS.Unreachable) ?? plan.progress ?? first;
    return draft(type, false, { reason: why.reason, message: `${counts}; ${why.message}` });
  }
  if (summary.full === 0) return draft(type, true, { reason: REASONS.Available, message: counts });
  const message = `${counts}, ${summary.full} take no new data: ${summary.whyFull}`;
  return draft(type, false, { reason: REASONS.StorageFull, message });
}

function fullyReplicated(
  plan: GroupPlan,
  rows: Rows,
  data: ConditionDraft,
  { whole, total, troubled }: Summary,
): ConditionDraft {
  const type = conditions.FULLY_REPLICATED;
  if (data.status !== "True") return { ...data, type };
  const misplaced = plan.groups.filter(({ partition, replicas }) => {
    const wanted = plan.layout[partition]?.map(({ number }) => number ?? -1) ?? [];
    const held = replicas.map(({ ordinal }) => siteNumberOf(ordinal));
    return wanted.toSorted().join() !== held.toSorted().join();
  });
  const away =
    firstRow(rows, "Unreachable", REASONS.Unreachable) ??
    firstRow(rows, "Behind", REASONS.WaitingForData);
  if (misplaced.length === 0 && whole === total) {
    const message = "every partition has all its replicas, in the sites that should hold them";
    return draft(type, true, { reason: REASONS.Available, message });
  }
  const message =
    misplaced.length > 0
      ? `${misplaced.length} of ${total} partitions are not yet in the sites that should hold them`
      : `${whole} of ${total} partitions have all their replicas; ${troubled[0]?.message ?? ""}`;
  return draft(type, false, away ?? { reason: REASONS.WaitingForData, message });
}

function survivesSiteLoss({ current, observed, history }: GroupPlan, rows: Rows): ConditionDraft {
  const type = conditions.SURVIVES_SITE_LOSS;
  if (current === undefined) {
    const message = "the generation is not known";
    return { type, status: "Unknown", reason: REASONS.WaitingForData, message };
  }
  const names = (some: Rows): string => some.map(({ environment }) => environment).join(" or ");
  const isFatal = (some: Rows, countsSilent: boolean): boolean => {
    const numbers = new Set(some.map(({ number }) => number));
    return presentLossOf(observed, current, history.known, numbers, { countsSilent }) === "Data";
  };
  const fatal = rows.filter((row) => isFatal([row], true));
  if (fatal.length > 0) {
    const what = current.shardType === "Raft" ? "the Raft quorum" : "the only complete copy";
    const message = `losing ${names(fatal)} loses ${what} of a partition; keep backups`;
    return draft(type, false, { reason: REASONS.Degraded, message });
  }
  const holders = rows.filter(({ replicas = 0 }) => replicas > 0);
  const away = holders.filter(({ members = [] }) =>
    members.every((ordinal) => observed.members.get(ordinal)?.kind !== "known"),
  );
  const exposed = holders.filter((row) =>
    isFatal(away.includes(row) ? [row] : [row, ...away], false),
  );
  if (exposed.length > 0) {
    const awaited = away.length > 0 ? names(away) : "a silent replica";
    const message = `losing ${names(exposed)} loses data unless ${awaited} comes back`;
    return { type, status: "Unknown", reason: REASONS.Unreachable, message };
  }
  const deciding = rows.filter(({ number }) =>
    losesQuorum(current.metaVoters, new Set(membersOf(current, number).map(({ id }) => id))),
  );
  const parts = [
    "every partition survives the loss of any one site",
    ...(current.shardType === "Mst" ? ["writes that only that site has are lost"] : []),
    ...(deciding.length > 0
      ? [`without ${names(deciding)}, changes wait until it is given up`]
      : []),
  ];
  return draft(type, true, { reason: REASONS.Available, message: parts.join("; ") });
}
