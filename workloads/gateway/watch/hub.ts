// All watches of one gateway (docs/design/live.md). The hub admits them within its limits,
// groups them by object, request and caller, and drives their timeouts from one timer.
import { hash } from "node:crypto";

import type { CancelTimer } from "#api/base/index.ts";
import type { CallFault, RestFault } from "#workloads/core/net/rest/index.ts";
import { GrpcCode, restFault, restFromCall } from "#workloads/core/net/rest/index.ts";

import type { GatewayCall } from "../calls/call.ts";
import { CallStream, type StreamHost, type StreamRequest } from "./call-stream.ts";
import { Deliveries } from "./deliveries.ts";
import type { StartDelivery } from "./grant-lease.ts";
import { LiveQueries } from "./live-queries.ts";
import { failureOf } from "./outcomes.ts";
import type { WatchClient, WatchHost, WatchRequest } from "./parts.ts";
import { GrantQuery, Query } from "./query.ts";
import { RunPlaces } from "./run-places.ts";
import { SharedPolls } from "./shared-polls.ts";
import { findTarget, isOfVersions } from "./target.ts";
import { VersionFeed } from "./version-feed.ts";
import { statelessSource, WatchedObject, type Feed, type FeedSource } from "./watched-object.ts";
import { Watcher, type WatcherOwner } from "./watcher.ts";

/** Timeouts and changes of the routing table are noticed within this time. */
export const TICK_MS = 250;
/** The fraction of all streams that one identified caller may hold. */
const CALLER_SHARE = 0.1;
/**
 * The fraction of all streams that the anonymous callers of a namespace, who cannot be told apart,
 * may hold together.
 */
const ANONYMOUS_SHARE = 0.8;
const SOON = { retryAfterSeconds: 1 };

const SHUTTING_DOWN: CallFault = {
  code: GrpcCode.unavailable,
  reason: "SHUTTING_DOWN",
  message: "the gateway is shutting down",
};

/** The keys under which the hub has registered a watcher. */
interface Seat {
  readonly classKey: string;
  readonly objectKey: string;
  readonly object: FeedSource;
  readonly feedKey: string;
  readonly feed: Feed;
  readonly identity: string;
  /** The caller who opened the watch, and against whose share it counts. */
  readonly holder: string;
}

/** A class that has watchers. */
interface WatchedClass {
  readonly places: RunPlaces;
  watchers: number;
}

/** The watches of one gateway, and its streams of calls, which share their limits. */
export class WatchHub {
  readonly #host: WatchHost;
  readonly #streamHost: StreamHost;
  readonly #streamsMax: number;
  readonly #seats = new Map<Watcher, Seat>();
  readonly #streams = new Set<CallStream>();
  readonly #classes = new Map<string, WatchedClass>();
  readonly #objects = new Map<string, FeedSource>();
  readonly #live: LiveQueries;
  readonly #deliveries: Deliveries;
  /** The number of watches of each holder. */
  readonly #held = new Map<string, number>();
  /** Set while a tick is scheduled, which is whenever there are watchers. */
  #cancelTick: CancelTimer | undefined;
  #isClosed = false;
  readonly #owner: WatcherOwner = {
    want: (watcher) => {
      const seat = this.#seats.get(watcher);
      seat?.feed.want(watcher, seat.identity);
    },
    readmitted: (watcher) => this.#reseat(watcher),
    ended: (watcher) => this.#remove(watcher),
  };

  constructor(host: WatchHost, streamsMax: number) {
    this.#host = host;
    this.#streamHost = { ...host, shared: new SharedPolls(host) };
    this.#streamsMax = streamsMax;
    this.#live = new LiveQueries(host);
    this.#deliveries = new Deliveries(host);
  }

  /** Watches and streams of calls, including those that wait for their first event. */
  get size(): number {
    return this.#seats.size + this.#streams.size;
  }

  get objectCount(): number {
    return this.#objects.size;
  }

  /** Starts a watch, or refuses it through `client`. Call the result when the client leaves. */
  open(request: WatchRequest, client: WatchClient): () => void {
    const { call } = request;
    const { calls } = this.#host;
    const refuse = (fault: RestFault): (() => void) => {
      client.refuse(failureOf(fault));
      return () => undefined;
    };
    if (this.#isClosed) return refuse(restFromCall(SHUTTING_DOWN));
    const target = findTarget(calls, call);
    if (target.kind === "fault") return refuse(restFromCall(calls.shownTo(call, target.fault)));
    const callerId = call.pass?.outside?.callerId ?? "";
    const holder = digestOf(target.route.namespace, callerId);
    const full = this.#refusalOfLimits(holder, callerId === "");
    if (full !== undefined) return refuse(full);
    const { wish } = request;
    const start: StartDelivery | undefined =
      wish &&
      ((grant, lease) => {
        const { places } = this.#classOf(watcher.call);
        return this.#deliveries.start({ wish, call: watcher.call, places }, grant, lease);
      });
    const parts = { host: this.#host, owner: this.#owner, client };
    const watcher: Watcher = new Watcher(parts, request, target, start);
    this.#count(holder, 1);
    this.#seat(watcher, holder);
    this.#scheduleTick();
    return () => watcher.leave();
  }

  /** Starts a call and its stream, or refuses them. Call the result when the client leaves. */
  openStream(request: StreamRequest, client: WatchClient): () => void {
    const { calls } = this.#host;
    const destination = calls.destinationOf(request.call);
    const refuse = (fault: RestFault): (() => void) => {
      client.refuse(failureOf(fault));
      return () => undefined;
    };
    if (this.#isClosed) return refuse(restFromCall(SHUTTING_DOWN));
    if (destination.kind === "fault") {
      return refuse(restFromCall(calls.shownTo(request.call, destination.fault)));
    }
    const callerId = request.call.pass?.outside?.callerId ?? "";
    const holder = digestOf(destination.namespace, callerId);
    const full = this.#refusalOfLimits(holder, callerId === "");
    if (full !== undefined) return refuse(full);
    // The stream stays with this class, even if another namespace takes over the short address.
    const namespace = destination.namespace || undefined;
    const pinned = { head: { ...request.head, namespace }, call: { ...request.call, namespace } };
    const stream = new CallStream(this.#streamHost, client, { ...request, ...pinned }, () => {
      this.#streams.delete(stream);
      this.#count(holder, -1);
    });
    this.#streams.add(stream);
    this.#count(holder, 1);
    this.#scheduleTick();
    stream.start();
    return () => stream.leave();
  }

  /** Ends every stream so that its client reconnects, and refuses new ones. */
  close(): void {
    this.#isClosed = true;
    this.#deliveries.close();
    for (const one of [...this.#seats.keys(), ...this.#streams]) one.shutDown(SHUTTING_DOWN);
    this.#cancelTick?.();
  }

  #refusalOfLimits(holder: string, isAnonymous: boolean): RestFault | undefined {
    if (this.size >= this.#streamsMax) {
      this.#host.observer.limited("gateway");
      return restFault(503, "OVERLOADED", "this gateway has no room for more watches", SOON);
    }
    const share = Math.ceil(this.#streamsMax * (isAnonymous ? ANONYMOUS_SHARE : CALLER_SHARE));
    if ((this.#held.get(holder) ?? 0) < share) return undefined;
    this.#host.observer.limited("caller");
    const who = isAnonymous ? "the anonymous callers of a namespace" : "one caller";
    const message = `${who} may hold ${share} watches on one gateway`;
    return restFault(429, "RESOURCE_EXHAUSTED", message, SOON);
  }

  #classOf(call: GatewayCall): WatchedClass {
    const known = this.#classes.get(classKeyOf(call));
    return known ?? { places: new RunPlaces(this.#host.timers), watchers: 0 };
  }

  #seat(watcher: Watcher, holder: string): void {
    const { call } = watcher;
    const classKey = classKeyOf(call);
    const cls = this.#classOf(call);
    this.#classes.set(classKey, cls);
    cls.watchers += 1;
    const objectKey = objectKeyOf(watcher);
    const object =
      this.#objects.get(objectKey) ??
      (isStateless(watcher) ? statelessSource() : new WatchedObject(this.#host, call));
    this.#objects.set(objectKey, object);
    const feedKey = feedKeyOf(call);
    const feed =
      object.feeds.get(feedKey) ??
      (isOfVersions(call)
        ? new VersionFeed(this.#host, object)
        : new (watcher.lease === undefined ? Query : GrantQuery)(
            this.#host,
            object,
            cls.places,
            this.#live,
          ));
    object.feeds.set(feedKey, feed);
    const identity = identityOf(call);
    this.#seats.set(watcher, { classKey, objectKey, object, feedKey, feed, identity, holder });
    feed.add(watcher, identity);
  }

  #unseat(watcher: Watcher, seat: Seat): void {
    const { classKey, objectKey, object, feedKey, feed, identity } = seat;
    feed.remove(watcher, identity);
    const cls = this.#classes.get(classKey);
    if (cls !== undefined && cls.watchers > 1) cls.watchers -= 1;
    else this.#classes.delete(classKey);
    if (feed.isEmpty) object.feeds.delete(feedKey);
    if (object.feeds.size > 0) return;
    object.close();
    this.#objects.delete(objectKey);
  }

  /**
   * When a class gains or loses its rules, its callers get other identities, so the watcher is
   * regrouped. So it is when a deploy changes whether its method is stateless.
   */
  #reseat(watcher: Watcher): void {
    const seat = this.#seats.get(watcher);
    if (seat === undefined) return;
    if (seat.identity === identityOf(watcher.call) && seat.objectKey === objectKeyOf(watcher))
      return;
    this.#unseat(watcher, seat);
    this.#seat(watcher, seat.holder);
  }

  #remove(watcher: Watcher): void {
    const seat = this.#seats.get(watcher);
    if (seat === undefined) return;
    this.#seats.delete(watcher);
    this.#unseat(watcher, seat);
    this.#count(seat.holder, -1);
  }

  #count(holder: string, change: number): void {
    const count = (this.#held.get(holder) ?? 0) + change;
    if (count > 0) this.#held.set(holder, count);
    else this.#held.delete(holder);
  }

  #scheduleTick(): void {
    if (this.size === 0) return;
    this.#cancelTick ??= this.#host.timers.schedule(TICK_MS, () => {
      this.#cancelTick = undefined;
      const nowMs = this.#host.clock.monotonicMs();
      for (const watcher of this.#seats.keys()) watcher.tick(nowMs);
      for (const stream of this.#streams) stream.tick(nowMs);
      this.#live.tick();
      this.#scheduleTick();
    });
  }
}

function classKeyOf({ namespace, cls }: GatewayCall): string {
  return JSON.stringify([namespace, cls]);
}

function isStateless({ target }: Watcher): boolean {
  return target.fn?.stateless === true;
}

function objectKeyOf(watcher: Watcher): string {
  const { namespace, cls, partition, object } = watcher.call;
  return JSON.stringify(
    isStateless(watcher) ? [namespace, cls] : [namespace, cls, partition, object],
  );
}

function feedKeyOf(call: GatewayCall): string {
  if (isOfVersions(call)) return "versions";
  // Reserved options are removed from an outside caller's request, so it differs from the same
  // request of an inside caller.
  return `${call.pass?.outside === undefined} ${hash("sha256", call.request)}`;
}

/** Equal for two calls only if the method sees the same caller in both, claims included. */
function identityOf({ pass, headers }: GatewayCall): string {
  return digestOf(pass?.header, headers?.caller);
}

function digestOf(...parts: readonly (string | undefined)[]): string {
  return hash("sha256", JSON.stringify(parts), "base64");
}
