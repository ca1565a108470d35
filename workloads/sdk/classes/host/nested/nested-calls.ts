// The nested calls of one run, and the handling of their refusals (docs/guides/contract.md, rules 3
// and 6). A refusal leaves its key unused, so a rerun could succeed where this run has already
// compensated. Therefore the run either gives way, or seals the key before its next effect: the
// target then stores the refusal as the result of the key. Where no target can seal it, the caller
// records the refusal in its steps, or else in its notes.
import { GrpcCode } from "#api/workload/reasons.ts";
import type { Seal } from "#workloads/core/grid/call-metadata/index.ts";
import { conflictOf, givingWayConflict } from "#workloads/core/grid/turns/index.ts";
import { GrpcFailure, lockConflict } from "#workloads/platform/grpc/index.ts";

import { isLockConflict, notNow } from "../../../errors.ts";
import type { ObjectRef } from "../../api/object-ref.ts";
import type { AnswerKind } from "../../api/world.ts";
import { FailedCall, isOaaSError } from "../../errors.ts";
import { decodePayload, encodeArgument } from "../../state/payloads.ts";
import { messageOf } from "../error-codec.ts";
import { isLimitError, overLimit } from "../limits.ts";
import type { MethodCall } from "../method-call.ts";
import { Halt, type Run } from "../run.ts";
import { heldBack, isDelayed, isHeldBack } from "./crashes.ts";
import { identityOf, keysOf, newestKeyOf, type CallKeys } from "./keys.ts";
import { Notes } from "./notes.ts";
import { isBarrier, outcomeOf, sealFor } from "./outcomes.ts";
import { RunLog, type EarlierRun } from "./reruns.ts";

const WITHDRAWAL: Seal = {
  reason: "CALL_CANCELLED",
  message: "withdrawn, because its caller was cancelled",
};

/** The answer may be lost for good, so the method must not compensate, and no retry helps. */
const LOST: ReadonlySet<string> = new Set([
  "RESULT_NOT_KEPT",
  "RESULT_ERASED",
  "MESSAGE_TOO_LARGE",
]);

/** A call with a copy of its argument, which the method may change while the call waits. */
export interface Callee {
  readonly target: ObjectRef;
  readonly method: string;
  readonly payload: unknown;
  readonly json: string;
}

/** One nested call. */
export interface NestedCall extends Callee, CallKeys {
  /** The name of the call, which is the same in every run of the method. */
  readonly name: string;
  /** The top-level step that contains the call. */
  readonly within?: string | undefined;
  /** Whether an earlier attempt may have made the call without recording its outcome. */
  readonly mayHaveRun?: boolean;
  /** Called when the key was sealed, so that a further try needs another key. */
  readonly onSealed?: (refusal: GrpcFailure) => Promise<void>;
  /** Called when the target's method has answered. */
  readonly onAnswer?: (kind: AnswerKind) => void;
}

interface Refusal {
  readonly call: NestedCall;
  readonly error: GrpcFailure;
  readonly seal: Seal | undefined;
  /** The top-level step whose code can react to the refusal. `lift` unsets it. */
  within: string | undefined;
  /** The running request for a seal. Set by the first effect after the refusal. */
  sealing: Promise<void> | undefined;
}

/** The nested calls of one run. Its methods throw {@link Halt} where the run is abandoned. */
export class NestedCalls {
  readonly #ctx: MethodCall;
  readonly #run: Run;
  /** The effects of this run and of earlier ones. `resume` replaces it before the method starts. */
  #log: RunLog;
  readonly #open = new Map<NestedCall, Promise<unknown>>();
  /** The seals that `withdraw` has asked for. They never reject. */
  readonly #withdrawals = new Map<NestedCall, Promise<void>>();
  /** The refusals that are not sealed yet. */
  readonly #refusals = new Set<Refusal>();
  /**
   * The number of steps, writes and nested calls that the run has begun, without the refused ones.
   */
  #effects = 0;
  #keys: ReturnType<typeof keysOf> | undefined;
  /** The notes of an ordinary call; undefined if its member keeps none. */
  readonly notes: Notes | undefined;

  constructor(ctx: MethodCall, run: Run, noted: ReadonlyMap<string, Uint8Array> = new Map()) {
    this.notes = ctx.call.terms?.notes && new Notes(ctx, run, noted);
    this.#ctx = ctx;
    this.#run = run;
    const identity = ctx.reruns.isEmpty ? undefined : identityOf(ctx);
    this.#log = new RunLog(identity === undefined ? undefined : ctx.reruns.find(identity));
  }

  /** Whether an earlier run has made calls that this one has yet to repeat. */
  get isBehind(): boolean {
    return this.#log.missing !== undefined;
  }

  /** The effects of this run, which a rerun must repeat. */
  get summary(): EarlierRun {
    return this.#log.summary();
  }

  /** Sets the recorded earlier run whose calls this run must repeat. */
  resume(earlier: EarlierRun | undefined): void {
    if (earlier !== undefined) this.#log = new RunLog(earlier);
  }

  /** Copies the argument of a nested call. Throws if the argument cannot be sent. */
  calleeOf(target: ObjectRef, method: string, argument: unknown): Callee {
    const warn = (message: string): void => this.#ctx.world.warn(message, target);
    const { payload, options } = encodeArgument(argument, method, warn);
    const json = payload.toString();
    return { target, method, json, payload: decodePayload(json, options) };
  }

  /** The keys of the next call of an ordinary method. */
  nextKeys({ target, method, json }: Callee): CallKeys {
    return (this.#keys ??= keysOf(this.#ctx))(target, method, json);
  }

  /** The name of an ordinary method's call, which a run under format 2 may have chosen. */
  nameOf(keys: CallKeys): string {
    return this.#log.knows(keys.key) ? keys.key : newestKeyOf(keys);
  }

  /** Notes that the method has asked for an effect, also for one that is replayed. */
  begin(name: string, within?: string): void {
    // After a conflict the run may still give way, so no new effect may begin once the method has
    // ended.
    if (this.#run.hasEnded && within === undefined && this.#conflicts().length > 0)
      throw new Halt();
    this.#run.hasEffects = true;
    this.#effects += 1;
    this.#log.begin(name);
  }

  /**
   * Prepares a new effect: awaits the calls that a rerun must repeat first, and seals earlier
   * refusals. Returns undefined if there is nothing to wait for.
   */
  admit(name: string, within?: string): Promise<void> | undefined {
    if (within !== undefined || !this.#log.isAhead(name)) return this.seal(within);
    // The wait is as long as the earlier run, so it could use up the time of every attempt.
    const resume = this.#run.pause();
    return this.#log.catchUp().then(() => {
      resume();
      this.#assertRepeated();
      return this.seal(within);
    });
  }

  /** Seals the refusals that the code of this step, or of the method itself, may have seen. */
  seal(within: string | undefined): Promise<void> | undefined {
    const seen = [...this.#refusals].filter((one) => one.within === within);
    return seen.length === 0 ? undefined : this.#sealAll(seen);
  }

  /**
   * Called when a top-level step has failed. The method itself may then react to the refusals
   * inside that step.
   */
  lift(step: string): void {
    for (const one of this.#refusals) if (one.within === step) one.within = undefined;
  }

  /** Makes an admitted call. It throws only a failure after which the target commits nothing. */
  async call(call: NestedCall): Promise<unknown> {
    const called = this.#call(call);
    this.#open.set(call, called);
    try {
      return await called;
    } finally {
      this.#open.delete(call);
      if (this.#withdrawals.has(call)) await this.#withdrawals.get(call);
    }
  }

  /** Seals the open calls of a cancelled run. Those that still wait at their target never run. */
  withdraw(): void {
    for (const call of this.#open.keys()) {
      if (!this.#withdrawals.has(call)) this.#withdrawals.set(call, this.#withdrawOne(call));
    }
  }

  /**
   * Decides, after the method has ended, whether its outcome is kept or the run is abandoned.
   * `failure` holds the error that it has thrown. `isRetried` says that the call runs again anyway.
   */
  async settle(
    failure: { readonly error: unknown } | undefined,
    isRetried: boolean,
  ): Promise<void> {
    while (this.#conflicts().length > 0 && this.#open.size > 0) {
      await Promise.allSettled(this.#open.values());
    }
    await Promise.allSettled([...this.#refusals].flatMap(({ sealing }) => sealing ?? []));
    const conflicts = this.#conflicts();
    const { abandonment } = this.#run;
    if (abandonment !== undefined) return;
    const hasEscaped = conflicts.some((one) => one === failure?.error);
    if (conflicts.length > 0 && (this.#effects === 0 || hasEscaped || isRetried)) {
      throw this.#run.abandon(conflicts[0]);
    }
    if (isRetried) return;
    if (failure === undefined || isOaaSError(failure.error)) this.#assertRepeated();
    await this.#sealAll([...this.#refusals]);
    this.#forget();
  }

  /**
   * Returns the LOCK_CONFLICT that ends a run which gives way. `step` names a step that it has
   * completed, for the warning.
   */
  giveWay(step: string | undefined): GrpcFailure {
    const { world, ref, name, reruns, call } = this.#ctx;
    const identity = call.durable === undefined ? identityOf(this.#ctx) : undefined;
    const earlier = this.summary;
    const [title] = earlier.made.values();
    if (title !== undefined && identity !== undefined) reruns.keep(identity, earlier);
    if ((step ?? title) !== undefined) {
      const effect = step === undefined ? `call of ${title}` : `step ${JSON.stringify(step)}`;
      const fix = "use send for objects that call each other";
      const text = `${name} gives way in a cycle of calls after its ${effect}`;
      world.log("warn", `${text}, and runs again, when its fields may differ: ${fix}`, ref);
    }
    return lockConflict(givingWayConflict(this.#conflicts(), this.#effects > 0));
  }

  async #call(call: NestedCall): Promise<unknown> {
    const { target, method, payload, key, within } = call;
    const noted = this.notes?.refusalOf(newestKeyOf(call)) ?? this.notes?.refusalOf(key);
    if (noted !== undefined) {
      this.#effects -= 1;
      throw noted;
    }
    try {
      const result = await this.#ctx.world.invoke(
        target,
        method,
        payload,
        key,
        this.#run.signal,
        call.aliases,
        call.onAnswer,
      );
      this.#made(call);
      return result;
    } catch (error: unknown) {
      if (this.#run.signal.aborted && isDelayed(this.#run.signal)) this.#demandRepetition(call);
      if (this.#run.signal.aborted) throw new Halt();
      if (error instanceof GrpcFailure && isHeldBack(error)) {
        this.#demandRepetition();
        const text = `the call of ${method} on ${target} is held back: ${error.message}`;
        throw this.#run.abandon(heldBack(text, error));
      }
      if (!(error instanceof GrpcFailure) || outcomeOf(error) === "failed") throw error;
      if (outcomeOf(error) !== "refused") {
        throw this.#run.abandon(error, LOST.has(error.code) ? "fatal" : "failed");
      }
      if (isLimitError(error)) {
        const text = `the argument of ${method} has ${Buffer.byteLength(call.json)} bytes`;
        throw overLimit(new FailedCall(`${text}: ${error.message}`, { cause: error }));
      }
      if (call.mayHaveRun === true && isBarrier(error)) {
        const text = `${method} on ${target} may have run in an earlier attempt, and is refused`;
        throw this.#run.abandon(new Error(`${text}: ${error.message}`, { cause: error }));
      }
      const { hasEffects, releases } = conflictOf(error);
      if (error.code === "LOCK_CONFLICT" && hasEffects && releases.length > 0) this.#made(call);
      else this.#effects -= 1;
      const seal = sealFor(error);
      if ((seal ?? this.notes) !== undefined)
        this.#refusals.add({ call, error, seal, within, sealing: undefined });
      throw error;
    }
  }

  /**
   * A run that a crash holds back is retried many times. If each retry made its calls with other
   * arguments, each would take effect. `open` is a call that may still do so.
   */
  #demandRepetition(open?: NestedCall): void {
    if (open !== undefined) this.#made(open);
    const identity = this.#ctx.call.durable === undefined ? identityOf(this.#ctx) : undefined;
    const { summary } = this;
    if (identity !== undefined && summary.made.size > 0) this.#ctx.reruns.keep(identity, summary);
  }

  async #withdrawOne({
    target,
    method,
    payload,
    key,
    aliases,
    onSealed,
  }: NestedCall): Promise<void> {
    const { world, ref } = this.#ctx;
    const { reason, message } = WITHDRAWAL;
    try {
      const sealed = await world.seal(
        target,
        method,
        payload,
        key,
        WITHDRAWAL,
        this.#run.signal,
        aliases,
      );
      // `onSealed` records the failure, so that a manual retry uses a new key.
      if (sealed === "sealed") await onSealed?.(new GrpcFailure(GrpcCode.aborted, reason, message));
    } catch (cause: unknown) {
      world.log(
        "warn",
        `the call of ${method} on ${target} may still run: ${messageOf(cause)}`,
        ref,
      );
    }
  }

  #made({ name, within, method, target }: NestedCall): void {
    if (within === undefined) this.#log.made(name, `${method} on ${target}`);
  }

  #conflicts(): readonly GrpcFailure[] {
    return [...this.#refusals].map(({ error }) => error).filter(isLockConflict);
  }

  async #sealAll(refusals: readonly Refusal[]): Promise<void> {
    await Promise.all(refusals.map((one) => (one.sealing ??= this.#sealOne(one))));
  }

  /**
   * Seals one refusal. If a conflict cannot be sealed, the run gives way, which is safe because no
   * effect has followed the conflict yet.
   */
  async #sealOne(refusal: Refusal): Promise<void> {
    const { call, error, seal } = refusal;
    const { target, method, payload, key } = call;
    const run = this.#run;
    const isConflict = error.code === "LOCK_CONFLICT";
    run.assertAlive(true);
    // An older member reports a conflict without naming the cycle, and expects the whole chain to
    // restart.
    if (isConflict && conflictOf(error).releases.length === 0) throw run.abandon(error);
    const sealed =
      seal === undefined
        ? "unsupported"
        : await this.#ctx.world
            .seal(target, method, payload, key, seal, run.signal, call.aliases)
            .catch((cause: unknown) => Promise.reject(run.abandon(cause)));
    if (sealed === "taken") this.#made(call);
    if (isConflict && sealed !== "sealed") throw run.abandon(error);
    if (sealed === "taken") {
      const text = `the refused call of ${method} on ${target} has run after all`;
      throw run.abandon(notNow(text, { cause: error }));
    }
    if (sealed === "sealed") await call.onSealed?.(error);
    // After the end of the method no note is needed: only the commit follows, and no rerun follows
    // that.
    else if (!run.hasEnded) await this.notes?.addRefusal(newestKeyOf(call), error);
    this.#refusals.delete(refusal);
  }

  #assertRepeated(): void {
    const { missing } = this.#log;
    if (missing === undefined) return;
    this.#forget();
    const text = `${this.#ctx.name} ran again after a cycle or crash, and did not repeat its call`;
    const fix = "give the call the same argument in every run, or use send";
    throw this.#run.abandon(
      new Error(`${text} of ${missing}, which has taken effect: ${fix}`),
      "fatal",
    );
  }

  #forget(): void {
    const identity = this.#ctx.reruns.isEmpty ? undefined : identityOf(this.#ctx);
    if (identity !== undefined) this.#ctx.reruns.forget(identity);
  }
}
