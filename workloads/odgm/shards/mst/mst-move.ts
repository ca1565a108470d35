import { assert, assertNever } from "#api/base/index.ts";
import { SlotMoveProgress } from "#api/gen/oaas-admin_pb.ts";
import type { ObjectState } from "#workloads/core/grid/merge/index.ts";
import { slotSet } from "#workloads/core/grid/moves/index.ts";
import type { MstEffect, MstMessage } from "#workloads/core/grid/mst/index.ts";
import { decodeMstMessage, MST_TIMES, MstReplica } from "#workloads/core/grid/mst/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3, xxh128Text } from "#workloads/platform/hash/index.ts";

import { refuse } from "../../base/errors.ts";
import { nowOf, type Time } from "../../base/timers.ts";
import type { LocalEvents } from "../local-events.ts";
import { automergeDocuments } from "./documents.ts";
import { sendMessage } from "./mst-message.ts";
import { OutgoingEvents } from "./mst-outbox.ts";
import type { GroupMove } from "./replica-group.ts";

/** The parts of a shard that its slot moves need. */
export interface MoveShard {
  readonly time: Time;
  /** Incarnation of this member. */
  readonly node: string;
  readonly events: LocalEvents;
  /** The shard's own replica; undefined while it may not serve. */
  replica(): MstReplica | undefined;
  /** True while peers have yet to check the member's time, by which a merge expires entries. */
  awaitsClock(): boolean;
  bytes(id: string): Uint8Array | undefined;
  /** Merges this state into the stored object. */
  merge(id: string, state: ObjectState): void;
  /** Removes the object completely, without a tombstone. */
  remove(id: string): void;
  /** Calls back once everything that was merged, removed and written so far is durable. */
  whenDurable(done: () => void): void;
  reserve(highWater: number): void;
  /** Wakes the waiting reads, because the data that they need may have arrived. */
  wake(): void;
  /** Reports that the move's progress has changed. */
  changed(): void;
}

/** This replica's name in the group of a move. The others are named by their incarnations. */
const SELF = "self";
/** The maximum number of objects that are examined in one turn of the event loop. */
const LOOK_MAX = 2_000;
/** The maximum number of objects that are removed in one turn. */
const REMOVE_MAX = 500;
/** How long the target waits for silent replicas of the source before it serves the slots. */
export const HAND_OVER_MS = 2_000;

/**
 * One Mst replica's part in a move of slots. The replicas of both partitions form a separate group
 * over the objects in these slots, in which the target's replicas pull from the source's. It uses
 * the normal synchronization, so the order of writes does not matter. See
 * docs/design/collections.md.
 */
export class MstMove {
  readonly id: number;
  readonly role: GroupMove["role"];
  readonly to: number;
  readonly isIn: (slot: number) => boolean;
  readonly #shard: MoveShard;
  #move: GroupMove;
  #generation = 0;
  #group: MstReplica | undefined;
  #isFilled = false;
  /** On the source: set once all writes from before it gave up the slots are durable. */
  #isSettled = false;
  /** On the target: set once it has merged all writes of every replica of the source. */
  #hasAll = false;
  #cutOverMs: number | undefined;
  readonly #events: OutgoingEvents;
  #clean: "no" | "running" | "done" = "no";
  #told: SlotMoveProgress = SlotMoveProgress.UNSPECIFIED;
  #isClosed = false;

  constructor(shard: MoveShard, move: GroupMove) {
    this.id = move.id;
    this.role = move.role;
    this.to = move.to;
    this.isIn = slotSet(move.spans);
    this.#shard = shard;
    this.#move = move;
    const { node, events, time } = shard;
    this.#events = new OutgoingEvents({ node, events, timers: time.timers }, this.isIn);
  }

  get state(): GroupMove["state"] {
    return this.#move.state;
  }

  /** Whether this is the source and has given up the slots. */
  get hasGone(): boolean {
    return this.role === "source" && this.#move.state !== "copying";
  }

  /**
   * Whether the target serves the slots. After the cut-over it waits until every source replica has
   * given them up and handed over its last writes, so that clients read their own writes. An absent
   * replica is waited for only briefly, unless the class requires all data (`waits`).
   */
  isOpen(waits: boolean): boolean {
    if (this.#move.state === "copying") return false;
    if (this.#move.state === "activated" || this.#hasAll) return true;
    const since = this.#shard.time.clock.monotonicMs() - (this.#cutOverMs ?? 0);
    return !waits && this.#cutOverMs !== undefined && since >= HAND_OVER_MS;
  }

  /**
   * Whether this is the target, and a source replica may have acknowledged writes that it lacks.
   */
  get isOwed(): boolean {
    return this.role === "target" && this.#move.state === "cut-over" && !this.#hasAll;
  }

  /** The progress of the move, as far as this replica knows it. */
  get progress(): SlotMoveProgress {
    if (this.role === "source") {
      return this.#clean === "done" ? SlotMoveProgress.CLEANED : SlotMoveProgress.UNSPECIFIED;
    }
    if (this.#move.state === "activated") return SlotMoveProgress.ACTIVATED;
    if (this.#group?.mark.joined !== true) return SlotMoveProgress.COPYING;
    if (this.#move.state === "copying") return SlotMoveProgress.COPIED;
    return this.#group.hasAll ? SlotMoveProgress.ACTIVATED : SlotMoveProgress.CUT_OVER;
  }

  /** Adopts the state of the move from the current generation. */
  configure(move: GroupMove, generation: number): void {
    this.#move = move;
    this.#generation = generation;
    if (this.#group !== undefined) this.#join(this.#group);
    if (move.state !== "copying" && this.#cutOverMs === undefined) {
      this.#cutOverMs = this.#shard.time.clock.monotonicMs();
      // No write to the slots is accepted here any more.
      this.#shard.whenDurable(() => (this.#isSettled = true));
    }
    if (move.state === "activated") this.#group = undefined;
    this.look();
  }

  /** Starts over, because the shard's replica begins again from an empty state. */
  reset(): void {
    this.#group = undefined;
    this.#isFilled = false;
    this.#hasAll = false;
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Updates the move's tree once the object's new state is durable. */
  written(id: string, slot: number): void {
    if (this.#group === undefined || !this.isIn(slot)) return;
    this.#group.placed(id, this.#shard.replica()?.digestOf(id));
  }

  /** Advances the move by its next step. It must be called periodically. */
  look(): void {
    const replica = this.#shard.replica();
    if (this.#isClosed) return;
    if (replica === undefined || this.#shard.awaitsClock()) {
      // The wait for the source begins only when this replica can ask it.
      if (this.#cutOverMs !== undefined) this.#cutOverMs = this.#shard.time.clock.monotonicMs();
      return;
    }
    if (this.hasGone && this.#isSettled) this.#events.look(this.#move);
    if (this.#move.state === "activated") {
      // Only the source sends events and removes objects; the target has nothing left to do.
      if (this.#events.isDone && this.#clean === "no") this.#beginToClean();
      return;
    }
    if (this.#group === undefined) this.#begin(replica);
    const group = this.#group;
    if (group === undefined || !this.#isFilled) return;
    if (this.role === "source") {
      // The target serves once it learns that no more data follows, so its events come later.
      if (this.#events.isDone) group.retire();
      return;
    }
    this.#run(group.tick(nowOf(this.#shard.time)));
    const { others } = this.#move;
    // For the first copy, pull from one replica at a time, since they mostly hold the same data.
    const asked = group.mark.joined ? others : group.unpulled.slice(0, 1);
    for (const other of asked) this.#run(group.pull(other, nowOf(this.#shard.time)));
  }

  /** Handles a message from a replica of the other partition. Throws SHARD_NOT_READY. */
  receive(from: string, message: MstMessage, answer: (payload: Uint8Array) => void): void {
    if (this.#shard.awaitsClock()) throw refuse("SHARD_NOT_READY", "checking the clock");
    this.look();
    if (this.#group === undefined || !this.#isFilled) {
      throw refuse("SHARD_NOT_READY", "this replica is still reading its objects");
    }
    this.#run(this.#group.receive(from, message, nowOf(this.#shard.time)), answer);
  }

  #begin(replica: MstReplica): void {
    const isSource = this.role === "source";
    this.#group = new MstReplica({
      clock: replica.clock,
      digest: xxh128Text,
      documents: automergeDocuments,
      bytesOf: (id) => this.#shard.bytes(id),
      mark: { ack: 0, cut: 0, joined: isSource },
      // The replica group of a move never purges.
      times: { ...MST_TIMES, cutStepMs: Number.POSITIVE_INFINITY },
      self: SELF,
    });
    this.#join(this.#group);
    this.#fill(this.#group, undefined);
  }

  #join(group: MstReplica): void {
    this.#run(group.setGeneration(this.#generation, [SELF, ...this.#move.others]));
  }

  /** Adds the stored objects of these slots to the move's tree, one slice per turn. */
  #fill(group: MstReplica, after: string | undefined): void {
    const replica = this.#shard.replica();
    if (this.#isClosed || replica === undefined || group !== this.#group) return;
    const { ids, last } = this.#slice(replica, after, LOOK_MAX);
    for (const id of ids) group.placed(id, replica.digestOf(id));
    if (last !== undefined) {
      this.#shard.time.timers.endOfTurn(() => this.#fill(group, last));
      return;
    }
    this.#isFilled = true;
  }

  /** Scans the next objects for those in these slots, and returns the id to continue after. */
  #slice(
    replica: MstReplica,
    after: string | undefined,
    most: number,
  ): { readonly ids: readonly string[]; readonly last: string | undefined } {
    const ids: string[] = [];
    let looked = 0;
    for (const id of replica.idsAfter(after)) {
      if (this.isIn(slotOf(xxh3, id))) ids.push(id);
      looked += 1;
      if (looked === LOOK_MAX || ids.length === most) return { ids, last: id };
    }
    return { ids, last: undefined };
  }

  #beginToClean(): void {
    this.#clean = "running";
    // Wait until earlier merges are durable, so that they are cleaned too. Later ones are refused.
    this.#shard.whenDurable(() => this.#cleanAfter(undefined));
  }

  #cleanAfter(after: string | undefined): void {
    const replica = this.#shard.replica();
    if (this.#isClosed) return;
    if (replica === undefined) {
      this.#clean = "no";
      return;
    }
    const { ids, last } = this.#slice(replica, after, REMOVE_MAX);
    for (const id of ids) this.#shard.remove(id);
    this.#shard.whenDurable(() => {
      if (last !== undefined) {
        this.#shard.time.timers.endOfTurn(() => this.#cleanAfter(last));
        return;
      }
      this.#clean = "done";
      this.#tell();
    });
  }

  #run(effects: readonly MstEffect[], answer?: (payload: Uint8Array) => void): void {
    for (const effect of effects) this.#do(effect, answer);
    if (this.#move.state === "cut-over" && this.#group?.hasAll === true) this.#hasAll = true;
    this.#tell();
  }

  #do(effect: MstEffect, answer: ((payload: Uint8Array) => void) | undefined): void {
    const group = this.#group;
    assert(group !== undefined, "only a group has effects");
    switch (effect.kind) {
      case "send":
        this.#send(effect.to, effect.message, answer);
        return;
      case "merge":
        for (const { id, state } of effect.objects) this.#shard.merge(id, state);
        this.#shard.whenDurable(() => {
          if (group === this.#group) this.#run(group.merged(effect, nowOf(this.#shard.time)));
        });
        return;
      case "persist":
        // Keep the ack at 0: it would speak for the whole partition, not only for these slots.
        group.persisted({ ack: 0, cut: 0, joined: group.wanted.joined });
        return;
      case "reserve":
        this.#shard.reserve(effect.highWater);
        return;
      case "pull-failed":
        return;
      case "purge":
      case "resync":
        assert(false, "the cut of a move's group stands still");
        return;
      default:
        assertNever(effect);
    }
  }

  #send(
    to: string,
    message: MstMessage,
    answer: ((payload: Uint8Array) => void) | undefined,
  ): void {
    const group = this.#group;
    sendMessage(message, answer, (payload, pull) => {
      this.#move.send(to, payload, (reply) => {
        if (this.#isClosed || group === undefined || group !== this.#group) return;
        const decoded = reply === undefined ? undefined : decodeMstMessage(reply);
        if (decoded === undefined) this.#run(group.lost(to, pull));
        else this.#run(group.receive(to, decoded, nowOf(this.#shard.time)));
        this.#shard.wake();
      });
    });
  }

  #tell(): void {
    const { progress } = this;
    if (progress === this.#told) return;
    this.#told = progress;
    this.#shard.changed();
  }
}
