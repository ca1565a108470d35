// The recent changes of one partition's indexes, for live queries (docs/design/live.md).
//
// A shard reports a write when it is decided. The journal publishes its keys once it has settled,
// so a query that starts after a poll's answer sees every write in that answer.
import { randomUUID } from "node:crypto";

import { assert, type CancelTimer } from "#api/base/index.ts";
import type { IndexListener } from "#workloads/core/grid/indexes/index.ts";
import { keysOfPosition, RecentKeys } from "#workloads/core/grid/indexes/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { toFailure } from "../base/errors.ts";
import type { Time } from "../base/timers.ts";
import type { Shard, ShardIndexes } from "../shards/shard.ts";
import type { ShardSlots } from "../shards/slots.ts";
import { LOOK_MS, type Placement } from "./held-polls.ts";
import type { OpenPoll } from "./leader-polls.ts";

/** A poll that has missed more different keys than this may be told that all have changed. */
export const JOURNAL_KEYS = 4_096;
/** A journal ends after this time without a poll, and writes then cost nothing again. */
export const LINGER_MS = 10_000;

/** A place in a journal. Marks of different journals cannot be compared. */
export interface JournalCursor {
  readonly journal: string;
  readonly mark: number;
}

/** A poll that waits for changes after its cursor. */
export interface IndexPoll extends JournalCursor, Pick<OpenPoll, "fail"> {
  answer(next: JournalCursor, keys: readonly number[] | "all"): void;
}

/** Listens to a shard's indexes from its construction until it is no longer polled or leading. */
export class IndexJournal implements IndexListener {
  readonly #id = randomUUID();
  readonly #indexes: ShardIndexes;
  readonly #slots: ShardSlots;
  readonly #placement: Placement;
  readonly #time: Time;
  readonly #keys = new RecentKeys<number>(JOURNAL_KEYS);
  readonly #polls = new Set<IndexPoll>();
  readonly #stopLooking: CancelTimer;
  /** The keys of this turn of the event loop; undefined if it has reported none. */
  #reported: Set<number> | "all" | undefined;
  #polledAtMs: number;
  #isEnded = false;

  constructor({ indexes, slots }: Shard, placement: Placement, time: Time) {
    assert(indexes !== undefined && slots !== undefined, "a shard with one writer has both");
    this.#indexes = indexes;
    this.#slots = slots;
    this.#placement = placement;
    this.#time = time;
    this.#polledAtMs = time.clock.monotonicMs();
    this.#stopLooking = time.timers.every(LOOK_MS, () => this.#look());
    indexes.listen(this);
    // A write that was decided before this moment may not be durable yet.
    this.allChanged();
  }

  /** An ended journal is not used again. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Holds the poll until `remove`, which its `answer` and `fail` must call. */
  add(poll: IndexPoll): void {
    this.#polls.add(poll);
    const hasNews = poll.journal !== this.#id || poll.mark !== this.#keys.mark;
    if (hasNews && this.#keys.mark > 0) this.answer(poll);
  }

  remove(poll: IndexPoll): void {
    this.#polls.delete(poll);
    this.#polledAtMs = this.#time.clock.monotonicMs();
  }

  /** Answers a poll, whether anything has changed or not. */
  answer(poll: IndexPoll): void {
    const keys = poll.journal === this.#id ? this.#keys.since(poll.mark) : "all";
    poll.answer({ journal: this.#id, mark: this.#keys.mark }, keys);
  }

  positionWritten(fields: readonly string[], position: string): void {
    const reported = this.#reporting();
    if (reported === "all") return;
    for (const key of keysOfPosition(xxh3, fields, position)) reported.add(key);
    if (reported.size > JOURNAL_KEYS) this.#reported = "all";
  }

  allChanged(): void {
    this.#reporting();
    this.#reported = "all";
  }

  #reporting(): Set<number> | "all" {
    if (this.#reported === undefined) this.#time.timers.endOfTurn(() => this.#settle());
    return (this.#reported ??= new Set());
  }

  #settle(): void {
    const reported = this.#reported ?? [];
    this.#reported = undefined;
    this.#slots.whenSettled(() => {
      if (reported === "all") this.#keys.addAll();
      else for (const key of reported) this.#keys.add(key);
      for (const poll of [...this.#polls]) this.answer(poll);
    });
  }

  #look(): void {
    try {
      this.#placement.checkPartition();
      if (this.#polls.size > 0) return;
      if (this.#time.clock.monotonicMs() - this.#polledAtMs < LINGER_MS) return;
    } catch (cause: unknown) {
      for (const poll of [...this.#polls]) poll.fail(toFailure(cause));
    }
    this.#isEnded = true;
    this.#indexes.listen(undefined);
    this.#stopLooking();
  }
}
