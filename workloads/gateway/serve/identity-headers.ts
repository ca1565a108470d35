// The credential of a class can act as any user of its package. The ports for outside clients
// remove it and the principal from every request, so a leaked credential is useless there.
import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import type { FieldList } from "#workloads/core/net/http2/index.ts";

/** The headers that only classes may send. */
export const IDENTITY_HEADERS: readonly string[] = [CALLER_HEADER, PRINCIPAL_HEADER];

/** Removes these headers from an HTTP/2 field list, which alternates names and values. */
export function withoutHeaders(fields: FieldList, names: readonly string[]): FieldList {
  if (names.length === 0) return fields;
  return fields.filter((_, at) => !names.includes(fields[at - (at % 2)] ?? ""));
}
