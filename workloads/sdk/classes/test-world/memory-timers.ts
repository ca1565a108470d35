// The timers of a TestWorld's classes, which fire as its virtual time passes.
import type { Timer } from "#api/oaas/v1alpha1/class-spec.ts";
import { qualifyTarget } from "#api/oaas/v1alpha1/function-spec.funcs.ts";
import { nextDue, parseSchedule } from "#api/oaas/v1alpha1/schedule.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import {
  eventCallKey,
  eventPayload,
  eventTarget,
  timerEvent,
} from "#workloads/core/grid/events/index.ts";

import { ObjectRef } from "../api/object-ref.ts";
import { unshiftedNowMs } from "../shifted-date.ts";
import type { MemoryClock } from "./memory-clock.ts";
import type { TestCall } from "./memory-methods.ts";
import { classCaller } from "./test-callers.ts";

const AS_JSON = {
  format: "Json",
  base64: (bytes: Uint8Array) => Buffer.from(bytes).toString("base64"),
} as const;

/** The parts of a TestWorld that timers use. */
export interface TimersHost {
  readonly namespace: string;
  readonly clock: MemoryClock;
  /** Why a timer cannot call this method; undefined if it can. */
  refusalOf(cls: string, method: string, hasObject: boolean): string | undefined;
  /** Makes the call after the earlier ones of its queue. */
  deliver(queue: string, call: TestCall): void;
}

/** Starts the timers of each class. Throws for one that could never call its target. */
export function startTimers(
  host: TimersHost,
  timers: Readonly<Record<string, readonly Timer[]>>,
): void {
  for (const [cls, list] of Object.entries(timers)) {
    for (const [number, timer] of list.entries()) {
      if (timer.suspend !== true) startTimer(host, cls, timer, number);
    }
  }
}

function startTimer(host: TimersHost, cls: string, timer: Timer, number: number): void {
  const { name } = timer;
  const label = `timer ${name} of ${cls}`;
  const next = scheduleOf(label, timer);
  const target = eventTarget(cls, qualifyTarget(timer.target, packageOf(cls)));
  const refusal = host.refusalOf(target.cls, target.fn, target.object !== undefined);
  if (refusal !== undefined) throw new Error(`${label}: ${refusal}`);
  const ref = ObjectRef.from(target.cls, 0, target.object ?? "none");
  const call = {
    ref,
    method: target.fn,
    caller: classCaller(host.namespace, cls),
    isNested: false,
  };
  const setAfter = (lastMs: number): void => {
    const dueMs = next(lastMs);
    host.clock.set(call, dueMs - lastMs, () => {
      const event = timerEvent({ name, dueMs, target }, dueMs);
      const stored = { id: { partition: 0, order: 0, n: number }, event };
      const id = eventCallKey({ cls }, stored, 0);
      host.deliver(label, { ...call, ...eventPayload({ cls }, stored, AS_JSON), id });
      setAfter(dueMs);
    });
  };
  setAfter(unshiftedNowMs());
}

/** Returns a function that gives the first due time after a time. */
function scheduleOf(
  label: string,
  { schedule, intervalSeconds }: Timer,
): (afterMs: number) => number {
  if (schedule === undefined && intervalSeconds !== undefined && intervalSeconds >= 1) {
    return (afterMs) => afterMs + intervalSeconds * 1000;
  }
  const parsed = intervalSeconds === undefined ? parseSchedule(schedule ?? "") : undefined;
  if (parsed !== undefined) return (afterMs) => nextDue(parsed, afterMs);
  const fields = "minute, hour, day, month and weekday";
  throw new Error(`${label} needs either intervalSeconds from 1, or a schedule with ${fields}`);
}
