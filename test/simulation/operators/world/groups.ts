// Simulates the members' Raft groups as far as the operator sees them: leader, voters and learners.
// Like odgm's groups, each advances by itself one step at a time. A member that the leader's
// generation adds becomes a learner, and then a voter in one change that also removes the leaving
// members. Only the meta group has a log, but every step needs a majority.
import { create } from "@bufbuild/protobuf";

import type { CollectionSpec, RaftStatus } from "#api/gen/oaas-admin_pb.ts";
import { RaftRole, RaftStatusSchema } from "#api/gen/oaas-admin_pb.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";

/** A group's view of its members. Members are named by incarnation. */
export interface Members {
  /** Whether the member's process runs on its own store. */
  isUp(member: string): boolean;
  /** Whether the member's store exists, with or without a process. */
  exists(member: string): boolean;
  isResigned(member: string): boolean;
  /** Signals that the member's status may have changed. */
  changed(member: string): void;
  schedule(delayMs: number, run: () => void): void;
}

interface Wanted {
  readonly generation: bigint;
  readonly members: readonly string[];
}

/** The number of steps that a learner takes to catch up. */
const LEARNING_LOOKS = 2;
const LOOK_MS = { min: 200, max: 1_200 } as const;

/** A simulated Raft group. */
export class SimGroup {
  voters: readonly string[];
  leader: string | undefined;
  /** The committed spec, if this is a meta group. */
  committed: CollectionSpec | undefined;
  readonly #learners = new Map<string, number>();
  readonly #wanted = new Map<string, Wanted>();
  readonly #members: Members;
  readonly #dice: Dice;
  #term = 0n;
  /** The group's state when its members were last notified. */
  #told = "";
  #isScheduled = false;

  constructor(members: Members, dice: Dice, founders: readonly string[]) {
    this.#members = members;
    this.#dice = dice;
    this.voters = founders;
    this.look();
  }

  /** A majority of its voters still has a store. */
  get isAlive(): boolean {
    return (
      2 * this.voters.filter((voter) => this.#members.exists(voter)).length > this.voters.length
    );
  }

  holds(member: string): boolean {
    return this.voters.includes(member) || this.#learners.has(member);
  }

  /** Tells a member the desired configuration of the group. */
  tell(member: string, wanted: Wanted): void {
    this.#wanted.set(member, wanted);
    this.#soon();
  }

  /** Re-evaluates the group after a member's state may have changed. */
  look(): void {
    this.#elect();
    const isSettled = this.#steer();
    const ups = this.voters.filter((voter) => this.#members.isUp(voter));
    const print = JSON.stringify([this.leader, this.#term.toString(), this.voters, ups]);
    const learning = JSON.stringify([...this.#learners]);
    if (print + learning !== this.#told) {
      this.#told = print + learning;
      this.#tellAll();
    }
    if (!isSettled) this.#soon();
  }

  /**
   * Returns the group's status as this member knows it, or undefined if the member is not in the
   * group.
   */
  statusOf(member: string): RaftStatus | undefined {
    if (!this.holds(member)) return undefined;
    const wanted = this.#wanted.get(member);
    const leads = this.leader === member;
    const isReached =
      wanted !== undefined &&
      this.#learners.size === 0 &&
      wanted.members.length === this.voters.length &&
      wanted.members.every((other) => this.voters.includes(other));
    const others = [...this.voters, ...this.#learners.keys()].filter((other) => other !== member);
    const isVoter = this.voters.includes(member);
    return create(RaftStatusSchema, {
      role: leads ? RaftRole.LEADER : isVoter ? RaftRole.FOLLOWER : RaftRole.LEARNER,
      term: this.#term,
      leader: this.leader ?? "",
      voters: [...this.voters].sort(),
      learners: [...this.#learners.keys()].sort(),
      reachedGeneration: leads && isReached ? wanted.generation : 0n,
      members: leads
        ? others.map((incarnation) => {
            const active = this.#members.isUp(incarnation);
            const caughtUp = active && (this.#learners.get(incarnation) ?? LEARNING_LOOKS) > 1;
            return { incarnation, active, caughtUp };
          })
        : [],
    });
  }

  #isReady(member: string): boolean {
    if (!this.#members.isUp(member)) return false;
    return (this.#learners.get(member) ?? LEARNING_LOOKS) >= LEARNING_LOOKS;
  }

  #elect(): void {
    const up = this.voters.filter((voter) => this.#members.isUp(voter));
    if (2 * up.length <= this.voters.length) {
      this.leader = undefined;
      return;
    }
    const isFine = this.leader !== undefined && up.includes(this.leader);
    const willing = up.filter((voter) => !this.#members.isResigned(voter));
    if (isFine && (willing.length === 0 || willing.includes(this.leader ?? ""))) return;
    this.#lead((willing.length === 0 ? up : willing)[0]);
  }

  #lead(member: string | undefined): void {
    if (member === undefined || member === this.leader) return;
    this.leader = member;
    this.#term += 1n;
  }

  /**
   * Moves the leader one step towards the desired state that it knows. Returns true if no step is
   * needed.
   */
  #steer(): boolean {
    const { leader } = this;
    const wanted = leader === undefined ? undefined : this.#wanted.get(leader);
    if (leader === undefined || wanted === undefined) return true;
    const missing = wanted.members.filter((member) => !this.holds(member));
    for (const member of missing) this.#learners.set(member, 0);
    for (const member of [...this.#learners.keys()]) {
      if (!wanted.members.includes(member)) this.#learners.delete(member);
    }
    if (missing.length > 0) return false;
    const isSame =
      wanted.members.length === this.voters.length &&
      wanted.members.every((member) => this.voters.includes(member));
    if (isSame) return this.#prefer(wanted);
    for (const [member, looks] of this.#learners) {
      if (this.#members.isUp(member)) this.#learners.set(member, looks + 1);
    }
    const rising = wanted.members.filter((member) => this.#learners.has(member));
    const there = wanted.members.filter((member) => this.#isReady(member));
    if (rising.some((member) => !this.#isReady(member))) return false;
    if (2 * there.length <= wanted.members.length) return false;
    this.voters = [...wanted.members];
    this.#learners.clear();
    if (!this.voters.includes(leader)) this.leader = undefined;
    return false;
  }

  #prefer({ members }: Wanted): boolean {
    const [first] = members;
    if (first === undefined || first === this.leader) return true;
    if (!this.#members.isUp(first) || this.#members.isResigned(first)) return true;
    this.#lead(first);
    return true;
  }

  #tellAll(): void {
    for (const member of this.#wanted.keys()) this.#members.changed(member);
  }

  #soon(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#members.schedule(this.#dice.int(LOOK_MS.min, LOOK_MS.max), () => {
      this.#isScheduled = false;
      this.look();
    });
  }
}
