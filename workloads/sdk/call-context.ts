// The context of a running call, which the SDK passes on with every nested call: the trace, the
// token of an exclusive call, the credential of the calling function, the principal, and what
// retries the call.
// AsyncLocalStorage carries it through all work that the handler starts, so that authors need not
// pass it themselves.
import { AsyncLocalStorage } from "node:async_hooks";
import { createHash, randomUUID } from "node:crypto";

import { assert } from "#api/base/index.ts";
import { RETRIED_BY_HEADER } from "#api/workload/durable.ts";
import { OWNER_HEADER } from "#api/workload/owners.ts";
import { PRINCIPAL_HEADER } from "#api/workload/principal.ts";
import { CALLER_HEADER, chainOf, EXCLUSIVE_HEADER } from "#workloads/core/grid/demand/index.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";
import { activeTraceParent } from "#workloads/platform/tracing/spans.ts";

import type { Caller } from "./caller.ts";

const HANDED_ON = [
  "traceparent",
  "tracestate",
  EXCLUSIVE_HEADER,
  CALLER_HEADER,
  RETRIED_BY_HEADER,
  OWNER_HEADER,
] as const;
const HANDED_ON_WITH_RULES = [...HANDED_ON, PRINCIPAL_HEADER] as const;

/** What a running handler was given, and what it has made of it. */
interface Given {
  readonly headers: Readonly<Record<string, string>>;
  /** The id of a call that the data service remembers. */
  readonly id: string | undefined;
  /** As of Date.now(); infinite without one. */
  readonly deadlineAtMs: number;
  readonly caller: Caller | undefined;
  /** Set by `currentCaller`, and never reset. */
  wasCallerRead: boolean;
  calls: number;
  /** Set by `holdRequests`, and never reset. */
  hold: (() => Promise<void>) | undefined;
}

/** What is known of a call beside its request. */
export interface CallContext {
  readonly deadlineAtMs: number;
  header(name: string): string | undefined;
}

const current = new AsyncLocalStorage<Given>();
const ID_LENGTH_MAX = 100;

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
  const id = call.header(INVOCATION_HEADER);
  const { deadlineAtMs } = call;
  const caller = admitted?.caller;
  return current.run(
    { headers, id, deadlineAtMs, caller, wasCallerRead: false, calls: 0, hold: undefined },
    run,
  );
}

/**
 * The caller of the running call, for code without `this`, such as a static method. Undefined for
 * an anonymous caller, in a class without rules, and outside a call.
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

/** What a request of the running call must wait for; see {@link holdRequests}. */
export function requestHold(): Promise<void> | undefined {
  return current.getStore()?.hold?.();
}

/** Milliseconds until the caller of the running function has its answer; undefined: no end. */
export function timeLeftMs(): number | undefined {
  const { deadlineAtMs = Number.POSITIVE_INFINITY } = current.getStore() ?? {};
  return Number.isFinite(deadlineAtMs) ? deadlineAtMs - Date.now() : undefined;
}

/** Of a call that has its object to itself: its chain and the object stay when it runs again. */
function heldId(headers: Readonly<Record<string, string>>): string | undefined {
  const [, object] = headers[EXCLUSIVE_HEADER]?.split("@") ?? [];
  const chain = chainOf(headers);
  return object === undefined || chain === undefined ? undefined : `${chain}.${digest(object)}`;
}

/**
 * Headers for calls that the function makes which runs now, of other functions or of objects; none
 * outside of one.
 */
export function handedOn(): Readonly<Record<string, string>> {
  const headers = current.getStore()?.headers ?? {};
  const traceparent = activeTraceParent();
  return traceparent === undefined ? headers : { ...headers, traceparent };
}

/**
 * An idempotency key for the next call that the running function makes: the same one if the
 * function runs again for the same call and then makes the same call.
 */
export function nextKey(call: string): string {
  const given = current.getStore();
  const own = given && (given.id ?? heldId(given.headers));
  if (given === undefined || own === undefined) return randomUUID();
  given.calls += 1;
  const id = own.length > ID_LENGTH_MAX ? digest(own) : own;
  return `${id}.${given.calls}.${digest(call)}`;
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("base64url").slice(0, 22);
}
