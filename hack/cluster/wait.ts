// Polls a condition until a deadline. The timeout message says what was last observed. The harness
// has no fixed sleeps.
import { setTimeout as delay } from "node:timers/promises";
import { errorMessage } from "#api/base/index.ts";
import { ClusterError } from "./run.ts";

/** The result of a probe: done with a value, or not yet done with the reason. */
export type Probe<T> =
  | { readonly done: true; readonly value: T }
  | { readonly done: false; readonly why: string };

/** The subject, deadline and interval of a wait. */
export interface WaitOptions {
  /** The awaited event. It completes the message "waited N s for ...". */
  readonly what: string;
  readonly deadlineMs: number;
  /** Pause between two probes; 100 ms by default. */
  readonly intervalMs?: number;
  /** Called at the deadline; its text is appended to the message (log tails). */
  readonly details?: () => string | Promise<string>;
}

/** Polls until a probe is done, and returns its value. A probe that throws counts as not done. */
export async function waitFor<T>(probe: () => Promise<Probe<T>>, options: WaitOptions): Promise<T> {
  const startedAt = performance.now();
  for (;;) {
    let why: string;
    try {
      const seen = await probe();
      if (seen.done) return seen.value;
      why = seen.why;
    } catch (cause) {
      if (cause instanceof ClusterError && cause.code === "CLUSTER_STATE") throw cause;
      why = errorMessage(cause);
    }
    if (performance.now() - startedAt > options.deadlineMs) {
      const details = options.details === undefined ? "" : `\n${await options.details()}`;
      const seconds = Math.round(options.deadlineMs / 1000);
      const message = `waited ${seconds} s for ${options.what}; last seen: ${why}${details}`;
      throw new ClusterError("CLUSTER_TIMEOUT", message);
    }
    await delay(options.intervalMs ?? 100);
  }
}

/**
 * Waits until all tasks have ended, then throws the first failure, if any. Unlike with Promise.all,
 * no task is still running afterwards, so the caller can safely clean up.
 */
export async function together(tasks: readonly Promise<unknown>[]): Promise<void> {
  const results = await Promise.allSettled(tasks);
  for (const result of results) if (result.status === "rejected") throw result.reason;
}
