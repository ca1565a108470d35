// Delays the shutdown of a member until its groups can do without it. A disruption budget covers
// one cluster, so two clusters can evict a voter each at the same moment.
//
// The member asks the other voters in rounds, and leaves once a majority of each group, with its
// leader, has agreed within one round. A member that agrees discards its own open round, and one
// that has decided to leave agrees no more. So the last of several members to leave has counted
// none of the others. Of two members that ask at once, the one with the lower id goes first.
import type { MemberId } from "#workloads/core/grid/raft/index.ts";

import type { GroupView } from "./group.ts";
import type { GroupWorld } from "./ports.ts";

const ROUND_PAUSE_MS = 500;

/**
 * Why a member stays, the strongest reason first:
 * - `needed`: a group has a majority only with this member.
 * - `all-stopping`: the same, but the other voters are stopping too, as when a class is deleted.
 * - `no-majority`: a group has no majority even with this member, perhaps only for a moment.
 */
const HOLDS = ["needed", "all-stopping", "no-majority"] as const;
type Hold = (typeof HOLDS)[number];

/** How long each reason holds a member, within the limit of the whole wait. */
const HOLD_MS: Readonly<Record<Hold, number>> = {
  needed: Infinity,
  "all-stopping": 30_000,
  "no-majority": 10_000,
};

/** `spared` if all groups keep a majority; otherwise the reason that had run out of time. */
export type DepartureEnd = "spared" | Hold;

/** Whether each member vetoes the shutdown; undefined for one that has not answered. */
type Vetoes = ReadonlyMap<MemberId, boolean | undefined>;

/** What a departure needs of its host. */
export interface DepartureHost {
  readonly self: MemberId;
  readonly world: Pick<GroupWorld, "clock" | "timers">;
  views(): readonly GroupView[];
  /** Members resign while they wait to leave. */
  isResigned(member: MemberId): boolean;
  ask(member: MemberId, answered: (isVeto: boolean | undefined) => void): void;
}

/** Both sides of the question whether a member may stop. */
export class Departure {
  readonly #host: DepartureHost;
  /**
   * `staying` until {@link wait} is called. Each round sets `asking`, and agreeing to another
   * member's departure turns that into `yielded`. `leaving` is final.
   */
  #state: "staying" | "asking" | "yielded" | "leaving" = "staying";

  constructor(host: DepartureHost) {
    this.#host = host;
  }

  /** Answers a member that wants to stop: true tells it to stay for now. */
  vetoesShutdownOf(member: MemberId): boolean {
    if (this.#state === "leaving") return true;
    if (this.#state !== "staying") {
      if (this.#host.self < member) return true;
      this.#state = "yielded";
    }
    return this.#host.views().some((view) => leaderNeeds(view, member));
  }

  /**
   * Resolves when this member should stop, at most one round after `waitMsMax`. `onHeld` is called
   * after each round that keeps it, and must make it resign. Call this once.
   */
  async wait(waitMsMax: number, onHeld: () => void): Promise<DepartureEnd> {
    const { clock, timers } = this.#host.world;
    const endMs = clock.monotonicMs() + waitMsMax;
    let held: { readonly by: Hold; readonly untilMs: number } | undefined;
    for (;;) {
      const hold = this.#judge(await this.#askVoters());
      const nowMs = clock.monotonicMs();
      if (hold !== held?.by) held = hold && { by: hold, untilMs: nowMs + HOLD_MS[hold] };
      if (held === undefined || nowMs >= Math.min(held.untilMs, endMs)) {
        this.#state = "leaving";
        return hold ?? "spared";
      }
      onHeld();
      await new Promise<void>((resolve) => timers.schedule(ROUND_PAUSE_MS, resolve));
    }
  }

  async #askVoters(): Promise<Vetoes> {
    const host = this.#host;
    this.#state = "asking";
    const voters = new Set(host.views().flatMap((view) => quorumsOf(view, host.self).flat()));
    voters.delete(host.self);
    const ask = (member: MemberId): Promise<[MemberId, boolean | undefined]> =>
      new Promise((resolve) => host.ask(member, (isVeto) => resolve([member, isVeto])));
    return new Map(await Promise.all([...voters].map(ask)));
  }

  #judge(vetoes: Vetoes): Hold | undefined {
    const holds = this.#host
      .views()
      .filter(({ standing }) => standing !== "failed")
      .flatMap((view) =>
        quorumsOf(view, view.self).map((voters) => this.#holdOf(view, voters, vetoes)),
      );
    return HOLDS.find((hold) => holds.includes(hold));
  }

  #holdOf(view: GroupView, voters: readonly MemberId[], vetoes: Vetoes): Hold | undefined {
    const { self, leader } = view;
    const agrees = (member: MemberId): boolean => vetoes.get(member) === false;
    const hasLeaderAgreed =
      leader === self ? !leaderNeeds(view, self) : leader !== undefined && agrees(leader);
    const isAgreed = hasLeaderAgreed && 2 * voters.filter(agrees).length > voters.length;
    if (isAgreed && this.#state === "asking") return undefined;
    const heard = voters.filter((member) => vetoes.get(member) !== undefined);
    if (2 * (heard.length + 1) <= voters.length) return "no-majority";
    return heard.every((member) => this.#host.isResigned(member)) ? "all-stopping" : "needed";
  }
}

/** The sets of voters that include the member and are large enough to spare one. */
function quorumsOf({ config }: GroupView, member: MemberId): readonly (readonly MemberId[])[] {
  return [config.voters, config.outgoing].filter((set) => set.length > 2 && set.includes(member));
}

/** True on a leader whose caught-up voters are no majority without the member. */
function leaderNeeds(view: GroupView, member: MemberId): boolean {
  if (view.leader !== view.self) return false;
  const caughtUp = view.members.filter(({ isCaughtUp }) => isCaughtUp).map((one) => one.member);
  const remaining = [view.self, ...caughtUp].filter((one) => one !== member);
  return quorumsOf(view, member).some(
    (voters) => 2 * voters.filter((one) => remaining.includes(one)).length <= voters.length,
  );
}
