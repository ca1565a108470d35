// The time by which a member stamps, expires and schedules stored data (docs/design/time.md).
//
// The system clock is not good enough for that. If it jumps a day ahead, the member deletes every
// object whose time to live ends within that day, and correcting the clock does not bring them
// back. The monotonic clock never jumps, but it has no date, and it stops while the machine is
// suspended. Asking one peer does not settle the matter either, because the peer's clock may be the
// wrong one.
//
// So this clock equals the system clock only until that clock steps or disagrees with the other
// members. It then runs on the monotonic clock, from the last good time or from the time of a
// majority. Without a majority it prefers a time that was once confirmed, and otherwise the
// earliest, which expires the least data. A step that no peer can judge is ignored for a while and
// then followed gradually, because it may be a real correction. A step of most members is followed
// at once if the API server has made it too, as after the pause of a virtual machine.
//
// This clock always returns a time, even a guessed one. raft/clock-probes.ts decides when work may
// use it.
import { uptime } from "node:os";

import type { Clock } from "#api/base/index.ts";
import { CLOCK_BOUND_MS } from "#workloads/core/grid/mst/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";

/** A step that no other member confirms or refutes is ignored for this many times its size, */
const HOLD_FACTOR = 60;
/** The longest time for which such a clock step is ignored: one day. */
const HOLD_MS_MAX = 86_400_000;
/** The rate at which the clock is corrected. A jump would expire data stored meanwhile. */
const SLEW_RATE = 0.1;
/** A peer's reading is discarded at this age. */
const SAMPLE_AGE_MS = 10_000;
/**
 * The measurement error of a sample. A smaller difference from the peers' time is not corrected.
 */
export const SAMPLE_ERROR_MS = 1_000;
/** How long a new member waits for more readings before it breaks a tie. */
const TIE_WAIT_MS = 3_000;

/** A member's system clock, as reported to a peer. */
export interface ClockReading {
  readonly wallMs: number;
  /** The member's time, if a majority or a confirmed peer gave it. It may overrule `wallMs`. */
  readonly confirmedMs: number | undefined;
  /** Set if the system clock has stepped. The reading then counts only together with a witness. */
  readonly hasStepped?: true;
}

/** The clocks of a machine. */
export interface MachineClocks extends Clock {
  /** Time since boot. Unlike the monotonic clock, it counts while the machine is suspended. */
  readonly bootMs?: () => number;
}

/** A peer's reading. All offsets in this file are relative to this member's monotonic clock. */
interface Sample {
  readonly offsetMs: number;
  readonly confirmedOffsetMs: number | undefined;
  readonly atMs: number;
  readonly hasStepped: boolean;
}

/** A wall clock that resists a wrong system clock. It can go backwards when it is corrected. */
export class MemberClock implements Clock {
  readonly #system: MachineClocks;
  readonly #samples = new Map<string, Sample>();
  #isGuarded = false;
  /** The offset of the time that `nowMs` returns. */
  #offsetMs = 0;
  /** The offset of the system clock at the last `nowMs`. */
  #systemOffsetMs = 0;
  /** The offset of the boot clock at `guard` or at the last step of the system clock. */
  #bootOffsetMs = 0;
  /**
   * The monotonic time at which the machine last resumed. Earlier readings predate the suspension.
   */
  #wokeAtMs = Number.NEGATIVE_INFINITY;
  /** The monotonic time of the last `nowMs`. */
  #readAtMs = 0;
  /** Set when the system clock steps away from this clock; reset when the two agree again. */
  #hasStepped = false;
  /** Set when a majority or a confirmed peer gives the time; reset when the clock slews. */
  #isConfirmed = false;
  /** The monotonic time since which the system clock is overruled without a peer's support. */
  #heldSinceMs: number | undefined;
  /** The monotonic time since which the readings have no majority. `sample` sets and resets it. */
  #tiedSinceMs: number | undefined;
  #isUndecided = false;

  constructor(system: MachineClocks) {
    this.#system = system;
  }

  /** Starts to check the system clock, from its current time. Until then this clock equals it. */
  guard(): void {
    this.#offsetMs = this.#system.nowMs() - this.#system.monotonicMs();
    this.#systemOffsetMs = this.#offsetMs;
    this.#bootOffsetMs = this.#readBootOffsetMs();
    this.#isGuarded = true;
  }

  get isGuarded(): boolean {
    return this.#isGuarded;
  }

  readonly monotonicMs = (): number => this.#system.monotonicMs();

  readonly nowMs = (): number => {
    const wallMs = this.#system.nowMs();
    if (!this.#isGuarded) return wallMs;
    const atMs = this.#system.monotonicMs();
    const systemOffsetMs = wallMs - atMs;
    if (!agree(systemOffsetMs, this.#systemOffsetMs)) this.#noteStep(systemOffsetMs, atMs);
    this.#systemOffsetMs = systemOffsetMs;
    if (!agree(systemOffsetMs, this.#offsetMs)) this.#holdOrSlew(atMs);
    this.#readAtMs = atMs;
    if (!agree(systemOffsetMs, this.#offsetMs)) return Math.floor(atMs + this.#offsetMs);
    this.#offsetMs = systemOffsetMs;
    this.#hasStepped = false;
    this.#heldSinceMs = undefined;
    return wallMs;
  };

  /**
   * Records a step of the system clock. The part of the step that the boot clock has also made is a
   * suspension of the machine, and this clock follows it.
   */
  #noteStep(systemOffsetMs: number, atMs: number): void {
    const stepMs = systemOffsetMs - this.#systemOffsetMs;
    const bootOffsetMs = this.#readBootOffsetMs();
    const suspendedMs = Math.min(stepMs, bootOffsetMs - this.#bootOffsetMs);
    this.#bootOffsetMs = bootOffsetMs;
    const hasWoken = suspendedMs > SAMPLE_ERROR_MS;
    if (!hasWoken || !agree(stepMs, suspendedMs)) this.#hasStepped = true;
    if (!hasWoken) return;
    this.#offsetMs += suspendedMs;
    this.#wokeAtMs = atMs;
  }

  #readBootOffsetMs(): number {
    const { bootMs } = this.#system;
    return bootMs === undefined ? 0 : bootMs() - this.#system.monotonicMs();
  }

  #holdOrSlew(atMs: number): void {
    this.#heldSinceMs ??= atMs;
    const errorMs = this.#systemOffsetMs - this.#offsetMs;
    const holdMs = Math.min(HOLD_MS_MAX, HOLD_FACTOR * Math.abs(errorMs));
    const slewingMs = atMs - Math.max(this.#readAtMs, this.#heldSinceMs + holdMs);
    if (slewingMs <= 0) return;
    this.#isConfirmed = false;
    this.#offsetMs += Math.sign(errorMs) * Math.min(Math.abs(errorMs), SLEW_RATE * slewingMs);
  }

  /**
   * How far the system clock is ahead of this clock or, if they agree, ahead of a peer that no
   * majority outvotes. Negative if it is behind; 0 within `CLOCK_BOUND_MS`.
   */
  get skewMs(): number {
    this.nowMs();
    const ownMs = this.#systemOffsetMs;
    if (ownMs !== this.#offsetMs) return Math.round(ownMs - this.#offsetMs);
    if (this.#tiedSinceMs === undefined) return 0;
    const other = this.#freshSamples().find(({ offsetMs }) => !agree(offsetMs, ownMs));
    return other === undefined ? 0 : Math.round(ownMs - other.offsetMs);
  }

  /** True while a new member disagrees with a peer and waits for more readings. */
  get isUndecided(): boolean {
    return this.#isUndecided;
  }

  /** True while it disagrees with a peer, and neither of their times has ever been confirmed. */
  get isGuessed(): boolean {
    return !this.#isConfirmed && this.#tiedSinceMs !== undefined && this.#freshSamples().length > 0;
  }

  /**
   * Returns the reading for peers. It is marked after a step, so that members whose clocks step
   * together do not confirm the wrong time.
   */
  reading(): ClockReading | undefined {
    this.nowMs();
    if (!this.#isGuarded) return undefined;
    const atMs = this.monotonicMs();
    const wallMs = Math.floor(atMs + this.#systemOffsetMs);
    if (this.#hasStepped) return { wallMs, confirmedMs: undefined, hasStepped: true };
    const confirmedMs = this.#isConfirmed ? Math.floor(atMs + this.#offsetMs) : undefined;
    return { wallMs, confirmedMs };
  }

  /**
   * Takes the API server's time, and follows the system clock at once if that time and more than
   * half of all `members` agree with it.
   */
  witness(serverMs: number, members: number): void {
    this.nowMs();
    const ownMs = this.#systemOffsetMs;
    if (ownMs === this.#offsetMs || !agree(serverMs - this.monotonicMs(), ownMs)) return;
    const agreeing = this.#allSamples().filter(({ offsetMs }) => agree(offsetMs, ownMs));
    if (2 * (agreeing.length + 1) <= members) return;
    this.#offsetMs = ownMs;
    this.#isConfirmed = true;
    this.#tiedSinceMs = undefined;
    // Readings from before the step would outvote the new time.
    this.#samples.clear();
  }

  /** Takes the answer that a peer gave at the monotonic time `atMs`, and corrects this clock. */
  sample(peer: string, reading: ClockReading | undefined, atMs: number): void {
    if (reading === undefined) this.#samples.delete(peer);
    else {
      const { wallMs, confirmedMs, hasStepped = false } = reading;
      const confirmedOffsetMs = confirmedMs === undefined ? undefined : confirmedMs - atMs;
      this.#samples.set(peer, { offsetMs: wallMs - atMs, confirmedOffsetMs, atMs, hasStepped });
    }
    this.nowMs();
    this.#isUndecided = false;
    const samples = this.#freshSamples();
    const majorityMs = majorityOf([this.#systemOffsetMs, ...samples.map((one) => one.offsetMs)]);
    if (majorityMs !== undefined) this.#isConfirmed = true;
    const isTied = majorityMs === undefined && samples.length > 0;
    this.#tiedSinceMs = isTied ? (this.#tiedSinceMs ?? atMs) : undefined;
    const chosenMs = isTied ? this.#breakTie(samples, atMs) : majorityMs;
    if (chosenMs === undefined) return;
    if (Math.abs(chosenMs - this.#offsetMs) > SAMPLE_ERROR_MS) this.#offsetMs = chosenMs;
    this.#heldSinceMs = undefined;
  }

  /** The offset to use without a majority; undefined if the clock keeps its time for now. */
  #breakTie(samples: readonly Sample[], atMs: number): number | undefined {
    const confirmed = samples.find((sample) => isSupported(sample, this.#systemOffsetMs));
    if (!this.#isConfirmed && confirmed !== undefined) {
      this.#isConfirmed = true;
      return confirmed.confirmedOffsetMs;
    }
    const sharedMs = samples.find(({ offsetMs }) => agree(offsetMs, this.#offsetMs))?.offsetMs;
    if (this.#isConfirmed || (this.#hasStepped && sharedMs !== undefined)) return sharedMs;
    this.#isUndecided = atMs - (this.#tiedSinceMs ?? atMs) < TIE_WAIT_MS;
    if (this.#isUndecided) return undefined;
    // The earliest time is the safest choice, because it expires the least data.
    const peerMs = Math.min(...samples.map(({ offsetMs }) => offsetMs));
    if (!this.#hasStepped) return Math.min(peerMs, this.#systemOffsetMs);
    // If the time from before the step is the earliest, no peer supports it, so its hold goes on.
    return peerMs < this.#offsetMs ? peerMs : undefined;
  }

  #freshSamples(): readonly Sample[] {
    return this.#allSamples().filter(({ hasStepped }) => !hasStepped);
  }

  /** The recent readings, also those of clocks that have stepped. */
  #allSamples(): readonly Sample[] {
    const nowMs = this.monotonicMs();
    for (const [peer, { atMs }] of this.#samples) {
      if (nowMs - atMs >= SAMPLE_AGE_MS || atMs < this.#wokeAtMs) this.#samples.delete(peer);
    }
    return [...this.#samples.values()];
  }
}

/** The clock of this process. The program `odgm` guards it; under `oaas dev` it is not guarded. */
export const memberClock = new MemberClock({
  nowMs: systemClock.nowMs,
  monotonicMs: systemClock.monotonicMs,
  bootMs: () => uptime() * 1_000,
});

function agree(aMs: number, bMs: number): boolean {
  return Math.abs(aMs - bMs) <= CLOCK_BOUND_MS;
}

/**
 * True if the sample has a confirmed time with which one of the two system clocks agrees. Any other
 * may be wrong, for example after a pause of the peer, and would pass from pod to pod for ever.
 */
function isSupported({ offsetMs, confirmedOffsetMs }: Sample, ownOffsetMs: number): boolean {
  if (confirmedOffsetMs === undefined) return false;
  return agree(confirmedOffsetMs, offsetMs) || agree(confirmedOffsetMs, ownOffsetMs);
}

/**
 * Returns the first offset with which more than half of the offsets agree. A single offset is not a
 * majority.
 */
function majorityOf(offsets: readonly number[]): number | undefined {
  if (offsets.length < 2) return undefined;
  return offsets.find((a) => 2 * offsets.filter((b) => agree(a, b)).length > offsets.length);
}
