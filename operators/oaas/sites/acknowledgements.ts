// Which clusters trust a new CA. Every cluster lists the CAs of its peers in oaas-site, in earlier
// releases too. The hub collects those lists and passes the result on in its offer. Pure.
import { authorityIdsOf } from "#controllers/runtime/certificates/authority.ts";

import type { Acknowledgement, KnownCluster, SiteReport } from "./documents.ts";

/** Who trusts each CA of the offered clusters that are in a rotation, and so have several. */
export function computeAcknowledgements(
  offered: readonly KnownCluster[],
  reports: readonly Pick<SiteReport, "cluster" | "peers">[],
): readonly Acknowledgement[] {
  return offered.flatMap(({ cluster, caBundle }) => {
    const authorities = authorityIdsOf(caBundle);
    if (authorities.length < 2) return [];
    const held = reports.map(({ cluster: holder, peers }) => {
      const entry = peers.find((one) => one.cluster === cluster && !one.isRevoked);
      return { holder, ids: authorityIdsOf(entry?.caBundle ?? "") };
    });
    return authorities.map((authority) => {
      const by = held.filter(({ ids }) => ids.includes(authority)).map(({ holder }) => holder);
      return { cluster, authority, by: [...new Set(by)].sort() };
    });
  });
}

/**
 * The peers that are not known to trust a CA of this cluster, each named by its first Environment
 * at the hub. Revoked peers do not count.
 */
export function awaitedPeers(
  { cluster, authority }: Omit<Acknowledgement, "by">,
  known: readonly KnownCluster[],
  acknowledgements: readonly Acknowledgement[] = [],
): readonly string[] {
  const { by = [] } =
    acknowledgements.find((one) => one.cluster === cluster && one.authority === authority) ?? {};
  return known
    .filter((peer) => !peer.isRevoked && !by.includes(peer.cluster))
    .map((peer) => peer.environments[0] ?? peer.cluster);
}
