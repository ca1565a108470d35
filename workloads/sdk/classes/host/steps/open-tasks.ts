// The steps and nested calls that have begun and have no outcome, which `oaas calls show` lists.
import { OPEN_STEPS_MAX, type OpenStep } from "#api/workload/oaas/calls/attempts.ts";
import { stepTitleOf } from "#api/workload/oaas/calls/step-records.ts";

import type { HostWorld } from "../../api/world.ts";
import { messageOf } from "../error-codec.ts";
import type { MethodCall } from "../method-call.ts";
import type { Task } from "./task.ts";

/**
 * Open tasks are reported to the member this long after a change, so a shorter attempt costs no
 * request.
 */
const REPORT_AFTER_MS = 1_000;
/**
 * The average time between the reports of a busy runner. Overload makes every attempt long, so
 * reports without this bound would take the capacity that the calls need.
 */
const REPORT_GAP_MS = 20;

/** The attempts that have a report to make, by runner. */
const reporters = new WeakMap<HostWorld, Set<OpenTasks>>();

/** The open tasks of one attempt. A halted task stays listed, because it may still take effect. */
export class OpenTasks {
  readonly #ctx: MethodCall;
  readonly #callId: string;
  /** The start time of each open task. */
  readonly #tasks = new Map<Task, number>();
  /** The timer of the next report. Set by a change, and unset by the report. */
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(ctx: MethodCall, callId: string) {
    this.#ctx = ctx;
    this.#callId = callId;
  }

  /** Lists the open tasks, the oldest first. */
  list(): readonly OpenStep[] {
    return [...this.#tasks]
      .slice(0, OPEN_STEPS_MAX)
      .map(([{ slot, title, callee }, startedAtMs]) => ({
        name: stepTitleOf(title ?? slot, callee),
        startedAtMs,
      }));
  }

  add(task: Task, startedAtMs: number): void {
    this.#tasks.set(task, startedAtMs);
    this.#reportLater();
  }

  delete(task: Task): void {
    this.#tasks.delete(task);
    this.#reportLater();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    reporters.get(this.#ctx.world)?.delete(this);
  }

  #reportLater(): void {
    const { world, ref, call } = this.#ctx;
    if (this.#isClosed || call.terms === undefined || world.reportOpen === undefined) return;
    if (this.#timer !== undefined) return;
    const waiting = reporters.get(world) ?? new Set();
    reporters.set(world, waiting.add(this));
    const afterMs = Math.max(REPORT_AFTER_MS, waiting.size * REPORT_GAP_MS);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      waiting.delete(this);
      world.reportOpen?.(ref, this.#callId, this.list()).catch((cause: unknown) => {
        world.log("debug", `the open steps were not reported: ${messageOf(cause)}`, ref);
      });
    }, afterMs);
  }
}
