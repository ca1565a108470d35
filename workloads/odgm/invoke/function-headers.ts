// The headers with which a member calls a function. Functions trust them, so no caller may set
// them.
import type { CollectionFunction, CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { renderAttemptTerms, TERMS_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { FORMER_KEY_HEADER } from "#api/workload/oaas/calls/call-format.ts";
import { FIRST_KEY_HEADER, parseKeyAliases } from "#api/workload/oaas/calls/derived-keys.ts";
import type { DurableAttempt } from "#api/workload/oaas/calls/durable.ts";
import {
  DURABLE_HEADER,
  renderDurableAttempt,
  RETRIED_BY_HEADER,
} from "#api/workload/oaas/calls/durable.ts";
import { ORIGIN_HEADER, OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import {
  CRASHED_ON_HEADER,
  NOTICES_HEADER,
  SUSPECT_HEADER,
} from "#api/workload/oaas/calls/suspects.ts";
import { CLIENT_HEADER } from "#api/workload/oaas/programs/function.ts";
import { CALLER_HEADER, SEAL_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { isFromTrustedTurn } from "#workloads/core/grid/turns/index.ts";

import type { DataCall } from "../base/call.ts";
import { principalIn, withPrincipal } from "../meta/principals.ts";
import { allows } from "../shards/call-format.ts";
import { inheritedOwner } from "./sends/call-origin.ts";

/** A call of a function, as far as its headers depend on it. */
interface HeaderSource {
  readonly call: Pick<DataCall, "headers">;
  readonly fn: CollectionFunction;
  readonly spec: Pick<CollectionSpec, "callFormat" | "collection" | "resolvedClassJson">;
  readonly durable?: DurableAttempt | undefined;
  readonly terms?: AttemptTerms | undefined;
}

/**
 * These headers describe one call to its member, or one attempt to its function, so they are not
 * passed on.
 */
const NOT_PASSED_ON: ReadonlySet<string> = new Set([
  DURABLE_HEADER,
  TERMS_HEADER,
  ORIGIN_HEADER,
  SEAL_HEADER,
  SUSPECT_HEADER,
  CRASHED_ON_HEADER,
  NOTICES_HEADER,
  FORMER_KEY_HEADER,
  FIRST_KEY_HEADER,
  CLIENT_HEADER,
]);

/** A copy of the caller's headers without those that no function may get, in any spelling. */
export function passedOn(headers: DataCall["headers"]): Record<string, string> {
  const passed: Record<string, string> = {};
  for (const name of Object.keys(headers)) {
    if (!NOT_PASSED_ON.has(name.toLowerCase())) passed[name] = headers[name] ?? "";
  }
  return passed;
}

/** The terms of a call without a record. `headers` are its caller's, without its own turn. */
export function termsOf(
  spec: HeaderSource["spec"],
  headers: DataCall["headers"],
  notes?: AttemptTerms["notes"],
): AttemptTerms {
  return {
    holds: false,
    hasScopedKeys: allows(spec, "scopedKeys"),
    isNested: isFromTrustedTurn(headers),
    notes,
  };
}

/**
 * Returns the headers for a function: the terms of the attempt, the credential of its class and, if
 * the class is protected, the principal. An external function gets no credential, neither its own
 * nor its caller's, because other packages of the namespace accept it, too.
 */
export function functionHeaders(
  callers: { issue(cls: string): string } | undefined,
  { call, fn, spec, durable, terms }: HeaderSource,
): DataCall["headers"] {
  const principal = principalIn(spec, call.headers);
  const headers = passedOn(withPrincipal(call.headers, principal));
  if (durable !== undefined) {
    headers[DURABLE_HEADER] = renderDurableAttempt(durable);
    headers[RETRIED_BY_HEADER] = "durable";
  } else {
    const owner = inheritedOwner(call.headers);
    if (owner !== undefined) headers[OWNER_HEADER] = owner;
  }
  if (fn.protocol !== "Http" && !fn.external) {
    headers[TERMS_HEADER] = renderAttemptTerms(terms ?? termsOf(spec, call.headers));
    const formerKey = parseKeyAliases(call.headers).first;
    if (formerKey !== undefined) headers[FORMER_KEY_HEADER] = formerKey;
  }
  if (fn.external) {
    const { [CALLER_HEADER]: _, ...others } = headers;
    return others;
  }
  const credential = callers?.issue(spec.collection);
  if (credential) headers[CALLER_HEADER] = credential;
  return headers;
}
