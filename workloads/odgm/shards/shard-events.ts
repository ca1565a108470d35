// What a shard offers to the code that hands out its events: the outbox that lies in its records,
// and the commands that change it, decided where its writes are.
import type { OutboxCommand, OutboxReader } from "#workloads/core/grid/events/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

/** The events of one shard. */
export interface ShardEvents {
  /** This replica hands out what waits here: it leads, is alone, or keeps what it wrote itself. */
  readonly isOrigin: boolean;
  /** What can be read now: only what will not be undone. */
  readonly reader: OutboxReader;
  /** False: a move has the object between two partitions, and the next one hands out its events. */
  isHere(object: string): boolean;
  /** Every write that comes from now on is judged by these rules; see `rulesText`. */
  judgeBy(text: string): void;
  /** Whether the end of the function calls something: by its class, or by the object's triggers. */
  listens(fn: string, object: string | undefined): boolean;
  /** Runs the command; `done` is called once, when it is durable or surely not done. */
  run(command: OutboxCommand, done: (failure: GrpcFailure | undefined) => void): void;
  /**
   * Removes an event or timer whose record has rotted, and calls back when that is durable. False:
   * it is none, or is learned anew from other replicas.
   */
  discard(key: Uint8Array, done: () => void): boolean;
  /** Sets the listener that is called when there are events to read. */
  watch(onEvents: OnEvents | undefined): void;
}

/** `anew`: other slots are here than before, and their events may lie before what was read. */
export type OnEvents = (anew: boolean) => void;
