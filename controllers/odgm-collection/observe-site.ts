// The members of a site's group. Pods of this cluster are found in the cache. Those of other
// clusters are named by the generation, which the first member of each site helps to find.
import type { Pod } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import type { GroupMember, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { collectionIdentity, memberAddresses } from "#api/workload/oaas/programs/odgm-names.ts";
import { firstOrdinalOf, siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { KINDS, type Live, type ObjectKey, type Reader } from "#controllers/runtime/index.ts";

import { memberTarget } from "./observe-pods.ts";
import type { Observed, SeenTarget } from "./plan/observed.ts";
import { ownSite } from "./plan/ordinals.ts";
import type { CollectionPort, MemberView } from "./port.ts";
import { podSelector } from "./render.ts";
import type { SiteMemory } from "./site-memory.ts";

/** The caches, port and memory from which {@link observeGroup} reads. */
export interface GroupSources {
  readonly reader: Reader;
  readonly port: CollectionPort;
  readonly memory: SiteMemory;
  readonly clusterUid: string;
}

/** Observes the members of all sites, including this site's `own`, and the site's turn. */
export async function observeGroup(
  collection: Live<OdgmCollection>,
  own: readonly SeenTarget[],
  sources: GroupSources,
): Promise<Pick<Observed, "members" | "targets" | "turn">> {
  const { port, memory } = sources;
  const key = { namespace: collection.metadata.namespace ?? "", name: collection.metadata.name };
  // A site that is scaled to zero does not need to observe the other sites.
  const isResting = collection.spec.nodes === 0;
  const others = (collection.spec.group?.members ?? []).filter(
    ({ id }) => !isResting && id - 1 !== ownSite({ collection }),
  );
  const find = (): readonly SeenTarget[] => [
    ...own,
    ...others.flatMap((site) => targetsOf(site, key, sources)),
  ];
  let targets = find();
  let members = await port.members(key, targets);
  const named = namedOrdinals(members);
  if (named.length > 0 && named.join() !== memory.ordinals(key).join()) {
    memory.setOrdinals(key, named);
    targets = find();
    members = await port.members(key, targets);
  }
  const turn = memory.turn(key);
  return {
    members,
    targets: new Map(targets.map((target) => [target.ordinal, target])),
    ...(turn === undefined ? {} : { turn }),
  };
}

/**
 * The targets of one site. Addresses come from the spec; a generation, which a tenant controls,
 * contributes only ordinals.
 */
function targetsOf(
  site: GroupMember,
  key: ObjectKey,
  { reader, memory, clusterUid }: GroupSources,
): readonly SeenTarget[] {
  const { namespace } = key;
  const { cluster = clusterUid, collection: name = key.name } = site;
  const identity = collectionIdentity(cluster, { namespace, name });
  const isThere = (ordinal: number): boolean => siteNumberOf(ordinal) === site.id - 1;
  if (cluster === clusterUid) {
    return reader
      .list(KINDS.Pod, { namespace, labels: podSelector(name) })
      .flatMap((pod) => memberTarget(pod, identity))
      .filter(({ ordinal }) => isThere(ordinal));
  }
  const ordinals = new Set([firstOrdinalOf(site.id - 1), ...memory.ordinals(key).filter(isThere)]);
  return [...ordinals].map((ordinal) => ({
    ordinal,
    address: memberAddresses(namespace, name, ordinal).admin,
    identity,
  }));
}

function namedOrdinals(members: ReadonlyMap<number, MemberView>): readonly number[] {
  const named = [...members.values()].flatMap((seen) =>
    seen.kind === "known" ? (seen.status.committed?.members ?? []) : [],
  );
  return [...new Set(named.map(({ ordinal }) => ordinal))].sort((a, b) => a - b);
}

/** The sites among `collections` whose group lists the collection of this pod. */
export function sitesBeside(
  pod: Live<Pod>,
  collections: readonly Live<OdgmCollection>[],
): readonly Live<OdgmCollection>[] {
  const isOfPod = ({ collection }: GroupMember): boolean =>
    collection !== undefined &&
    podSelector(collection)[LABELS.instance] === pod.metadata.labels?.[LABELS.instance];
  return collections.filter(({ spec }) => spec.group?.members.some(isOfPod) === true);
}
