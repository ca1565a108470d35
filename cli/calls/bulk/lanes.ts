// Orders the calls of a bulk change.
//
// Letters are listed in the order of their deaths, which an earlier retry may have changed. The
// place of a send in its queue is part of its name, and every release encodes that name in the id.
// Sources: workloads/odgm/invoke/call-ids.ts, workloads/core/grid/invocations/send-order.ts.
import type { CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";

const NAMED_ID = /^([sd])\d+-[0-9a-f]{8}-([\w-]+)$/;
/** In the id of a letter, the time of death precedes the name. */
const TIME_DIGITS = 12;
const ORDERED_NAME = /^send ([0-9a-f]{16}) (now|at) /;

/** What is kept of a selected call. */
export interface ChosenCall extends Pick<CallSummary, "id" | "partition" | "state"> {
  readonly object: string | undefined;
  /** Of a send, alarm or letter: its name in its object, which outlasts its id. Otherwise empty. */
  readonly name: string;
  /** True for a dead call that gets another id when there is room for its letter. */
  readonly awaitsLetter: boolean;
}

/** Calls that must be retried one after another. */
export type Lane = readonly ChosenCall[];

/** Reduces a listed call to what a change needs. */
export function chosenCallOf({ id, partition, object, state }: CallSummary): ChosenCall {
  const [, source, key = ""] = NAMED_ID.exec(id) ?? [];
  const text = atob(key.replaceAll("-", "+").replaceAll("_", "/"));
  const name = text.slice(source === "d" ? TIME_DIGITS : 0);
  return { id, partition, state, object, name, awaitsLetter: source === "s" && state === "dead" };
}

/** Makes a lane of each queue of sends, and one of the other calls of each object. */
export function lanesOf(calls: Iterable<ChosenCall>): readonly Lane[] {
  const lanes = new Map<string, ChosenCall[]>();
  for (const call of calls) {
    const key = `${ORDERED_NAME.exec(call.name)?.[1]} ${call.object ?? call.id}`;
    const lane = lanes.get(key) ?? [];
    lane.push(call);
    lanes.set(key, lane);
  }
  return [...lanes.values()].map((lane) => sortedAmong(sortedAmong(lane, "now"), "at"));
}

/** Names order the prompt sends and the delayed ones, but not one kind against the other. */
function sortedAmong(lane: Lane, kind: "now" | "at"): Lane {
  const isOfKind = ({ name }: ChosenCall): boolean => ORDERED_NAME.exec(name)?.[2] === kind;
  const lastFirst = lane.filter(isOfKind).sort((a, b) => (a.name < b.name ? 1 : -1));
  return lane.map((call) => (isOfKind(call) ? (lastFirst.pop() ?? call) : call));
}
