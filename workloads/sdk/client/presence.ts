// A client's membership in the presence of an object.
//
// On a WebSocket, states and broadcasts go up the channel. Server-sent events have no way up, so
// there a new state opens the stream again.
import type { EventSourceMessage } from "eventsource-parser";

import { Allowance } from "#api/base/allowance.ts";
import { PRESENCE_MAX } from "#api/workload/oaas/calls/presence-limits.ts";

import { randomKey } from "./call.ts";
import { addressOf } from "./connect.ts";
import { CallError, type Fault } from "./errors.ts";
import { requestOf, segment, type Gateway, type GatewayRequest } from "./gateway.ts";
import { latestOf } from "./latest.ts";
import type { Member, Membership, Memberships, PresenceOptions } from "./live-types.ts";
import { MemberList, type MemberChange } from "./member-list.ts";
import { methodsBy } from "./method-proxy.ts";
import { subscribe } from "./reconnect.ts";
import { Recovery } from "./recovery.ts";

/** The least time between two states, which leaves a third of the messages to broadcasts. */
const STATE_SPACING_MS = 50;
const REOPEN_SPACING_MS = 1_000;

type Options = PresenceOptions<unknown, unknown>;

/**
 * Returns the methods of an object that grant presence, as memberships. A membership begins when it
 * is first read, and ends with the loop. Fails like `feed`.
 *
 * @example
 * ```ts
 * import { connect, presence, type Presence } from "oaas/client";
 *
 * const client = connect({ url: "http://localhost:8080" });
 * const room = client.object<{ enter(): Presence<{ typing: boolean }> }>("chat.Room", "lobby");
 * const me = presence(room).enter();
 * me.set({ typing: true });
 * for await (const others of me) console.log(others.map(({ user }) => user));
 * ```
 */
export function presence<R extends object>(object: R): Memberships<R> {
  const { gateway, path } = addressOf(object, "presence");
  return methodsBy((name) => (argument: unknown, options?: Options) => {
    const request = requestOf(`${path}/presence/${segment(name, "method")}`, name, argument);
    return new OwnMember(gateway, request, options ?? {});
  }) as Memberships<R>;
}

/** A state or a broadcast as JSON. Throws a {@link CallError} if it is too large. */
export function encodePresence(what: string, value: unknown): string {
  const json = (JSON.stringify(value) as string | undefined) ?? "null";
  const { length } = new TextEncoder().encode(json);
  if (length <= PRESENCE_MAX.messageBytes) return json;
  const message = `${what} has ${length} bytes, and may have ${PRESENCE_MAX.messageBytes}`;
  throw new CallError({ status: 413, code: "PAYLOAD_TOO_LARGE", message });
}

/** One connection of a member. */
interface Connection {
  /** The state that the gateway has got last, and when. */
  state: string;
  sentAtMs: number;
  isJoined: boolean;
  /** Set if the connection is a channel of a WebSocket. */
  send?: (text: string) => void;
}

class OwnMember implements Membership<unknown, unknown> {
  readonly #gateway: Gateway;
  readonly #call: GatewayRequest;
  readonly #options: Options;
  #session = randomKey();
  readonly #messages = new Allowance(PRESENCE_MAX.messageRate, PRESENCE_MAX.messageRate);
  readonly #list = new MemberList(() => this.#wake?.());
  #state: string;
  #connections = 0;
  /** Undefined between two connections, and while the membership is not iterated. */
  #connection: Connection | undefined;
  /** That of the newest iteration. */
  #recovery: Recovery | undefined;
  /** Set while a state waits for its turn. */
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Tells the iteration that the list has changed; set while it runs. */
  #wake: (() => void) | undefined;

  constructor(gateway: Gateway, call: GatewayRequest, options: Options) {
    this.#options = options;
    this.#state = encodePresence("the state", options.state);
    this.#gateway = gateway;
    this.#call = call;
  }

  readonly set = (state: unknown): void => {
    this.#state = encodePresence("the state", state);
    if (this.#timer === undefined) this.#sendState();
  };

  readonly broadcast = (message: unknown): boolean => {
    const json = encodePresence("the broadcast", message);
    const connection = this.#connection;
    if (connection?.isJoined !== true) return false;
    if (connection.send === undefined) {
      const text = "broadcasts need a WebSocket: turn on the gateway's sockets, and pass Upgrade";
      throw new CallError({ status: 501, code: "UNSUPPORTED", message: text });
    }
    if (!this.#messages.take(performance.now())) {
      const text = `a member may send ${PRESENCE_MAX.messageRate} messages a second`;
      throw new CallError({ status: 429, code: "RESOURCE_EXHAUSTED", message: text });
    }
    connection.send(`{"broadcast":${json}}`);
    return true;
  };

  [Symbol.asyncIterator](): AsyncGenerator<readonly Member<unknown>[], void> {
    const run = (ending: AbortSignal, onChanged: () => void): Promise<void> =>
      this.#run(ending, onChanged);
    return latestOf({ run, current: () => this.#list.others }, this.#options.signal);
  }

  async #run(ending: AbortSignal, onChanged: () => void): Promise<void> {
    if (this.#wake !== undefined) throw new TypeError("a membership can have only one loop");
    this.#wake = onChanged;
    const forget = (): void => {
      clearTimeout(this.#timer);
      this.#connection = this.#timer = undefined;
      this.#list.clear();
    };
    ending.addEventListener("abort", () => {
      this.#wake = undefined;
      forget();
    });
    // A new caller is a new member, and inherits nothing that the former one has set.
    const onRestart = (): void => {
      this.#session = randomKey();
      this.#state = encodePresence("the state", this.#options.state);
      forget();
      onChanged();
    };
    const options = { ...this.#options, signal: ending };
    this.#recovery = new Recovery(this.#gateway.session, options, onRestart);
    const events = subscribe(this.#gateway, this.#recovery, {
      request: () => this.#open(this.#call),
      read: (all) => all,
      onFault: (fault: Fault) => {
        this.#connection = undefined;
        // oxlint-disable-next-line no-console -- a retried refusal may show nowhere else
        if (fault.status === 429) console.warn(`oaas: presence is refused: ${fault.message}`);
      },
      outlastsBugs: true,
    });
    for await (const event of events) if (!ending.aborted) this.#take(event);
  }

  #open(call: GatewayRequest): GatewayRequest {
    const state = this.#state;
    const connection: Connection = { state, sentAtMs: performance.now(), isJoined: false };
    this.#connection = connection;
    this.#connections += 1;
    const member = `"session":"${this.#session}","connection":${this.#connections}`;
    const body = `{${member},"state":${state}${call.body ? `,"argument":${call.body}` : ""}}`;
    return { ...call, body, onUplink: (send) => void (connection.send = send) };
  }

  #take({ event, data }: EventSourceMessage): void {
    if (event === "joined") {
      this.#list.ownId = (JSON.parse(data) as MemberChange).id;
      if (this.#connection !== undefined) this.#connection.isJoined = true;
      this.#sendState();
    } else if (event === "members") this.#list.replace(JSON.parse(data) as MemberChange[]);
    if (event !== "changes") return;
    for (const change of JSON.parse(data) as MemberChange[]) {
      const { id, user, broadcast } = change;
      if (broadcast === undefined) this.#list.apply(change);
      else if (id !== this.#list.ownId) this.#options.onBroadcast?.(broadcast, { id, user });
    }
  }

  /** Sends the state if the gateway lacks it, now or as soon as the limits allow. */
  #sendState(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const connection = this.#connection;
    if (connection?.isJoined !== true || connection.state === this.#state) return;
    const { send, sentAtMs } = connection;
    const nowMs = performance.now();
    const waitMs = sentAtMs + (send === undefined ? REOPEN_SPACING_MS : STATE_SPACING_MS) - nowMs;
    if (waitMs > 0 || !this.#messages.take(nowMs)) {
      this.#timer = setTimeout(() => this.#sendState(), waitMs > 0 ? waitMs : STATE_SPACING_MS);
    } else if (send === undefined) {
      this.#connection = undefined;
      this.#recovery?.reconnect();
    } else {
      [connection.state, connection.sentAtMs] = [this.#state, nowMs];
      send(`{"state":${this.#state}}`);
    }
  }
}
