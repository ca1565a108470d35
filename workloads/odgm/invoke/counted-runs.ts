import { hash } from "node:crypto";

import { cutText, type Clock } from "#api/base/index.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { parseAttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import { ORIGIN_HEADER, OWNER_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { CODE_CHANGED } from "#api/workload/oaas/calls/workflows.ts";
import { firstEventCallKey } from "#workloads/core/grid/events/index.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";
import { INVOCATION_HEADER, responseStatus } from "#workloads/core/net/rest/index.ts";
import {
  lacksCapacity,
  refusedRunOf,
  runOf,
  type RunEnding,
} from "#workloads/platform/functions/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";
import type {
  FunctionRun,
  FunctionRuns,
  RunSubject,
  Tally,
} from "#workloads/platform/metrics/index.ts";

import type { DataCall } from "../base/call.ts";
import type { StartDelay } from "../base/start-delay.ts";
import { splitReport } from "./durable/results.ts";
import { originOf } from "./sends/call-origin.ts";

/** The number of failed calls that are remembered. */
const FAILED_MAX = 10_000;
/** Without another attempt in this time, no call is assumed to wait for an unreached function. */
const UNREACHED_MS = 300_000;
const OBJECT_LENGTH_MAX = 128;

type Result = Uint8Array | GrpcFailure;

/** The parts of a `Job` that decide how it is counted. */
export interface CountedJob {
  readonly call: Pick<DataCall, "request" | "headers">;
  readonly fn: { readonly name: string };
  readonly spec: { readonly collection: string };
  readonly stored?:
    | Pick<Invocation, "work" | "origin" | "durable" | "workflow" | "lastError">
    | undefined;
}

/**
 * Counts the attempts that a member makes. Background work is retried for days, so counting every
 * failure would let one old bad call condemn each later version, including its fix. Such a call
 * therefore fails only once, and a workflow once between two waits. Among the recent runs, it
 * stays one failure for as long as it keeps failing.
 */
export class CountedRuns {
  readonly #runs: Pick<FunctionRuns, "count">;
  /** The namespace of the member's classes; empty if it is unknown. */
  readonly namespace: string;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** Where the last failure of each call is counted, by `nameOf`, the least recent first. */
  readonly #failed = new Map<string, Tally>();
  /** The functions that background work has not reached since it last did, by class and name. */
  readonly #unreached = new Map<string, RunSubject & { sinceMs: number; lastMs: number }>();

  constructor(
    runs: Pick<FunctionRuns, "count">,
    namespace: string,
    clock: Pick<Clock, "monotonicMs">,
  ) {
    this.#runs = runs;
    this.namespace = namespace;
    this.#clock = clock;
  }

  /** Counts the end of an attempt, as the function pool reports it. */
  note(job: CountedJob, ending: RunEnding): void {
    const subject = { namespace: this.namespace, cls: job.spec.collection, fn: job.fn.name };
    const isStored = isBackground(job);
    if (isStored) this.#noteReach(subject, ending);
    const run = runOf(ending) ?? (isStored ? refusedRunOf(ending) : undefined);
    if (run === undefined) return;
    const crash = run.crash && { ...run.crash, object: cutText(objectOf(job), OBJECT_LENGTH_MAX) };
    if (!isStored) {
      this.#runs.count(subject, crash === undefined ? run : { ...run, crash });
      return;
    }
    const code = storedCodeOf(job, ending.result, run.code);
    const { workflow, lastError } = job.stored ?? {};
    if (code === "" && workflow === true && lastError) this.#failed.delete(nameOf(job));
    const stored: FunctionRun = { ...run, kind: "stored", code, crash };
    if (code === "") this.#runs.count(subject, stored);
    else this.#countFailure(job, subject, stored);
  }

  /** Counts a replay without effects like an attempt. */
  noteCheck(cls: string, fn: string, run: Omit<FunctionRun, "kind">): void {
    this.#runs.count({ namespace: this.namespace, cls, fn }, { ...run, kind: "stored" });
  }

  /** How long background work has been waiting for each function that has no pod or no room. */
  delays(): readonly StartDelay[] {
    const nowMs = this.#clock.monotonicMs();
    for (const [name, { lastMs }] of this.#unreached) {
      if (nowMs - lastMs > UNREACHED_MS) this.#unreached.delete(name);
    }
    const waiting = [...this.#unreached.values()];
    return waiting.map(({ cls, fn, sinceMs }) => ({ cls, fn, delayMs: nowMs - sinceMs }));
  }

  #noteReach(subject: RunSubject, ending: RunEnding): void {
    const name = `${subject.cls}/${subject.fn}`;
    if (ending.maybeSent) this.#unreached.delete(name);
    else if (lacksCapacity(ending)) {
      const lastMs = this.#clock.monotonicMs();
      const sinceMs = this.#unreached.get(name)?.sinceMs ?? lastMs;
      this.#unreached.set(name, { ...subject, sinceMs, lastMs });
    }
  }

  /** A new leader knows an earlier failure only from the record of a durable call. */
  #countFailure(job: CountedJob, subject: RunSubject, run: FunctionRun): void {
    const name = nameOf(job);
    const earlier = this.#failed.get(name);
    const { durable, lastError } = job.stored ?? {};
    const isRepeated =
      earlier !== undefined || (durable !== undefined && (lastError?.count ?? 0) > 0);
    const tally = this.#runs.count(subject, { ...run, isRepeated, earlier });
    if (name === "") return;
    this.#failed.delete(name);
    const [oldest = name] = this.#failed.set(name, tally).keys();
    if (this.#failed.size > FAILED_MAX) this.#failed.delete(oldest);
  }
}

/** A nested call of a stored call has an owner, and is repeated with it. */
export function isBackground({ call: { headers }, stored }: CountedJob): boolean {
  return stored?.work !== undefined || OWNER_HEADER in headers || ORIGIN_HEADER in headers;
}

function storedCodeOf({ call, stored }: CountedJob, result: Result, code: string): string {
  if (result instanceof GrpcFailure) return code;
  if (code !== "") {
    const report = stored?.workflow === true ? splitReport(result).report : undefined;
    return parseAttemptReport(report)?.isCodeChanged === true ? CODE_CHANGED : code;
  }
  // A refused argument is a client's fault, but that of a send or an alarm comes from the code.
  const isRefused = responseStatus(result) === ResponseStatus.INVALID_REQUEST;
  return isRefused && (stored?.origin ?? originOf(call.headers)) !== "client"
    ? "INVALID_REQUEST"
    : "";
}

/** Identifies a call across its attempts; empty for a call without a key or an owner. */
function nameOf(job: CountedJob): string {
  const { [OWNER_HEADER]: owner, [INVOCATION_HEADER]: key = "" } = job.call.headers;
  const id = owner ?? firstEventCallKey(key);
  const parts = [job.spec.collection, job.fn.name, objectOf(job), id];
  return id === "" ? "" : hash("sha256", JSON.stringify(parts), "base64");
}

function objectOf({ call }: CountedJob): string {
  return decodeInvokeRequest(call.request)?.id ?? "";
}
