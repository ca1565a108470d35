// Asks the other members for their system clocks and gives the answers to the member's clock.
// The questions travel between the hosts of Raft groups, which Basic and Mst members have too.
import type { MemberId } from "#workloads/core/grid/raft/index.ts";

import { MemberClock, SAMPLE_ERROR_MS } from "../base/member-clock.ts";
import type { PeerNote } from "./frames.ts";
import { decodeClockAnswer, encodeAnswer, encodeClockAnswer, encodeMessage } from "./frames.ts";
import type { GroupWorld } from "./ports.ts";

const ROUND_MS = 2_000;
/** The interval between rounds until the member's time has been checked. */
const FIRST_ROUND_MS = 250;
/** How long a member that has begun to serve defers timed work while no peer has answered. */
const START_WAIT_MS = 10_000;
/**
 * The longest usable round trip. A peer reads its clock at most half a round trip away from the
 * middle of that round trip.
 */
const ROUND_TRIP_MS_MAX = 2 * SAMPLE_ERROR_MS;

/** The state of a member's clock check, which removals, calls and events wait for. */
export type ClockCheck = Pick<ClockProbes, "isDoubted" | "isAwaited" | "isImminent">;

type ProbeWorld = Pick<GroupWorld, "clock" | "links" | "log" | "otherMembers">;

/** The rounds of questions of one member. */
export class ClockProbes {
  readonly #world: ProbeWorld;
  /** The host's clock if it is a guarded clock, otherwise undefined. */
  readonly #clock: MemberClock | undefined;
  /** Advanced by `tick` until the member knows the other members. */
  #startedAtMs: number;
  /** The peers that left a question unanswered before any peer had answered. */
  readonly #silent = new Set<MemberId>();
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #hasAnswer = false;
  /** Set by `tick` when it logs a skew, and reset when it logs the end of that skew. */
  #isSkewLogged = false;

  constructor(world: ProbeWorld) {
    const { clock } = world;
    this.#world = world;
    this.#startedAtMs = clock.monotonicMs();
    this.#clock = clock instanceof MemberClock && clock.isGuarded ? clock : undefined;
  }

  /** True once a peer has answered, also without a reading, and no tie is still open. */
  get isChecked(): boolean {
    return this.#clock === undefined || (this.#hasAnswer && !this.#clock.isUndecided);
  }

  /** True while there are peers that have not checked the time, or that cannot settle it. */
  get isDoubted(): boolean {
    if (this.isChecked) return this.#clock?.isGuessed === true;
    return (this.#world.otherMembers?.()?.length ?? 0) > 0;
  }

  /** True while a member that has just started expects its peers to check its clock. */
  get isAwaited(): boolean {
    if (this.isChecked || !this.isDoubted) return false;
    return this.#world.clock.monotonicMs() - this.#startedAtMs < START_WAIT_MS;
  }

  /** Like {@link isAwaited}, but false as soon as all peers have failed to answer. */
  get isImminent(): boolean {
    if (!this.isAwaited) return false;
    const others = this.#world.otherMembers?.() ?? [];
    return this.#hasAnswer || others.some((peer) => !this.#silent.has(peer));
  }

  /** The answer to a peer's question. */
  answer(note: PeerNote): Uint8Array {
    const reading = this.#clock?.reading();
    return reading === undefined ? encodeAnswer(note, false) : encodeClockAnswer(reading);
  }

  /** Starts a round if one is due. It asks `raftPeers` and the members of the generation. */
  tick(nowMs: number, raftPeers: Iterable<MemberId>, note: () => PeerNote): void {
    const clock = this.#clock;
    if (clock === undefined) return;
    if (nowMs - this.#askedAtMs < (this.isChecked ? ROUND_MS : FIRST_ROUND_MS)) return;
    const others = this.#world.otherMembers?.();
    if (others === undefined) this.#startedAtMs = nowMs;
    const peers = new Set([...raftPeers, ...(others ?? [])]);
    if (peers.size > 0) this.#askedAtMs = nowMs;
    for (const peer of peers) this.#ask(clock, peer, note());
    this.#logSkew(clock.skewMs);
  }

  #ask(clock: MemberClock, peer: MemberId, note: PeerNote): void {
    const payload = encodeMessage({ kind: "clock" }, note);
    const message = { lane: "control", payload, timeoutMs: ROUND_TRIP_MS_MAX } as const;
    const sentAtMs = clock.monotonicMs();
    this.#world.links.send(peer, message, (answer) => {
      const roundTripMs = clock.monotonicMs() - sentAtMs;
      if (answer === undefined || roundTripMs > ROUND_TRIP_MS_MAX) {
        if (!this.#hasAnswer) this.#silent.add(peer);
        return;
      }
      this.#hasAnswer = true;
      clock.sample(peer, decodeClockAnswer(answer), sentAtMs + roundTripMs / 2);
    });
  }

  #logSkew(skewMs: number): void {
    if (this.#isSkewLogged === (skewMs !== 0)) return;
    this.#isSkewLogged = skewMs !== 0;
    if (this.#isSkewLogged) this.#world.log.warn("the system clock is skewed", { skewMs });
    else this.#world.log.info("the system clock is no longer skewed");
  }
}
