// The space for new volumes that targets report in their status.
import type { LabelSelector } from "../../meta/index.ts";
import type { FailureDomain, OstTarget } from "../../rawstor/v1alpha1/index.ts";
import { effectiveOstTarget } from "../../rawstor/v1alpha1/index.ts";
import { selects } from "./target-selector.ts";

/** Free bytes of the targets that take volumes with this selector, by failure domain. */
export function freeByDomain(
  failureDomain: FailureDomain,
  selector: LabelSelector | undefined,
  targets: readonly OstTarget[],
): ReadonlyMap<string, readonly number[]> {
  const domains = new Map<string, number[]>();
  for (const target of targets.filter(({ metadata }) => selects(selector, metadata.labels))) {
    const domain = domainOf(target, failureDomain);
    if (domain === undefined || !takesVolumes(target)) continue;
    const free = target.status?.capacity?.availableBytes ?? 0;
    domains.set(domain, [...(domains.get(domain) ?? []), free]);
  }
  return domains;
}

/** Whether new copies may be placed on the target. */
export function takesVolumes({ metadata, spec, status }: OstTarget): boolean {
  const { maintenance, weight } = effectiveOstTarget(spec);
  const isReady = status?.conditions?.some((one) => one.type === "Ready" && one.status === "True");
  const isGoing = (metadata as { readonly deletionTimestamp?: unknown }).deletionTimestamp;
  return isReady === true && isGoing === undefined && maintenance === "None" && weight > 0;
}

/** The failure domain of a target; undefined if its rack or zone is unknown. */
export function domainOf(
  { metadata, spec, status }: OstTarget,
  domain: FailureDomain,
): string | undefined {
  const { rack, zone } = status?.topology ?? {};
  switch (domain) {
    case "Target":
      return metadata.name;
    case "Host":
      return spec.nodeName;
    case "Rack":
      return rack === undefined ? undefined : `${zone ?? ""}/${rack}`;
    case "Zone":
      return zone;
  }
}
