// Asks the other members for their system clocks and gives the answers to the member's clock.
// The questions travel between the hosts of Raft groups, which Basic and Mst members have too.
import type { MemberId } from "#workloads/core/grid/raft/index.ts";

import { MemberClock, SAMPLE_ERROR_MS } from "../base/member-clock.ts";
import type { PeerNote } from "./frames.ts";
import { decodeClockAnswer, encodeAnswer, encodeClockAnswer, encodeMessage } from "./frames.ts";
import type { GroupWorld } from "./ports.ts";

const ROUND_MS = 2_000;
/** The interval until the member's time has been checked. */
const FIRST_ROUND_MS = 250;
/** How long after its start a member defers timed work for want of an answer. */
const START_WAIT_MS = 10_000;
/** A peer reads its clock at most half a round trip from the middle of that round trip. */
const ROUND_TRIP_MS_MAX = 2 * SAMPLE_ERROR_MS;

/** The rounds of questions of one member. */
export class ClockProbes {
  readonly #world: GroupWorld;
  /** Undefined unless the host's clock is a guarded one. */
  readonly #clock: MemberClock | undefined;
  readonly #startedAtMs: number;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #hasAnswer = false;
  /** Set by `tick` when it logs a skew, and reset when it logs the end of that skew. */
  #isSkewLogged = false;

  constructor(world: GroupWorld) {
    const { clock } = world;
    this.#world = world;
    this.#startedAtMs = clock.monotonicMs();
    this.#clock = clock instanceof MemberClock && clock.isGuarded ? clock : undefined;
  }

  /** True once a peer has answered, also without a reading, and no tie is still open. */
  get isChecked(): boolean {
    return this.#clock === undefined || (this.#hasAnswer && !this.#clock.isUndecided);
  }

  /** True while a member that has just started expects its peers to check its clock. */
  get isAwaited(): boolean {
    const { clock, otherMembers } = this.#world;
    if (this.isChecked || clock.monotonicMs() - this.#startedAtMs >= START_WAIT_MS) return false;
    return (otherMembers?.().length ?? 0) > 0;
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
    const peers = new Set([...raftPeers, ...(this.#world.otherMembers?.() ?? [])]);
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
      if (answer === undefined || roundTripMs > ROUND_TRIP_MS_MAX) return;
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
