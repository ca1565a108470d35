import { type InFlight, backoffMs, type CancelTimer, type Logger } from "#api/base/index.ts";
import type { CycleVictim } from "#api/gen/oaas-leaders_pb.ts";
import { chainOf } from "#workloads/core/grid/call-metadata/index.ts";
import type { Conflict, Parent } from "#workloads/core/grid/turns/index.ts";
import {
  isNested,
  Line,
  LostCallers,
  parentOf,
  conflictOf,
} from "#workloads/core/grid/turns/index.ts";
import { type GrpcFailure, lockConflict } from "#workloads/platform/index.ts";
import { traceFields } from "#workloads/platform/tracing/index.ts";

import type { DataCall } from "../../base/call.ts";
import { refuse, toFailure } from "../../base/errors.ts";
import { randomText } from "../../base/random-text.ts";
import type { Time } from "../../base/timers.ts";
import type { Leaders } from "./leaders.ts";
import { NestedCallers, type CallName } from "./nested-callers.ts";
import { cycleRefusal, lateRefusal, placeRefusal, waitDieRefusal } from "./refusals.ts";
import type { Holder, TurnPlace, TurnRequest } from "./request.ts";
import { Turn } from "./turn.ts";

/**
 * The maximum number of calls that may wait for one object, apart from stored ones. Nested calls
 * have a separate limit, because a probe cannot see a call that was refused and is about to be
 * retried.
 */
export const WAITING_MAX = { plain: 256, nested: 4_096 } as const;
const ID_BYTES = 9;
const RESTART_BACKOFF = { baseMs: 2, maxMs: 100 };
/** A call leaves the queue this much before its deadline, so that its caller learns the reason. */
const MARGIN = { share: 0.1, maxMs: 250 };

/** The parts of the member that turns depend on. */
export interface TurnsHost {
  readonly leaders: Pick<Leaders, "ask" | "serve" | "namespace">;
  readonly time: Time;
  readonly log: Logger;
  /** See `CallingHost.onShed`. */
  readonly onShed?: ((cls: string, fn: string) => void) | undefined;
}

/** A call from `take` until its last run has ended. */
interface Claim {
  readonly id: string | undefined;
  readonly name: CallName;
  readonly at: TurnPlace;
  readonly request: TurnRequest;
  /** The limit that the call counts against while it waits; undefined for a stored call. */
  readonly room: keyof typeof WAITING_MAX | undefined;
  /** When the call was queued, on the monotonic clock. */
  readonly sinceMs: number;
  /** The claim's deadline on the monotonic clock; infinite if it has none. */
  readonly leavesAtMs: number;
  /** How often the call has given way and was queued again. */
  restarts: number;
  /** Set when a run gives way after effects, and never reset. */
  hasEffects: boolean;
  /** Removes the caller of a nested call without an id. */
  detach?: () => void;
  stopDeadline?: CancelTimer;
  /** Set while the call pauses before a restart. */
  stopPause?: CancelTimer | undefined;
}

/** The calls that wait for one object. */
interface Queue {
  readonly line: Line<Claim>;
  /** The calls in the line, and those that pause outside it under wait-die. */
  readonly waiting: Set<Claim>;
  readonly used: Record<keyof typeof WAITING_MAX, number>;
}

/**
 * The running turn of one object, and the calls that wait for theirs.
 *
 * A plain queue would hang when two objects call each other, and would let other calls in between
 * the attempts of a durable call. A timeout would end the hang, but only by failing healthy calls
 * after a long wait. So the queue knows the callers of its calls (nested-callers.ts), and in a real
 * cycle one call gives way: it returns to the front, and admits only the calls of that cycle. While
 * a durable call holds the object, only that call and those that it admits get a turn.
 */
export class ObjectTurns {
  readonly #host: TurnsHost;
  readonly #object: string;
  readonly #byTurn: InFlight<string, NestedCallers>;
  readonly #onIdle: () => void;
  /** Made by `#addCaller` for the first nested caller. */
  #callers: NestedCallers | undefined;
  /** Made by `#startWaiting`. Most objects are idle again before a second call arrives. */
  #queue: Queue | undefined;
  /** Made by `#leave` when a caller first gives up. */
  #lost: LostCallers | undefined;
  /** Set by `#begin`, and reset when the turn is over. */
  #running: { readonly claim: Claim; readonly turn: Turn } | undefined;
  /** Set while `advance` runs, so that turns which end at once do not deepen the stack. */
  #isAdvancing = false;

  /**
   * Nested callers are listed in `byTurn` while a turn runs. `onIdle` is called when no call runs
   * or waits any more.
   */
  constructor(
    host: TurnsHost,
    object: string,
    byTurn: InFlight<string, NestedCallers>,
    onIdle: () => void,
  ) {
    this.#host = host;
    this.#object = object;
    this.#byTurn = byTurn;
    this.#onIdle = onIdle;
  }

  get current(): Turn | undefined {
    return this.#running?.turn;
  }

  /** See `Turns.take`. */
  take(at: TurnPlace, request: TurnRequest): () => void {
    const { id, headers, waitMs = Infinity } = request;
    const kind = isNested(headers) ? "nested" : "plain";
    const room = request.isStored === true ? undefined : kind;
    if (room !== undefined && (this.#queue?.used[room] ?? 0) >= WAITING_MAX[room]) {
      this.#host.onShed?.(at.collection.name, request.fn.name);
      request.refuse(refuse("OVERLOADED", `too many calls wait for "${this.#object}"`));
      return () => undefined;
    }
    const marginMs = Math.min(waitMs * MARGIN.share, MARGIN.maxMs);
    const sinceMs = this.#host.time.clock.monotonicMs();
    const leavesAtMs = sinceMs + waitMs - marginMs;
    const name = id ?? Symbol();
    const claim: Claim = {
      id,
      name,
      at,
      request,
      room,
      sinceMs,
      leavesAtMs,
      restarts: 0,
      hasEffects: false,
    };
    if (id === undefined && kind === "nested") {
      claim.detach = this.#addCaller(name, headers, (victim) =>
        this.#refuse(claim, this.#conflict(victim, claim.hasEffects)),
      );
    }
    if (this.#isFreeFor(claim)) this.advance(claim);
    else {
      this.#startWaiting(claim).add(claim, this.#hasNestedCaller(claim));
      if (kind === "nested") this.#running?.claim.request.hurry?.();
      else if (room === "plain") this.#overtake();
      this.advance();
    }
    this.#setDeadline(claim);
    return () => this.#leave(claim);
  }

  /** See `Turns.attach`. */
  attach(
    id: string,
    headers: DataCall["headers"],
    refuseCaller: TurnRequest["refuse"],
  ): () => void {
    const detach = this.#addCaller(id, headers, (victim) => {
      const claim = this.#queue?.line.find(id);
      // A stored call goes on without its caller, which counts as an effect.
      if (claim === undefined || isStored(claim)) refuseCaller(this.#conflict(victim, true));
      else this.#refuse(claim, this.#conflict(victim, claim.hasEffects));
    });
    const waiting = this.#queue?.line.find(id);
    if (waiting !== undefined) this.#queue?.line.add(waiting, true);
    return () => {
      detach();
      this.#checkIdle();
    };
  }

  /** Begins the next call if the object is free. `first` is a call that has not had to wait. */
  advance(first?: Claim): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    try {
      if (first !== undefined) this.#begin(first, undefined);
      for (let next = this.#next(); next; next = this.#next()) this.#admit(next.claim, next.holder);
    } finally {
      this.#isAdvancing = false;
    }
    this.#checkIdle();
  }

  /**
   * Refuses the calls that wait at a former leader, where no probe sees them, and notices a hold
   * that has ended without a turn, or a running call that makes no progress.
   */
  check(): void {
    const waiting = this.#queue?.waiting ?? [];
    for (const claim of waiting) {
      const failure = this.#read(claim, () => placeRefusal(claim.at));
      // Later calls wait at the same shard or at its successor.
      if (failure === undefined) break;
      this.#sendAway(claim, failure);
    }
    const sinceMs = this.#running?.claim.sinceMs ?? Infinity;
    const isNewer = (claim: Claim): boolean => claim.room === "plain" && claim.sinceMs > sinceMs;
    if ([...waiting].some(isNewer)) this.#overtake();
    this.advance();
  }

  #isFreeFor({ request, sinceMs, leavesAtMs }: Claim): boolean {
    if (this.#isBusy || leavesAtMs < sinceMs) return false;
    try {
      return request.holder() === undefined;
    } catch {
      // `#next` reads the holder again, and refuses the call with this failure.
      return false;
    }
  }

  get #isBusy(): boolean {
    return this.#isAdvancing || this.#running !== undefined || (this.#queue?.waiting.size ?? 0) > 0;
  }

  #isWaiting(claim: Claim): boolean {
    return this.#queue?.waiting.has(claim) === true;
  }

  #addCaller(...caller: Parameters<NestedCallers["add"]>): () => void {
    if (this.#callers === undefined) {
      this.#callers = new NestedCallers(this.#host);
      this.#watch();
    }
    return this.#callers.add(...caller);
  }

  /** Lets probes find the nested callers that wait for the running turn. */
  #watch(): void {
    if (this.#running === undefined || this.#callers === undefined) return;
    const { turn, claim } = this.#running;
    this.#byTurn.set(turn.self.turn, this.#callers);
    this.#callers.watch(turn, claim.name);
  }

  #parentsOf({ name }: Claim): readonly (Parent | undefined)[] {
    return this.#callers?.parentsOf(name) ?? [];
  }

  #next(): { readonly claim: Claim; readonly holder: string | undefined } | undefined {
    if (this.#running !== undefined || this.#queue === undefined) return undefined;
    const { waiting, line } = this.#queue;
    for (const first of waiting) {
      const holder = this.#holder(first)?.id;
      if (!waiting.has(first)) continue;
      const isOverloaded = this.#lost?.isRecent(this.#host.time.clock.monotonicMs()) === true;
      const claim = line.next(holder, isOverloaded ? hasCaller : undefined);
      return claim && { claim, holder };
    }
    return undefined;
  }

  /**
   * Queues the running call again if it is passed over at its runner's window, where it would keep
   * the newer calls of the object waiting until its caller leaves.
   */
  #overtake(): void {
    if (this.#running === undefined) return;
    const { claim, turn } = this.#running;
    if (claim.room !== "plain" || claim.request.stepBack?.() !== true) return;
    (this.#lost ??= new LostCallers()).note(claim.sinceMs, this.#host.time.clock.monotonicMs());
    this.#startWaiting(claim).addOldest(claim);
    this.#setDeadline(claim);
    turn.end();
  }

  #holder(claim: Claim): Holder | undefined {
    return this.#read(claim, claim.request.holder);
  }

  /** Reads from the shard of a waiting call, and refuses the call if the shard has closed. */
  #read<Value>(claim: Claim, read: () => Value): Value | undefined {
    try {
      return read();
    } catch (cause: unknown) {
      this.#sendAway(claim, toFailure(cause));
      return undefined;
    }
  }

  #admit(claim: Claim, holder: string | undefined): void {
    // After a stall the turn can come before the timer, and the results of an earlier run's nested
    // calls may have expired meanwhile.
    if (!isStored(claim) && this.#host.time.clock.monotonicMs() > claim.leavesAtMs) {
      this.#refuseLate(claim);
    } else this.#begin(claim, holder);
  }

  #begin(claim: Claim, holder: string | undefined): void {
    const { headers, fn } = claim.request;
    const parent = parentOf(headers);
    // A stored call has lost its caller's headers, so it takes its age from its callers. If one
    // chain had two ages, another chain between them would win and lose in turn, and no call would
    // end.
    const ages = this.#parentsOf(claim).flatMap((one) => one?.age ?? []);
    const self = {
      namespace: this.#host.leaders.namespace,
      cls: claim.at.collection.name,
      partition: claim.at.shard.partition,
      turn: randomText(ID_BYTES),
      age: ages.toSorted()[0] ?? parent?.age ?? chainOf(headers) ?? "",
      isDurable: fn.durable || parent?.isDurable === true,
    };
    const turn = new Turn({
      self,
      isReentrant: fn.concurrency === "Reentrant",
      admittedBy: holder === claim.id ? undefined : holder,
      onConflict: (failure) => this.#giveWay(claim, self.turn, failure),
      onOver: () => {
        this.#running = undefined;
        if (this.#callers !== undefined) this.#byTurn.delete(self.turn);
        this.#callers?.unwatch();
        if (!this.#isWaiting(claim)) claim.detach?.();
        this.advance();
      },
    });
    this.#stopWaiting(claim);
    this.#running = { claim, turn };
    this.#watch();
    claim.request.begin(turn);
  }

  /** Passes a conflict on while it names a turn above this one. Otherwise restarts the call. */
  #giveWay(claim: Claim, turn: string, failure: GrpcFailure): GrpcFailure | undefined {
    const { headers, fn } = claim.request;
    const conflict = conflictOf(failure);
    const releases = conflict.releases.filter((release) => release.turn !== turn);
    claim.hasEffects ||= conflict.hasEffects || !conflict.isReported;
    const goesOn = fn.durable || isStored(claim);
    const isForCaller = conflict.releases.length === 0 ? !goesOn : releases.length > 0;
    if (isForCaller && (goesOn ? this.#hasNestedCaller(claim) : isNested(headers))) {
      const hasEffects = claim.hasEffects || goesOn;
      return lockConflict({ text: conflict.text, releases, hasEffects, isReported: false });
    }
    this.#logRestart(claim, conflict);
    this.#restart(claim, conflict);
    return undefined;
  }

  #restart(claim: Claim, { releases }: Conflict): void {
    const holder = this.#holder(claim)?.id;
    // Wait-die does not know the cycle, so the call goes behind all waiting calls that a hold does
    // not exclude.
    const goesLast = releases.length === 0 && holder === undefined;
    const pauseMs = backoffMs(RESTART_BACKOFF, claim.restarts);
    claim.restarts += 1;
    claim.stopPause = this.#host.time.timers.schedule(pauseMs, () => {
      claim.stopPause = undefined;
      if (goesLast) line.add(claim, this.#hasNestedCaller(claim));
      this.advance();
    });
    const line = this.#startWaiting(claim);
    this.#setDeadline(claim);
    if (goesLast) return;
    const suspects = new Set(releases.length === 0 ? this.#queue?.waiting : []);
    const admits = (other: Claim): boolean =>
      this.#parentsOf(other).some(
        (parent) => suspects.has(other) || releases.some(({ admit }) => admit === parent?.turn),
      );
    line.addFirst({ call: claim, holder, admits, isReady: () => !claim.stopPause });
  }

  #logRestart({ at, request, hasEffects, restarts }: Claim, { text, releases }: Conflict): void {
    // Wait-die restarts a call many times for one wait.
    if (releases.length === 0 && restarts > 0) return;
    const fields = {
      collection: at.collection.name,
      object: this.#object,
      fn: request.fn.name,
      ...traceFields(request.headers["traceparent"]),
      why: text,
      hasEffects,
    };
    const message = "a call gives way and runs again; use send where objects call each other";
    this.#host.log.warn(message, fields);
  }

  #hasNestedCaller(claim: Claim): boolean {
    return this.#parentsOf(claim).length > 0;
  }

  #conflict(victim: CycleVictim | undefined, hasEffects: boolean): GrpcFailure {
    return victim ? cycleRefusal(this.#object, victim, hasEffects) : waitDieRefusal(this.#object);
  }

  #setDeadline(claim: Claim): void {
    if (!this.#isWaiting(claim) || isStored(claim) || claim.leavesAtMs === Infinity) return;
    const { clock, timers } = this.#host.time;
    claim.stopDeadline?.();
    const leftMs = Math.max(0, claim.leavesAtMs - clock.monotonicMs());
    claim.stopDeadline = timers.schedule(leftMs, () => this.#refuseLate(claim));
  }

  #refuseLate(claim: Claim): void {
    const running = this.#running?.claim.request.fn.name;
    this.#refuse(claim, lateRefusal(claim.at, this.#holder(claim), running));
  }

  /** Returns the line, to which the caller adds the call. */
  #startWaiting(claim: Claim): Line<Claim> {
    this.#queue ??= { line: new Line(), waiting: new Set(), used: { plain: 0, nested: 0 } };
    this.#queue.waiting.add(claim);
    if (claim.room !== undefined) this.#queue.used[claim.room] += 1;
    return this.#queue.line;
  }

  /** Returns false if the call does not wait. */
  #stopWaiting(claim: Claim): boolean {
    if (this.#queue?.waiting.delete(claim) !== true) return false;
    if (claim.room !== undefined) this.#queue.used[claim.room] -= 1;
    this.#queue.line.remove(claim);
    claim.stopDeadline?.();
    claim.stopPause?.();
    return true;
  }

  #leave(claim: Claim): void {
    if (!this.#stopWaiting(claim)) return;
    const nowMs = this.#host.time.clock.monotonicMs();
    if (claim.room === "plain" && (this.#lost ??= new LostCallers()).note(claim.sinceMs, nowMs)) {
      this.#host.onShed?.(claim.at.collection.name, claim.request.fn.name);
    }
    claim.detach?.();
    this.advance();
  }

  #refuse(claim: Claim, failure: GrpcFailure): void {
    if (!this.#isWaiting(claim)) return;
    this.#leave(claim);
    claim.request.refuse(failure);
  }

  /** A call without a key would repeat its effects under new keys, so it must not be retried. */
  #sendAway(claim: Claim, failure: GrpcFailure): void {
    if (!this.#stopWaiting(claim)) return;
    claim.detach?.();
    const mayRepeat = claim.id !== undefined || !claim.hasEffects;
    claim.request.refuse(mayRepeat ? failure : refuse("OUTCOME_UNKNOWN", failure.message));
  }

  #checkIdle(): void {
    if (!this.#isBusy && this.#callers?.isEmpty !== false) this.#onIdle();
  }
}

/** A durable call is stored when its first run begins, at the latest. */
function isStored({ request, restarts }: Claim): boolean {
  return request.isStored === true || (request.fn.durable && restarts > 0);
}

/** Stored calls keep their order, because no caller of theirs can give up. */
function hasCaller(claim: Claim): boolean {
  return !isStored(claim);
}
