// Compares the member's clock with those of its peers, and holds work back until that is done.
//
// A process that starts on a node with a wrong clock sees no step, so only its peers can reveal the
// error. If it worked at once, it would expire live data and stamp the wrong time into shared logs.
// If all work waited for a peer, a pod whose peers are down would serve nothing, although its clock
// is almost always right.
//
// So each kind of work waits as long as a wrong time would justify. `WAITS` lists the kinds, and
// `timeFor` gives no time while one must wait, so that its caller has to handle the wait. The
// questions to the peers travel between the hosts of Raft groups, which Basic and Mst members have
// too.
import type { MemberId } from "#workloads/core/grid/raft/index.ts";

import { MemberClock, SAMPLE_ERROR_MS } from "../base/member-clock.ts";
import type { PeerStatus } from "./frames.ts";
import { decodeClockAnswer, encodeAnswer, encodeClockAnswer, encodeMessage } from "./frames.ts";
import type { GroupWorld } from "./ports.ts";

const ROUND_MS = 2_000;
/** The interval between rounds until the member's time has been checked. */
const FIRST_ROUND_MS = 250;
/**
 * The longest usable round trip. A peer reads its clock at most half a round trip away from the
 * middle of that round trip.
 */
const ROUND_TRIP_MS_MAX = 2 * SAMPLE_ERROR_MS;

/** The conditions under which one kind of work waits for the check of the member's clock. */
interface Wait {
  /** The longest wait, counted from the moment at which the member knows its peers. */
  readonly limitMs?: number;
  /** The wait ends once every peer has failed to answer. */
  readonly endsIfPeersFail?: true;
  /** The work also waits if the generation names no other member. */
  readonly needsPeer?: true;
  /** The work also waits after the check, while the time is only the earliest of tied clocks. */
  readonly refusesGuess?: true;
}

/** The work for which a member needs the time. */
export type TimePurpose = "call" | "timer" | "merge" | "proposal" | "loneProposal" | "removal";

/** The more harm a wrong time does, and the less a delay does, the longer the work waits. */
const WAITS: Readonly<Record<TimePurpose, Wait>> = {
  /** A client's call, which would take live objects and keys for expired ones. */
  call: { limitMs: 10_000, endsIfPeersFail: true },
  /** Stored calls, events and class timers, which would start early. */
  timer: { limitMs: 10_000 },
  /** The exchange between Mst replicas, which would drop live entries and promise future stamps. */
  merge: { limitMs: 10_000 },
  /** A Raft entry, whose time all replicas adopt. It cannot commit without a peer anyway. */
  proposal: { needsPeer: true },
  /** An entry of a group's only voter, or a command that a follower will refuse. */
  loneProposal: { limitMs: 0 },
  /** The removal of expired data, purges and `rewind`, which cannot be undone and can be late. */
  removal: { refusesGuess: true },
};

/** The gate through which work obtains the member's time. */
export type ClockGate = Pick<ClockProbes, "timeFor" | "mustWait">;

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

  /** The member's time, or undefined while work of this purpose must wait. */
  timeFor(purpose: TimePurpose): number | undefined {
    return this.mustWait(purpose) ? undefined : this.#world.clock.nowMs();
  }

  /** Whether {@link timeFor} gives no time. It admits work that reads the clock at a later step. */
  mustWait(purpose: TimePurpose): boolean {
    const { limitMs, endsIfPeersFail, needsPeer, refusesGuess } = WAITS[purpose];
    if (this.#isChecked) return refusesGuess === true && this.#clock?.isGuessed === true;
    const others = this.#world.otherMembers?.() ?? [];
    if (limitMs === 0 || (others.length === 0 && !needsPeer)) return false;
    const havePeersFailed = !this.#hasAnswer && others.every((peer) => this.#silent.has(peer));
    if (endsIfPeersFail && havePeersFailed) return false;
    return limitMs === undefined || this.#world.clock.monotonicMs() - this.#startedAtMs < limitMs;
  }

  /** True once a peer has answered, also without a reading, and no tie is still open. */
  get #isChecked(): boolean {
    return this.#clock === undefined || (this.#hasAnswer && !this.#clock.isUndecided);
  }

  /** The answer to a peer's question. */
  answer(status: PeerStatus): Uint8Array {
    const reading = this.#clock?.reading();
    return reading === undefined ? encodeAnswer(status, false) : encodeClockAnswer(reading);
  }

  /** Takes the API server's time; see {@link MemberClock.witness}. */
  witness(serverMs: number): void {
    const others = this.#world.otherMembers?.();
    if (others !== undefined) this.#clock?.witness(serverMs, others.length + 1);
  }

  /** Starts a round if one is due. It asks `raftPeers` and the members of the generation. */
  tick(nowMs: number, raftPeers: Iterable<MemberId>, status: () => PeerStatus): void {
    const clock = this.#clock;
    if (clock === undefined) return;
    if (nowMs - this.#askedAtMs < (this.#isChecked ? ROUND_MS : FIRST_ROUND_MS)) return;
    const others = this.#world.otherMembers?.();
    if (others === undefined) this.#startedAtMs = nowMs;
    const peers = new Set([...raftPeers, ...(others ?? [])]);
    if (peers.size > 0) this.#askedAtMs = nowMs;
    for (const peer of peers) this.#ask(clock, peer, status());
    this.#logSkew(clock.skewMs);
  }

  #ask(clock: MemberClock, peer: MemberId, status: PeerStatus): void {
    const payload = encodeMessage({ kind: "clock" }, status);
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
