// A durable call in a TestWorld, which plays the part of the data pod: it keeps the steps, decides
// which failures are retried, and gives up after a day.
//
// The first run that reaches the end of the method is a rehearsal: its writes are discarded, as if
// the pod had crashed just before storing them, and the method runs again with the recorded steps.
// So an effect outside a step happens twice in every test, and a change inside a step is lost.
import { backoffMs, errorMessage } from "#api/base/index.ts";
import type { AttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import { parseAttemptReport, REPORT_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { DURABLE_RETRY_MS, type DurableAttempt } from "#api/workload/oaas/calls/durable.ts";
import type { BegunWait, WorkflowTerms } from "#api/workload/oaas/calls/workflows.ts";

import { FunctionError } from "../../errors.ts";
import type { Answer } from "../../serve.ts";
import type { LogLevel } from "../api/world.ts";
import { MemoryInbox, type Rest } from "./memory-inbox.ts";

const PAUSE = { baseMs: 1_000, maxMs: 300_000 };

/** One run of a durable method. */
export interface DurableRun {
  readonly durable: DurableAttempt;
  readonly isRehearsal: boolean;
  readonly workflow: WorkflowTerms | undefined;
}

/** The settings and the clock that a durable call gets from its world. */
export interface DurableHost {
  readonly method: string;
  readonly holds: boolean;
  readonly isWorkflow: boolean;
  /** The time that `Date` shows to methods. */
  readonly nowMs: () => number;
  /** The most attempts that the method allows. */
  readonly attempts: number | undefined;
  /** The time that the test has let pass. */
  readonly passedMs: () => number;
  readonly log: (level: LogLevel, message: string) => void;
}

/** The attempts of one durable call. */
export class MemoryDurableCall {
  readonly steps = new Map<string, Uint8Array>();
  readonly inbox: MemoryInbox;
  readonly holds: boolean;
  readonly isWorkflow: boolean;
  readonly #host: DurableHost;
  readonly #acceptedAtMs = Date.now();
  /** When the day of retries began. A workflow resets it whenever it resumes. */
  #startMs: number;
  /**
   * The wait of a workflow, on the clock of `passedMs`. Set by a suspension, unset by its result.
   */
  #wait: Omit<BegunWait, "sinceMs"> | undefined;
  #runs = 0;
  #failures = 0;
  #isRehearsed = false;

  constructor(host: DurableHost) {
    this.#host = host;
    this.inbox = new MemoryInbox(this.steps, host);
    this.holds = host.holds;
    this.isWorkflow = host.isWorkflow;
    this.#startMs = host.passedMs();
  }

  /** Whether the call has begun, so that it continues when its callers stop waiting. */
  get hasBegun(): boolean {
    return this.#runs > 0;
  }

  /** Makes an attempt. The caller holds the object's turn. */
  async attempt(run: (run: DurableRun) => Promise<Answer>): Promise<Answer> {
    if (this.#wait !== undefined && this.#failures === 0) this.#startMs = this.#host.passedMs();
    if (!this.#isRehearsed) {
      const answer = await run(this.#nextRun()).catch((cause: unknown) => {
        if (!(cause instanceof FunctionError && cause.code === "APP_ERROR")) throw cause;
      });
      if (answer && suspensionOf(answer) !== undefined) return answer;
      this.#isRehearsed = true;
    }
    return await run(this.#nextRun());
  }

  /** Whether a workflow sleeps or waits for a condition. */
  get isWaiting(): boolean {
    return this.#wait !== undefined && this.#wait.kind !== "call";
  }

  /** Stores a step, and returns whether it is new. */
  record(name: string, result: Uint8Array): boolean {
    if (this.steps.has(name)) return false;
    this.steps.set(name, result);
    if (this.#wait?.kind === "call" || this.#wait?.name === name) this.#wait = undefined;
    return true;
  }

  /** Notes the wait at which an attempt has ended; undefined if the answer is the call's result. */
  restAfter(answer: Answer): Rest | undefined {
    const suspension = suspensionOf(answer);
    if (suspension === undefined) return undefined;
    const { kind, name } = suspension;
    const rest = this.inbox.restOf(suspension);
    this.#wait = { kind, name, untilMs: this.#host.passedMs() + rest.pauseMs };
    this.#failures = 0;
    return rest;
  }

  /** Whether the call keeps its object after an attempt has ended with this error. */
  holdsAfter(error: unknown): boolean {
    return this.holds && reportOf(error)?.hadEffects !== false;
  }

  /** Counts a failed attempt and returns the pause before the next; undefined if the call ends. */
  retryAfter(error: unknown): number | undefined {
    if (error instanceof FunctionError && error.code !== "SYSTEM_ERROR") return undefined;
    const { method, log } = this.#host;
    const report = reportOf(error);
    this.#failures += 1;
    // A data pod would park the workflow until a deploy, but a test should fail.
    const isFatal = report?.isFatal === true || report?.isCodeChanged === true;
    const why = isFatal ? "cannot succeed" : this.#exceededLimit();
    if (why !== undefined) {
      log("error", `${method} ${why} and is a dead letter: ${errorMessage(error)}`);
      return undefined;
    }
    const pauseMs = report?.retryDelayMs ?? backoffMs(PAUSE, this.#failures - 1);
    log("warn", `${method} failed and is retried in ${pauseMs} ms: ${errorMessage(error)}`);
    return pauseMs;
  }

  #exceededLimit(): string | undefined {
    const { attempts = Infinity, passedMs } = this.#host;
    if (this.#failures >= attempts) return `has failed in ${attempts} attempts`;
    return passedMs() - this.#startMs >= DURABLE_RETRY_MS ? "has failed for a day" : undefined;
  }

  #nextRun(): DurableRun {
    this.#runs += 1;
    const durable = { acceptedAtMs: this.#acceptedAtMs, attempt: this.#runs };
    const wait = this.#wait && {
      ...this.#wait,
      isOver: this.#wait.untilMs <= this.#host.passedMs(),
    };
    const news = { ...this.inbox.news, mustAsk: false };
    const workflow = this.isWorkflow ? { secret: "test", wait, news } : undefined;
    return { durable, isRehearsal: !this.#isRehearsed, workflow };
  }
}

function suspensionOf({ headers }: Answer): AttemptReport["suspension"] {
  return parseAttemptReport(headers?.[REPORT_HEADER])?.suspension;
}

function reportOf(error: unknown): AttemptReport | undefined {
  if (!(error instanceof FunctionError)) return undefined;
  return parseAttemptReport(error.answer.headers?.[REPORT_HEADER]);
}
