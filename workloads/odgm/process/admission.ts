// Which clients the mTLS ports of a member admit. Beside the identities of its pod's environment,
// these are the programs of the generation's other sites, so adding a site restarts nothing.
import { siteIdentityOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import {
  clusterOfIdentity,
  mayAdminister,
  mayLink,
  trustedPeerOf,
} from "#api/workload/oaas/programs/peers.ts";
import type { GrpcServer } from "#workloads/platform/index.ts";

import type { Member } from "../member/member.ts";
import type { MemberTls } from "./certificates.ts";

/** Whether a client with this verified URI SAN may call the gRPC method with this path. */
type Admission = (identity: string, path: string) => boolean;

/** The identities in the pod's environment, and the other clusters as they are known now. */
interface Trust extends Pick<MemberTls, "adminIdentity" | "linkIdentities"> {
  readonly folder: Pick<MemberTls["folder"], "peers">;
}

type Generations = Pick<Member, "appliedSpec" | "committed">;

/**
 * Admits clients to port 8082. The cluster's own operator may call every method; see
 * `mayAdminister` for other clients. A generation holds rules and digests of API keys, so once it
 * lists sites, only the hub and their clusters may read it. Until then a member cannot tell which
 * clusters are about to join.
 */
export function adminAdmission({ folder, adminIdentity }: Trust, member: Generations): Admission {
  return (identity, path) => {
    if (identity === adminIdentity) return true;
    const peers = folder.peers();
    if (!mayAdminister(peers, identity, path.slice(path.lastIndexOf("/") + 1))) return false;
    if (trustedPeerOf(peers, identity)?.isHub === true) return true;
    const sites = [member.appliedSpec, member.committed].flatMap((spec) => spec?.sites ?? []);
    const caller = clusterOfIdentity(identity);
    return sites.length === 0 || sites.some(({ cluster }) => cluster === caller);
  };
}

/** Admits to port 8081 the members of all sites, and the gateways of their clusters. */
export function linkAdmission(
  { folder, linkIdentities }: Trust,
  member: Pick<Member, "appliedSpec">,
): Admission {
  const ownCluster = clusterOfIdentity(linkIdentities[0] ?? "");
  return (identity) => {
    if (linkIdentities.includes(identity)) return true;
    const members = (member.appliedSpec?.sites ?? []).map(siteIdentityOf);
    if (clusterOfIdentity(identity) === ownCluster) return members.includes(identity);
    return mayLink(folder.peers(), identity, members);
  };
}

/** Closes the open connections of a site as soon as the generation no longer lists it. */
export function readmitOnNewGenerations(
  server: Pick<GrpcServer, "readmit">,
  member: Generations & Pick<Member, "watch">,
): void {
  let { appliedSpec, committed } = member;
  member.watch(() => {
    if (member.appliedSpec === appliedSpec && member.committed === committed) return;
    ({ appliedSpec, committed } = member);
    server.readmit();
  });
}
