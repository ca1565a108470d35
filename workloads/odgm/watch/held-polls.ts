// The long polls that the leader of one partition holds (docs/design/live.md).
//
// A shard reports a write when it is decided, which may be before it is durable. The report only
// marks the object. Its polls are answered from the readable state once the write has settled.
import { assert, type CancelTimer } from "#api/base/index.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { objectKey } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { toFailure } from "../base/errors.ts";
import type { Timers } from "../base/timers.ts";
import type { Shard } from "../shards/shard.ts";
import type { ChangeListener, ShardSlots } from "../shards/slots.ts";

/** No event reports a lost leadership or a closed shard, so both are polled this often. */
export const LOOK_MS = 250;

/** An object as readers see it. */
export interface ObjectMark {
  /** 0 if the object does not exist. */
  readonly version: number;
  /**
   * A text that differs after every change, even after a restore that brings different content with
   * the same version.
   */
  readonly stamp: string;
}

/** A poll that waits until its object has another stamp. */
export interface HeldPoll {
  readonly id: string;
  readonly stamp: string;
  answer(mark: ObjectMark): void;
  fail(failure: GrpcFailure): void;
}

/** Checks that this member still serves a partition or object, and otherwise throws a refusal. */
export interface Placement {
  checkPartition(): void;
  checkObject(id: string): void;
}

/** The polls of one shard. The class listens to the shard only while it holds polls. */
export class HeldPolls implements ChangeListener {
  readonly #shard: Shard;
  readonly #slots: ShardSlots;
  readonly #placement: Placement;
  readonly #timers: Timers;
  readonly #polls = new Map<string, Set<HeldPoll>>();
  /** Objects that were marked in this turn of the event loop. */
  #marked = new Set<string>();
  /** Cancels the periodic check, which runs only while polls are held. */
  #stopLooking: CancelTimer | undefined;

  constructor(shard: Shard, placement: Placement, timers: Timers) {
    assert(shard.slots !== undefined, "a shard with one writer has slots");
    this.#shard = shard;
    this.#slots = shard.slots;
    this.#placement = placement;
    this.#timers = timers;
  }

  /** Holds the poll until `remove`, which its `answer` and `fail` must call. */
  add(poll: HeldPoll): void {
    if (this.#polls.size === 0) {
      this.#shard.listen?.(this);
      this.#stopLooking = this.#timers.every(LOOK_MS, () => this.#look());
    }
    this.#polls.set(poll.id, (this.#polls.get(poll.id) ?? new Set()).add(poll));
    // A write that was decided before this moment may not be durable yet.
    this.objectWritten(poll.id);
  }

  remove(poll: HeldPoll): void {
    const polls = this.#polls.get(poll.id);
    if (polls?.delete(poll) !== true || polls.size > 0) return;
    this.#polls.delete(poll.id);
    if (this.#polls.size > 0) return;
    this.#shard.listen?.(undefined);
    this.#stopLooking?.();
  }

  /** Answers a poll whose time is over, whether the object has changed or not. */
  expire(poll: HeldPoll): void {
    this.#answer(poll.id, [poll], true);
  }

  objectWritten(id: string): void {
    if (!this.#polls.has(id)) return;
    if (this.#marked.size === 0) this.#timers.endOfTurn(() => this.#settle());
    this.#marked.add(id);
  }

  slotsChanged(): void {
    for (const id of this.#polls.keys()) this.objectWritten(id);
  }

  #settle(): void {
    const marked = this.#marked;
    this.#marked = new Set();
    this.#slots.whenSettled(() => {
      for (const id of marked) this.#answer(id, [...(this.#polls.get(id) ?? [])], false);
    });
  }

  #look(): void {
    try {
      this.#placement.checkPartition();
    } catch (cause: unknown) {
      const polls = [...this.#polls.values()].flatMap((some) => [...some]);
      for (const poll of polls) poll.fail(toFailure(cause));
    }
  }

  #answer(id: string, polls: readonly HeldPoll[], isExpired: boolean): void {
    if (polls.length === 0) return;
    try {
      this.#placement.checkPartition();
      this.#placement.checkObject(id);
      const mark = markOf(this.#shard, id);
      for (const poll of polls) if (isExpired || poll.stamp !== mark.stamp) poll.answer(mark);
    } catch (cause: unknown) {
      for (const poll of polls) poll.fail(toFailure(cause));
    }
  }
}

/** The version and stamp of an object in a shard with one writer. */
export function markOf(shard: Shard, id: string): ObjectMark {
  assert(shard.slots !== undefined, "a shard with one writer has slots");
  // A listing returns the version as readers see it, with expiry applied, and this one is short.
  const { version } = shard.listValues(id, { prefix: SYSTEM_ENTRY, after: undefined, limit: 1 });
  const { reader } = shard.slots;
  const record = version === 0 ? undefined : reader.get(objectKey(reader.number, id));
  const content = record && `.${record.index}.${xxh3(record.value).toString(36)}`;
  return { version, stamp: `${version}${content ?? ""}` };
}
