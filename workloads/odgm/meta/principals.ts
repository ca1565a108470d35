// Decides on whose behalf a call of a protected class runs. A principal is handled as the text of
// its header, which members trust once a call has been admitted. Open classes have no principals.
import {
  ANONYMOUS,
  classPrincipal,
  encodePrincipal,
  PRINCIPAL_HEADER,
} from "#api/workload/oaas/access/principal.ts";
import { ALARM_NAME_PREFIX } from "#api/workload/oaas/calls/write-limits.ts";
import {
  splitStoredPrincipal,
  withStoredPrincipal,
} from "#workloads/core/grid/invocations/index.ts";
import type { LaterCall, ObjectWrite } from "#workloads/core/grid/store/index.ts";

import type { DataCall } from "../base/call.ts";
import { isProtected, type ClassSpec } from "./class-settings.ts";

type Headers = DataCall["headers"];

/**
 * Returns the principal of a call; undefined if the class is open. A call without one was admitted
 * or stored while the class was open. Anyone may have made it, so it is anonymous.
 */
export function principalIn(spec: ClassSpec, headers: Headers): string | undefined {
  return isProtected(spec) ? (headers[PRINCIPAL_HEADER] ?? ANONYMOUS) : undefined;
}

/** Returns the principal of the class itself. A member without certificates has no namespace. */
export function ownPrincipal({ collection }: ClassSpec, namespace = ""): string {
  return encodePrincipal(classPrincipal(namespace, collection));
}

/** Returns the headers with this principal, or without any if it is undefined. */
export function withPrincipal(headers: Headers, principal: string | undefined): Headers {
  if (headers[PRINCIPAL_HEADER] === principal) return headers;
  const { [PRINCIPAL_HEADER]: _, ...others } = headers;
  return principal === undefined ? others : { ...others, [PRINCIPAL_HEADER]: principal };
}

/** Returns the write with its principal in each send that it queues. */
export function withQueuingPrincipal(
  write: ObjectWrite,
  spec: ClassSpec,
  headers: Headers,
): ObjectWrite {
  if (write.kind !== "mutate" || write.terms?.later === undefined) return write;
  const principal = principalIn(spec, headers);
  const later = write.terms.later.map((call): LaterCall => {
    const { name, request } = call;
    if (request === undefined || name.startsWith(ALARM_NAME_PREFIX)) return call;
    // In an open class, bytes that imitate a stored principal must not count after it gets rules.
    if (principal === undefined && splitStoredPrincipal(request).principal === undefined)
      return call;
    return { ...call, request: withStoredPrincipal(request, principal ?? ANONYMOUS) };
  });
  return { ...write, terms: { ...write.terms, later } };
}
