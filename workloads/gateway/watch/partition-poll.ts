// The long poll at the leader of one partition, for the changes of its indexes.
import { fromBinary } from "@bufbuild/protobuf";

import { backoffMs, errorMessage } from "#api/base/index.ts";
import type { AwaitIndexesResponse } from "#api/gen/oaas-stream_pb.ts";
import {
  AwaitIndexesRequestSchema,
  AwaitIndexesResponseSchema,
  Method,
} from "#api/gen/oaas-stream_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { GrpcCode, type CallFault } from "#workloads/core/net/rest/index.ts";

import type { ClassSubject } from "../routing/find-class.ts";
import { OLD_MEMBER } from "./outcomes.ts";
import type { WatchHost } from "./parts.ts";
import { POLL_MS, POLL_RETRY, POLL_SPACING_MS } from "./watched-object.ts";

/** Receives what the polls of a class have learnt. */
export interface PartitionNews {
  /** The first answer of each leader is "all", because it knows no earlier writes. */
  changed(keys: readonly number[] | "all"): void;
  /** The partition cannot report changes. Other failures of a poll only delay them. */
  refused(fault: CallFault): void;
}

/** Polls from its construction until `close` is called. */
export class PartitionPoll {
  readonly #host: WatchHost;
  readonly #address: ClassSubject & { readonly partition: number };
  readonly #news: PartitionNews;
  /** From the last answer. */
  #cursor = { journal: "", mark: 0n };
  #failures = 0;
  /** Cancels the running poll, or the pause before the next one. */
  #cancel: () => void;

  constructor(host: WatchHost, subject: ClassSubject, partition: number, news: PartitionNews) {
    this.#host = host;
    this.#address = { ...subject, partition };
    this.#news = news;
    this.#cancel = host.timers.schedule(0, () => this.#poll());
  }

  close(): void {
    this.#cancel();
  }

  #poll(): void {
    const { calls, clock } = this.#host;
    const { cls: clsId, partition: partitionId } = this.#address;
    const startedAtMs = clock.monotonicMs();
    const call = {
      ...this.#address,
      method: Method.AWAIT_INDEXES,
      zeroIsNone: false,
      object: "",
      fn: "",
      request: encoded(AwaitIndexesRequestSchema, { ...this.#cursor, clsId, partitionId }),
      timeoutMs: POLL_MS,
    };
    const before = this.#cancel;
    const cancel = calls.callForItself(call, {
      reply: (response) => this.#answered(response, startedAtMs),
      fail: (fault) => this.#failed(fault),
    });
    // A poll that has failed at once has already scheduled the next one.
    if (this.#cancel === before) this.#cancel = cancel;
  }

  #answered(response: Uint8Array, startedAtMs: number): void {
    let answer: AwaitIndexesResponse;
    try {
      answer = fromBinary(AwaitIndexesResponseSchema, response);
    } catch (cause: unknown) {
      this.#failed({ code: GrpcCode.internal, reason: "INTERNAL", message: errorMessage(cause) });
      return;
    }
    const { journal, mark, all, keys } = answer;
    this.#cursor = { journal, mark };
    this.#failures = 0;
    this.#host.observer.polled(all || keys.length > 0 ? "changed" : "unchanged");
    this.#pollAfter(startedAtMs + POLL_SPACING_MS - this.#host.clock.monotonicMs());
    this.#news.changed(all ? "all" : keys);
  }

  #failed(fault: CallFault): void {
    this.#host.observer.polled("failed");
    const next = this.#host.calls.options.random ?? Math.random;
    this.#pollAfter(backoffMs(POLL_RETRY, this.#failures, { next }));
    this.#failures += 1;
    if (fault.reason === "UNSUPPORTED") this.#news.refused(OLD_MEMBER);
  }

  #pollAfter(delayMs: number): void {
    this.#cancel = this.#host.timers.schedule(Math.max(0, delayMs), () => this.#poll());
  }
}
