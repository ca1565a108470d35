// Which class a call means where several namespaces have one of the same name. Pure.
import { classPath } from "#api/workload/oaas/classes/class-address.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import { GrpcCode } from "#workloads/core/net/rest/index.ts";

import type { ClassRoute } from "./class-route.ts";
import type { Routes } from "./table.ts";

/** The class of a function that calls. */
export interface Caller {
  readonly cls: string;
  /** Empty: not known. */
  readonly namespace: string;
  /** Its class is vouched for, so that Internal and Private are open to it as they should be. */
  readonly isTrusted: boolean;
  /** A gateway signed the credential without a namespace; `namespace` is that of the table. */
  readonly isUnscoped?: true;
  /** A member of the class signed the credential, and the class has rules. */
  readonly hasRules?: true;
}

/** A class as a call names it. */
export interface ClassSubject {
  readonly cls: string;
  /** undefined: the caller named none. */
  readonly namespace?: string | undefined;
  /** undefined: the call is from outside. */
  readonly caller?: Caller | undefined;
}

/** Namespaces that an error names. */
const ADDRESSES_MAX = 16;

/**
 * The class that is meant; undefined if it is not there. Without a namespace functions mean the
 * class of their own one, and that of another one only if theirs never had it and it is not of
 * their own package. All others mean the owner of the short address.
 */
export function findClass(routes: Routes, subject: ClassSubject): ClassRoute | undefined {
  const { cls, namespace, caller } = subject;
  if (namespace !== undefined) return routes.find(cls, namespace);
  const short = routes.find(cls);
  const from = caller?.namespace ?? "";
  // It may mean another namespace's: the refusal has the addresses.
  const isUnsure = caller !== undefined && from === "";
  if (isUnsure && (short?.otherNamespaces.size ?? 0) > 0) return undefined;
  // Tables of older operators and those written by hand name no namespaces.
  if (from === "" || short?.namespace === from || short?.namespace === "") return short;
  const own = routes.find(cls, from);
  if (own !== undefined || short === undefined) return own;
  const isOwn = packageOf(caller?.cls ?? "") === packageOf(cls) || short.otherNamespaces.has(from);
  return isOwn ? undefined : short;
}

/**
 * The answer to a call for a class that {@link findClass} does not find. It names the
 * addresses of open classes only.
 */
export function noClass(routes: Routes, subject: ClassSubject): CallFault {
  const { cls, namespace, caller } = subject;
  const reason = "NO_CLASS";
  const code = GrpcCode.notFound;
  const addresses = [...routes.all()]
    .filter((route) => route.cls === cls && route.namespace !== "" && route.rules === undefined)
    .map((route) => classPath(cls, route.namespace))
    .sort();
  const from = namespace ?? (caller?.namespace === "" ? undefined : caller?.namespace);
  const where = from === undefined ? "here" : `in namespace "${from}"`;
  const message = `class "${cls}" is not served ${where}`;
  if (addresses.length === 0) return { code, reason, message };
  const named = addresses.slice(0, ADDRESSES_MAX).join(", ");
  const more = addresses.length > ADDRESSES_MAX ? ", ..." : "";
  return { code, reason, message: `${message}; there is ${named}${more}` };
}
