// The additional status of a site: the stores that the hub may admit, and sites that are cut off.
import { REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { SiteStore, SiteStores } from "#api/oaas/v1alpha1/index.ts";

import type { MemberRecord, Observed } from "../plan/observed.ts";
import { ownSite } from "../plan/ordinals.ts";
import type { CollectionPlan } from "../plan/plan.ts";
import { awaitedSites, isConfirmed } from "../plan/site/confirmation.ts";
import { ownStatuses } from "../plan/site/history.ts";
import { awaitsOrdinals, siteOfStores, storedRecord } from "../plan/site/refusal.ts";

/**
 * Reports the stored identity record, never the planned one, because the hub must not admit a store
 * that is not recorded.
 */
export function siteFields(observed: Observed): { readonly site?: SiteStores } {
  const record = storedRecord(observed);
  const { group, collection } = observed.collection.spec;
  if (record?.collection !== collection) return {};
  if (group === undefined && record.site === undefined) return {};
  const stores = [...record.members].sort(([a], [b]) => a - b).map(storeOf);
  const number = siteOfStores(observed) ?? ownSite(observed);
  const { identity } = record;
  return { site: { number, identity, ...(stores.length === 0 ? {} : { stores }) } };
}

function storeOf([ordinal, member]: readonly [number, MemberRecord]): SiteStore {
  if (member.kind !== "formatted") {
    return { ordinal, state: member.kind === "intent" ? "Intent" : "Evacuated" };
  }
  return { ordinal, state: "Formatted", incarnation: member.incarnation };
}

/** The advice for a StatefulSet that the API server has stored without its first ordinal. */
export function ordinalsProblem(observed: Observed): string | undefined {
  const { set } = observed;
  if (set === undefined || set.isPredecessors === true || !awaitsOrdinals(observed))
    return undefined;
  // The StatefulSet of a refused site keeps the ordinals of its stores.
  if ((siteOfStores(observed) ?? ownSite(observed)) !== ownSite(observed)) return undefined;
  return (
    `spec.group.site: the API server has dropped ordinals.start of the StatefulSet, which site ` +
    `${ownSite(observed)} needs; use Kubernetes 1.31 or newer`
  );
}

/**
 * DataReady as this site sees it. Its functions use only its own members, so one of those must
 * serve. The message names the sites that none of them reaches.
 */
export function withSiteView(
  observed: Observed,
  plan: CollectionPlan,
  data: ConditionDraft,
): ConditionDraft {
  const { group } = observed.collection.spec;
  if (group === undefined || plan.nodes === 0) return data;
  const serving = ownStatuses(observed).filter(({ generation }) => generation > 0n);
  if (serving.length === 0 && data.status === "True") {
    const trouble = observed.pods.find((pod) => pod.trouble !== undefined)?.trouble;
    const why = trouble ?? plan.progress;
    const message = `no member of this site serves${why === undefined ? "" : `: ${why.message}`}`;
    return { ...data, status: "False", reason: why?.reason ?? REASONS.WaitingForPods, message };
  }
  // Faults of this site's stores and pods come first, because waiting does not end them.
  const hasFault =
    plan.troubles.length > 0 || observed.pods.some((pod) => pod.trouble !== undefined);
  if (serving.length > 0 && (data.status === "True" || !hasFault) && !isConfirmed(observed)) {
    const awaited = awaitedSites(observed).join(", ");
    const message =
      `its stores are not served until confirmed by ${awaited}; ` +
      "if this site was given up, see the status of the package";
    return { ...data, status: "False", reason: REASONS.Unconfirmed, message };
  }
  const contacts = serving.flatMap(({ sites }) => sites);
  const silent = group.members.filter(({ id }) => {
    const told = contacts.filter(({ site }) => site === id - 1);
    return told.length > 0 && !told.some(({ reachable }) => reachable);
  });
  if (silent.length === 0) return data;
  const names = silent.map(({ environment }) => environment).join(", ");
  const kept =
    plan.committed === undefined || silent.length === group.members.length - 1
      ? "; a site that the hub cannot reach keeps its old class, rules and API keys"
      : "";
  const isVague = data.reason === REASONS.WaitingForData;
  const message = `${data.message}; no contact with ${names}${kept}`;
  return { ...data, reason: isVague ? REASONS.Unreachable : data.reason, message };
}
