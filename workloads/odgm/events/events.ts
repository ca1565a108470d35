import type { Logger } from "#api/base/index.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { FunctionEnd } from "#workloads/core/grid/events/index.ts";
import { eventDepth } from "#workloads/core/grid/events/index.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { StopTimer, Time } from "../base/timers.ts";
import type { ServedCollection } from "../member/collection.ts";
import type { EventDefaults } from "../shards/class-events.ts";
import { classEvents, eventSource } from "../shards/class-events.ts";
import type { ShardEvents } from "../shards/shard-events.ts";
import type { Shard } from "../shards/shard.ts";
import { DamageGuard } from "../storage/damage-guard.ts";
import { ClassTimers } from "./class-timers.ts";
import type { DeliveryRoutes } from "./deliver.ts";
import { deliver, statusName } from "./deliver.ts";
import type { EventObserver } from "./dispatcher.ts";
import { Dispatcher } from "./dispatcher.ts";
import type { EndHost } from "./ended.ts";
import { reportEnd } from "./ended.ts";

/** What events run on. */
export interface EventHost {
  readonly collections: () => readonly ServedCollection[];
  readonly routes: DeliveryRoutes;
  /** Calls of this program. */
  readonly call: EndHost["call"];
  readonly defaults: EventDefaults;
  readonly time: Time;
  readonly log: Logger;
  readonly observer: EventObserver;
}

/** A function that has ended. */
export interface EndedCall {
  readonly collection: ServedCollection;
  readonly call: Pick<DataCall, "headers" | "timeoutMs">;
  readonly fn: string;
  /** Undefined: a call of the class. */
  readonly object: string | undefined;
  readonly partition: number;
  readonly result: Uint8Array | GrpcFailure;
}

/** How often to check which replica delivers events; new events are delivered at once. */
const POLL_MS = 500;
/** An answer up to this length goes with its event. */
const PAYLOAD_BYTES_MAX = 64 * 1024;

/**
 * The events of everything that this program serves: a dispatcher for each shard that is here, and
 * the ends of functions on their way into the outboxes.
 */
export class Events {
  readonly #host: EventHost;
  readonly #guard: DamageGuard;
  readonly #dispatchers = new Map<Shard, Dispatcher>();
  readonly #timers = new WeakMap<Shard, ClassTimers>();
  readonly #stop: StopTimer;

  constructor(host: EventHost) {
    this.#host = host;
    this.#guard = new DamageGuard(host.log);
    this.#stop = host.time.timers.every(POLL_MS, () => this.poll());
  }

  /** Follows the shards that are here. Happens now and then by itself. */
  poll(): void {
    const seen = new Set<Shard>();
    for (const collection of this.#host.collections()) {
      for (const shard of collection.shards) {
        if (shard.events === undefined) continue;
        seen.add(shard);
        this.#dispatcherOf(collection, shard)?.poll();
        if (shard.partition === 0) this.#pollTimers(collection, shard, shard.events);
      }
    }
    for (const [shard, dispatcher] of this.#dispatchers) {
      if (seen.has(shard)) continue;
      dispatcher.close();
      this.#dispatchers.delete(shard);
    }
  }

  /**
   * A function has ended: `answer` is called once that is on record, which is at once if no trigger
   * matches; with a failure if the outcome is unknown.
   */
  ended(ended: EndedCall, answer: (failure: GrpcFailure | undefined) => void): void {
    const { collection, object, fn, call, result, partition } = ended;
    const shard = collection.shards.find((one) => one.partition === partition);
    const isHeard =
      classEvents(collection.spec, this.#host.defaults).ends.has(fn) ||
      (object !== undefined && shard?.events?.listens(fn, object) === true);
    if (!isHeard) {
      answer(undefined);
      return;
    }
    const depth = eventDepth(call.headers);
    const command = { kind: "ended", object, depth, end: endOf(fn, result) } as const;
    const { timeoutMs } = call;
    reportEnd(
      this.#host,
      { collection: collection.name, partition, command, timeoutMs },
      (cause) => {
        const text = `function "${fn}" has ended, and its triggers may not be recorded`;
        answer(cause && refuse("OUTCOME_UNKNOWN", `${text}: ${cause.message}`, { cause }));
      },
    );
  }

  #pollTimers(collection: ServedCollection, shard: Shard, events: ShardEvents): void {
    const { spec } = collection;
    // Every replica of an Mst partition hands out, but only one of them is asked first.
    const isAsked = spec.shardType !== "Mst" || collection.isPrimaryOf(0);
    if (!events.isOrigin || !isAsked) return;
    const timers = this.#timers.get(shard) ?? new ClassTimers(events);
    this.#timers.set(shard, timers);
    const { time, defaults } = this.#host;
    this.#guard.run(
      () => timers.poll(spec, classEvents(spec, defaults), time.clock.nowMs()),
      // It begins to count anew.
      (key) => events.discard(key, () => undefined),
    );
  }

  close(): void {
    this.#stop();
    for (const dispatcher of this.#dispatchers.values()) dispatcher.close();
    this.#dispatchers.clear();
  }

  #dispatcherOf(collection: ServedCollection, shard: Shard): Dispatcher | undefined {
    const known = this.#dispatchers.get(shard);
    const { events, partition } = shard;
    if (known !== undefined || events === undefined) return known;
    const { routes, time, log, observer, defaults } = this.#host;
    const source = eventSource(collection.spec, shard);
    const made = new Dispatcher({
      events,
      policy: () => classEvents(collection.spec, defaults).policy,
      deliver: (attempt, policy, done) => deliver(routes, source, { ...attempt, policy }, done),
      time,
      log: log.child({ collection: collection.name, partition }),
      observer,
    });
    this.#dispatchers.set(shard, made);
    return made;
  }
}

/** A function that answers with an error has failed, as one that does not answer. */
function endOf(fn: string, result: Uint8Array | GrpcFailure): FunctionEnd {
  if (result instanceof GrpcFailure) {
    const context = { code: result.code, error: result.message };
    return { fn, failed: true, context, payload: undefined };
  }
  const { status, payload } = answerOf(result);
  const isLarge = payload.byteLength > PAYLOAD_BYTES_MAX;
  return {
    fn,
    failed: status !== ResponseStatus.OKAY,
    context: {
      ...(status === ResponseStatus.OKAY ? {} : { code: statusName(status) }),
      ...(isLarge ? { payload_bytes: String(payload.byteLength) } : {}),
    },
    payload: isLarge ? undefined : payload,
  };
}

/** Status and payload of an encoded oprc.InvocationResponse; what is none is an error. */
function answerOf(response: Uint8Array): {
  readonly status: number;
  readonly payload: Uint8Array;
} {
  let status: number = ResponseStatus.OKAY;
  let payload = new Uint8Array(0);
  const isWhole = scanFields(response, (number, varint, bytes) => {
    if (number === 1) payload = new Uint8Array(bytes);
    else if (number === 2) status = varint;
  });
  return isWhole ? { status, payload } : { status: ResponseStatus.SYSTEM_ERROR, payload };
}
