import { FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { isWaitingEvent, slotOfEvent } from "#workloads/core/grid/events/index.ts";
import {
  bringsDurableCalls,
  formatOfMove,
  isInvocationRecord,
  isRestoredKey,
  slotOfInvocationRecord,
} from "#workloads/core/grid/invocations/index.ts";
import type {
  MoveCommand,
  MoveHost,
  MoveOutcome,
  RecordReader,
  RecordSlots,
  RecordWriter,
  SlotLedger,
  SlotMark,
} from "#workloads/core/grid/moves/index.ts";
import { SlotMoves } from "#workloads/core/grid/moves/index.ts";
import { closedIn } from "#workloads/core/grid/replace/index.ts";
import type { StoreWrite } from "#workloads/core/grid/store/index.ts";
import { byteText, isVersionFloorKey, RECORD_KIND } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { memberClock } from "../../base/member-clock.ts";
import { formatWith } from "../call-format.ts";
import type { LocalEvents } from "../local-events.ts";
import type { ShardSlots, SlotWatcher } from "../slots.ts";
import { bringsVersionFloor, DERIVED_KINDS, SWEPT_CALLS } from "../slots.ts";
import type { BasicFormat, FormatGate } from "./format-gate.ts";
import {
  isIdempotencyRecord,
  IDEMPOTENCY_TTL_MS,
  slotOfIdempotencyRecord,
} from "./idempotency-records.ts";
import type { WriteGate } from "./write-gate.ts";

/** The parts of a shard that its slots need. */
export interface BasicSlotHost {
  /** Adds the writes to the next commit, as one atomic operation. */
  add(writes: readonly Omit<StoreWrite, "index">[]): void;
  whenDurable(done: () => void): void;
  /** The last term in which tokens were given out. */
  tokenTerm(): number;
  /** Counts arrived objects and raises the token term to `term`. Call it before {@link add}. */
  arrived(objects: number, term: number): void;
  indexes(): {
    readonly moved: NonNullable<MoveHost["changed"]>;
    onMoveCommand(command: MoveCommand): void;
  };
  readonly gate: Pick<WriteGate, "refusal">;
  readonly events: Pick<LocalEvents, "noteImported" | "onMoveCommand">;
  readonly partition: number;
  readonly format: FormatGate;
  readonly callFormat: BasicFormat;
}

/**
 * The slots of a Basic shard. Move commands run one at a time, each durable before the next begins,
 * so that each finds the effects of the earlier ones in the store.
 */
export class BasicSlots implements ShardSlots {
  /** Always true, because there is no other replica that might not read the commands. */
  readonly mayMove = true;
  readonly earlyKinds = [RECORD_KIND.remembered, ...DERIVED_KINDS];
  readonly reader: RecordReader;
  watcher: SlotWatcher | undefined;
  readonly #host: BasicSlotHost;
  readonly #moves: SlotMoves;
  readonly #queue: (() => void)[] = [];
  /** The writes of the running command. */
  #staged: Omit<StoreWrite, "index">[] = [];

  constructor(reader: RecordReader, host: BasicSlotHost) {
    this.reader = reader;
    this.#host = host;
    this.#moves = new SlotMoves(xxh3, {
      swept: SWEPT_CALLS,
      adopt: (key, value) => this.#adopt(key, value),
      beside: () => [],
      changed: (ids, writer) => host.indexes().moved(ids, writer),
      closedIn,
    });
    this.#moves.load(reader);
  }

  get ledger(): SlotLedger {
    return this.#moves.ledger;
  }

  get tokenTerm(): number {
    return this.#host.tokenTerm();
  }

  readonly slotOfRecord: RecordSlots = (key, value) => {
    if (isVersionFloorKey(key.subarray(4)) || isRestoredKey(key)) return "last";
    if (isIdempotencyRecord(key)) return slotOfIdempotencyRecord(value);
    if (isWaitingEvent(key)) return slotOfEvent(xxh3, value);
    return isInvocationRecord(key) ? slotOfInvocationRecord(key, value) : undefined;
  };

  mayReplace(): boolean {
    return true;
  }

  mirroring(): "on" | "deferred" {
    return this.#host.callFormat.used >= formatWith("mirroring") ? "on" : "deferred";
  }

  markOf(id: string): SlotMark {
    return this.#moves.markOf(id);
  }

  get hasClosed(): boolean {
    return this.#moves.hasClosed;
  }

  /** Readers see only durable data, so an object opens once its last change is durable. */
  setClosed(id: string, isClosed: boolean): void {
    if (isClosed) this.#moves.setClosed(id, true);
    else this.#host.whenDurable(() => this.#moves.setClosed(id, false));
  }

  /** See {@link SlotLedger.isInMove}. */
  isInMove(id: string): boolean {
    return this.#moves.isInMove(id);
  }

  watch(watcher: SlotWatcher | undefined): void {
    this.watcher = watcher;
  }

  whenSettled(done: () => void): void {
    this.#host.whenDurable(done);
  }

  run(command: MoveCommand, done: (outcome: MoveOutcome | GrpcFailure) => void): void {
    const { format, callFormat } = this.#host;
    // An older release must not continue a move that has mirrored calls.
    const startsMirroring = command.kind === "begin" && callFormat.has("mirroring");
    const needed = Math.max(
      formatOfMove(command),
      startsMirroring ? formatWith("mirroring") : FIRST_CALL_FORMAT,
      bringsVersionFloor(command) ? formatWith("purge") : FIRST_CALL_FORMAT,
    );
    const enqueue = (): void => {
      callFormat.use(needed);
      this.serialize(() => this.#host.gate.refusal ?? this.#run(command), done);
    };
    if (needed > FIRST_CALL_FORMAT) callFormat.pass(needed, enqueue, done);
    else format.pass(bringsDurableCalls(command), enqueue, done);
  }

  /** Runs `change` once all earlier commands are durable, and `done` once its writes are. */
  serialize<Outcome>(change: () => Outcome, done: (outcome: Outcome) => void): void {
    this.#queue.push(() => {
      const outcome = change();
      this.#host.whenDurable(() => {
        this.#queue.shift();
        done(outcome);
        this.#queue[0]?.();
      });
    });
    if (this.#queue.length === 1) this.#queue[0]?.();
  }

  #run(command: MoveCommand): MoveOutcome {
    const { reader } = this;
    this.#staged = [];
    const newest = new Map<string, Uint8Array | undefined>();
    const writer: RecordWriter = {
      number: reader.number,
      get: (key) => {
        const name = byteText(key);
        if (!newest.has(name)) return reader.get(key);
        const value = newest.get(name);
        return value === undefined ? undefined : { value, index: 0 };
      },
      // Scans may skip staged writes, because no command scans a range that it has changed.
      scan: (range, order) => reader.scan(range, order),
      set: (key, value) => {
        newest.set(byteText(key), value);
        this.#staged.push({ key, value });
      },
    };
    const { outcome, objects } = this.#moves.run(command, writer);
    this.#host.arrived(objects, command.kind === "arrive" ? command.term : 0);
    this.#host.events.onMoveCommand(command, writer);
    this.#host.indexes().onMoveCommand(command);
    if (this.#staged.length > 0) this.#host.add(this.#staged);
    return outcome;
  }

  /**
   * Adopts an idempotency record for a day from now, which is at least as long as the source would
   * have kept it.
   */
  #adopt(key: Uint8Array, value: Uint8Array): boolean {
    if (isWaitingEvent(key)) this.#host.events.noteImported(key);
    if (!isIdempotencyRecord(key)) return false;
    const expiresAtMs = memberClock.nowMs() + IDEMPOTENCY_TTL_MS;
    this.#staged.push({ key, value, expiresAtMs });
    return true;
  }
}
