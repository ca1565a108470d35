// Identifies callers inside the cluster. A class is vouched for by its own members, or by a gateway
// that called its function; without certificates no caller is trusted. A gateway's credential
// includes the namespace, as "NAMESPACE/package.Class", only if the class is protected or its
// package is in several namespaces, so that members that know no namespaces can read all others.
import { namespaceOfMember } from "#api/workload/oaas/classes/class-address.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import type { SaidCaller, TlsFolder } from "#workloads/platform/tls/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";

import type { DispatcherOptions } from "./calls/options.ts";
import type { ClassRoute } from "./routing/class-route.ts";
import type { Caller } from "./routing/find-class.ts";
import type { RouteTable } from "./routing/table.ts";

/** The dispatcher options that check and issue the credentials of callers. */
export function callersOf(
  folder: TlsFolder | undefined,
  table: RouteTable | undefined,
): Pick<DispatcherOptions, "callerOf" | "credentialOf"> {
  if (folder === undefined || table === undefined) return {};
  const credentials = new CallerCredentials(folder, systemClock);
  // Parsing the certificate costs more than the rest of a call.
  let own = { certificate: folder.current().certificate, names: credentials.names };
  const ownNames = (): readonly string[] => {
    const { certificate } = folder.current();
    if (certificate !== own.certificate) own = { certificate, names: credentials.names };
    return own.names;
  };
  return {
    credentialOf: (cls, namespace, isForProtected) => {
      if (isForProtected) return credentials.issue(`${namespace}/${cls}`);
      // A protected class gets no credential here, because an open class could replay it.
      const route = table.find(cls, namespace === "" ? undefined : namespace);
      if (route?.rules !== undefined) return undefined;
      const isAlone = table.isInOneNamespace(packageOf(cls));
      const isPlain = namespace === "" || (isAlone && table.find(cls)?.namespace === namespace);
      return credentials.issue(isPlain ? cls : `${namespace}/${cls}`);
    },
    callerOf: (text) => {
      const said = credentials.read(text);
      return said && callerIn(said, table, ownNames());
    },
  };
}

/** The calling class, determined from its credential and the credential's signers. */
export function callerIn(
  said: SaidCaller,
  table: Pick<RouteTable, "find">,
  gateways: readonly string[],
): Caller {
  const [cls = "", given] = said.cls.split("/").reverse();
  if (gateways.some((name) => said.signers.includes(name))) {
    if (given !== undefined) return { cls, namespace: given, isTrusted: true };
    const short = table.find(cls);
    const isTrusted = short?.rules === undefined;
    return { cls, namespace: short?.namespace ?? "", isTrusted, isUnscoped: true };
  }
  const namespace = said.signers.map(namespaceOfMember).find((name) => name !== "") ?? "";
  const own = table.find(cls, namespace === "" ? undefined : namespace);
  const isTrusted = own !== undefined && said.signers.some((name) => isOwnMember(own, name));
  if (isTrusted && own.rules !== undefined) return { cls, namespace, isTrusted, hasRules: true };
  return { cls, namespace, isTrusted };
}

/** A credential is valid only in the cluster in which it was signed, by any site of the class. */
function isOwnMember({ linkIdentity, siteMembers }: ClassRoute, name: string): boolean {
  if (name === linkIdentity) return true;
  return [...siteMembers.values()].some((one) => one.identity === name && one.distance < 2);
}
