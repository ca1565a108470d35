// The one policy of recovery for calls, streams, watches, feeds and presence: as which caller and
// when an attempt is sent, which failures are retried, and what the program is told meanwhile
// (docs/design/client.md).
import { CallError, faultInDoubt, isRefusal, type Fault } from "./errors.ts";
import type { GatewayRequest } from "./gateway.ts";
import { Place } from "./order.ts";
import { pause, within } from "./pause.ts";
import type { Connection, WatchOptions } from "./remote.ts";
import {
  CLOSED,
  LIVE,
  notify,
  UNREADABLE,
  type Credential,
  type Operation,
  type Session,
} from "./session.ts";

/** A token that takes longer is late, and a reconnection that takes longer is reported. */
const MOMENT_MS = 1_000;
/** The first wait for a token. It doubles, so that a slow function gets through. */
const TOKEN_MS = 15_000;
/** The longest pause of a subscription that is refused. */
const REFUSED_PAUSE_MS = 30_000;
/** Codes that say that a queue of the server is full. */
const BUSY = /^(OVERLOADED|FUNCTION_BUSY|WINDOW_FULL)$/;

/** The state of a subscription that has nothing to show for the present caller. */
export const CONNECTING: Connection = { state: "connecting", error: undefined };

interface Options extends Pick<WatchOptions, "onConnection"> {
  readonly signal?: AbortSignal | undefined;
}

/** The recovery of one call or subscription. Use it between `begin` and `end`. */
export class Recovery implements Operation {
  /** The idempotency key, for errors. */
  key: string | undefined;
  /** Set once an attempt may have taken effect. */
  mayHaveRun = false;
  /** Set while the call takes part in its object's order. */
  place: Place | undefined;
  readonly #session: Session;
  readonly #options: Options;
  readonly #onRestart: (() => void) | undefined;
  #stage: AbortController | undefined;
  /** Set by the first token, and reset when a subscription starts again. */
  #caller: string | undefined;
  /** Set when the token of a call has failed or come late. */
  #isLate = false;
  #hasRestarted = false;
  #wasSent = false;
  #tokenMs = TOKEN_MS;
  /** These three describe the failures since the last progress. */
  #failures = 0;
  #failingSinceMs = Infinity;
  #mayRenew = true;
  #shown = CONNECTING;
  /** Reports a first failure, unless progress comes sooner. */
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #onAbort = (): void => this.#stage?.abort(this.#options.signal?.reason);

  /** With `onRestart` it is a subscription, which starts again for a new caller. A call rejects. */
  constructor(session: Session, options: Options, onRestart?: () => void) {
    this.#onRestart = onRestart;
    this.#session = session;
    this.#options = options;
  }

  /** Whether the program has aborted the operation or closed the client. */
  get isOver(): boolean {
    return this.#options.signal?.aborted === true || this.#session.connection === CLOSED;
  }

  /** Takes the last place in the order of an object. */
  enter(path: string): void {
    this.place ??= new Place(this.#session.lines, path, this.#session.isOrdered);
  }

  /** Lets later calls pass, because this one is stored. */
  leave(): void {
    this.place?.leave();
    this.place = undefined;
  }

  /** Begins a stage, which aborts when its work must stop. A call then throws the reason. */
  begin(): AbortController {
    const { signal } = this.#options;
    const stage = (this.#stage = new AbortController());
    this.#session.operations.add(this);
    signal?.addEventListener("abort", this.#onAbort);
    if (signal?.aborted === true) this.#onAbort();
    else if (this.isOver) this.notice();
    return stage;
  }

  end(): void {
    this.leave();
    this.#session.operations.delete(this);
    this.#options.signal?.removeEventListener("abort", this.#onAbort);
    this.#show(this.#session.connection === CLOSED ? CLOSED : this.#shown);
  }

  notice(caller?: string): void {
    const onRestart = this.#onRestart;
    // A call learns of a change from its own tokens, because one function may serve many callers.
    if (caller !== undefined && (onRestart === undefined || caller === this.#caller)) return;
    const isClosed = this.#session.connection === CLOSED;
    const [code, message] = isClosed
      ? ["CLOSED", "the client is closed"]
      : ["CALLER_CHANGED", "the caller has changed since the call was made"];
    const fault = { status: 0, code, message };
    const isInDoubt = this.#wasSent || this.mayHaveRun;
    this.#stage?.abort(new CallError(isInDoubt ? faultInDoubt(fault) : fault, this.key));
    if (onRestart === undefined) return;
    [this.#caller, this.#hasRestarted] = [undefined, true];
    onRestart();
    this.progress(isClosed ? CLOSED : CONNECTING);
  }

  /** Makes a subscription connect again. */
  reconnect(): void {
    this.#stage?.abort();
    this.#doubt(new CallError({ status: 0, code: "NETWORK", message: "reconnecting" }));
  }

  /** Waits for the call's turn, and adds the token. Throws if the stage aborts. */
  async authorize(request: GatewayRequest, signal: AbortSignal): Promise<GatewayRequest | Fault> {
    for (;;) {
      // The token comes first, so that a call that must wait knows its caller.
      const got = await this.#ask(signal);
      signal.throwIfAborted();
      let turn = this.place?.turn(!this.#wasSent);
      if (turn === undefined) {
        if ("code" in got) return got;
        this.#wasSent = true;
        const headers = { ...request.headers, authorization: `Bearer ${got.token}` };
        return got.token ? { ...request, headers } : request;
      }
      while (turn !== undefined && !signal.aborted) {
        await within(Infinity, signal, turn);
        turn = this.place?.turn(!this.#wasSent);
      }
    }
  }

  /** Asks whether the caller of an open connection is still there, and aborts the stage if not. */
  async check(signal: AbortSignal): Promise<Fault | undefined> {
    const { canRenew, known } = this.#session;
    if (!canRenew || this.#caller?.endsWith(UNREADABLE) === true) return undefined;
    const isRecent = performance.now() - (known?.askedAtMs ?? -Infinity) < MOMENT_MS;
    if (isRecent && known?.caller === this.#caller) return undefined;
    // A function may tell of a sign-out by throwing, so its failure ends the connection too.
    const got = await this.#ask(signal);
    return "code" in got ? got : undefined;
  }

  /** Notes that an attempt has got through. */
  progress(connection = LIVE): void {
    [this.#failures, this.#failingSinceMs, this.#mayRenew] = [0, Infinity, true];
    this.#show(connection);
  }

  /** Pauses before the next attempt, or returns false. Failures may last for `patienceMs`. */
  async retry(
    fault: Fault,
    isTemporary: boolean,
    signal: AbortSignal,
    patienceMs = this.#session.retryMs,
  ): Promise<boolean> {
    signal.throwIfAborted();
    const { status, code, retryAfterMs = 0 } = fault;
    const [session, nowMs] = [this.#session, performance.now()];
    // A token is renewed once; a second refusal in a row is final.
    const renews = status === 401 && this.#mayRenew && session.canRenew;
    this.#mayRenew = status !== 401;
    this.#failingSinceMs = Math.min(this.#failingSinceMs, nowMs);
    const endMs = this.#failingSinceMs + patienceMs;
    const goesOn = renews || (isTemporary && nowMs + retryAfterMs < endMs);
    if (!goesOn && this.#options.onConnection === undefined) return false;
    this.mayHaveRun ||= this.#onRestart === undefined && !isRefusal(fault);
    const error = new CallError(fault, this.key);
    if (goesOn && this.#failures === 0) this.#doubt(error);
    else this.#show({ state: goesOn ? "retrying" : "failed", error }, goesOn || isTemporary);
    this.place?.fail(BUSY.test(code));
    const maxMs = isTemporary || status >= 500 ? undefined : REFUSED_PAUSE_MS;
    await pause(renews ? 0 : this.#failures, retryAfterMs, signal, maxMs);
    this.#failures += 1;
    const needsBudget = BUSY.test(code) && this.#onRestart === undefined;
    if (needsBudget) await session.retries.take(endMs - performance.now(), signal);
    return true;
  }

  /** Reports a fault at once, without deciding about a retry. */
  report(fault: Fault): void {
    this.#show({ state: "retrying", error: new CallError(fault, this.key) }, true);
  }

  /** What the program gets for the last fault. */
  errorOf(fault: Fault): unknown {
    if (this.mayHaveRun && isRefusal(fault)) return new CallError(faultInDoubt(fault), this.key);
    const own = fault.code === "TOKEN_FAILED" ? fault.cause : undefined;
    return own ?? new CallError(fault, this.key);
  }

  async #ask(signal: AbortSignal): Promise<Credential | Fault> {
    if (signal.aborted) return tokenFault("was not asked");
    const former = this.#session.known?.caller;
    const asking = this.#session.ask().catch((cause: unknown) => tokenFault("has failed", cause));
    let got = await within(MOMENT_MS, signal, asking);
    // Another user may have signed in meanwhile, so a late token does not say who made the call.
    const isCall = this.#onRestart === undefined;
    if (isCall && !signal.aborted && (got === undefined || "code" in got)) {
      this.#caller ??= former;
      this.#isLate = true;
      this.place?.fail(true);
    }
    got ??= await within(this.#tokenMs, signal, asking);
    if (got === undefined && !signal.aborted) this.#tokenMs *= 2;
    if (got !== undefined && "caller" in got && !signal.aborted) this.#take(got);
    return got ?? tokenFault("does not answer");
  }

  #take(credential: Credential): void {
    const [session, { caller }] = [this.#session, credential];
    const former = session.known?.caller ?? caller;
    // A subscription that has just started again tells no others, or two could do so for ever.
    const isNews = caller !== former && !this.#hasRestarted;
    this.#hasRestarted = false;
    session.known = credential;
    session.firstCaller ??= caller;
    this.#caller ??= this.#isLate ? session.firstCaller : caller;
    if (this.#caller !== caller) this.notice();
    if (isNews) session.tell(caller);
  }

  /** Renewing a token or moving to another gateway is routine, and no outage to show. */
  #doubt(error: Error): void {
    this.#timer ??= setTimeout(() => this.#show({ state: "retrying", error }, true), MOMENT_MS);
  }

  #show(connection: Connection, isTemporary = false): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const { onConnection } = this.#options;
    const isNew = connection !== this.#shown;
    this.#shown = connection;
    this.#session.report(this, isTemporary ? connection.error : undefined);
    if (isNew && onConnection !== undefined) notify(onConnection, connection);
  }
}

function tokenFault(what: string, cause?: unknown): Fault {
  const why = cause instanceof Error ? `: ${cause.message}` : "";
  return { status: 0, code: "TOKEN_FAILED", message: `the token function ${what}${why}`, cause };
}
