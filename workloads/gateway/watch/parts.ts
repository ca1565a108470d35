// The interfaces and limits that the parts of the watch hub share.
import type { Clock, Scheduler } from "#api/base/index.ts";
import type { InvocationResponse } from "#api/gen/oprc-invoke_pb.ts";
import type { RestFault } from "#workloads/core/net/rest/index.ts";

import type { CallHead, GatewayCall } from "../calls/call.ts";
import type { Dispatcher } from "../calls/dispatcher.ts";
import type { ResponseStream } from "../serve/exchange.ts";

/** The reason why a watch is refused or ends. */
export interface Failure {
  readonly kind: "failure";
  readonly fault: RestFault;
  /** The method's response, which is present if the method itself has failed. */
  readonly response?: InvocationResponse;
}

/** A request to join, as the client has sent it. */
export interface Joining {
  readonly kind: "presence";
  /** The client's secret. It keeps the member's id across connections. */
  readonly session: string;
  /** Rises with each connection of the session. */
  readonly connection: number;
  /** The first state, as JSON. */
  readonly state: string;
  /** Registers the listener for the client's later messages. */
  readonly onMessage: (listener: (text: string) => void) => void;
}

/** What a client expects the method to grant. */
export type Wish = { readonly kind: "feed"; readonly cursor: string } | Joining;

/** A watch that the guard has admitted. */
export interface WatchRequest {
  /** The request as the guard admitted it. It is checked again while the stream is open. */
  readonly head: CallHead;
  /** The call of the method or the read of the object, with the guard's pass. */
  readonly call: GatewayCall;
  /**
   * How long the client waits for the first result. If undefined, the timeout of a call applies.
   */
  readonly timeoutMs: number | undefined;
  /** Present for a feed and for presence. */
  readonly wish?: Wish | undefined;
}

/** The HTTP side of a watch. The hub calls at most one of the two methods, once. */
export interface WatchClient {
  /** Starts the response. Undefined if the client has gone. */
  open(onDrained: () => void): ResponseStream | undefined;
  /** Answers with an ordinary error. */
  refuse(failure: Failure): void;
}

/** Why a stream has ended; the values of the metric label `reason`. */
export type EndReason = "client" | "error" | "unread" | "shutdown";

/** Receives the hub's events for the metrics. */
export interface WatchObserver {
  sent(): void;
  ended(reason: EndReason): void;
  /** A watch was refused because the gateway's streams, or the caller's share, are used up. */
  limited(limit: "gateway" | "caller"): void;
  polled(result: "changed" | "unchanged" | "failed"): void;
}

/** The dependencies of the hub. */
export interface WatchHost {
  readonly calls: Dispatcher;
  readonly clock: Clock;
  readonly timers: Scheduler;
  readonly observer: WatchObserver;
}
