// The feeds of tables at one gateway (docs/design/live.md).
//
// After a change of its object, each follower asks the leader for the page after its cursor.
// Followers that are up to date have equal cursors, so they share one read and one event.
import { fromBinary } from "@bufbuild/protobuf";

import { backoffMs, type CancelTimer } from "#api/base/index.ts";
import { ReadFeedRequestSchema, ReadFeedResponseSchema } from "#api/gen/oaas-live_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { FeedGrant } from "#api/workload/oaas/calls/grants.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";

import type { Delivery, GrantLease } from "./grant-lease.ts";
import { decodingSink } from "./outcomes.ts";
import type { WatchHost } from "./parts.ts";
import type { RunPlaces } from "./run-places.ts";
import { POLL_MS, type ObjectAddress } from "./watched-object.ts";

const RETRY = { baseMs: 100, maxMs: 2_000 };

/** What one client follows. */
export interface FollowedTable {
  readonly address: ObjectAddress;
  readonly grant: FeedGrant;
  /** Bounds the reads of the class that are in flight. */
  readonly places: RunPlaces;
}

interface Page {
  readonly event: Uint8Array;
  readonly cursor: string;
  readonly more: boolean;
}

/** The reads of one gateway that have not started yet, by their request. */
export class RowFeeds {
  readonly #host: WatchHost;
  readonly #waiting = new Map<string, Set<Follower>>();

  constructor(host: WatchHost) {
    this.#host = host;
  }

  /** Starts a feed. `cursor` is the id of the last event that the client has; empty if none. */
  follow(table: FollowedTable, cursor: string, lease: GrantLease): Delivery {
    const { address, grant } = table;
    const name = JSON.stringify([address, grant]);
    const read = (follower: Follower): void => {
      const key = name + follower.cursor;
      const followers = this.#waiting.get(key) ?? new Set();
      if (followers.add(follower).size > 1) return;
      this.#waiting.set(key, followers);
      const start = (): void => {
        if (!table.places.take(start)) return;
        this.#waiting.delete(key);
        this.#read(table, follower.cursor, followers);
      };
      this.#host.timers.schedule(0, start);
    };
    return new Follower(this.#host, lease, cursor, read);
  }

  #read({ address, grant, places }: FollowedTable, cursor: string, followers: Set<Follower>): void {
    const { cls: clsId, partition: partitionId = 0, object: objectId } = address;
    const { table, last } = grant;
    const fields = { clsId, partitionId, objectId, table, cursor };
    const request = encoded(
      ReadFeedRequestSchema,
      last === undefined ? fields : { ...fields, last },
    );
    const end = (outcome: Page | CallFault): void => {
      places.release();
      for (const follower of followers) follower.take(outcome);
    };
    const call = { ...address, method: Method.READ_FEED, zeroIsNone: false, fn: "", request };
    this.#host.calls.callForItself(
      { ...call, timeoutMs: POLL_MS, isImpatient: true },
      decodingSink(pageOf, end, end),
    );
  }
}

function pageOf(response: Uint8Array): Page {
  const { json, cursor, more } = fromBinary(ReadFeedResponseSchema, response);
  return { event: Buffer.from(`event: rows\nid: ${cursor}\ndata: ${json}\n\n`), cursor, more };
}

/** One client's feed. It buffers nothing: a page that the client cannot take is read again. */
class Follower implements Delivery {
  cursor: string;
  readonly #host: WatchHost;
  readonly #lease: GrantLease;
  readonly #read: (follower: Follower) => void;
  /** Whether rows may follow the cursor. Reset when a read is requested. */
  #isDue = true;
  /** True while a read is open, and during the pause after a failed one. */
  #isWaiting = false;
  /** Whether the client waits for the event that says that it has all rows. */
  #expectsMore = true;
  #failures = 0;
  #cancelPause: CancelTimer | undefined;
  #isClosed = false;

  constructor(host: WatchHost, lease: GrantLease, cursor: string, read: (self: Follower) => void) {
    this.#host = host;
    this.#lease = lease;
    this.cursor = cursor;
    this.#read = read;
  }

  resume(): void {
    if (this.#isClosed || !this.#isDue || this.#isWaiting || !this.#lease.mayDeliver()) return;
    this.#isDue = false;
    this.#isWaiting = true;
    this.#read(this);
  }

  objectChanged(): void {
    this.#isDue = true;
    this.resume();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelPause?.();
  }

  /** Takes the outcome of the read that this follower has requested. */
  take(outcome: Page | CallFault): void {
    if (this.#isClosed) return;
    if (!("event" in outcome)) return this.#failed(outcome);
    this.#failures = 0;
    const isNews = this.#expectsMore || outcome.cursor !== this.cursor;
    if (isNews && this.#lease.mayDeliver()) {
      this.cursor = outcome.cursor;
      this.#expectsMore = outcome.more;
      this.#isDue ||= outcome.more;
      this.#lease.outlet.write(outcome.event);
    } else this.#isDue ||= isNews;
    this.#isWaiting = false;
    this.resume();
  }

  #failed(fault: CallFault): void {
    this.#cancelPause = this.#host.timers.schedule(backoffMs(RETRY, this.#failures), () => {
      this.#isWaiting = false;
      this.objectChanged();
    });
    this.#failures += 1;
    this.#lease.endUnlessPassing(fault);
  }
}
