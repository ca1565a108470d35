// The nested callers of one object, which are its edges of the wait-for graph, and when they probe.
//
// Only a new waiter can close a cycle, because a new turn waits for nothing. So each
// waiter probes once, on arrival. Probes can be lost, so a turn that lasts is probed again for all
// its waiters together. A hot object with short turns thus costs at most one question per call.
import { backoffMs, type CancelTimer } from "#api/base/index.ts";
import type { CycleVictim } from "#api/gen/oaas-leaders_pb.ts";
import { chainOf } from "#workloads/core/grid/call-metadata/index.ts";
import { parentOf, type Parent, type Waiter } from "#workloads/core/grid/turns/index.ts";

import type { DataCall } from "../../base/call.ts";
import { randomText } from "../../base/random-text.ts";
import type { Time } from "../../base/timers.ts";
import type { Leaders } from "./leaders.ts";
import { Probe } from "./probe.ts";
import type { Turn } from "./turn.ts";

/** Waiters that arrive within this time share a probe, and a turn that ends in it needs none. */
const ARRIVAL_MS = 1;
const REPEAT = { baseMs: 50, maxMs: 1_000 };
const ID_BYTES = 9;

/** Identifies a call at its object: its id, or a symbol if it has none. */
export type CallName = string | symbol;

interface NestedCaller {
  readonly id: string;
  readonly call: CallName;
  readonly parent: Parent | undefined;
  readonly age: string;
  /** Refuses the caller. If no victim is given, the wait-die rule has caused the refusal. */
  readonly refuse: (victim: CycleVictim | undefined) => void;
}

/** The running turn and its probes. */
interface Watch {
  readonly turn: Turn;
  readonly call: CallName;
  /** The callers that have arrived during the turn and have not probed. */
  readonly arrived: NestedCaller[];
  stopArrival?: CancelTimer | undefined;
  /** Set from the scheduling of a repeated probe until its end. */
  stopRepeat?: CancelTimer | undefined;
}

/** The nested callers of the calls of one object. */
export class NestedCallers {
  readonly #host: { readonly leaders: Pick<Leaders, "ask">; readonly time: Time };
  readonly #byId = new Map<string, NestedCaller>();
  readonly #byCall = new Map<CallName, Set<NestedCaller>>();
  /** Set by `watch` and reset by `unwatch`. */
  #watch: Watch | undefined;

  constructor(host: { readonly leaders: Pick<Leaders, "ask">; readonly time: Time }) {
    this.#host = host;
  }

  get isEmpty(): boolean {
    return this.#byId.size === 0;
  }

  /** Whether a caller has the name of a lock, but no parent. */
  get hasUnknown(): boolean {
    return [...this.#byId.values()].some(({ parent }) => parent === undefined);
  }

  /** Adds a caller and returns the function that removes it. `refuse` is never called at once. */
  add(call: CallName, headers: DataCall["headers"], refuse: NestedCaller["refuse"]): () => void {
    const parent = parentOf(headers);
    const age = parent?.age ?? chainOf(headers) ?? "";
    const caller = { id: randomText(ID_BYTES), call, parent, age, refuse };
    this.#byId.set(caller.id, caller);
    this.#byCall.set(call, (this.#byCall.get(call) ?? new Set<NestedCaller>()).add(caller));
    if (this.#watch !== undefined) this.#onArrival(this.#watch, caller);
    return () => this.#remove(caller);
  }

  /** The parents of the callers of a call; undefined for each caller without one. */
  parentsOf(call: CallName): (Parent | undefined)[] {
    return [...(this.#byCall.get(call) ?? [])].map(({ parent }) => parent);
  }

  /** The callers with a parent, as waiters of the running turn. */
  waiters(): Waiter[] {
    return [...this.#byId.values()].flatMap(({ id, call, parent }) =>
      parent === undefined ? [] : [{ id, parent, isQueued: call !== this.#watch?.call }],
    );
  }

  /** Refuses a victim if it still queues behind the turn that the probe saw. */
  refuse(victim: CycleVictim): void {
    const caller = this.#byId.get(victim.waiter);
    const watch = this.#watch;
    if (caller === undefined || watch?.turn.self.turn !== victim.behind) return;
    if (caller.call === watch.call) return;
    this.#remove(caller);
    caller.refuse(victim);
  }

  /** Looks for cycles through the turn of this call until `unwatch`. */
  watch(turn: Turn, call: CallName): void {
    this.#watch = { turn, call, arrived: [] };
    this.#repeat(this.#watch, 0);
  }

  /** Ends the probes of the turn. */
  unwatch(): void {
    this.#watch?.stopArrival?.();
    this.#watch?.stopRepeat?.();
    this.#watch = undefined;
  }

  #remove(caller: NestedCaller): void {
    if (!this.#byId.delete(caller.id)) return;
    const others = this.#byCall.get(caller.call);
    others?.delete(caller);
    if (others?.size === 0) this.#byCall.delete(caller.call);
  }

  #onArrival(watch: Watch, caller: NestedCaller): void {
    watch.arrived.push(caller);
    watch.stopArrival ??= this.#host.time.timers.schedule(ARRIVAL_MS, () => {
      watch.stopArrival = undefined;
      this.#probe(watch, watch.arrived.splice(0), () => undefined);
    });
    this.#repeat(watch, 0);
  }

  #repeat(watch: Watch, round: number): void {
    const queued = this.#byId.size - (this.#byCall.get(watch.call)?.size ?? 0);
    if (queued === 0 || watch !== this.#watch) return;
    watch.stopRepeat ??= this.#host.time.timers.schedule(backoffMs(REPEAT, round), () => {
      const callers = [...this.#byId.values()].filter(({ call }) => call !== watch.call);
      this.#probe(watch, callers, () => {
        watch.stopRepeat = undefined;
        this.#repeat(watch, round + 1);
      });
    });
  }

  #probe(watch: Watch, callers: readonly NestedCaller[], done: () => void): void {
    const probed = {
      turn: watch.turn,
      waiters: () => this.waiters(),
      refuse: (victim: CycleVictim) => this.refuse(victim),
    };
    const probe = new Probe(this.#host.leaders, probed, (unknown) => {
      for (const caller of callers) {
        const { parent } = caller;
        if (parent === undefined || unknown.has(parent.turn)) this.#waitOrDie(watch, caller);
      }
      done();
    });
    probe.start(callers.flatMap(({ parent }) => parent ?? []));
  }

  /**
   * Applies wait-die where a cycle could go undetected: a call may wait only for a turn that is not
   * older than itself.
   */
  #waitOrDie(watch: Watch, caller: NestedCaller): void {
    const isQueued =
      watch === this.#watch && this.#byId.has(caller.id) && caller.call !== watch.call;
    if (!isQueued || caller.age <= watch.turn.self.age) return;
    this.#remove(caller);
    caller.refuse(undefined);
  }
}
