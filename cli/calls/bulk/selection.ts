// Selects stored calls, and groups them by cause.
//
// Selectors are applied here, to what the gateway has shown. So they work with pods of every
// release, and cannot reveal an error's text that the rules of its class hide.
import { cutText } from "#api/base/index.ts";
import type { CallPage, CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";

/** The states of the calls that a retry or cancel selects by default. */
export const FAILED_STATES = ["failing", "dead"] as const;
/** The most calls of one page of the gateway. */
export const PAGE_CALLS_MAX = 1_000;
const CAUSES_MAX = 100;
const CAUSE_LENGTH_MAX = 200;
/** Quoted texts and words with a digit, which differ between the calls of one cause. */
const VARIABLE = /"[^"]*"|[\w-]*\d[\w-]*/g;

/** A call must match all given fields. */
export interface CallSelector {
  readonly state?: readonly string[] | undefined;
  readonly kind?: readonly string[] | undefined;
  readonly function?: string | undefined;
  /** The code of the last error, or a part of its message. */
  readonly error?: string | undefined;
  /** Epoch milliseconds, inclusive and exclusive, of the last failure, or else of the call. */
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  /** A {@link Cause.key}. */
  readonly cause?: string | undefined;
}

/** Reads one page of a class or an object. */
export type ListPage = (query: Readonly<Record<string, string>>) => Promise<CallPage>;

/** Reads one page, and keeps the selected calls. */
export async function selectPage(
  list: ListPage,
  selector: CallSelector,
  cursor: string | undefined,
  limit = PAGE_CALLS_MAX,
): Promise<CallPage> {
  const { state, kind, function: fn } = selector;
  const query: Record<string, string> = { limit: String(limit) };
  if (state !== undefined) query["state"] = state.join(",");
  if (kind !== undefined) query["kind"] = kind.join(",");
  if (fn !== undefined) query["function"] = fn;
  if (cursor !== undefined) query["cursor"] = cursor;
  const page = await list(query);
  return { ...page, calls: page.calls.filter((call) => isSelected(call, selector)) };
}

/** Yields the selected calls page by page. A page can be empty. */
export async function* selectPages(
  list: ListPage,
  selector: CallSelector,
): AsyncGenerator<CallPage> {
  let cursor: string | undefined;
  do {
    const page = await selectPage(list, selector, cursor);
    yield page;
    cursor = page.next_cursor;
  } while (cursor !== undefined);
}

/** Whether the call matches the selector. */
export function isSelected(call: CallSummary, selector: CallSelector): boolean {
  const { state = [], kind, function: fn, error, since, until, cause } = selector;
  const { code, message = "", at } = call.last_error ?? {};
  // A call without a time gives NaN, which is in no range.
  const atMs = Date.parse(at ?? call.ended_at ?? call.accepted_at ?? call.due_at ?? "");
  return (
    (state.length === 0 || state.includes(call.state)) &&
    (kind === undefined || kind.includes(call.kind)) &&
    (fn === undefined || fn === call.function) &&
    (error === undefined || error === code || message.includes(error)) &&
    (since === undefined || atMs >= since) &&
    (until === undefined || atMs < until) &&
    (cause === undefined || cause === causeKeyOf(call))
  );
}

function causeKeyOf({ state, function: fn, last_error: error }: CallSummary): string {
  const [line = ""] = cutText(error?.message ?? "", CAUSE_LENGTH_MAX).split("\n", 1);
  return JSON.stringify([state, fn, error?.code, line.replaceAll(VARIABLE, "*")]);
}

/** The calls of one function and state whose errors differ only in numbers, ids and quotes. */
export interface Cause {
  readonly key: string;
  readonly example: CallSummary;
  count: number;
}

/** Counts calls by cause. */
export class Causes {
  readonly #byKey = new Map<string, Cause>();
  /** The calls whose cause found the table full. */
  others = 0;

  add(call: CallSummary): void {
    const key = causeKeyOf(call);
    const cause = this.#byKey.get(key);
    if (cause !== undefined) cause.count += 1;
    else if (this.#byKey.size === CAUSES_MAX) this.others += 1;
    else this.#byKey.set(key, { key, example: call, count: 1 });
  }

  /** The causes, the most frequent first. */
  list(): readonly Cause[] {
    return [...this.#byKey.values()].sort((a, b) => b.count - a.count);
  }
}
