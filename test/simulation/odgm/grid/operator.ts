import { assert, type Rng } from "#api/base/index.ts";
import { isJoint, type MemberId } from "#workloads/core/grid/raft/index.ts";
import { isReached } from "#workloads/odgm/raft/steering.ts";

import type { Machine } from "./machine.ts";
import type { Plan, PlannedGroup } from "./plan.ts";
import type { World } from "./world.ts";

/** The parts of the grid that the operator can act on. */
export interface OperatorWorld {
  readonly world: World;
  readonly rng: Rng;
  machines(): readonly Machine[];
  /** Starts a machine with an empty disk. */
  newMachine(): Machine;
  trace(line: string): void;
}

const LOOK_MS = 150;
/**
 * The chance per pass that a member gets the new plan, so that members learn of it at different
 * times.
 */
const TELL_SHARE = 0.7;

/**
 * The operator of a simulated grid. It assigns groups to members, one generation at a time, waits
 * until the leaders report that the assignment is reached, and replaces machines whose disk is
 * lost.
 */
export class Operator {
  private readonly around: OperatorWorld;
  plan: Plan;
  /** The number of membership changes so far. */
  changes = 0;

  constructor(around: OperatorWorld, plan: Plan) {
    this.around = around;
    this.plan = plan;
    around.world.after(LOOK_MS, () => this.look());
  }

  /** Reconciles periodically for as long as the world runs. */
  private look(): void {
    const { world, rng } = this.around;
    for (const machine of this.around.machines()) {
      const { process } = machine;
      machine.look();
      if (process === undefined || process.plan.generation >= this.plan.generation) continue;
      if (rng.next() >= TELL_SHARE) continue;
      world.isStirred = true;
      // A process that ends meanwhile gets the plan again when it is back.
      process.apply(this.plan).catch((cause: unknown) => machine.told(cause));
    }
    this.replaceLost();
    world.after(LOOK_MS * (0.5 + rng.next()), () => this.look());
  }

  /** True if every group has a leader that reports the plan as reached. */
  get isReached(): boolean {
    return this.plan.groups.every((group) => this.reached(group));
  }

  private reached({ number }: PlannedGroup): boolean {
    return this.around.machines().some((machine) => {
      const view = machine.process?.groups.get(number)?.view();
      return view?.role === "leader" && view.reachedGeneration === BigInt(this.plan.generation);
    });
  }

  /** True if every group has a leader whose group has exactly the members of the plan. */
  get isThere(): boolean {
    return this.plan.groups.every(({ number, members }) =>
      this.around.machines().some((machine) => {
        const group = machine.process?.groups.get(number);
        return group?.isLeading === true && isReached(group.view().config, members);
      }),
    );
  }

  /**
   * True if a planned member still has a joint configuration, although its leader may have ended
   * it. That member needs a majority of the former voters to elect a leader.
   */
  get isJoint(): boolean {
    return this.plan.groups.some(({ number, members }) =>
      this.around.machines().some(({ member, process }) => {
        const config = process?.groups.get(number)?.view().config;
        return members.includes(member) && config !== undefined && isJoint(config);
      }),
    );
  }

  /** The members of all planned groups. */
  get members(): ReadonlySet<MemberId> {
    return new Set(this.plan.groups.flatMap(({ members }) => members));
  }

  /** Lost machines are replaced by new ones, wherever they are wanted. */
  private replaceLost(): void {
    const { members } = this;
    const lost = this.around.machines().find(({ isLost, member }) => isLost && members.has(member));
    if (lost === undefined) return;
    const { member } = this.around.newMachine();
    this.around.trace(`operator: ${member} takes the place of ${lost.member}`);
    this.wish((group) => group.members.map((each) => (each === lost.member ? member : each)));
  }

  /** Creates the next generation, with these members for each group. */
  wish(membersOf: (group: PlannedGroup) => readonly MemberId[]): void {
    const { generation, groups } = this.plan;
    const next = groups.map((group) => ({ ...group, members: membersOf(group) }));
    this.plan = { ...this.plan, generation: generation + 1, groups: next };
    this.changes += 1;
    const text = next.map(({ number, members }) => `g${number}: ${members.join(" ")}`).join(", ");
    this.around.trace(`operator: generation ${generation + 1}: ${text}`);
  }

  /**
   * Makes a random change to one group that preserves its data. Returns false if none is possible
   * now.
   */
  change(): boolean {
    if (!this.isReached) return false;
    const { rng } = this.around;
    const usable = this.around.machines().filter(({ isLost }) => !isLost);
    const at = Math.floor(rng.next() * this.plan.groups.length);
    const group = this.plan.groups[at];
    assert(group !== undefined, "there is a group");
    const others = usable.filter(({ member }) => !group.members.includes(member));
    const spare = others[Math.floor(rng.next() * others.length)]?.member;
    const members = this.changed(this.ledFirst(group), spare);
    if (members === undefined) return false;
    this.wish((each) => (each === group ? members : each.members));
    return true;
  }

  /** Puts the current leader first, so that leadership need not move. */
  private ledFirst({ number, members }: PlannedGroup): readonly MemberId[] {
    const leads = (member: MemberId): boolean =>
      this.around
        .machines()
        .some((each) => each.member === member && each.process?.groups.get(number)?.isLeading);
    return [...members].sort((one, two) => Number(leads(two)) - Number(leads(one)));
  }

  private changed(
    members: readonly MemberId[],
    spare: MemberId | undefined,
  ): readonly MemberId[] | undefined {
    const { rng } = this.around;
    const dice = rng.next();
    const who = Math.floor(rng.next() * members.length);
    // Rotate the members, which changes the preferred leader.
    if (dice < 0.25) return [...members.slice(who), ...members.slice(0, who)];
    if (dice < 0.65 && spare !== undefined) {
      return members.map((member, at) => (at === who ? spare : member));
    }
    if (dice < 0.85) {
      const extra = spare ?? (members.length < 5 ? this.around.newMachine().member : undefined);
      return extra === undefined ? undefined : [...members, extra];
    }
    return members.length > 3 ? members.filter((_, at) => at !== who) : undefined;
  }
}
