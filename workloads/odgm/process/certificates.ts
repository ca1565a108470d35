// The certificates of a member: those that identify it to others, and the credentials of the
// functions that call it.
import type { Logger } from "#api/base/index.ts";
import type { CollectionSite } from "#api/gen/oaas-admin_pb.ts";
import { namespaceOfMember } from "#api/workload/oaas/classes/class-address.ts";
import { siteIdentityOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import type { OdgmRole } from "#api/workload/oaas/programs/odgm.ts";
import { mayLink } from "#api/workload/oaas/programs/peers.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { CallerCredentials, openTlsFolder, type TlsFolder } from "#workloads/platform/index.ts";
import { CredentialReader } from "#workloads/platform/tls/index.ts";

import type { Callers } from "../invoke/function-call.ts";
import type { Member } from "../member/member.ts";
import { isProtected } from "../meta/class-settings.ts";
import type { Membership } from "./membership.ts";

/** A member's own certificate, and the identities that it admits. */
export interface MemberTls {
  readonly folder: TlsFolder;
  readonly adminIdentity: string;
  readonly linkIdentities: readonly string[];
  readonly peers: { readonly folder: TlsFolder; readonly identity: string };
}

/** Opens the folder of certificates; undefined if the program has none. */
export async function openTls(
  role: OdgmRole,
  membership: Membership | undefined,
  log: Logger,
): Promise<MemberTls | undefined> {
  const own = membership?.tls;
  // Fixed members have no admin port, and admit only each other.
  const fixed = own && { folder: own.folder, adminIdentity: "", linkIdentities: [own.identity] };
  const tls = role.kind === "member" ? role.tls : fixed;
  if (tls === undefined) return undefined;
  const folder = await openTlsFolder(tls.folder, { log });
  // The first identity is that of the collection, which all its members share.
  const identity = tls.linkIdentities[0] ?? "";
  return { ...tls, folder, peers: { folder, identity } };
}

/**
 * Members issue credentials for their own classes, and gateways for the classes whose functions
 * they call. For a class with sites, so do the programs of its other sites, whose calls arrive over
 * the link.
 */
export function callersOf({ folder, linkIdentities }: MemberTls, member: Member): Callers {
  const credentials = new CallerCredentials(folder, systemClock);
  const ofAnyCluster = new CredentialReader(
    () => folder.trust()?.bundle ?? folder.current().ca,
    systemClock,
    (certificate) => folder.trust()?.problemOf(certificate) === undefined,
  );
  const [own = "", ...gateways] = linkIdentities;
  const ownNamespace = namespaceOfMember(own);
  const sites = (): readonly CollectionSite[] => member.appliedSpec?.sites ?? [];
  return {
    namespace: ownNamespace,
    issue: (cls) => credentials.issue(cls),
    mayBeForeign: (text) => sites().length > 0 && credentials.read(text) === undefined,
    callerOf: (text) => {
      const members = sites().map(siteIdentityOf);
      const said = (members.length === 0 ? credentials : ofAnyCluster).read(text);
      if (said === undefined) return undefined;
      const [cls = "", namespace] = said.cls.split("/").reverse();
      if (namespace !== undefined && namespace !== ownNamespace) return undefined;
      const isOwn = member.isGrid
        ? member.collections.some(({ name }) => name === cls)
        : cls === member.owner.collection;
      const isMember = (name: string): boolean => name === own || members.includes(name);
      const isGateway = (name: string): boolean =>
        gateways.includes(name) || (!isMember(name) && mayLink(folder.peers(), name, members));
      if (isOwn && said.signers.some(isMember)) return cls;
      if (!said.signers.some(isGateway)) return undefined;
      // A gateway omits the namespace for an open package that exists in only one. Such a
      // credential may have been issued to a class of the same name in another namespace.
      const needsNamespace = member.collections.some(({ spec }) => isProtected(spec));
      return needsNamespace && namespace === undefined ? undefined : cls;
    },
  };
}
