import type { CancelTimer } from "#api/base/index.ts";
import type { SlotMoveProgress } from "#api/gen/oaas-admin_pb.ts";
import type { SlotMark } from "#workloads/core/grid/moves/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { decodeMstMessage } from "#workloads/core/grid/mst/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type { SlotPlaces } from "../slots.ts";
import { refusalOfMark } from "../slots.ts";
import type { MoveShard } from "./mst-move.ts";
import { MstMove } from "./mst-move.ts";
import { decodeMovedEvents } from "./mst-outbox.ts";
import type { GroupSlots } from "./replica-group.ts";

/** Between two looks at moves that are on their way. */
const LOOK_MS = 100;
const OWNED: SlotMark = { kind: "owned" };
const INCOMING: SlotMark = { kind: "incoming" };

/**
 * The slots of one replica of an Mst partition. Its generation alone says which ones it serves: two
 * partitions that take writes to one slot for a while are no more than replicas that have not heard
 * of each other yet. What moves is handed over by mst-move.ts.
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
      get incoming() {
        return incoming();
      },
      markOf: (slot) => this.#markOf(slot),
    };
  }

  /**
   * Serves by these from now on. `waits`: slots that come are not served before every replica of
   * their old partition has handed over what it has.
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

  /** Why a write to the object is not taken here; undefined if it is. */
  refusalOf(id: string): GrpcFailure | undefined {
    return refusalOfMark(this.markOf(id), this.#partition);
  }

  /** A move has the object: the partition that takes it hands out what happened here. */
  isLeaving(id: string): boolean {
    if (this.#moves.length === 0) return false;
    const slot = slotOf(xxh3, id);
    return this.#moves.some((move) => move.hasGone && move.isIn(slot));
  }

  /**
   * Tombstones of the object are not purged: the other end of a move may hold what they have ended,
   * and has no part in the cut.
   */
  keeps(id: string): boolean {
    if (this.#moves.length === 0) return false;
    const slot = slotOf(xxh3, id);
    return this.#moves.some((move) => move.state !== "activated" && move.isIn(slot));
  }

  /** What other replicas of the partition have of the object belongs here. */
  takes(id: string): boolean {
    if (this.ledger.isPlain) return true;
    const slot = slotOf(xxh3, id);
    // Until the handover is complete, a source replica that has not heard of it may still write.
    const isLeaving = this.#moves.some((move) => move.state !== "activated" && move.isIn(slot));
    return isLeaving || this.#markOf(slot).kind !== "gone";
  }

  /** A read may miss what was acknowledged at the partition from which slots have come. */
  get isOwed(): boolean {
    return this.#moves.some((move) => move.isOwed);
  }

  /** How far moves are, as this replica knows. */
  get progress(): readonly { readonly id: number; readonly progress: SlotMoveProgress }[] {
    return this.#moves.map(({ id, progress }) => ({ id, progress }));
  }

  /** The object's new state is durable. */
  written(id: string): void {
    if (this.#moves.length === 0) return;
    const slot = slotOf(xxh3, id);
    for (const move of this.#moves) move.written(id, slot);
  }

  /** A message of a replica at the other end of a move. Throws the refusal. */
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

  /** The replica of the shard begins from nothing. */
  reset(): void {
    for (const move of this.#moves) move.reset();
  }

  close(): void {
    this.#stop?.();
    for (const move of this.#moves) move.close();
  }
}

/** The bytes of a message with the move that it is about. */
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
