// The context of a running call, which the SDK passes on with every nested call: the trace, the
// token of an exclusive call, the credential of the calling function, the principal, and the header
// that says how the call is retried. AsyncLocalStorage carries it through all work that the handler
// starts, so that authors need not pass it themselves.
import { AsyncLocalStorage } from "node:async_hooks";
import { createHash } from "node:crypto";

import { assert } from "#api/base/index.ts";
import { parseAttemptTerms, TERMS_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { RETRIED_BY_HEADER } from "#api/workload/oaas/calls/durable.ts";
import { OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import { KEY_NAMESPACE_HEADER } from "#api/workload/oaas/calls/derived-keys.ts";
import {
  CALLER_HEADER,
  chainOf,
  EXCLUSIVE_HEADER,
} from "#workloads/core/grid/call-metadata/index.ts";
import { activeTraceParent } from "#workloads/platform/tracing/spans.ts";

import type { Caller } from "./caller.ts";

const HANDED_ON = [
  "traceparent",
  "tracestate",
  EXCLUSIVE_HEADER,
  CALLER_HEADER,
  RETRIED_BY_HEADER,
  OWNER_HEADER,
  KEY_NAMESPACE_HEADER,
] as const;
const HANDED_ON_WITH_RULES = [...HANDED_ON, PRINCIPAL_HEADER] as const;

/** The context of one running handler. */
interface Given {
  readonly call: CallContext;
  readonly headers: Readonly<Record<string, string>>;
  /** The deadline of the call on the clock of `performance.now()`; infinite if it has none. */
  readonly deadlineAtMs: number;
  readonly caller: Caller | undefined;
  /** Whether the handler has read its caller. Set by `currentCaller`, and never reset. */
  wasCallerRead: boolean;
  /** Delays the handler's outgoing requests. Set by `holdRequests`, and never reset. */
  hold: (() => Promise<void>) | undefined;
  /** Set by the first `attemptSecret`, because each chunk of a stream needs it. */
  secret?: string;
}

/** The deadline and the headers of an incoming call. */
export interface CallContext {
  readonly deadlineAtMs: number;
  header(name: string): string | undefined;
}

const current = new AsyncLocalStorage<Given>();

/**
 * Runs the handler of a call. `admitted` is given only for a protected class, after the credential
 * was verified; without it the principal header is ignored.
 */
export function runFor<T>(
  call: CallContext,
  run: () => T,
  admitted?: { readonly caller: Caller | undefined },
): T {
  const headers: Record<string, string> = {};
  for (const name of admitted === undefined ? HANDED_ON : HANDED_ON_WITH_RULES) {
    const value = call.header(name);
    if (value !== undefined) headers[name] = value;
  }
  const { deadlineAtMs } = call;
  const caller = admitted?.caller;
  const given = { call, headers, deadlineAtMs, caller, wasCallerRead: false, hold: undefined };
  return current.run(given, run);
}

/**
 * Returns the caller of the running call, for code that has no `this`, such as a static method.
 * Returns undefined for an anonymous caller, in a class without rules, and outside a call.
 */
export function currentCaller(): Caller | undefined {
  const given = current.getStore();
  if (given !== undefined) given.wasCallerRead = true;
  return given?.caller;
}

/** Whether the running call has used {@link currentCaller}, so that its result may depend on it. */
export function wasCallerRead(): boolean {
  return current.getStore()?.wasCallerRead === true;
}

/** Makes every further request of the running call wait for `hold` before it leaves. */
export function holdRequests(hold: () => Promise<void>): void {
  const given = current.getStore();
  assert(given !== undefined, "only a running call holds its requests");
  given.hold = hold;
}

/** The promise that a request of the running call must await; see {@link holdRequests}. */
export function requestHold(): Promise<void> | undefined {
  return current.getStore()?.hold?.();
}

/** The secret of the running attempt of a workflow; empty in any other call. */
export function attemptSecret(): string {
  const given = current.getStore();
  if (given === undefined) return "";
  given.secret ??= parseAttemptTerms(given.call.header(TERMS_HEADER))?.workflow?.secret ?? "";
  return given.secret;
}

/** The namespace in the keys of the running call: that of its class, or of a restored original. */
export function keyNamespaceOf(own: { readonly namespace: string }): string {
  return current.getStore()?.headers[KEY_NAMESPACE_HEADER] ?? own.namespace;
}

/** Milliseconds until the deadline of the running call; undefined if it has none. */
export function timeLeftMs(): number | undefined {
  const { deadlineAtMs = Number.POSITIVE_INFINITY } = current.getStore() ?? {};
  return Number.isFinite(deadlineAtMs) ? Math.ceil(deadlineAtMs - performance.now()) : undefined;
}

/**
 * An id for a running exclusive call, made of its call chain and its object, which are both the
 * same in a rerun. Undefined if the call is not exclusive.
 */
export function heldId(): string | undefined {
  const headers = current.getStore()?.headers ?? {};
  const [, object] = headers[EXCLUSIVE_HEADER]?.split("@") ?? [];
  const chain = chainOf(headers);
  return object === undefined || chain === undefined
    ? undefined
    : `${chain}.${shortDigest(object)}`;
}

/**
 * Returns the headers that a running function must forward when it calls other functions or objects
 * with a client of its own: the trace, its credential, the caller, and the token of an exclusive
 * call. The SDK forwards them by itself. Outside a call there are none.
 */
export function handedOn(): Readonly<Record<string, string>> {
  const headers = current.getStore()?.headers ?? {};
  const traceparent = activeTraceParent();
  return traceparent === undefined ? headers : { ...headers, traceparent };
}

/** A SHA-256 digest of a text, cut to 22 characters of base64url. */
export function shortDigest(text: string): string {
  return createHash("sha256").update(text).digest("base64url").slice(0, 22);
}
