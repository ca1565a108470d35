// Lists the calls of several classes as one sequence of pages.
import type { CallPage, CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";

import { classKeyOf, type ClassRef } from "../model/classes.ts";
import type { Query } from "../model/routes.ts";
import { delayAfter, gatewayUrl, getJson, POLL_MS } from "./gateway.ts";
import { HttpError } from "./http.ts";

const PAGE_CALLS = 50;
/** The gateway's pages may be empty, so one page of the console takes up to this many requests. */
const PAGE_REQUESTS = 20;

/** Which calls to list. */
export interface CallSelection {
  readonly classes: readonly (ClassRef & { readonly isExplicit: boolean })[];
  readonly object?: string | undefined;
  readonly filter?: Query;
  /** Leaves out calls that are in their first attempt. */
  readonly hasFailed?: boolean;
}

/** A call with the class, and if needed the partition, under which it is reached. */
export interface PlacedCall {
  readonly cls: ClassRef;
  readonly call: CallSummary;
}

/** The index of a class in the selection, and the gateway's cursor in that class. */
export interface CallCursor {
  readonly index: number;
  readonly cursor?: string | undefined;
}

/** One page. A class that cannot be read is named in `failures` and does not hide the others. */
export interface CallListing {
  readonly calls: readonly PlacedCall[];
  readonly failures: readonly string[];
  /** The classes whose shard type keeps no list of calls. */
  readonly unsupported: readonly string[];
  /** The time until the page should be read again. */
  readonly pollMs: number;
  readonly next: CallCursor | undefined;
}

/** Reads one page, with one request at a time. */
export async function listCalls(
  { classes, object, filter, hasFailed }: CallSelection,
  from: CallCursor,
  signal: AbortSignal,
): Promise<CallListing> {
  const calls: PlacedCall[] = [];
  const failures: string[] = [];
  const unsupported: string[] = [];
  const delays: number[] = [];
  let { index, cursor } = from;
  for (let sent = 0; sent < PAGE_REQUESTS && calls.length < PAGE_CALLS; sent += 1) {
    const cls = classes[index];
    if (cls === undefined) break;
    const limit = String(PAGE_CALLS - calls.length);
    const url = gatewayUrl(cls, object, ["calls"], { ...filter, limit, cursor });
    delays[sent] = POLL_MS;
    const page = await getJson<CallPage>(url, signal).catch((cause: Error): CallPage => {
      signal.throwIfAborted();
      delays[sent] = delayAfter(cause);
      const isUnsupported = cause instanceof HttpError && cause.status === 501;
      (isUnsupported ? unsupported : failures).push(`${classKeyOf(cls)}: ${cause.message}`);
      return { calls: [] };
    });
    for (const call of page.calls.toSorted(byObjectAndId)) {
      if (hasFailed && call.state === "running" && call.attempts <= 1) continue;
      const partition = cls.isExplicit ? String(call.partition) : undefined;
      calls.push({ cls: { namespace: cls.namespace, id: cls.id, partition }, call });
    }
    cursor = page.next_cursor;
    if (cursor === undefined) index += 1;
  }
  return {
    calls,
    failures,
    unsupported,
    pollMs: Math.min(...delays),
    next: index < classes.length ? { index, cursor } : undefined,
  };
}

/**
 * Sorts calls in a stable order. The gateway's order changes with each attempt, which would move
 * buttons under the pointer.
 */
function byObjectAndId(a: CallSummary, b: CallSummary): number {
  // Sends keep the order of their queue.
  const idOf = ({ kind, id }: CallSummary): string => (kind === "send" ? "" : id);
  return (
    (a.object ?? "").localeCompare(b.object ?? "") ||
    (b.ended_at ?? "").localeCompare(a.ended_at ?? "") ||
    idOf(a).localeCompare(idOf(b))
  );
}
