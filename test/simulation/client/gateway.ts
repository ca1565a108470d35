// A model of the gateway and one class behind it, after docs/rest.md.
//
// An object is the list of the writes that have taken effect. A write takes its place there when
// it first arrives, and is answered when its method has ended. All data names the user for whom it
// was computed.
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";

import type { Asked, Exchange } from "./network.ts";
import type { Dice, Scene } from "./scene.ts";
import { ANONYMOUS, parseToken } from "./tokens.ts";

/** The argument of every method. */
export interface Argument {
  /** The number of the call or view. */
  readonly id: number;
  /** How long the method runs, or for `tell` how long each chunk takes. */
  readonly ms: number;
}

/** A write that has taken effect. Those of other pages have the id 0. */
export interface Effect {
  readonly id: number;
  readonly user: string;
}

/** The routes of views. */
export type ViewRoute = "watches" | "feeds" | "presence";

/** The number of chunks that `tell` emits. */
export const CHUNKS = 3;
/** The longest Retry-After. */
export const RETRY_AFTER_MS_MAX = 3_000;
const HEARTBEAT_MS = 15_000;
/** A durable call that has not ended shortly before the request's timeout is answered with 202. */
export const DURABLE_WAIT_MS = 29_000;
const BUSY = ["503 NO_LEADER", "503 OVERLOADED", "429 RATE_LIMITED", "429 FUNCTION_BUSY"] as const;

/** A call under its key. */
interface Run extends Effect {
  chunks: number;
  hasEnded: boolean;
}

/** An admitted request. */
interface Visit {
  readonly exchange: Exchange;
  readonly user: string;
  readonly expiresAtMs: number;
  readonly object: string;
  readonly route: string;
  readonly method: string;
  /** Sends what is new. It runs after every change, for as long as the request is open. */
  update?: () => void;
  /** Undefined until the response of events is open. */
  writtenAtMs?: number;
  /** Only presence: the member's state. */
  state?: unknown;
}

/** The argument in a request; undefined for a poll. */
export function argumentOf({ body }: Asked): Argument | undefined {
  if (body === "") return undefined;
  const parsed = JSON.parse(body) as Argument & { readonly argument?: Argument };
  return parsed.argument ?? parsed;
}

/** The items that a view shows to a user when the object has had `count` writes. */
export function itemsOf(route: ViewRoute, user: string, count: number): readonly string[] {
  const first = { watches: count, feeds: 1, presence: Math.max(1, count - 1) }[route];
  return Array.from({ length: count - first + 1 }, (_, at) => `${user}:${first + at}`);
}

/** The server of one seed. */
export class Gateway {
  changedAtMs = 0;
  /** Called when the client has aborted the request of a readonly method that was running. */
  onCancelled: (id: number) => void = () => undefined;
  readonly #scene: Scene;
  readonly #dice: Dice;
  readonly #admitsAnonymous: boolean;
  readonly #effects = new Map<string, readonly Effect[]>();
  readonly #runs = new Map<string, Run>();
  readonly #confirmed = new Set<number>();
  readonly #visits = new Set<Visit>();

  constructor(scene: Scene, dice: Dice, admitsAnonymous: boolean) {
    this.#scene = scene;
    this.#dice = dice;
    this.#admitsAnonymous = admitsAnonymous;
  }

  effectsOn(object: string): readonly Effect[] {
    return this.#effects.get(object) ?? [];
  }

  /** The user and state of each member that a view has in a presence. */
  membersOf(id: number): readonly string[] {
    return [...this.#visits]
      .filter(({ route, exchange }) => route === "presence" && argumentOf(exchange)?.id === id)
      .map(({ user, state }) => `${user}:${String(state)}`);
  }

  write(object: string, effect: Effect): void {
    this.#scene.note(`  server: ${object} takes write ${effect.id} of ${effect.user}`);
    this.#effects.set(object, [...this.effectsOn(object), effect]);
    this.changedAtMs = this.#scene.nowMs;
    this.update();
  }

  /** Lets the `pay` with this id end. */
  confirm(id: number): void {
    this.#confirmed.add(id);
    this.update();
  }

  /** Brings all open requests up to date. */
  update(): void {
    for (const visit of this.#visits) visit.update?.();
  }

  serve(exchange: Exchange): void {
    if (exchange.path === "/health") return exchange.head(200, {}, "ok");
    const [object = "", route = "", method = "", , polled] = exchange.path.split("/").slice(5);
    const { user, expiresAtMs } = parseToken(exchange.headers["authorization"]);
    const visit: Visit = { exchange, user, expiresAtMs, object, route, method };
    this.#visits.add(visit);
    exchange.onGone = () => this.#visits.delete(visit);
    const key = `${user} ${object} ${polled ?? exchange.headers["idempotency-key"]}`;
    if (this.#scene.nowMs >= expiresAtMs || (user === ANONYMOUS && !this.#admitsAnonymous)) {
      this.#refuse(visit, "401 UNAUTHENTICATED");
    } else if (this.#scene.has("busy") && this.#dice.chance(0.7)) {
      const seconds = this.#dice.between(1, RETRY_AFTER_MS_MAX / 1_000 + 1);
      this.#refuse(visit, this.#dice.pick(BUSY), { "retry-after": String(seconds) });
    } else if (route === "watches" || route === "feeds" || route === "presence") {
      this.#serveView(visit, route);
    } else if (route === "results") this.#answer(visit, this.#runs.get(key));
    else this.#serveCall(visit, key);
    visit.update?.();
  }

  #serveCall(visit: Visit, key: string): void {
    const { exchange, method, user } = visit;
    const { id = 0, ms = 0 } = argumentOf(exchange) ?? {};
    const { prefer, "idempotency-key": ownKey } = exchange.headers;
    const { kernel } = this.#scene;
    const isQueued = prefer === "respond-async";
    if (method === "read" && !isQueued) {
      exchange.onGone = (isAborted) =>
        this.#visits.delete(visit) && isAborted && this.onCancelled(id);
      kernel.after(ms, () => this.#answer(visit, { id, user, chunks: 0, hasEnded: true }));
      return;
    }
    const run = (ownKey === undefined ? undefined : this.#runs.get(key)) ?? this.#begin(visit, key);
    if (visit.route === "streams") return this.#serveStream(visit, run);
    if (isQueued || (method === "pay" && prefer === "oaas-async-if-durable")) {
      return this.#accept(visit);
    }
    if (method === "pay") kernel.after(DURABLE_WAIT_MS, () => this.#answer(visit, run));
    visit.update = () => this.#hasEnded(run) && this.#answer(visit, run);
  }

  #begin({ exchange, method, user, object }: Visit, key: string): Run {
    const { id = 0, ms = 0 } = argumentOf(exchange) ?? {};
    const run: Run = { id, user, chunks: 0, hasEnded: false };
    this.#runs.set(key, run);
    if (method !== "read") this.write(object, run);
    if (method === "confirm") this.confirm(-id);
    const step = (): void => {
      if (method === "tell" && run.chunks < CHUNKS) {
        run.chunks += 1;
        this.#scene.kernel.after(ms, step);
      } else run.hasEnded = true;
      this.update();
    };
    if (method !== "pay") this.#scene.kernel.after(ms, step);
    return run;
  }

  #hasEnded(run: Run): boolean {
    return run.hasEnded || this.#confirmed.has(run.id);
  }

  #answer(visit: Visit, run: Run | undefined): void {
    if (run === undefined) this.#refuse(visit, "404 NO_INVOCATION");
    else if (!this.#hasEnded(run)) this.#accept(visit);
    else if (this.#visits.delete(visit)) {
      const body = JSON.stringify({ value: `${run.user}:${run.id}` });
      const headers = { "content-type": TYPED_JSON, "x-oprc-invocation-id": String(run.id) };
      visit.exchange.head(200, headers, body);
    }
  }

  #accept(visit: Visit): void {
    const { path, headers } = visit.exchange;
    const results = `${path.replace("/invokes/", "/results/")}/async/${headers["idempotency-key"]}`;
    const location = visit.route === "results" ? path : results;
    if (this.#visits.delete(visit)) visit.exchange.head(202, { location }, '{"state":"queued"}');
  }

  #serveStream(visit: Visit, run: Run): void {
    let sent = Number(visit.exchange.headers["last-event-id"] ?? 0);
    this.#tick(visit, this.#scene.nowMs);
    visit.update = () => {
      while (sent < run.chunks) {
        sent += 1;
        this.#send(visit, "chunk", { step: "", value: `${run.user}:${sent}` }, sent);
      }
      if (!run.hasEnded) return;
      this.#send(visit, "result", { value: `${run.user}:${run.id}` });
      if (this.#visits.delete(visit)) visit.exchange.end();
    };
  }

  #serveView(visit: Visit, route: ViewRoute): void {
    const { exchange, user, object } = visit;
    visit.state = (JSON.parse(exchange.body) as Pick<Visit, "state">).state;
    exchange.onMessage = (text) => Object.assign(visit, JSON.parse(text));
    // A cursor names the table and a row, and not the caller.
    const cursor = exchange.headers["last-event-id"];
    let sent: number | undefined;
    this.#tick(visit, this.#scene.nowMs);
    visit.update = () => {
      if (this.#scene.has("bad-method")) return this.#refuse(visit, "502 SYSTEM_ERROR");
      if (this.#scene.has("no-method")) return this.#refuse(visit, "404 NO_FUNCTION");
      const count = this.effectsOn(object).length;
      if (count === sent) return;
      const items = itemsOf(route, user, count);
      if (route === "watches") this.#send(visit, "result", { value: items }, count);
      else if (route === "presence") this.#sendMembers(visit, items, sent);
      else {
        const from = sent ?? cursor;
        const rows = items.slice(Number(from ?? 0)).map((value) => ({ key: value, value }));
        this.#send(visit, "rows", { reset: from === undefined, more: false, rows }, count);
      }
      sent = count;
    };
  }

  #sendMembers(visit: Visit, items: readonly string[], sent: number | undefined): void {
    const memberOf = (state: string): object => ({ id: state.split(":")[1], user: "other", state });
    if (sent === undefined) {
      const own = { id: `own-${visit.user}`, user: visit.user };
      this.#send(visit, "joined", own);
      this.#send(visit, "members", [...items.map(memberOf), own]);
      return;
    }
    const gone = itemsOf("presence", visit.user, sent).filter((item) => !items.includes(item));
    const left = gone.map((item) => ({ id: item.split(":")[1], left: true }));
    this.#send(visit, "changes", [...left, ...items.map(memberOf)]);
  }

  /** Sends the heartbeats of a response of events, and ends it when its token expires. */
  #tick(visit: Visit, askedAtMs: number): void {
    const { nowMs, kernel } = this.#scene;
    if (nowMs >= visit.expiresAtMs) this.#refuse(visit, "401 UNAUTHENTICATED");
    if (!this.#visits.has(visit)) return;
    const dueMs = (): number => (visit.writtenAtMs ?? askedAtMs) + HEARTBEAT_MS;
    if (nowMs >= dueMs()) this.#write(visit, ":\n\n");
    kernel.after(Math.min(dueMs(), visit.expiresAtMs) - nowMs, () => this.#tick(visit, askedAtMs));
  }

  #send(visit: Visit, event: string, data: unknown, id?: number): void {
    const cursor = id === undefined ? "" : `id: ${id}\n`;
    this.#write(visit, `event: ${event}\n${cursor}data: ${JSON.stringify(data)}\n\n`);
  }

  #write(visit: Visit, text: string): void {
    if (visit.writtenAtMs === undefined) visit.exchange.head(200, {});
    visit.writtenAtMs = this.#scene.nowMs;
    visit.exchange.write(text);
  }

  #refuse(visit: Visit, fault: string, headers: Record<string, string> = {}): void {
    if (!this.#visits.delete(visit)) return;
    const [status, code] = [Number(fault.slice(0, 3)), fault.slice(4)];
    const error = { status, code, message: fault };
    if (visit.writtenAtMs === undefined) {
      visit.exchange.head(status, headers, JSON.stringify({ error }));
      return;
    }
    this.#send(visit, "error", error);
    visit.exchange.end();
  }
}
