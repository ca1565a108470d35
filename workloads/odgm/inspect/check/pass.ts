import { CODE_CHANGED } from "#api/workload/oaas/calls/workflows.ts";
import type { StoredCall } from "#workloads/core/grid/invocations/index.ts";

import type { DamageGuard } from "../../storage/damage-guard.ts";
import type { LedPartition } from "../partition.ts";
import { replay } from "./replay.ts";
import { durableCallIds, findWorkflow, sampleWorkflows } from "./sample.ts";

/** The most workflows that are replayed together. */
const BATCH_MAX = 32;
/** A pass pauses at this many mismatches, until some of them are resolved. */
export const MISMATCHES_MAX = 1_000;
/** The most entries of the indexes, and the most known mismatches, that one batch reads. */
const READS_MAX = 128;
/** A workflow whose replay times out or ends the process this often is left out. */
const FAILURES_MAX = 2;
/** The most different mismatches that one pass logs. */
const LOGGED_MAX = 5;

/** The revisions of a class that serve, separated by commas, and the newest of them. */
export interface Code {
  readonly serving: string;
  readonly newest: string;
}

interface Mismatch {
  readonly text: string;
  /** The call's number of attempts at its replay. A further attempt outdates the verdict. */
  readonly attempt: number;
}

/**
 * Replays the workflows of one partition on the newest code: a sample first, and then all of them.
 *
 * A replay reaches any pod, so during a rollout it is repeated until a new pod has answered. Known
 * mismatches are then repeated too. Those that an old pod can run count as runs of both revisions,
 * which lets the canary compare them. No other replay is counted: successes would dilute real
 * failures, and a workflow that was already stranded would condemn every later version.
 */
export class Pass {
  readonly code: Code;
  readonly #guard: DamageGuard;
  readonly #startedAtMs: number;
  /** The calls that await a verdict, with their failed replays. */
  readonly #queue = new Map<string, number>();
  /** By call, the one that `#review` has seen least recently first. */
  readonly #mismatches: Map<string, Mismatch>;
  /** The calls of those two maps that another serving revision can run. */
  readonly #fitOlder = new Set<string>();
  readonly #logged: Set<string>;
  /** The calls after the sample. Set by the first `#fill`. */
  #rest: Iterator<string, undefined> | undefined;
  #hasListedAll = false;

  /** `earlier` is the partition's last pass, whose mismatches apply if it had the same code. */
  constructor(code: Code, guard: DamageGuard, nowMs: number, earlier?: Pass) {
    const isSame = earlier?.code.newest === code.newest;
    this.code = code;
    this.#guard = guard;
    this.#startedAtMs = nowMs;
    this.#mismatches = new Map(isSame ? earlier.#mismatches : []);
    this.#logged = new Set(isSame ? earlier.#logged : []);
  }

  get hasWork(): boolean {
    return !this.#hasListedAll || this.#queue.size + this.#mismatches.size > 0;
  }

  /** The fields of oaas.CallHealth. The example does not depend on the order of the replays. */
  get health(): { readonly mismatches: number; readonly exampleMismatch: string } {
    const [exampleMismatch = ""] = [...this.#mismatches.values()].map(({ text }) => text).sort();
    return { mismatches: this.#mismatches.size, exampleMismatch };
  }

  get #isRollingOut(): boolean {
    return this.code.serving !== this.code.newest;
  }

  /** Replays one batch. Resolves to false if any replay got no verdict from a serving revision. */
  async advance(at: LedPartition): Promise<boolean> {
    const again = this.#review(at);
    this.#guard.run(() => this.#fill(at));
    const batch = [...new Set([...again, ...this.#queue.keys()])].slice(0, BATCH_MAX);
    return (await Promise.all(batch.map((id) => this.#check(at, id)))).every(Boolean);
  }

  /** Forgets the mismatches of calls that have ended, and returns some to replay again. */
  #review(at: LedPartition): readonly string[] {
    const again: string[] = [];
    for (const [id, mismatch] of [...this.#mismatches].slice(0, READS_MAX)) {
      if (again.length >= BATCH_MAX / 2) break;
      const call = this.#find(at, id)?.call;
      this.#mismatches.delete(id);
      if (call === undefined) {
        this.#forget(id);
        continue;
      }
      this.#mismatches.set(id, mismatch);
      if (this.#isRollingOut || call.attempt !== mismatch.attempt) again.push(id);
    }
    return again;
  }

  #fill(at: LedPartition): void {
    if (this.#rest === undefined) {
      this.#rest = durableCallIds(at.invocations.reader);
      for (const { id } of sampleWorkflows(at)) this.#queue.set(id, 0);
    }
    // A rollout keeps few mismatches, so that each of them soon meets both revisions.
    const limit = this.#isRollingOut ? BATCH_MAX / 2 : MISMATCHES_MAX;
    const room = Math.min(BATCH_MAX, limit - this.#mismatches.size);
    for (let reads = 0; reads < READS_MAX && this.#queue.size < room; reads += 1) {
      const id = this.#rest.next().value;
      this.#hasListedAll = id === undefined;
      if (id === undefined) return;
      const acceptedAtMs = this.#find(at, id)?.call.durable?.acceptedAtMs;
      if (acceptedAtMs === undefined || this.#queue.has(id)) continue;
      // New workflows may arrive faster than they are replayed.
      const isNew = acceptedAtMs > this.#startedAtMs && acceptedAtMs <= at.host.time.clock.nowMs();
      if (!isNew) this.#queue.set(id, 0);
    }
  }

  async #check(at: LedPartition, id: string): Promise<boolean> {
    const { time, runs, log } = at.host;
    const startMs = time.clock.monotonicMs();
    const found = this.#find(at, id);
    const replayed = found && (await this.#guard.run(() => replay(at, found)));
    if (found === undefined || replayed === undefined) {
      this.#forget(id);
      return true;
    }
    const { fn, object } = found.call;
    const collection = at.collection.name;
    if (replayed.kind === "failed") {
      const failures = (this.#queue.get(id) ?? 0) + Number(replayed.mayHaveRun);
      this.#queue.set(id, failures);
      if (failures < FAILURES_MAX) return false;
      this.#forget(id);
      const why = replayed.failure.message;
      log.warn("a workflow cannot be checked against the code", { collection, fn, object, why });
      return false;
    }
    const revision = replayed.revision || this.code.newest;
    if (!this.code.serving.split(",").includes(revision)) return false;
    const fits = replayed.mismatch === "";
    if (revision === this.code.newest) this.#note(at, found, replayed.mismatch);
    else if (fits) this.#fitOlder.add(id);
    if (this.#mismatches.has(id) && this.#fitOlder.has(id)) {
      const milliseconds = time.clock.monotonicMs() - startMs;
      runs.noteCheck(collection, fn, { revision, code: fits ? "" : CODE_CHANGED, milliseconds });
    }
    return true;
  }

  #note({ host, collection }: LedPartition, { id, call }: StoredCall, text: string): void {
    this.#queue.delete(id);
    if (text === "") {
      this.#forget(id);
      return;
    }
    // A running attempt may still change the records.
    const attempt = call.attempt - Number(call.state === "running");
    this.#mismatches.set(id, { text, attempt });
    if (this.#logged.has(text) || this.#logged.size === LOGGED_MAX) return;
    this.#logged.add(text);
    const fields = { collection: collection.name, object: call.object };
    host.log.warn(`a waiting workflow does not fit the code: ${text}`, fields);
  }

  #forget(id: string): void {
    for (const calls of [this.#queue, this.#mismatches, this.#fitOlder]) calls.delete(id);
  }

  /** The workflow, unless it has ended or its method is disabled. */
  #find(at: LedPartition, id: string): StoredCall | undefined {
    const found = this.#guard.run(() => findWorkflow(at, id));
    return found && at.collection.functions.find(found.call.fn)?.disabled ? undefined : found;
  }
}
