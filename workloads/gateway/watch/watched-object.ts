// An object that has watchers: one long poll at its leader, and the feeds that the poll wakes.
import { fromBinary } from "@bufbuild/protobuf";

import { backoffMs } from "#api/base/index.ts";
import type { AwaitVersionResponse } from "#api/gen/oaas-stream_pb.ts";
import {
  AwaitVersionRequestSchema,
  AwaitVersionResponseSchema,
  Method,
} from "#api/gen/oaas-stream_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";

import type { CallSubject } from "../routing/resolve.ts";
import { decodingSink, OLD_MEMBER } from "./outcomes.ts";
import type { WatchHost } from "./parts.ts";
import type { Watcher } from "./watcher.ts";

/** The deadline of a poll. The member answers shortly before it if nothing has changed. */
export const POLL_MS = 30_000;
/** The least time between the starts of two polls, which bounds the cost of a busy object. */
export const POLL_SPACING_MS = 50;
/** The backoff after a failed poll. */
export const POLL_RETRY = { baseMs: 100, maxMs: 5_000 };

/** The address of a watched object. */
export type ObjectAddress = Pick<CallSubject, "cls" | "namespace" | "partition" | "object">;

/** Supplies the watchers of one request. `identity` is equal for callers that look the same. */
export interface Feed {
  readonly isEmpty: boolean;
  readonly watchers: readonly Watcher[];
  add(watcher: Watcher, identity: string): void;
  /** A feed that becomes empty stops its work and is not used again. */
  remove(watcher: Watcher, identity: string): void;
  /** Asks for a new event, because the watcher has missed one. */
  want(watcher: Watcher, identity: string): void;
  /** Signals that the object has changed. */
  wantAll(): void;
}

/** What feeds are grouped by: an object, or the stateless methods of a class. */
export type FeedSource = Pick<WatchedObject, "close" | "feeds" | "stamp" | "version">;

/** The source of stateless methods, which read no object. It needs no poll. */
export function statelessSource(): FeedSource {
  return { feeds: new Map(), version: 0, stamp: "", close: () => undefined };
}

/** Polls an object's version, from its construction until `close` is called. */
export class WatchedObject {
  /** The object's feeds, by a digest of their request. The hub adds and removes them. */
  readonly feeds = new Map<string, Feed>();
  readonly #host: WatchHost;
  readonly #address: ObjectAddress;
  /** The last answer of the leader. */
  #known: AwaitVersionResponse | undefined;
  #failures = 0;
  /** Cancels the running poll, or the pause before the next one. */
  #cancel: () => void;

  constructor(host: WatchHost, { cls, namespace, partition, object }: ObjectAddress) {
    this.#host = host;
    this.#address = { cls, namespace, partition, object };
    this.#cancel = host.timers.schedule(0, () => this.#poll());
  }

  /** The version at the leader, 0 if the object does not exist; undefined until it has answered. */
  get version(): number | undefined {
    return this.#known && Number(this.#known.version);
  }

  /** Changes with the version, and also when a restore replaces the object. */
  get stamp(): string {
    return this.#known?.stamp ?? "";
  }

  close(): void {
    this.#cancel();
  }

  #poll(): void {
    const { calls, clock } = this.#host;
    const { cls: clsId, partition: partitionId = 0, object: objectId } = this.#address;
    const fields = { clsId, partitionId, objectId, stamp: this.#known?.stamp ?? "" };
    const request = encoded(AwaitVersionRequestSchema, fields);
    const startedAtMs = clock.monotonicMs();
    const call = {
      ...this.#address,
      method: Method.AWAIT_VERSION,
      zeroIsNone: false,
      fn: "",
      request,
      timeoutMs: POLL_MS,
      // Thousands of polls fail together, so they use the longer backoff of `#failed`.
      isImpatient: this.#known !== undefined,
    };
    const before = this.#cancel;
    const sink = decodingSink(
      (response) => fromBinary(AwaitVersionResponseSchema, response),
      (answer) => this.#answered(answer, startedAtMs),
      (fault) => this.#failed(fault),
    );
    const cancel = calls.callForItself(call, sink);
    // A poll that has failed at once has already scheduled the next one.
    if (this.#cancel === before) this.#cancel = cancel;
  }

  #answered(answer: AwaitVersionResponse, startedAtMs: number): void {
    const hasChanged = answer.stamp !== this.#known?.stamp;
    this.#known = answer;
    this.#failures = 0;
    this.#host.observer.polled(hasChanged ? "changed" : "unchanged");
    this.#pollAfter(startedAtMs + POLL_SPACING_MS - this.#host.clock.monotonicMs());
    if (hasChanged) for (const feed of this.feeds.values()) feed.wantAll();
  }

  /** Open streams survive a failed poll, unless the object is erased or its member has no polls. */
  #failed(fault: CallFault): void {
    this.#host.observer.polled("failed");
    const next = this.#host.calls.options.random ?? Math.random;
    this.#pollAfter(backoffMs(POLL_RETRY, this.#failures, { next }));
    this.#failures += 1;
    const isOldMember = fault.reason === "UNSUPPORTED";
    const isErased = fault.reason === "ERASED";
    if (!isOldMember && !isErased && this.#known !== undefined) return;
    for (const watcher of [...this.feeds.values()].flatMap(({ watchers }) => watchers)) {
      if (isOldMember) watcher.refuse(OLD_MEMBER);
      else if (isErased || !watcher.isOpen) watcher.refuse(fault);
    }
  }

  #pollAfter(delayMs: number): void {
    this.#cancel = this.#host.timers.schedule(Math.max(0, delayMs), () => this.#poll());
  }
}
