import { OWNER_HEADER, parseOwner, type CallOwner } from "#api/workload/oaas/calls/owners.ts";
import { dueReceipts, findInvocation } from "#workloads/core/grid/invocations/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type { Time } from "../../base/timers.ts";
import type { Shard } from "../../shards/shard.ts";
import type { DamageGuard } from "../../storage/damage-guard.ts";
import type { DurableCall } from "../durable/durable-call.ts";
import type { LedPartition } from "../schedule/due-call.ts";
import { isSend } from "./call-origin.ts";
import { OWNERS_MAX, type AskOwners, type OwnerState } from "./owner-questions.ts";

/**
 * A receipt whose owner may still exist is checked again after an hour, or after a tenth of its
 * age, because a workflow can wait for months.
 */
const KEPT = { minMs: 3_600_000, share: 0.1 };
/**
 * The age at which an `unknown` owner counts as finished, because its retries and its dead letter
 * have expired.
 */
const ORPHAN_MS = 45 * 24 * 3_600_000;

type Receipt = ReturnType<typeof dueReceipts>[number];

/**
 * Makes an owned call take effect once, regardless of the clocks. Its result is deleted only after
 * its owner has finished, and without a result it runs only while its owner is pending. So a late
 * duplicate meets either the result or a finished owner.
 */
export class Receipts {
  readonly #ask: AskOwners;
  readonly #time: Time;
  readonly #guard: DamageGuard;
  /** The partitions that have asked about a batch of receipts and not yet committed the result. */
  readonly #sweeping = new WeakSet<Shard>();
  /**
   * The number of unanswered checks by owner. The answer to such a check may be older than the
   * answer to a sweep.
   */
  readonly #checks = new Map<string, number>();

  constructor(ask: AskOwners, time: Time, guard: DamageGuard) {
    this.#ask = ask;
    this.#time = time;
    this.#guard = guard;
  }

  /**
   * Decides whether a call without a stored result may run. A refusal is not stored as the call's
   * result.
   */
  check(
    {
      collection,
      invocations,
      headers,
    }: Pick<DurableCall, "collection" | "invocations" | "headers">,
    done: (failure?: GrpcFailure) => void,
  ): void {
    const text = headers[OWNER_HEADER] ?? "";
    const owner = parseOwner(text);
    // An ordinary method may return before its nested calls arrive, and an object skips an alarm
    // that has run. So of the calls that a send owns, only the send itself is checked.
    const isChecked = owner?.kind === "durable" || isSend(headers);
    if (owner === undefined || !isChecked || !invocations.format.has("details")) {
      done();
      return;
    }
    this.#countCheck(text, 1);
    this.#ask(collection.name, [owner], ([state]) => {
      this.#countCheck(text, -1);
      done(refusalFor(owner, state));
    });
  }

  /** Deletes the expired receipts whose owners have finished, one batch at a time. */
  sweep(at: LedPartition): void {
    if (this.#sweeping.has(at.shard)) return;
    const due = dueReceipts(at.invocations.reader, this.#time.clock.nowMs(), OWNERS_MAX);
    if (due.length === 0) return;
    this.#sweeping.add(at.shard);
    this.#askAll(at.collection.name, due, (states) => {
      const receipts = due.map((receipt) => {
        const { id, atMs, owner } = receipt;
        return this.#mayDelete(at, receipt, states.get(owner))
          ? { id, atMs }
          : { id, atMs, untilMs: this.#nextCheckMs(at, id) };
      });
      at.invocations.run({ command: { kind: "receipts", receipts }, place: "" }, (outcome) => {
        this.#sweeping.delete(at.shard);
        // The next poll repeats a batch that has failed.
        if (outcome instanceof GrpcFailure || due.length < OWNERS_MAX) return;
        this.#time.timers.endOfTurn(() => this.#guard.run(() => this.sweep(at)));
      });
    });
  }

  #mayDelete(at: LedPartition, { id, owner }: Receipt, state: OwnerState = "unknown"): boolean {
    if (this.#checks.has(owner)) return false;
    if (state !== "unknown") return state === "finished";
    return (this.#storedAtMs(at, id) ?? 0) + ORPHAN_MS <= this.#time.clock.nowMs();
  }

  #nextCheckMs(at: LedPartition, id: string): number {
    const nowMs = this.#time.clock.nowMs();
    const ageMs = Math.min(nowMs - (this.#storedAtMs(at, id) ?? nowMs), ORPHAN_MS);
    return nowMs + Math.max(KEPT.minMs, Math.floor(ageMs * KEPT.share));
  }

  #storedAtMs(at: LedPartition, id: string): number | undefined {
    return this.#guard.run(() => findInvocation(at.invocations.reader, id, 0))?.atMs;
  }

  /** Asks for the states of the receipts' owners, with one request per object. */
  #askAll(
    from: string,
    receipts: readonly Receipt[],
    done: (states: ReadonlyMap<string, OwnerState | undefined>) => void,
  ): void {
    const groups = new Map<string, [NamedOwner, ...NamedOwner[]]>();
    for (const text of new Set(receipts.map(({ owner }) => owner))) {
      const owner = parseOwner(text);
      if (owner === undefined) continue;
      const name = [owner.namespace, owner.cls, owner.partition, owner.object].join("/");
      groups.set(name, [{ ...owner, text }, ...(groups.get(name) ?? [])]);
    }
    const states = new Map<string, OwnerState | undefined>();
    let open = groups.size;
    if (open === 0) done(states);
    for (const owners of groups.values()) {
      this.#ask(from, owners, (answers) => {
        owners.forEach(({ text }, index) => states.set(text, answers[index]));
        open -= 1;
        if (open === 0) done(states);
      });
    }
  }

  #countCheck(owner: string, change: number): void {
    const count = (this.#checks.get(owner) ?? 0) + change;
    if (count === 0) this.#checks.delete(owner);
    else this.#checks.set(owner, count);
  }
}

interface NamedOwner extends CallOwner {
  readonly text: string;
}

function refusalFor(owner: CallOwner, state: OwnerState | undefined): GrpcFailure | undefined {
  if (state === "pending" || state === "unknown") return undefined;
  const name = `the call of ${owner.cls} "${owner.object}" that made this call`;
  return state === "dead" || state === "finished"
    ? refuse("CALL_CANCELLED", `${name} has ended`)
    : refuse("SHARD_NOT_READY", `${name} cannot be reached to confirm that it is pending`);
}
