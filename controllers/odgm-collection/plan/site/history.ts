// Which members of other sites a site believes. Each site formats its stores with an identity of
// its own, so the founder of the generation tells whether two members serve the same data.
import type { MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import { StoreState } from "#api/gen/oaas-admin_pb.ts";

import type { MetaSeen } from "../meta.ts";
import { metaSeen } from "../meta.ts";
import type { IdentityRecord, MemberSeen, Observed } from "../observed.ts";
import { isOwnOrdinal } from "../ordinals.ts";
import { storedRecord } from "./refusal.ts";

/** Why a site does not know the committed generation. */
export const NO_VOTER = "no voter of the meta group answers";

/** The same picture, in which foreign members of another history count as unreachable. */
export function withOwnHistory(observed: Observed): Observed {
  const founder = founderOf(observed);
  const message =
    founder === undefined
      ? "its generation names no store of this site"
      : "it serves another history";
  const members = [...observed.members].map(([ordinal, seen]): [number, MemberSeen] => {
    if (seen.kind !== "known" || isOwnOrdinal(observed, ordinal)) return [ordinal, seen];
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

/** As a recorded store says, or else a generation that names one. */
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
 * The meta group over all sites, for a picture from {@link withOwnHistory}. Founding and restoring
 * it is left to the OdgmGroup.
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
  return { ...meta, target, isNew: false, adopt: undefined };
}

/** What the site's own members with a usable store say. */
export function ownStatuses(observed: Observed): readonly MemberStatus[] {
  return [...observed.members].flatMap(([ordinal, seen]) =>
    seen.kind === "known" &&
    seen.status.storeState === StoreState.READY &&
    isOwnOrdinal(observed, ordinal)
      ? [seen.status]
      : [],
  );
}
