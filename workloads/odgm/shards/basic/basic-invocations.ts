import type { ExclusiveToken } from "#workloads/core/grid/demand/index.ts";
import type { OutboxCommand } from "#workloads/core/grid/events/index.ts";
import type { InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import {
  deleteMovedInvocation,
  isCurrentAttempt,
  queueLater,
  RecordLayer,
  runInvocation,
  storesLetter,
} from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import type {
  LaterCall,
  ObjectWrite,
  StoreRange,
  WritePlan,
} from "#workloads/core/grid/store/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import type { InvocationProposal, ShardInvocations } from "../invocations.ts";
import { effectsOutdated } from "../invocations.ts";
import type { FormatGate } from "./format-gate.ts";
import type { WriteGate } from "./write-gate.ts";

/** Commands that no running function waits for. They are refused while the gate is closed. */
const REFUSED_WHEN_CLOSED = new Set([
  "open",
  "accept",
  "start",
  "sweep",
  "forget",
  "cancel",
  "hasten",
  "revive",
]);

/** A record that an invocation has changed; `value` undefined removes it. */
interface WrittenRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** The shard, as far as its invocations need it. */
export interface BasicInvocationHost {
  readonly gate: WriteGate;
  /** With the next commit, as one operation. */
  add(writes: readonly WrittenRecord[]): void;
  whenDurable(done: () => void): void;
  /** Why what belongs to this object or id is not served here. */
  refusalAt(place: string): GrpcFailure | undefined;
  /** See `SlotLedger.isOnItsWay`. */
  isOnItsWay(place: string): boolean;
  isStale(object: string, token: ExclusiveToken): boolean;
  /** Carries the write out, with the next commit. */
  write(write: ObjectWrite, depth: number): WritePlan["kind"];
  /** Applies the command, with the next commit. */
  runOutbox(command: OutboxCommand): void;
  readonly format: FormatGate;
  /** A record was written that may have to go with its slot. */
  recordWritten(key: Uint8Array): void;
}

/**
 * The invocations of a Basic shard: decided against the newest records, durable or not, and told
 * when they are durable.
 */
export class BasicInvocations implements ShardInvocations {
  readonly reader: RecordReader;
  readonly #host: BasicInvocationHost;
  readonly #newest: RecordLayer;

  constructor(reader: RecordReader, host: BasicInvocationHost) {
    this.reader = reader;
    this.#host = host;
    this.#newest = new RecordLayer(reader);
  }

  run(ask: InvocationProposal, done: (outcome: InvocationOutcome | GrpcFailure) => void): void {
    const { command } = ask;
    const isDurable = command.kind === "accept" || (command.kind === "revive" && command.isDurable);
    this.#host.format.pass(isDurable, () => this.#commit(ask, done), done);
  }

  maySteer(): boolean {
    return true;
  }

  mayStoreDurable(): boolean {
    return true;
  }

  #commit(ask: InvocationProposal, done: (outcome: InvocationOutcome | GrpcFailure) => void): void {
    const host = this.#host;
    const { refusal } = host.gate;
    if (refusal !== undefined) {
      // The result of a function that has run must be stored, or a retry would run it again.
      if (REFUSED_WHEN_CLOSED.has(ask.command.kind) && !storesLetter(ask.command)) done(refusal);
      else host.gate.defer((successor) => successor.invocations?.run(ask, done), done);
      return;
    }
    const written: WrittenRecord[] = [];
    const outcome = this.#run(ask, written);
    if (written.length > 0) host.add(written);
    host.whenDurable(() => {
      for (const { key, value } of written) this.#newest.settled(key, value);
      done(outcome);
    });
  }

  /** Queues calls with the write that is being carried out. */
  queue(later: readonly LaterCall[], object: string): void {
    const host = this.#host;
    const written: WrittenRecord[] = [];
    const of = { object, slot: slotOf(xxh3, object) };
    queueLater(later, of, this.#writer(written), systemClock.nowMs());
    if (written.length > 0) host.add(written);
    host.whenDurable(() => {
      for (const { key, value } of written) this.#newest.settled(key, value);
    });
  }

  #writer(written: WrittenRecord[]): RecordWriter {
    const newest = this.#newest;
    return {
      number: newest.number,
      get: (key: Uint8Array) => newest.get(key),
      scan: (range: StoreRange) => newest.scan(range),
      set: (key: Uint8Array, value: Uint8Array | undefined) => {
        newest.set(key, value);
        written.push({ key, value });
        this.#host.recordWritten(key);
      },
    };
  }

  #run(
    { command, place, effects, outbox = [] }: InvocationProposal,
    written: WrittenRecord[],
  ): InvocationOutcome | GrpcFailure {
    const host = this.#host;
    const newest = this.#newest;
    const nowMs = systemClock.nowMs();
    const writer = this.#writer(written);
    const refusal = host.refusalAt(place);
    const hasMoved = refusal?.code === "WRONG_PARTITION" && !host.isOnItsWay(place);
    if (hasMoved) deleteMovedInvocation(command, writer);
    if (refusal !== undefined) return refusal;
    if (command.kind === "end" && !isCurrentAttempt(newest, command, nowMs)) {
      return { kind: "superseded" };
    }
    if (effects !== undefined && host.isStale(place, effects.token)) {
      return refuse("TOKEN_STALE", `a later exclusive call of "${place}" has begun`);
    }
    for (const write of effects?.writes ?? []) {
      // Only the first has a condition, so nothing was changed before.
      if (host.write(write, effects?.depth ?? 0) !== "planned") return effectsOutdated();
    }
    for (const one of outbox) host.runOutbox(one);
    return runInvocation(command, writer, nowMs);
  }
}
