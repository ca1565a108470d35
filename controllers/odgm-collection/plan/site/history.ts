// Decides which members of other sites a site trusts for reports. Each site formats its stores with
// its own identity, so only the founder of the generation shows whether two members serve the same
// data.
import { StoreState, type MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import { isRetiredSite, siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import { metaSeen, type MetaSeen } from "../meta.ts";
import type { IdentityRecord, MemberSeen, Observed } from "../observed.ts";
import { isOwnOrdinal } from "../ordinals.ts";
import { storedRecord } from "./refusal.ts";

/** The message for a site that does not know the committed generation. */
export const NO_VOTER = "no voter of the meta group answers";

/**
 * The same observations, with other sites' members marked as unreachable if they serve another
 * history, or if their site was given up and may run a meta group of its own.
 */
export function withOwnHistory(observed: Observed): Observed {
  const founder = founderOf(observed);
  const generations = [...observed.members.values()].flatMap((seen) =>
    seen.kind === "known" && historyOf(seen.status) === founder
      ? (seen.status.committed ?? [])
      : [],
  );
  const message =
    founder === undefined
      ? "its generation names no store of this site"
      : "it serves another history";
  const members = [...observed.members].map(([ordinal, seen]): [number, MemberSeen] => {
    if (seen.kind !== "known" || isOwnOrdinal(observed, ordinal)) return [ordinal, seen];
    if (generations.some((one) => isRetiredSite(one, siteNumberOf(ordinal)))) {
      return [ordinal, { kind: "unreachable", message: "its site has left the group" }];
    }
    const { generation, metaGeneration } = seen.status;
    const isBlank = generation === 0n && metaGeneration === 0n;
    const isOurs = isBlank || historyOf(seen.status) === founder;
    return [ordinal, isOurs ? seen : { kind: "unreachable", message }];
  });
  return { ...observed, members: new Map(members) };
}

function historyOf({ founder, committed }: MemberStatus): string {
  return founder === "" ? (committed?.founder ?? "") : founder;
}

/**
 * The founder of this site's history, as reported by one of its recorded stores, or else by a
 * member whose committed generation names such a store.
 */
function founderOf(observed: Observed): string | undefined {
  const record = storedRecord(observed);
  const isRecorded = (store: { readonly ordinal: number; readonly incarnation: string }) => {
    const known = record?.members.get(store.ordinal);
    return known?.kind === "formatted" && known.incarnation === store.incarnation;
  };
  const statuses = [...observed.members.values()].flatMap((seen) =>
    seen.kind === "known" && historyOf(seen.status) !== "" ? [seen.status] : [],
  );
  const witness =
    statuses.find(isRecorded) ??
    statuses.find(({ committed }) => committed?.members.some(isRecorded) === true);
  return witness && historyOf(witness);
}

/**
 * The meta group across all sites, from observations that have passed {@link withOwnHistory}. Only
 * the OdgmGroup founds or restores the meta group.
 */
export function siteMetaSeen(observed: Observed, record: IdentityRecord | undefined): MetaSeen {
  const members = [...observed.members].map(([ordinal, seen]): [number, MemberSeen] => {
    if (seen.kind !== "known" || isOwnOrdinal(observed, ordinal)) return [ordinal, seen];
    return [
      ordinal,
      { kind: "known", status: { ...seen.status, identity: record?.identity ?? "" } },
    ];
  });
  const meta = metaSeen({ ...observed, members: new Map(members) }, record);
  const target = meta.committed === undefined ? undefined : meta.target;
  return { ...meta, target, isNew: false, adopt: undefined, dismissals: [] };
}

/** The reports of the site's own members that have a usable store. */
export function ownStatuses(observed: Observed): readonly MemberStatus[] {
  return [...observed.members].flatMap(([ordinal, seen]) =>
    seen.kind === "known" &&
    seen.status.storeState === StoreState.READY &&
    isOwnOrdinal(observed, ordinal)
      ? [seen.status]
      : [],
  );
}
