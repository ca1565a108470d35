// The leader's side of the polls that the streams of a gateway share (docs/design/workflows.md).
//
// A reader is the set of reads that one gateway has in one partition. It outlives a poll, so a poll
// costs only as much as its news. An answer advances the cursors at once. If it is lost, the
// gateway gives up the reader, and continues from the cursors that its clients have.
import type { CancelTimer } from "#api/base/index.ts";
import type { ReadStreamRequest, ReadStreamsRequest } from "#api/gen/oaas-steps_pb.ts";
import { ReadStreamsResponseSchema } from "#api/gen/oaas-steps_pb.ts";
import { pageBytes, type StreamEvent } from "#workloads/core/grid/streams/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";

import type { Cancel } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { Timers } from "../base/timers.ts";

/** An answer ends after the page that brings it to this size. The other reads come next. */
export const ANSWER_BYTES = 1024 * 1024;
/** A reader is dropped if its next poll does not arrive within this time. */
export const READER_IDLE_MS = 10_000;
/** The readers of one data pod. */
export const READERS_MAX = 20_000;

/** The news of one read. */
export interface ReadPage {
  readonly events: StreamEvent[];
  readonly hasEnded: boolean;
}

/** The fields of an oaas.StreamPage. */
interface StreamPage extends ReadPage {
  readonly id: bigint;
  readonly isRefused: boolean;
}

/** One client's position in the stream of a call. */
export interface StreamRead {
  /** Takes the next page, if there is news. Throws if the object is no longer served here. */
  readonly next: () => ReadPage | undefined;
  /** Whether events follow the last page. */
  readonly hasMore: () => boolean;
  readonly close: () => void;
}

/** The poll that a read belongs to. */
export interface ReadListener {
  /** The read may have news. Called for each batch of chunks, and periodically. */
  wake(): void;
  /** The member stops. The listener must close the read. */
  fail(failure: GrpcFailure): void;
}

/** Opens a read in the partition of a poll, or throws a refusal. */
export type OpenRead = (request: ReadStreamRequest, listener: ReadListener) => StreamRead;

/** A call of READ_STREAMS at the leader of its partition. */
export interface SharedPoll {
  readonly request: ReadStreamsRequest;
  /** After this time, the poll is answered without pages. */
  readonly waitMs: number;
  readonly open: OpenRead;
}

/** The readers of all gateways on this member. */
export class StreamReaders {
  readonly #timers: Timers;
  readonly #readers = new Map<string, Reader>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Holds the poll until it has news. Throws INVALID_CURSOR or OVERLOADED. */
  answer(poll: SharedPoll, respond: Responder): Cancel {
    const { reader: name, number } = poll.request;
    const known = this.#readers.get(name);
    if (number !== (known?.number ?? 0n) + 1n) {
      const failure = refuse("INVALID_CURSOR", `poll ${number} is not the next one of its reader`);
      known?.end(failure);
      throw failure;
    }
    if (known === undefined && this.#readers.size >= READERS_MAX) {
      throw refuse("OVERLOADED", `a data pod serves at most ${READERS_MAX} shared polls`);
    }
    const reader = known ?? new Reader(this.#timers, () => this.#readers.delete(name));
    this.#readers.set(name, reader);
    return reader.hold(poll, respond);
  }
}

class Reader {
  /** The number of the latest poll. */
  number = 0n;
  readonly #timers: Timers;
  readonly #onEnded: () => void;
  readonly #reads = new Map<bigint, StreamRead>();
  /** The ids of the reads that may have news or were refused, the longest waiting first. */
  readonly #woken = new Set<bigint>();
  /** The poll that waits. Set by `hold`, and reset by its answer or the end of the reader. */
  #held: Responder | undefined;
  /** Cancels the timeout of the held poll, or else that of the idle reader. */
  #cancelTimeout: CancelTimer | undefined;
  /** True while a check is scheduled for the end of this turn. */
  #isCheckDue = false;

  constructor(timers: Timers, onEnded: () => void) {
    this.#timers = timers;
    this.#onEnded = onEnded;
  }

  hold({ request, waitMs, open }: SharedPoll, respond: Responder): Cancel {
    this.#answer([]);
    this.number = request.number;
    this.#held = respond;
    this.#setTimeout(waitMs, () => this.#answer([]));
    for (const id of request.dropped) this.#drop(id);
    for (const { id, read } of request.added) this.#add(id, read, open);
    this.#check();
    return () => {
      if (this.#held === respond) this.end(undefined);
    };
  }

  /** Closes all reads. A held poll gets the failure, if there is one. */
  end(failure: GrpcFailure | undefined): void {
    const held = this.#held;
    this.#held = undefined;
    this.#cancelTimeout?.();
    for (const id of this.#reads.keys()) this.#drop(id);
    this.#onEnded();
    if (failure !== undefined) held?.fail(failure);
  }

  #add(id: bigint, request: ReadStreamRequest | undefined, open: OpenRead): void {
    this.#drop(id);
    this.#woken.add(id);
    const listener: ReadListener = { wake: () => this.#wake(id), fail: (why) => this.end(why) };
    const read = request && unlessRefused(() => open(request, listener));
    if (read !== undefined) this.#reads.set(id, read);
  }

  #drop(id: bigint): void {
    this.#reads.get(id)?.close();
    this.#reads.delete(id);
    this.#woken.delete(id);
  }

  /** The chunks of many calls arrive together, so the answer waits for the end of the turn. */
  #wake(id: bigint): void {
    this.#woken.add(id);
    if (this.#isCheckDue || this.#held === undefined) return;
    this.#isCheckDue = true;
    this.#timers.endOfTurn(() => {
      this.#isCheckDue = false;
      this.#check();
    });
  }

  #check(): void {
    if (this.#held === undefined) return;
    const pages: StreamPage[] = [];
    let bytes = 0;
    for (const id of this.#woken) {
      this.#woken.delete(id);
      const page = this.#pageOf(id);
      if (page === undefined) continue;
      pages.push(page);
      bytes += pageBytes(page.events);
      if (bytes >= ANSWER_BYTES) break;
    }
    for (const { id, isRefused } of pages) {
      if (isRefused) this.#drop(id);
      else if (this.#reads.get(id)?.hasMore() === true) this.#woken.add(id);
    }
    if (pages.length > 0) this.#answer(pages);
  }

  #pageOf(id: bigint): StreamPage | undefined {
    const read = this.#reads.get(id);
    const news = read && unlessRefused(() => read.next() ?? "none");
    if (news === "none") return undefined;
    const { events = [], hasEnded = false } = news ?? {};
    return { id, events, hasEnded, isRefused: news === undefined };
  }

  #answer(pages: StreamPage[]): void {
    const held = this.#held;
    if (held === undefined) return;
    this.#held = undefined;
    this.#setTimeout(READER_IDLE_MS, () => this.end(undefined));
    held.ok([encoded(ReadStreamsResponseSchema, { pages })]);
  }

  #setTimeout(ms: number, run: () => void): void {
    this.#cancelTimeout?.();
    this.#cancelTimeout = this.#timers.schedule(ms, run);
  }
}

/** The gateway repeats a refused read alone, and gets the failure in that answer. */
function unlessRefused<Value>(run: () => Value): Value | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}
