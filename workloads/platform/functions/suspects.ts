// Keeps a call that ends its runner's process from doing so again and again.
//
// A runner that names a culprit gets that call marked, and a marked call is refused for a while. A
// process that is killed names none, so all its calls are suspects. After two such losses a call
// runs as a trial, of which a runner admits one at a time, and repeated lost trials name it.
// Source: docs/design/calls.md, "Crashes".
import { cutText, type Clock } from "#api/base/index.ts";
import { Crash_Cause } from "#api/gen/oaas-stream_pb.ts";
import { CRASHED_ON_HEADER, SUSPECT_HEADER } from "#api/workload/oaas/calls/suspects.ts";
import { parseRevision } from "#api/workload/oaas/programs/function.ts";

import { systemClock } from "../clock/index.ts";
import { GrpcFailure, status, type CallEnd } from "../grpc/index.ts";
import { crashed, keysOf, refused, type CallSubject } from "./crashed-call.ts";
import { Marks, type CallKeys, type Mark } from "./marks.ts";

/** One loss is no suspicion, because pods also end for other reasons. */
const LOSSES_BEFORE_TRIAL = 2;
/** One lost trial names no call, because calls that are not yet suspects run beside it. */
const LOST_TRIALS_MIN = 2;
/** An older runner begins no trial. After this many losses, its calls are charged for each. */
const UNTRIED_LOSSES_MAX = 6;
/** A trial lasts twice as long as the call ran before its last loss, and this much longer. */
const TRIAL_MS = 2_000;
/** A timeout is evidence only if the call had this share of its function's time. */
const FULL_TIME_SHARE = 0.9;
const LINE_LENGTH_MAX = 256;

type Result = Uint8Array | GrpcFailure;

/** The result of a call, and whether its function may have run. */
export interface Judged {
  readonly result: Result;
  readonly maybeSent: boolean;
}

/** The suspects of one gateway or data pod. */
export class Suspects {
  readonly #marks = new Marks();
  readonly #clock: Pick<Clock, "monotonicMs">;

  constructor(clock: Pick<Clock, "monotonicMs"> = systemClock) {
    this.#clock = clock;
  }

  /** Begins a call of a function with this timeout. It must be judged, unless it is refused. */
  begin(url: string, subject: CallSubject, timeoutMs: number): WatchedCall {
    return new WatchedCall({ marks: this.#marks, clock: this.#clock, url, subject, timeoutMs });
  }

  sweep(): void {
    this.#marks.sweep(this.#clock.monotonicMs());
  }
}

interface Watch {
  readonly marks: Marks;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly url: string;
  readonly subject: CallSubject;
  readonly timeoutMs: number;
}

/** One call, from its admission to the evidence of its end. */
export class WatchedCall {
  /** If set, the call must fail with this, and not be sent. */
  readonly refusal: GrpcFailure | undefined;
  /** The headers that a suspect needs. */
  readonly headers: Readonly<Record<string, string>> | undefined;
  /** How the request has ended. The pool sets it if the function is known to be a runner. */
  end: CallEnd | undefined;
  readonly #watch: Watch;
  readonly #startMs: number;
  readonly #trialMs: number = 0;
  /** The mark that refuses this call, unless it reaches other code. */
  readonly #heldBy: Mark | undefined;
  /** The mark whose pause this call follows. */
  readonly #tried: Mark | undefined;
  /** Computed on first use, which a healthy call never has while the table is empty. */
  #knownKeys: CallKeys | undefined;

  constructor(watch: Watch) {
    const { marks, clock, subject } = watch;
    const nowMs = clock.monotonicMs();
    this.#watch = watch;
    this.#startMs = nowMs;
    if (marks.isEmpty) return;
    const mark = marks.markOf(this.#keys);
    const { count = 0, ranMs = 0 } = marks.lossesOf(this.#keys) ?? {};
    if (mark !== undefined && (mark.isTried || nowMs < mark.untilMs)) {
      this.#heldBy = mark;
      // A data pod is not told of a deploy, so it asks any runner that knows its revision.
      if (mark.revisions.includes("")) this.refusal = refused(subject, this.#keys, mark);
      else this.headers = { [CRASHED_ON_HEADER]: mark.revisions.join() };
    } else if (mark !== undefined) {
      this.#tried = mark;
      mark.isTried = true;
    }
    if (this.#tried === undefined && count < LOSSES_BEFORE_TRIAL) return;
    this.#trialMs = Math.ceil(2 * ranMs + TRIAL_MS);
    this.headers = { ...this.headers, [SUSPECT_HEADER]: String(this.#trialMs) };
  }

  /** Records a failure that has arrived after the caller gave up. */
  judgeLate({ details: { crash } }: GrpcFailure, revision?: string): void {
    if (crash?.isCulprit === true) this.#name(crash.cause, crash.line, parseRevision(revision));
  }

  /** Records the end of the call, and returns what its caller gets. */
  judge(result: Result, maybeSent: boolean, revision?: string): Judged {
    const { subject } = this.#watch;
    if (this.#tried !== undefined) this.#tried.isTried = false;
    if (!(result instanceof GrpcFailure)) {
      this.#acquit();
      return { result, maybeSent };
    }
    const { crash } = result.details;
    if (this.headers !== undefined && result.code === "FUNCTION_BUSY" && crash?.isHeldBack) {
      const held = this.#heldBy && refused(subject, this.#keys, this.#heldBy);
      return { result: held ?? result, maybeSent: false };
    }
    return { result: this.#judgeFailure(result, parseRevision(revision)), maybeSent };
  }

  get #keys(): CallKeys {
    return (this.#knownKeys ??= keysOf(this.#watch.url, this.#watch.subject));
  }

  #acquit(): void {
    const { marks } = this.#watch;
    // A success on other code says nothing about the revisions that have crashed.
    if (!marks.isEmpty && this.#heldBy === undefined) marks.acquit(this.#keys);
  }

  #judgeFailure(failure: GrpcFailure, revision: string): GrpcFailure {
    const { crash } = failure.details;
    if (crash === undefined) return this.#judgeSilence(failure, revision);
    const { cause, line, isCulprit, isHeldBack } = crash;
    if (isCulprit) return this.#name(cause, line, revision);
    if (crash.isCleared) return failure;
    // A caller that remained a suspect would keep its nested call from having a trial.
    if (isHeldBack) this.#acquit();
    // A client that retried a marked nested call would outlast its pause, and run it again.
    if (isHeldBack && crash.count > 0)
      return new GrpcFailure(status.INTERNAL, "CALL_CRASHED", failure.message, {
        details: { crash },
      });
    if (isHeldBack || cause === Crash_Cause.BLOCKED || cause === Crash_Cause.EXITED) return failure;
    return this.#addLoss(cause, revision) ?? failure;
  }

  /** A live runner answers before the deadline, so its silence means a lost or blocked process. */
  #judgeSilence(failure: GrpcFailure, revision: string): GrpcFailure {
    const { end } = this;
    if (end === undefined) return failure;
    const isLate = end.code === status.DEADLINE_EXCEEDED;
    const isLost = end.code === status.UNAVAILABLE && end.maybeSent && end.trailers === undefined;
    if (!isLate && !isLost) return failure;
    const cause = isLate ? Crash_Cause.BLOCKED : Crash_Cause.UNSPECIFIED;
    const { timeoutMs } = this.#watch;
    const hadFullTime = timeoutMs > 0 && this.#ranMs >= timeoutMs * FULL_TIME_SHARE;
    const isEvidence = isLost || (end.maybeSent && hadFullTime);
    const named = isEvidence ? this.#addLoss(cause, revision) : undefined;
    const losses = isEvidence ? this.#watch.marks.lossesOf(this.#keys) : undefined;
    if (losses?.trials === 0 && losses.count > UNTRIED_LOSSES_MAX) return failure;
    const details = { crash: { cause } };
    return named ?? new GrpcFailure(failure.status, failure.code, failure.message, { details });
  }

  get #ranMs(): number {
    return this.#watch.clock.monotonicMs() - this.#startMs;
  }

  /** Returns the failure CALL_CRASHED if this loss names the call. */
  #addLoss(cause: Crash_Cause, revision: string): GrpcFailure | undefined {
    const { marks, clock } = this.#watch;
    const isTrial = this.end?.hasHead === true && this.#ranMs < this.#trialMs;
    const { trials } = marks.addLoss(this.#keys, isTrial, this.#ranMs, clock.monotonicMs());
    return isTrial && trials >= LOST_TRIALS_MIN ? this.#name(cause, "", revision) : undefined;
  }

  #name(cause: Crash_Cause, line: string, revision: string): GrpcFailure {
    const { marks, clock, subject } = this.#watch;
    const crash = { cause, line: cutText(line, LINE_LENGTH_MAX) };
    const times = { startMs: this.#startMs, atMs: clock.monotonicMs() };
    return crashed(subject, marks.addCrash(this.#keys, crash, revision, times));
  }
}
