import { assert, backoffMs } from "#api/base/index.ts";
import { receiptKey, STORE_KEY, TOKEN } from "#workloads/core/s3/layout/entries.ts";

import { batchBytes, INDEX_LIMITS, IndexError } from "../index/port.ts";
import type { IndexBatch, IndexCondition, IndexOutcome } from "../index/port.ts";
import { type Context, isSameValue, randomHex } from "./context.ts";
import { StoreError } from "./object-store.ts";
import type { Presence } from "./presence.ts";

interface Write {
  readonly batch: IndexBatch;
  readonly resolve: (outcome: IndexOutcome) => void;
  readonly reject: (cause: unknown) => void;
}

interface Receipt {
  readonly key: string;
  readonly value: Uint8Array;
}

interface Lane {
  readonly number: number;
  /** The lane's receipt as last known from the index. Reset while a batch may change it. */
  receipt: Receipt | undefined;
}

const QUEUE_MAX = 20_000;
const GROUP_WRITES_MAX = 256;
/** The size limit of a group, which leaves room for the receipt. */
const GROUP_BYTES_MAX = INDEX_LIMITS.batchBytes - 1024;
const ATTEMPTS = 6;
const BACKOFF = { baseMs: 50, maxMs: 1000 };
const RECEIPT_LENGTH = 16;

/**
 * Commits the writes of requests: many in one batch, and each exactly once.
 *
 * A gateway has a few lanes, each with one batch in flight and a receipt in the index. A batch is
 * conditional on the lane's receipt and replaces it. If the answer is lost, the receipt tells
 * whether the batch took effect, even after its object has been overwritten. If it did not, the
 * lane changes the receipt, so that the batch can never take effect, and then sends it again.
 */
export class Committer {
  readonly #context: Context;
  readonly #presence: Presence;
  readonly #idle: Lane[];
  readonly #queue: Write[] = [];

  constructor(context: Context, presence: Presence) {
    this.#context = context;
    this.#presence = presence;
    const { lanes: length } = context.tuning;
    this.#idle = Array.from({ length }, (_, number) => ({ number, receipt: undefined }));
  }

  /**
   * Like `Index.commit`, but `failed` is any condition that did not hold. The outcome stays unknown
   * only if the index remains unreachable, is full or loses the receipt.
   */
  commit(batch: IndexBatch): Promise<IndexOutcome> {
    if (this.#queue.length >= QUEUE_MAX) {
      const text = `${QUEUE_MAX} writes are waiting for the index; slow down`;
      return Promise.reject(new StoreError("UNAVAILABLE", text));
    }
    return new Promise((resolve, reject) => {
      if (this.#queue.push({ batch, resolve, reject }) > 1) return;
      queueMicrotask(() => {
        this.#dispatch();
      });
    });
  }

  #dispatch(): void {
    while (this.#queue.length > 0) {
      const lane = this.#idle.pop();
      if (lane === undefined) return;
      void this.#run(lane, this.#queue.splice(0, groupLength(this.#queue)));
    }
  }

  async #run(lane: Lane, group: readonly Write[]): Promise<void> {
    let left = group;
    let isFull = false;
    while (left.length > 0) {
      const batch = merged(left);
      try {
        // A full index accepts removals, but cannot store a receipt.
        const outcome = await (isFull
          ? this.#context.index.commit(batch)
          : this.#send(lane, batch));
        left = answer(left, outcome);
      } catch (cause: unknown) {
        const canRemove: boolean = !isFull && cause instanceof IndexError && cause.code === "FULL";
        const removals: Write[] = canRemove
          ? left.filter((write) => write.batch.set.length === 0)
          : [];
        for (const write of left.filter((one) => !removals.includes(one))) write.reject(cause);
        [left, isFull] = [removals, true];
      }
    }
    this.#idle.push(lane);
    this.#dispatch();
  }

  async #send(lane: Lane, batch: IndexBatch): Promise<IndexOutcome> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      const previous = await this.#receiptOf(lane);
      if (previous === undefined) continue;
      const next = this.#newReceipt(previous.key);
      lane.receipt = undefined;
      const outcome = await this.#commit({
        conditions: [{ key: previous.key, equals: previous.value }, ...batch.conditions],
        set: [next, ...batch.set],
        remove: batch.remove,
      });
      if (outcome === "unknown") {
        lane.receipt = await this.#settle(previous, next);
        if (lane.receipt === next) return { committed: true };
      } else if (outcome.committed || outcome.failed !== previous.key) {
        lane.receipt = outcome.committed ? next : previous;
        return outcome;
      }
    }
    throw new StoreError("UNAVAILABLE", `the index lost a write ${ATTEMPTS} times; try again`);
  }

  /**
   * Returns the lane's receipt, and writes a new one if it is unknown. Returns undefined if that
   * has to be retried.
   */
  async #receiptOf(lane: Lane): Promise<Receipt | undefined> {
    const { id, marker } = this.#presence.identity ?? (await this.#presence.ensure());
    const key = receiptKey(id, lane.number);
    if (lane.receipt?.key === key) return lane.receipt;
    const receipt = this.#newReceipt(key);
    const conditions = [{ key: STORE_KEY, equals: marker }];
    const outcome = await this.#commit({ conditions, set: [receipt], remove: [] });
    if (outcome === "unknown") return undefined;
    if (outcome.committed) return receipt;
    await this.#presence.beat();
    return undefined;
  }

  /** Returns `next` if its batch took effect, and another receipt if it never will. */
  async #settle(previous: Receipt, next: Receipt): Promise<Receipt> {
    const { index, scheduler, rng } = this.#context;
    const fence = this.#newReceipt(previous.key);
    const conditions = [{ key: previous.key, equals: previous.value }];
    let failure: unknown;
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      try {
        const value = await index.get(previous.key);
        const found = [next, fence].find((receipt) => isSameValue(receipt.value, value));
        if (found !== undefined) return found;
        if (!isSameValue(value, previous.value)) break;
        const outcome = await this.#commit({ conditions, set: [fence], remove: [] });
        if (outcome !== "unknown" && outcome.committed) return fence;
      } catch (cause: unknown) {
        if (!(cause instanceof IndexError)) throw cause;
        failure = cause;
        await new Promise<void>((wake) =>
          scheduler.schedule(backoffMs(BACKOFF, attempt, rng), wake),
        );
      }
    }
    const text = "the index did not tell whether the write took effect; try again";
    throw new StoreError("OUTCOME_UNKNOWN", text, failure);
  }

  async #commit(batch: IndexBatch): Promise<IndexOutcome | "unknown"> {
    try {
      return await this.#context.index.commit(batch);
    } catch (cause: unknown) {
      if (cause instanceof IndexError && cause.code === "OUTCOME_UNKNOWN") return "unknown";
      throw cause;
    }
  }

  #newReceipt(key: string): Receipt {
    return { key, value: TOKEN.encode(randomHex(this.#context.rng, RECEIPT_LENGTH)) };
  }
}

/** How many of the first writes have the same effect in one batch as one after another. */
function groupLength(queue: readonly Write[]): number {
  const written = new Set<string>();
  const expected = new Map<string, Uint8Array | undefined>();
  const conflicts = ({ key, equals }: IndexCondition): boolean =>
    written.has(key) || (expected.has(key) && !isSameValue(expected.get(key), equals));
  let [length, bytes] = [0, 0];
  for (const { batch } of queue) {
    const keys = [...batch.set.map(({ key }) => key), ...batch.remove];
    bytes += batchBytes(batch);
    const isOver = length === GROUP_WRITES_MAX || bytes > GROUP_BYTES_MAX;
    if (length > 0 && isOver) break;
    if (batch.conditions.some(conflicts) || keys.some((key) => written.has(key))) break;
    for (const key of keys) written.add(key);
    for (const { key, equals } of batch.conditions) expected.set(key, equals);
    length += 1;
  }
  return length;
}

/** A write that has read two values of one key keeps both conditions, and so fails. */
function merged(group: readonly Write[]): IndexBatch {
  const expected = new Map<string, Uint8Array | undefined>();
  const conditions: IndexCondition[] = [];
  for (const condition of group.flatMap(({ batch }) => batch.conditions)) {
    const { key, equals } = condition;
    if (!expected.has(key) || !isSameValue(expected.get(key), equals)) conditions.push(condition);
    expected.set(key, equals);
  }
  return {
    conditions,
    set: group.flatMap(({ batch }) => batch.set),
    remove: group.flatMap(({ batch }) => batch.remove),
  };
}

/** Answers the writes that the outcome decides, and returns those that must be sent again. */
function answer(group: readonly Write[], outcome: IndexOutcome): Write[] {
  const left: Write[] = [];
  for (const write of group) {
    const { conditions } = write.batch;
    if (outcome.committed || conditions.some(({ key }) => key === outcome.failed)) {
      write.resolve(outcome);
    } else left.push(write);
  }
  assert(left.length < group.length, "a failed condition belongs to a write of the batch");
  return left;
}
