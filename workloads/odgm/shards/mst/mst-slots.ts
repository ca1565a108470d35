import type { CancelTimer } from "#api/base/index.ts";
import type { SlotMoveProgress } from "#api/gen/oaas-admin_pb.ts";
import type { SlotMark } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { decodeMstMessage } from "#workloads/core/grid/mst/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import { refusalOfMark, type SlotPlaces } from "../slots.ts";
import { MstMove, type MoveShard } from "./mst-move.ts";
import { decodeMovedEvents } from "./mst-outbox.ts";
import type { GroupSlots } from "./replica-group.ts";

/** The interval at which running moves are advanced. */
const LOOK_MS = 100;
const OWNED: SlotMark = { kind: "owned" };
const INCOMING: SlotMark = { kind: "incoming" };

/**
 * The slots of one replica of an Mst partition. Its generation alone decides which ones it serves.
 * Two partitions may take writes to one slot for a while, which is no worse than replicas that have
 * not synchronized yet. mst-move.ts transfers the data.
 */
export class MstSlots implements SlotPlaces {
  readonly ledger: SlotPlaces["ledger"];
  readonly #partition: number;
  readonly #shard: MoveShard;
  #slots: GroupSlots | undefined;
  #waits = false;
  #moves: readonly MstMove[] = [];
  #stop: CancelTimer | undefined;

  constructor(partition: number, shard: MoveShard) {
    this.#partition = partition;
    this.#shard = shard;
    const isPlain = (): boolean => this.#slots?.haveMoved !== true;
    const incoming = (): readonly MstMove[] =>
      this.#moves.filter((move) => move.role === "target" && !move.isOpen(this.#waits));
    this.ledger = {
      get isPlain() {
        return isPlain();
      },
      // Gone slots are not counted here, so any move may have left some.
      get hasGoneSlots() {
        return !isPlain();
      },
      get incoming() {
        return incoming();
      },
      markOf: (slot) => this.#markOf(slot),
    };
  }

  /**
   * Switches to these slots. With `waits`, incoming slots are not served until every replica of
   * their old partition has handed over its data.
   */
  configure(
    slots: GroupSlots | undefined,
    by: { readonly generation: number; readonly waits: boolean },
  ): void {
    const { generation } = by;
    this.#slots = slots;
    this.#waits = by.waits;
    const wanted = slots?.moves ?? [];
    for (const move of this.#moves) {
      if (!wanted.some(({ id }) => id === move.id)) move.close();
    }
    this.#moves = wanted.map((move) => {
      return this.#moves.find(({ id }) => id === move.id) ?? new MstMove(this.#shard, move);
    });
    for (const [at, move] of wanted.entries()) this.#moves[at]?.configure(move, generation);
    this.#stop?.();
    this.#stop = undefined;
    if (this.#moves.length === 0) return;
    this.#stop = this.#shard.time.timers.every(LOOK_MS, () => {
      for (const move of this.#moves) move.look();
    });
  }

  markOf(id: string): SlotMark {
    return this.ledger.isPlain ? OWNED : this.#markOf(slotOf(xxh3, id));
  }

  #markOf(slot: number): SlotMark {
    const move = this.#moves.find((one) => one.isIn(slot));
    if (move?.role === "target") return move.isOpen(this.#waits) ? OWNED : INCOMING;
    const isLeaving = move !== undefined && move.state !== "copying";
    const owner = isLeaving ? move.to : (this.#slots?.table[slot] ?? this.#partition);
    return owner === this.#partition ? OWNED : { kind: "gone", partition: owner };
  }

  /** Returns why a write to the object is refused here, or undefined if it is accepted. */
  refusalOf(id: string): GrpcFailure | undefined {
    return refusalOfMark(this.markOf(id), this.#partition);
  }

  /** Whether the object's slot has been given up, so that the target delivers its events. */
  isLeaving(id: string): boolean {
    if (this.#moves.length === 0) return false;
    const slot = slotOf(xxh3, id);
    return this.#moves.some((move) => move.hasGone && move.isIn(slot));
  }

  /**
   * Whether the object's tombstones must be kept. The other side of a move may still hold the
   * deleted values, and it takes no part in the cut.
   */
  keeps(id: string): boolean {
    if (this.#moves.length === 0) return false;
    const slot = slotOf(xxh3, id);
    return this.#moves.some((move) => move.state !== "activated" && move.isIn(slot));
  }

  /** Whether to accept this object from the other replicas of the partition. */
  takes(id: string): boolean {
    if (this.ledger.isPlain) return true;
    const slot = slotOf(xxh3, id);
    // Until the handover is complete, a source replica that has not heard of it may still write.
    const isLeaving = this.#moves.some((move) => move.state !== "activated" && move.isIn(slot));
    return isLeaving || this.#markOf(slot).kind !== "gone";
  }

  /** Whether a read may miss writes that the source of incoming slots has acknowledged. */
  get isOwed(): boolean {
    return this.#moves.some((move) => move.isOwed);
  }

  /** The progress of each move, as far as this replica knows it. */
  get progress(): readonly { readonly id: number; readonly progress: SlotMoveProgress }[] {
    return this.#moves.map(({ id, progress }) => ({ id, progress }));
  }

  /** Updates the moves' trees once the object's new state is durable. */
  written(id: string): void {
    if (this.#moves.length === 0) return;
    const slot = slotOf(xxh3, id);
    for (const move of this.#moves) move.written(id, slot);
  }

  /** Handles a message from a replica on the other side of a move. Throws if it is refused. */
  receive(from: string, payload: Uint8Array, answer: (payload: Uint8Array) => void): void {
    const [id, bytes] = splitMoveMessage(payload);
    const move = this.#moves.find((one) => one.id === id);
    if (move === undefined) throw refuse("SHARD_NOT_READY", `no move ${id} is known here`);
    const events = decodeMovedEvents(bytes);
    if (events !== undefined) {
      if (this.#shard.replica() === undefined) throw refuse("SHARD_NOT_READY", "not here yet");
      this.#shard.events.importEvents(events, () => answer(new Uint8Array(0)));
      return;
    }
    const message = decodeMstMessage(bytes);
    if (message === undefined) throw refuse("INVALID_REQUEST", "malformed message of a replica");
    move.receive(from, message, answer);
  }

  /** Restarts the moves, because the shard's replica begins again from an empty state. */
  reset(): void {
    for (const move of this.#moves) move.reset();
  }

  close(): void {
    this.#stop?.();
    for (const move of this.#moves) move.close();
  }
}

/** Prefixes a message with the id of its move. */
export function joinMoveMessage(id: number, payload: Uint8Array): Uint8Array {
  const writer = new ByteWriter();
  writer.varint(id);
  writer.bytes(payload);
  return writer.finish();
}

function splitMoveMessage(bytes: Uint8Array): readonly [number, Uint8Array] {
  const reader = new ByteReader(bytes);
  const id = reader.varint();
  return [id, reader.bytes(reader.remaining)];
}
