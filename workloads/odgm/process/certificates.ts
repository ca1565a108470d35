// The certificates of a member: its own towards others, and the credentials of the functions that
// call.
import type { Logger } from "#api/base/index.ts";
import { namespaceOfMember } from "#api/workload/class-address.ts";
import type { OdgmRole } from "#api/workload/odgm.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import type { TlsFolder } from "#workloads/platform/index.ts";
import { CallerCredentials, openTlsFolder } from "#workloads/platform/index.ts";

import type { Callers } from "../invoke/function-call.ts";
import type { Member } from "../member/member.ts";

/** What a member shows to others, and which identities it admits. */
export interface MemberTls {
  readonly folder: TlsFolder;
  readonly adminIdentity: string;
  readonly linkIdentities: readonly string[];
  readonly peers: { readonly folder: TlsFolder; readonly identity: string };
}

/** Opens the folder of certificates; undefined if the program has none. */
export async function openTls(role: OdgmRole, log: Logger): Promise<MemberTls | undefined> {
  if (role.kind !== "member" || role.tls === undefined) return undefined;
  const folder = await openTlsFolder(role.tls.folder, { log });
  // The first identity is the collection's own: that of every member.
  const identity = role.tls.linkIdentities[0] ?? "";
  return { ...role.tls, folder, peers: { folder, identity } };
}

/** Members vouch for their own class, gateways for those whose functions they call. */
export function callersOf({ folder, linkIdentities }: MemberTls, member: Member): Callers {
  const credentials = new CallerCredentials(folder, systemClock);
  const [own = "", ...gateways] = linkIdentities;
  return {
    namespace: namespaceOfMember(own),
    issue: (cls) => credentials.issue(cls),
    callerOf: (text) => {
      const said = credentials.read(text);
      if (said === undefined) return undefined;
      const [cls = "", namespace] = said.cls.split("/").reverse();
      // Of a package that is in several namespaces gateways say which one calls.
      if (namespace !== undefined && namespace !== namespaceOfMember(own)) return undefined;
      const isOurs = cls === member.owner.collection && said.signers.includes(own);
      const isVouchedFor = isOurs || gateways.some((name) => said.signers.includes(name));
      return isVouchedFor ? cls : undefined;
    },
  };
}
