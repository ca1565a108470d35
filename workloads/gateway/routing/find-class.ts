// Determines which class a call refers to when several namespaces have a class of the same name.
// Pure.
import { create } from "@bufbuild/protobuf";

import { FailureDetailsSchema } from "#api/gen/oaas-stream_pb.ts";
import { classPath } from "#api/workload/oaas/classes/class-address.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import { GrpcCode, type CallFault } from "#workloads/core/net/rest/index.ts";

import type { ClassRoute } from "./class-route.ts";
import type { Routes } from "./table.ts";

/** The class of the calling function. */
export interface Caller {
  readonly cls: string;
  /** Empty if the caller's namespace is unknown. */
  readonly namespace: string;
  /** Whether the class is vouched for, which Internal and Private functions require. */
  readonly isTrusted: boolean;
  /**
   * Set if a gateway signed the credential without a namespace. `namespace` then comes from the
   * routing table.
   */
  readonly isUnscoped?: true;
  /** Set if a member of the class signed the credential and the class has rules. */
  readonly hasRules?: true;
}

/** A class as a call names it. */
export interface ClassSubject {
  readonly cls: string;
  /** Undefined if the caller named no namespace. */
  readonly namespace?: string | undefined;
  /** Undefined if the call comes from an outside client. */
  readonly caller?: Caller | undefined;
}

/** Maximum number of namespaces that an error message lists. */
const ADDRESSES_MAX = 16;

/**
 * Finds the class that a call means; undefined if there is none. Without a namespace, a function
 * means the class in its own namespace. It gets that of another namespace only if its own never had
 * the class and the class is of another package. All other callers mean the class that has the
 * short address.
 */
export function findClass(routes: Routes, subject: ClassSubject): ClassRoute | undefined {
  const { cls, namespace, caller } = subject;
  if (namespace !== undefined) return routes.find(cls, namespace);
  const short = routes.find(cls);
  const from = caller?.namespace ?? "";
  // A caller of unknown namespace may mean another class, so refuse and list the addresses.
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
  const namespaces = [...routes.all()]
    .filter((route) => route.cls === cls && route.namespace !== "" && route.rules === undefined)
    .map((route) => route.namespace)
    .sort((a, b) => (classPath(cls, a) < classPath(cls, b) ? -1 : 1));
  const from = namespace ?? (caller?.namespace === "" ? undefined : caller?.namespace);
  const where = from === undefined ? "here" : `in namespace "${from}"`;
  const message = `class "${cls}" is not served ${where}`;
  if (namespaces.length === 0) return { code, reason, message };
  const details = create(FailureDetailsSchema, { namespaces: namespaces.slice(0, ADDRESSES_MAX) });
  const named = details.namespaces.map((one) => classPath(cls, one)).join(", ");
  const more = namespaces.length > ADDRESSES_MAX ? ", ..." : "";
  return { code, reason, message: `${message}; there is ${named}${more}`, details };
}
