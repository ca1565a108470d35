// One client in the presence of an object: what it sends, and what it has yet to receive. Both
// wait, within bounds, while its grant is being renewed or the client is busy.
import { hash } from "node:crypto";

import { Allowance } from "#api/base/allowance.ts";
import { isRecord, parseJson, type Clock } from "#api/base/index.ts";
import { PRESENCE_MAX } from "#api/workload/oaas/calls/presence-limits.ts";
import type { PresenceChange } from "#workloads/core/grid/presence/index.ts";
import { restFault, type RestFault } from "#workloads/core/net/rest/index.ts";

import type { Delivery, GrantLease } from "./grant-lease.ts";
import type { Joining } from "./parts.ts";

/** A client with more unread events gets the list of members instead, and misses broadcasts. */
export const UNREAD_BYTES_MAX = 256 * 1024;
/** The length of the changes that wait for the leader. Beyond it, the stream ends. */
const UNSENT_LENGTH_MAX = 128 * 1024;
/** A network can deliver the messages of so many seconds at once. */
const BURST_SECONDS = 10;

const TOO_FAST = restFault(
  429,
  "RESOURCE_EXHAUSTED",
  `a member may send ${PRESENCE_MAX.messageRate} messages a second`,
  { retryAfterSeconds: 1 },
);
const TOO_MUCH = restFault(
  429,
  "RESOURCE_EXHAUSTED",
  `too many broadcasts wait: the limit is ${PRESENCE_MAX.byteRate} bytes/s per object and gateway`,
  { retryAfterSeconds: 1 },
);

/** The presence of the object at this gateway; see presence-link.ts. */
export interface MemberLink {
  readonly list: Uint8Array;
  add(member: PresenceMember): void;
  remove(member: PresenceMember): void;
  send(member: PresenceMember): void;
}

/** A client's value as one line of JSON, or its refusal. */
export function encodeMessage(
  what: string,
  value: unknown,
  bytesMax: number = PRESENCE_MAX.messageBytes,
): string | RestFault {
  let json: string;
  try {
    json = JSON.stringify(value);
  } catch (cause: unknown) {
    if (!(cause instanceof RangeError)) throw cause;
    return restFault(400, "INVALID_REQUEST", `${what} is nested too deeply`);
  }
  const bytes = Buffer.byteLength(json);
  if (bytes <= bytesMax) return json;
  const message = `${what} has ${bytes} bytes, and may have ${bytesMax}`;
  return restFault(413, "PAYLOAD_TOO_LARGE", message);
}

/** One connection of a member. */
export class PresenceMember implements Delivery {
  readonly id: string;
  readonly connection: number;
  readonly lease: GrantLease;
  /** The last state that was sent to the leader; undefined before the first. */
  state: PresenceChange | undefined;
  readonly #linkOf: () => MemberLink;
  readonly #clock: Clock;
  /** The beginning of each change's JSON, with the id and the user. */
  readonly #head: string;
  readonly #messages = new Allowance(
    PRESENCE_MAX.messageRate,
    PRESENCE_MAX.messageRate * BURST_SECONDS,
  );
  /** Set by the first `resume`. */
  #link: MemberLink | undefined;
  #unsent: PresenceChange[] = [];
  #unsentLength = 0;
  /**
   * What the client needs next:
   * - nothing: the leader has not accepted the member yet.
   * - welcome: its own id, and then the list.
   * - list: the list of all members.
   * - events: these, which may be none.
   */
  #unread: "nothing" | "welcome" | "list" | Uint8Array[] = "nothing";
  #unreadBytes = 0;
  #isClosed = false;

  constructor(
    parts: { readonly lease: GrantLease; readonly clock: Clock; linkOf(this: void): MemberLink },
    user: string,
    { session, connection, state, onMessage }: Joining,
  ) {
    this.lease = parts.lease;
    this.#clock = parts.clock;
    this.#linkOf = parts.linkOf;
    // Other members see the id, but cannot derive the session from it.
    this.id = hash("sha256", JSON.stringify([user, session]), "base64url").slice(0, 16);
    this.connection = connection;
    this.#head = JSON.stringify({ id: this.id, user }).slice(0, -1);
    this.#queue("state", state);
    onMessage((text) => this.#receive(text));
  }

  resume(): void {
    if (this.#isClosed) return;
    if (this.#link === undefined) (this.#link = this.#linkOf()).add(this);
    if (this.#unsent.length > 0) this.#link.send(this);
    this.#flush();
  }

  close(): void {
    this.#isClosed = true;
    this.#link?.remove(this);
  }

  /** Returns the changes for the leader; none while the grant is overdue. */
  takeChanges(): readonly PresenceChange[] {
    // A member that has left sends its last words only if it was seen.
    const isSilent = this.#isClosed && this.#unread === "nothing";
    if (isSilent || !this.lease.isValid()) return [];
    const changes = this.#unsent;
    this.#unsent = [];
    this.#unsentLength = 0;
    this.state = changes.findLast(({ kind }) => kind === "state") ?? this.state;
    return changes;
  }

  /** Takes an answer of the leader: an event, a new list, or nothing new. */
  deliver(news: Uint8Array | "list" | undefined): void {
    if (this.#isClosed || this.state === undefined) return;
    const unread = this.#unread;
    if (unread === "nothing") this.#unread = "welcome";
    else if (typeof unread !== "string" && news !== undefined) {
      this.#unreadBytes += news === "list" ? Infinity : news.byteLength;
      const fits = unread.length === 0 || this.#unreadBytes <= UNREAD_BYTES_MAX;
      if (news !== "list" && fits) unread.push(news);
      else this.#unread = "list";
    }
    this.#flush();
  }

  #flush(): void {
    const unread = this.#unread;
    const isEmpty = unread === "nothing" || unread.length === 0;
    if (isEmpty || this.#isClosed || this.#link === undefined || !this.lease.mayDeliver()) return;
    this.#unread = [];
    this.#unreadBytes = 0;
    const events = typeof unread === "string" ? [this.#link.list] : unread;
    if (unread === "welcome") {
      events.unshift(Buffer.from(`event: joined\ndata: ${this.#head}}\n\n`));
    }
    const [first] = events;
    this.lease.outlet.write(
      first !== undefined && events.length === 1 ? first : Buffer.concat(events),
    );
  }

  #receive(text: string): void {
    if (this.#isClosed) return;
    const fault = this.#messages.take(this.#clock.monotonicMs()) ? this.#accept(text) : TOO_FAST;
    if (fault === undefined) this.#link?.send(this);
    else this.lease.outlet.fail(fault);
  }

  #accept(text: string): RestFault | undefined {
    const message = parseJson(text);
    const [kind, value] = (isRecord(message) && Object.entries(message)[0]) || [];
    if (kind !== "state" && kind !== "broadcast") {
      const form = '{"state": …} or {"broadcast": …}';
      return restFault(400, "INVALID_REQUEST", `a message must be ${form}`);
    }
    const json = encodeMessage(`the ${kind}`, value);
    if (typeof json !== "string") return json;
    this.#queue(kind, json);
    return this.#unsentLength > UNSENT_LENGTH_MAX ? TOO_MUCH : undefined;
  }

  #queue(kind: "state" | "broadcast", value: string): void {
    const json = `${this.#head},"${kind}":${value}}`;
    const isOutdated = kind === "state" && this.#unsent.at(-1)?.kind === "state";
    this.#unsentLength += json.length - (isOutdated ? (this.#unsent.pop()?.json.length ?? 0) : 0);
    this.#unsent.push({ kind, member: this.id, connection: this.connection, json });
  }
}
