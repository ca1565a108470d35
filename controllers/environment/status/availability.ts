// The observed availability of an environment: the share of time in which its nodes were ready,
// over about the last month. The sums are kept in status, and brought up to date when the number of
// ready nodes changes, or after an hour. The periodic reports of nodes wake the controller.

import type { Node } from "kubernetes-types/core/v1.js";

import type { NodeUptime } from "#api/oaas/v1alpha1/index.ts";

const HOUR_SECONDS = 3_600;
/** The minimum observation time for a meaningful availability figure. */
const OBSERVED_SECONDS_MIN = 24 * HOUR_SECONDS;
/** The window of the availability. Observations older than this fade out. */
const WINDOW_SECONDS = 30 * 24 * HOUR_SECONDS;
/** After a time without an operator, at most this much of it is assumed to be in the last state. */
const GAP_SECONDS_MAX = 2 * HOUR_SECONDS;
/** A node that is younger than this and not ready counts as still joining the cluster. */
const JOINING_MS = 10 * 60_000;
/**
 * An outage of this length is always added, so that a period without outages does not yield 100 %.
 */
const UNSEEN_OUTAGE_SECONDS = 300;

/** Updates the uptime sums to `now`. Returns `before` itself if no update is due yet. */
export function computeUptime(
  before: NodeUptime | undefined,
  all: readonly Node[],
  now: Date,
): NodeUptime {
  const members = all.filter((node) => isUp(node) || !isJoiningOrLeaving(node, now));
  const nodes = members.length;
  const downNodes = members.filter((node) => !isUp(node)).length;
  const time = `${now.toISOString().slice(0, 19)}Z`;
  if (before === undefined)
    return { time, nodes, downNodes, seconds: 0, nodeSeconds: 0, downSeconds: 0 };
  const elapsed = Math.max(0, (Date.parse(time) - Date.parse(before.time)) / 1_000);
  const isSame = nodes === before.nodes && downNodes === before.downNodes;
  if (isSame && elapsed < HOUR_SECONDS) return before;
  const added = before.nodes === 0 ? 0 : Math.min(elapsed, GAP_SECONDS_MAX);
  const weight = Math.min(1, WINDOW_SECONDS / (before.seconds + added));
  const sum = (old: number, rate: number): number => Math.round((old + added * rate) * weight);
  return {
    time,
    nodes,
    downNodes,
    seconds: sum(before.seconds, 1),
    nodeSeconds: sum(before.nodeSeconds, before.nodes),
    downSeconds: sum(before.downSeconds, before.downNodes),
  };
}

/** The share of time in which a node was ready, rounded down; undefined in the first day. */
export function availabilityOf({
  seconds,
  nodeSeconds,
  downSeconds,
}: NodeUptime): string | undefined {
  if (seconds < OBSERVED_SECONDS_MIN) return undefined;
  const share = Math.max(0, 1 - (downSeconds + UNSEEN_OUTAGE_SECONDS) / nodeSeconds);
  return String(Math.floor(share * 10_000) / 10_000);
}

/** A cordoned node counts as up, because its pods keep running. */
function isUp({ status }: Node): boolean {
  return status?.conditions?.find(({ type }) => type === "Ready")?.status === "True";
}

/** Nodes are cordoned before they are shut down for maintenance or removal, which is no failure. */
function isJoiningOrLeaving({ metadata, spec }: Node, now: Date): boolean {
  const ageMs = now.getTime() - Date.parse(metadata?.creationTimestamp ?? "");
  return (
    ageMs < JOINING_MS || spec?.unschedulable === true || metadata?.deletionTimestamp !== undefined
  );
}
