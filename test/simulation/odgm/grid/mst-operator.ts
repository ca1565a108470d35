import type { Rng } from "#api/base/index.ts";
import { SlotMoveProgress } from "#api/gen/oaas-admin_pb.ts";

import type { MstShard } from "#workloads/odgm/shards/mst/mst-shard.ts";

import { holders, type MstMachine, type MstMembership } from "./mst-machine.ts";
import type { World } from "./world.ts";

/** The interval at which the operator checks the members. */
const LOOK_MS = 100;
/** The probability that a reachable member is informed in each round. */
const TOLD_SHARE = 0.5;

type Move = NonNullable<MstMembership["move"]>;

/** A member that is being removed. */
interface Leaving {
  readonly node: string;
  /** The member that first serves in place of the leaving one. */
  readonly next: string | undefined;
  readonly gone: () => void;
  step: "waits" | "joining" | "handing";
}

/**
 * The operator of a simulated Mst collection: it delivers generations to the members late and at
 * different times, adds a second partition that takes over half of the slots, and removes members
 * under load.
 */
export class MstOperator {
  membership: MstMembership;
  private readonly world: World;
  private readonly rng: Rng;
  private readonly all: () => Iterable<MstMachine>;
  private leaving: Leaving | undefined;
  /** Members that have left the group but still exist. */
  private readonly idle = new Set<string>();
  private isLooking = false;

  constructor(
    around: { readonly world: World; readonly rng: Rng; machines(): Iterable<MstMachine> },
    members: readonly string[],
  ) {
    this.world = around.world;
    this.rng = around.rng;
    this.all = () => around.machines();
    this.membership = { generation: 1n, members: [members] };
  }

  /** Whether this machine is a member. */
  has(node: string): boolean {
    const { members, retiring = [] } = this.membership;
    return [...members, ...retiring].some((replicas) => replicas.includes(node));
  }

  private get machines(): readonly MstMachine[] {
    return [...this.all()].filter(({ node }) => this.has(node) || this.idle.has(node));
  }

  /** Whether a move is in progress, or a member has not yet learned that it is complete. */
  get isMoving(): boolean {
    const { members, move, generation } = this.membership;
    if (this.leaving !== undefined || (members.length > 1 && move !== "over")) return true;
    return this.machines.some((machine) => machine.membership.generation < generation);
  }

  /**
   * Removes a member under load, once its replacement serves if there is one. `gone` is called when
   * the other members have all of its data.
   */
  evacuate(node: string, next: string | undefined, gone: () => void): void {
    this.leaving = { node, next, gone, step: "waits" };
    this.look();
  }

  /**
   * Makes a node that has left but still exists a member again, even if it never learned that it
   * had left.
   */
  bringBack(node: string): void {
    this.say({ members: this.membership.members.map((replicas) => [...replicas, node]) });
    this.look();
  }

  /** Adds a second partition, on all members or on all but the first. */
  expand(): void {
    const [first = []] = this.membership.members;
    const second = this.rng.next() < 0.5 || first.length === 1 ? first : first.slice(1);
    this.say({ members: [first, second] });
    this.look();
  }

  /** Replaces a member with another one in all partitions, and informs all members at once. */
  replace(gone: string, next: string): void {
    const members = this.membership.members.map((replicas) =>
      replicas.map((replica) => (replica === gone ? next : replica)),
    );
    this.announce(members);
  }

  /** Takes a member out of the group, and returns a function that brings it back. */
  leaveOut(node: string): () => void {
    const had = this.membership.members.map((replicas) => replicas.includes(node));
    const rest = (): string[][] =>
      this.membership.members.map((replicas) => replicas.filter((replica) => replica !== node));
    this.announce(rest());
    return () => {
      const back = rest().map((replicas, at) => {
        return had[at] === true ? [...replicas, node] : replicas;
      });
      this.announce(back);
    };
  }

  /** Announces the membership to all members except those that are away. */
  private announce(members: readonly (readonly string[])[]): void {
    this.say({ members });
    for (const machine of this.machines) machine.join(this.membership);
  }

  private say(change: Partial<MstMembership>): void {
    const before = this.membership;
    const generation = before.generation + 1n;
    const next = { ...before, ...change };
    // Compute `since` as controllers/odgm-collection/plan/placement.ts records it.
    const since = next.members.map((_, partition) => {
      const had = before.members[partition] === undefined ? undefined : holders(before, partition);
      return new Map(
        holders(next, partition).flatMap((node): readonly [string, bigint][] => {
          const known = before.since?.[partition]?.get(node);
          const isNew = had?.includes(node) === false;
          return isNew ? [[node, generation]] : known === undefined ? [] : [[node, known]];
        }),
      );
    });
    this.membership = { ...next, since, generation };
  }

  private look(): void {
    if (this.isLooking) return;
    this.isLooking = true;
    this.world.after(LOOK_MS, () => {
      this.isLooking = false;
      const next = this.nextStep();
      if (next !== undefined) this.say({ move: next });
      else if (this.leaving !== undefined) this.leave(this.leaving);
      for (const machine of this.machines) {
        const isBehind = machine.membership.generation < this.membership.generation;
        if (isBehind && machine.loop !== undefined && this.rng.next() < TOLD_SHARE) {
          machine.join(this.membership);
        }
      }
      if (this.isMoving) this.look();
    });
  }

  /** Whether all members serve the newest generation. */
  private get isKnown(): boolean {
    const { generation } = this.membership;
    return this.machines.every(
      (machine) => machine.loop !== undefined && machine.membership.generation === generation,
    );
  }

  /** Advances a member's departure by the rules of controllers/odgm-collection/plan/handover.ts. */
  private leave(leaving: Leaving): void {
    const { members, move, retiring = [], retired = [] } = this.membership;
    if (!this.isKnown) return;
    const { node, next } = leaving;
    const staying = members.map((replicas) => replicas.filter((replica) => replica !== node));
    switch (leaving.step) {
      case "waits":
        leaving.step = "joining";
        if (next === undefined) return;
        this.say({
          members: members.map((replicas) => {
            return replicas.includes(node) ? [...replicas, next] : replicas;
          }),
        });
        return;
      case "joining": {
        const isMoving = move !== undefined && move !== "over";
        const isServed = this.eachOf(staying, (shard) => shard.standing.kind === "ready");
        if (isMoving || !isServed) return;
        leaving.step = "handing";
        const going = members.map((replicas) => (replicas.includes(node) ? [node] : []));
        this.say({ members: staying, retiring: going });
        return;
      }
      case "handing":
        if (!this.eachOf(retiring, ({ handover }) => handover.isRetired)) return;
        for (const [partition, going] of retiring.entries()) {
          const heirs = staying.map((replicas, at) => (at === partition ? replicas : []));
          const isInherited = this.eachOf(heirs, ({ handover }) => {
            return going.every((name) => handover.inherited.includes(name));
          });
          if (!isInherited) return;
        }
        this.leaving = undefined;
        this.idle.add(node);
        this.say({ retiring: [], retired: [...retired, node] });
        leaving.gone();
    }
  }

  /** Whether the condition holds for each of these replicas, which are listed by partition. */
  private eachOf(
    replicas: readonly (readonly string[])[],
    holds: (shard: MstShard) => boolean,
  ): boolean {
    return replicas.every((nodes, partition) => {
      return nodes.every((name) => {
        const shard = this.machines.find(({ node }) => node === name)?.shards[partition];
        return shard !== undefined && holds(shard);
      });
    });
  }

  /**
   * Returns the next step of the move by the rules of controllers/odgm-collection/plan/slots.ts.
   */
  private nextStep(): Move | undefined {
    const { members, move } = this.membership;
    const { isKnown } = this;
    switch (move) {
      case undefined: {
        const isSettled = this.leaving?.step !== "handing";
        return members.length > 1 && isKnown && isSettled ? "copying" : undefined;
      }
      case "copying":
        return isKnown && this.isAt(1, SlotMoveProgress.COPIED) ? "cut-over" : undefined;
      case "cut-over":
        return this.isAt(1, SlotMoveProgress.ACTIVATED) ? "activated" : undefined;
      case "activated":
        return this.isAt(0, SlotMoveProgress.CLEANED) ? "over" : undefined;
      case "over":
        return undefined;
    }
  }

  /** Whether every replica of this partition reports this progress. */
  private isAt(partition: number, progress: SlotMoveProgress): boolean {
    const replicas = this.membership.members[partition] ?? [];
    const here = this.machines.filter(({ node }) => replicas.includes(node));
    return here.every(({ shards }) => {
      const [move] = shards[partition]?.places.progress ?? [];
      return move !== undefined && move.progress >= progress;
    });
  }
}
