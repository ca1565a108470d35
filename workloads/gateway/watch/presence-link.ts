// The presence of one object at one gateway (docs/design/live.md).
//
// One request to the object's leader is open at a time. It brings the changes of this gateway's
// members and returns everyone's, which become one event that all members here share.
import { randomBytes } from "node:crypto";

import { fromBinary } from "@bufbuild/protobuf";

import { backoffMs } from "#api/base/index.ts";
import type { SyncPresenceResponse } from "#api/gen/oaas-live_pb.ts";
import { SyncPresenceRequestSchema, SyncPresenceResponseSchema } from "#api/gen/oaas-live_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { PRESENCE_MAX } from "#api/workload/oaas/calls/presence-limits.ts";
import { Allowance } from "#api/base/allowance.ts";
import { leftChangeOf, type PresenceChange } from "#workloads/core/grid/presence/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { restFault, type CallFault } from "#workloads/core/net/rest/index.ts";

import { decodingSink } from "./outcomes.ts";
import type { WatchHost } from "./parts.ts";
import type { MemberLink, PresenceMember } from "./presence-member.ts";
import type { ObjectAddress } from "./watched-object.ts";

/** The least time between two requests. What happens in between is sent as one batch. */
export const SPACING_MS = 15;
/** A member stays for this long after its stream, so that a reconnection does not show. */
export const LINGER_MS = 1_000;
/** The leader answers a second earlier, so that the lease is renewed every five seconds. */
const TIMEOUT_MS = 6_000;
const RETRY = { baseMs: 100, maxMs: 1_000 };

const NO_ROOM = restFault(
  429,
  "RESOURCE_EXHAUSTED",
  `no room: an object has at most ${PRESENCE_MAX.members} members, and a data pod ` +
    `${PRESENCE_MAX.podBytes / 1024 / 1024} MiB for states`,
  { retryAfterSeconds: 5 },
);
const REPLACED = restFault(400, "INVALID_REQUEST", "this member has a newer connection");

/** Serves the members of one object, from the first `add` until the last of them has left. */
export class PresenceLink implements MemberLink {
  readonly #host: WatchHost;
  readonly #address: ObjectAddress;
  readonly #onClosed: () => void;
  readonly #gateway = randomBytes(9).toString("base64url");
  /** The members that are connected here, or linger. */
  readonly #members = new Map<string, PresenceMember>();
  /** The members that have changes to send, the longest waiting first. */
  readonly #due = new Set<PresenceMember>();
  #left: PresenceChange[] = [];
  /** The states of all members of the object, as of `#known`. */
  readonly #states = new Map<string, string>();
  /** The event with `#states`; reset by each change. */
  #list: Uint8Array | undefined;
  #known = { room: "", position: 0 };
  #sequence = 0;
  /** Set while the leader may lack a change of this gateway. */
  #mustAnnounce = true;
  readonly #bytes = new Allowance(PRESENCE_MAX.byteRate, PRESENCE_MAX.byteRate);
  /**
   * - idle: nothing has been sent yet.
   * - pausing: a timer starts the next request.
   * - sending: a request with changes is open, and the leader answers it at once.
   * - polling: a request without changes is open. It is cancelled when there is one to send.
   * - closed: the link is not used again.
   */
  #phase: "idle" | "pausing" | "sending" | "polling" | "closed" = "idle";
  #cancel: (() => void) | undefined;
  #startedAtMs = -Infinity;
  #failures = 0;

  constructor(host: WatchHost, address: ObjectAddress, onClosed: () => void) {
    this.#host = host;
    this.#address = address;
    this.#onClosed = onClosed;
  }

  /** The event that lists all members of the object. */
  get list(): Uint8Array {
    return (this.#list ??= eventOf("members", [...this.#states.values()]));
  }

  /** Adds a member. Of two connections of one member, the older one ends. */
  add(member: PresenceMember): void {
    const other = this.#members.get(member.id);
    const isLate = other !== undefined && other.connection > member.connection;
    if (!isLate) this.#members.set(member.id, member);
    if (!isLate && other !== undefined) this.#due.delete(other);
    (isLate ? member : other)?.lease.outlet.fail(REPLACED);
  }

  /** Removes a member, unless it reconnects within {@link LINGER_MS}. */
  remove(member: PresenceMember): void {
    if (this.#phase === "closed") return;
    this.#host.timers.schedule(LINGER_MS, () => {
      if (this.#members.get(member.id) !== member) return;
      this.#members.delete(member.id);
      // A state that is sent after the leaving would bring the member back.
      this.#due.delete(member);
      this.#left.push(leftChangeOf(member.id, member.connection));
      this.#wake();
    });
  }

  /** Sends the member's changes with the next request. */
  send(member: PresenceMember): void {
    this.#due.add(member);
    this.#wake();
  }

  /** Stops without a word to the leader, whose lease then removes the members that are left. */
  close(): void {
    if (this.#phase === "closed") return;
    this.#phase = "closed";
    this.#cancel?.();
    this.#onClosed();
  }

  #wake(): void {
    if (this.#phase !== "idle" && this.#phase !== "polling") return;
    this.#cancel?.();
    this.#pause(0);
  }

  #pause(leastMs: number): void {
    const { clock, timers } = this.#host;
    const nowMs = clock.monotonicMs();
    const delayMs = Math.max(this.#startedAtMs + SPACING_MS - nowMs, this.#bytes.debtMs(nowMs));
    this.#phase = "pausing";
    this.#cancel = timers.schedule(Math.max(leastMs, delayMs), () => this.#sync());
  }

  #sync(): void {
    const { calls, clock } = this.#host;
    this.#startedAtMs = clock.monotonicMs();
    const isWhole = this.#mustAnnounce;
    const changes = this.#takeChanges();
    const { cls: clsId, partition: partitionId = 0, object: objectId } = this.#address;
    const place = { clsId, partitionId, objectId, gateway: this.#gateway, ...this.#known };
    this.#sequence += 1;
    const fields = { ...place, sequence: this.#sequence, isWhole, changes };
    const request = encoded(SyncPresenceRequestSchema, fields);
    const phase = isWhole || changes.length > 0 ? "sending" : "polling";
    this.#phase = phase;
    const call = { ...this.#address, method: Method.SYNC_PRESENCE, zeroIsNone: false, fn: "" };
    const cancel = calls.callForItself(
      { ...call, request, timeoutMs: TIMEOUT_MS, isImpatient: true },
      decodingSink(
        (bytes) => fromBinary(SyncPresenceResponseSchema, bytes),
        (response) => this.#answered(response),
        (fault) => this.#failed(fault),
      ),
    );
    // A request that has ended at once has already scheduled the next one.
    if (this.#phase === phase) this.#cancel = cancel;
  }

  #takeChanges(): PresenceChange[] {
    const members = this.#mustAnnounce ? [...this.#members.values()] : [];
    const changes = [...this.#left, ...members.flatMap(({ state }) => state ?? [])];
    this.#left = [];
    for (const member of this.#due) {
      if (this.#bytes.debtMs(this.#startedAtMs) > 0) break;
      this.#due.delete(member);
      for (const change of member.takeChanges()) {
        this.#bytes.spend(change.json.length, this.#startedAtMs);
        changes.push(change);
      }
    }
    return changes;
  }

  #answered(response: SyncPresenceResponse): void {
    const { room, position, isWhole, changes, wantsWhole, refused } = response;
    this.#failures = 0;
    this.#mustAnnounce = wantsWhole;
    this.#continue(0);
    if (wantsWhole) return;
    this.#known = { room, position };
    if (isWhole) this.#states.clear();
    for (const { kind, member, json } of changes) {
      if (kind === "state") this.#states.set(member, json);
      else if (kind === "left") this.#states.delete(member);
    }
    if (isWhole || changes.length > 0) this.#list = undefined;
    for (const id of refused) this.#members.get(id)?.lease.outlet.fail(NO_ROOM);
    const texts = isWhole ? [] : changes.map(({ json }) => json);
    const event = texts.length === 0 ? undefined : eventOf("changes", texts);
    for (const member of this.#members.values()) member.deliver(isWhole ? "list" : event);
  }

  /** The broadcasts of the request are dropped, because the leader may have passed them on. */
  #failed(fault: CallFault): void {
    const next = this.#host.calls.options.random ?? Math.random;
    this.#mustAnnounce = true;
    this.#continue(backoffMs(RETRY, this.#failures, { next }));
    this.#failures += 1;
    for (const { lease } of this.#members.values()) lease.endUnlessPassing(fault);
  }

  #continue(leastMs: number): void {
    if (this.#members.size + this.#left.length === 0) this.close();
    else this.#pause(leastMs);
  }
}

function eventOf(name: string, items: readonly string[]): Uint8Array {
  return Buffer.from(`event: ${name}\ndata: [${items.join(",")}]\n\n`);
}
