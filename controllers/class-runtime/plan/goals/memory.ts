// Converts the scaling state of a function (`ReplicaMemory`) to and from `status.nfr`, where it
// survives restarts of the operator. Times in status are truncated to whole seconds.

import type { NfrDecision, NfrMark, NfrMemory, NfrStatus } from "#api/oaas/v1alpha1/index.ts";

import type { Mark, ReplicaMemory } from "./replicas.ts";

/** Reads the scaling state of the named function from `status.nfr`. */
export function readMemory(status: NfrStatus | undefined, name: string): ReplicaMemory {
  const applied = status?.applied?.find(
    (one) => one.name === name && one.dimension === "FunctionReplicas",
  );
  const kept = status?.memory?.find((one) => one.name === name);
  const changedMs = applied?.time === undefined ? undefined : parseTime(applied.time);
  return {
    target: applied?.target,
    ...(changedMs === undefined ? {} : { changedMs }),
    ...readMark("wish", kept?.wish),
    ...readMark("trial", kept?.trial),
    ...readMark("limit", kept?.limit),
    ...readMark("futile", kept?.futile),
  };
}

/** Builds the entry of `status.nfr.applied`: the target, when it changed, and why (`basis`). */
export function writeApplied(
  name: string,
  { target, changedMs }: ReplicaMemory & { readonly target: number },
  basis: string,
): NfrDecision {
  const time = changedMs === undefined ? {} : { time: formatTime(changedMs) };
  return { name, dimension: "FunctionReplicas", target, basis, ...time };
}

/** Builds the entry of `status.nfr.memory`; undefined if none of the four marks is set. */
export function writeMemory(
  name: string,
  { wish, trial, limit, futile }: ReplicaMemory,
): NfrMemory | undefined {
  if ([wish, trial, limit, futile].every((mark) => mark === undefined)) return undefined;
  return {
    name,
    ...(wish === undefined ? {} : { wish: writeMark(wish) }),
    ...(trial === undefined ? {} : { trial: writeMark(trial) }),
    ...(limit === undefined ? {} : { limit: writeMark(limit) }),
    ...(futile === undefined ? {} : { futile: writeMark(futile) }),
  };
}

function readMark<K extends string>(key: K, mark: NfrMark | undefined): { [key in K]?: Mark } {
  if (mark === undefined) return {};
  const read: Mark = {
    pods: mark.pods,
    sinceMs: parseTime(mark.time),
    ...(mark.throughputRps === undefined ? {} : { okRps: Number(mark.throughputRps) }),
    ...(mark.latencyMs === undefined ? {} : { latencyMs: Number(mark.latencyMs) }),
    ...(mark.backgroundRps === undefined ? {} : { backgroundRps: Number(mark.backgroundRps) }),
  };
  // The cast is needed because TypeScript widens a computed key to `string`.
  return { [key]: read } as { [key in K]?: Mark };
}

function writeMark({ pods, sinceMs, okRps, latencyMs, backgroundRps }: Mark): NfrMark {
  return {
    pods,
    time: formatTime(sinceMs),
    ...(okRps === undefined ? {} : { throughputRps: decimal(okRps) }),
    ...(latencyMs === undefined ? {} : { latencyMs: decimal(latencyMs) }),
    ...(backgroundRps === undefined ? {} : { backgroundRps: decimal(backgroundRps) }),
  };
}

/** Formats a metric for status without an exponent: three significant digits, more from 1000 up. */
export function decimal(value: number): string {
  if (value >= 100) return String(Math.round(value));
  const rounded = Number(value.toPrecision(3));
  return rounded.toFixed(6).replace(/\.?0+$/, "");
}

/** Formats a time as RFC 3339 in UTC, truncated to whole seconds. */
export function formatTime(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19)}Z`;
}

function parseTime(time: string): number {
  return Date.parse(time);
}
