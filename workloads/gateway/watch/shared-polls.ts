// The streams of calls in one partition share a long poll (docs/design/workflows.md). The leader
// remembers their reads, so a poll names only those that have joined or left.
//
// A poll is never cancelled to add a read, because its answer may be under way. A second one is
// sent instead, which makes the leader answer the first. Nothing is repaired here: after any
// failure the streams poll alone for a while, each from its own cursor. That also covers an older
// data pod.
import { randomUUID } from "node:crypto";

import { fromBinary } from "@bufbuild/protobuf";

import type { CancelTimer } from "#api/base/index.ts";
import type { ReadStreamRequest, StreamPage } from "#api/gen/oaas-steps_pb.ts";
import { ReadStreamsRequestSchema, ReadStreamsResponseSchema } from "#api/gen/oaas-steps_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { STREAM_POLL_MS } from "#api/workload/oaas/calls/streams.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";

import type { CallSubject } from "../routing/resolve.ts";
import type { WatchHost } from "./parts.ts";

/** After a shared poll has failed, the streams of its partition poll alone for this time. */
export const ALONE_MS = 5_000;
/** The reads that one poll adds. The others follow in the next. */
export const ADDED_MAX = 1_000;

/** Where the poll of a single stream would go. */
export type ReadSubject = Omit<CallSubject, "headers">;
type PolledSubject = ReadSubject & { readonly partition: number };

/** A stream in a shared poll. It is not called after it has left. */
export interface PageSink {
  page(page: StreamPage): void;
  /** The stream is no longer part of the poll, and must make its next one alone. */
  pollAlone(): void;
}

/** The shared polls of one gateway. */
export class SharedPolls {
  readonly #host: WatchHost;
  readonly #readers = new Map<string, Reader>();
  /** Until when the streams of a partition poll alone, on the monotonic clock; earliest first. */
  readonly #aloneUntilMs = new Map<string, number>();

  constructor(host: WatchHost) {
    this.#host = host;
  }

  /**
   * Passes the pages after the read's cursor to the sink, but never during this call. Returns the
   * function that leaves the poll, or undefined if the stream must poll alone.
   */
  join(subject: ReadSubject, read: ReadStreamRequest, sink: PageSink): CancelTimer | undefined {
    const { calls, clock } = this.#host;
    const destination = calls.resolve(subject);
    if (destination.kind !== "member") return undefined;
    const { partition } = destination;
    const key = JSON.stringify([subject.namespace, subject.cls, partition]);
    for (const [failed, untilMs] of this.#aloneUntilMs) {
      if (clock.monotonicMs() < untilMs) break;
      this.#aloneUntilMs.delete(failed);
    }
    if (this.#aloneUntilMs.has(key)) return undefined;
    const onEnded = (hasFailed: boolean): void => {
      this.#readers.delete(key);
      if (hasFailed) this.#aloneUntilMs.set(key, clock.monotonicMs() + ALONE_MS);
    };
    const polled = { ...subject, method: Method.READ_STREAMS, partition, object: "" };
    const reader = this.#readers.get(key) ?? new Reader(this.#host, polled, onEnded);
    this.#readers.set(key, reader);
    return reader.add(read, sink);
  }
}

/** The streams of one partition. A reader ends with its last stream or its first failure. */
class Reader {
  readonly #host: WatchHost;
  readonly #subject: PolledSubject;
  readonly #onEnded: (hasFailed: boolean) => void;
  readonly #name = randomUUID();
  readonly #sinks = new Map<bigint, PageSink>();
  #lastId = 0n;
  /** The changes that no poll has carried yet. */
  readonly #added = new Map<bigint, ReadStreamRequest>();
  #dropped: bigint[] = [];
  /** The number of the latest poll. */
  #number = 0;
  /** The functions that cancel the unanswered polls, by their numbers. There are at most two. */
  readonly #polls = new Map<number, CancelTimer>();
  /** Set while the next poll is scheduled, so that the changes of one turn share it. */
  #cancelNext: CancelTimer | undefined;

  constructor(host: WatchHost, subject: PolledSubject, onEnded: (hasFailed: boolean) => void) {
    this.#host = host;
    this.#subject = subject;
    this.#onEnded = onEnded;
  }

  add(read: ReadStreamRequest, sink: PageSink): CancelTimer {
    const id = (this.#lastId += 1n);
    this.#sinks.set(id, sink);
    this.#added.set(id, read);
    this.#schedule();
    return () => this.#remove(id);
  }

  #remove(id: bigint): void {
    if (!this.#sinks.delete(id)) return;
    if (!this.#added.delete(id)) this.#dropped.push(id);
    if (this.#sinks.size === 0) this.#end(false);
  }

  #schedule(): void {
    const { size } = this.#polls;
    const isDue = size === 0 || (size === 1 && this.#added.size > 0);
    if (!isDue || this.#sinks.size === 0) return;
    this.#cancelNext ??= this.#host.timers.schedule(0, () => {
      this.#cancelNext = undefined;
      this.#poll();
      this.#schedule();
    });
  }

  #poll(): void {
    const number = (this.#number += 1);
    const added = [...this.#added].slice(0, ADDED_MAX);
    for (const [id] of added) this.#added.delete(id);
    const request = encoded(ReadStreamsRequestSchema, {
      clsId: this.#subject.cls,
      partitionId: this.#subject.partition,
      reader: this.#name,
      number: BigInt(number),
      added: added.map(([id, read]) => ({ id, read })),
      dropped: this.#dropped,
    });
    this.#dropped = [];
    const call = { ...this.#subject, request, timeoutMs: 2 * STREAM_POLL_MS, isImpatient: true };
    const reply = (bytes: Uint8Array): void => this.#onAnswer(number, bytes);
    const cancel = this.#host.calls.callForItself(call, { reply, fail: () => this.#end(true) });
    this.#polls.set(number, cancel);
  }

  #onAnswer(number: number, bytes: Uint8Array): void {
    const pages = pagesOf(bytes);
    // The pages of an overtaken answer would be missing before these.
    if (pages === undefined || this.#polls.has(number - 1)) {
      this.#end(true);
      return;
    }
    this.#polls.delete(number);
    for (const page of pages) {
      const sink = this.#sinks.get(page.id);
      if (page.isRefused) {
        this.#remove(page.id);
        sink?.pollAlone();
      } else sink?.page(page);
    }
    this.#schedule();
  }

  #end(hasFailed: boolean): void {
    const sinks = [...this.#sinks.values()];
    this.#sinks.clear();
    this.#cancelNext?.();
    for (const cancel of this.#polls.values()) cancel();
    this.#onEnded(hasFailed);
    for (const sink of sinks) sink.pollAlone();
  }
}

/** Undefined if the answer is malformed. A poll of a single stream reports that fault. */
function pagesOf(answer: Uint8Array): readonly StreamPage[] | undefined {
  try {
    return fromBinary(ReadStreamsResponseSchema, answer).pages;
  } catch {
    return undefined;
  }
}
