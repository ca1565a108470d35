// Checks that this member can open connections to its functions, its peers and the gateway. A
// NetworkPolicy that blocks one of them leaves every pod ready, so only an attempt reveals it. The
// operator puts the failures into the status of the collection.
import type { CancelTimer } from "#api/base/index.ts";
import type { ConnectionTarget } from "#api/gen/oaas-admin_pb.ts";
import { CONNECTION_CHECKS } from "#api/workload/oaas/programs/connection-checks.ts";

import type { Time } from "../base/timers.ts";

const TICK_MS = 1_000;
/** For this long a failing target is retried on every tick: its pod may be about to start. */
const EAGER_MS = 60_000;
const FAILING_PAUSE_MS = 5_000;
const ATTEMPTS_AT_ONCE = 4;

/** An address that the member must be able to connect to. */
export interface CheckedTarget {
  readonly target: ConnectionTarget;
  /** The target's address, as host:port. */
  readonly address: string;
  /** A function that scales to zero refuses connections for days, so it is retried slowly. */
  readonly maySleep?: boolean;
}

/** Opens and closes a connection, and calls back once: with the error, or undefined. */
export type TryConnection = (address: string, done: (error: string | undefined) => void) => void;

/** See oaas.FailingConnection. */
export interface FailingTarget {
  readonly target: ConnectionTarget;
  readonly address: string;
  readonly error: string;
  readonly lasting: boolean;
}

interface Check {
  /** Infinity while an attempt runs. */
  dueAtMs: number;
  hasConnected: boolean;
  /**
   * The first of consecutive failed attempts sets this, each further one updates it, and a success
   * clears it.
   */
  failure: { readonly sinceMs: number; readonly error: string; readonly isLasting: boolean } | null;
}

/** The checks of one member. `targets` is read on every tick. */
export class ConnectionChecks {
  readonly #time: Time;
  readonly #targets: () => readonly CheckedTarget[];
  readonly #try: TryConnection;
  readonly #stop: CancelTimer;
  /** The checks, by address. Each tick drops the addresses that are no longer targets. */
  #checks = new Map<string, Check>();
  #running = 0;

  constructor(time: Time, targets: () => readonly CheckedTarget[], tryConnection: TryConnection) {
    this.#time = time;
    this.#targets = targets;
    this.#try = tryConnection;
    this.#stop = time.timers.every(TICK_MS, () => this.#tick());
  }

  /** The targets that have never accepted a connection, and those whose failure is lasting. */
  get failing(): readonly FailingTarget[] {
    return this.#targets().flatMap(({ target, address }) => {
      const check = this.#checks.get(address);
      const lasting = check?.failure?.isLasting === true;
      if (check?.hasConnected === true && !lasting) return [];
      return [{ target, address, error: check?.failure?.error ?? "", lasting }];
    });
  }

  close(): void {
    this.#stop();
  }

  #tick(): void {
    const nowMs = this.#time.clock.monotonicMs();
    const entries = this.#targets().map((target) => {
      const fresh: Check = { dueAtMs: 0, hasConnected: false, failure: null };
      return { target, check: this.#checks.get(target.address) ?? fresh };
    });
    this.#checks = new Map(entries.map(({ target, check }) => [target.address, check]));
    const due = entries
      .filter(({ check }) => check.dueAtMs <= nowMs)
      .sort((a, b) => b.check.dueAtMs - a.check.dueAtMs);
    const startNext = (): void => {
      while (this.#running < ATTEMPTS_AT_ONCE) {
        const next = due.pop();
        if (next === undefined) return;
        // A later tick may have started this check meanwhile.
        if (next.check.dueAtMs <= nowMs) this.#attempt(next.target, next.check, startNext);
      }
    };
    startNext();
  }

  #attempt(target: CheckedTarget, check: Check, ended: () => void): void {
    check.dueAtMs = Number.POSITIVE_INFINITY;
    this.#running += 1;
    this.#try(target.address, (error) => {
      this.#running -= 1;
      const nowMs = this.#time.clock.monotonicMs();
      const sinceMs = check.failure?.sinceMs ?? nowMs;
      const isLasting = nowMs - sinceMs >= CONNECTION_CHECKS.lastingMs;
      check.failure = error === undefined ? null : { sinceMs, error, isLasting };
      check.hasConnected ||= error === undefined;
      const isSlow = error === undefined || target.maySleep === true;
      const pauseMs = nowMs - sinceMs < EAGER_MS ? 1 : FAILING_PAUSE_MS;
      check.dueAtMs = nowMs + (isSlow ? CONNECTION_CHECKS.pauseMs : pauseMs);
      ended();
    });
  }
}
