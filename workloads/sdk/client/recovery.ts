// The one policy of recovery for calls, streams, watches, feeds and presence: as which caller and
// when an attempt is sent, which failures are retried, and what the program is told meanwhile
// (docs/design/client.md).
import { CallError, faultInDoubt, isRefusal, type Fault } from "./errors.ts";
import type { GatewayRequest } from "./gateway.ts";
import { Place } from "./order.ts";
import { pause, within } from "./pause.ts";
import type { Connection, WatchOptions } from "./remote.ts";
import { CLOSED, LIVE, notify, type Credential, type Operation, type Session } from "./session.ts";

/** A token that takes longer is late, and a reconnection that takes longer is reported. */
const MOMENT_MS = 1_000;
/** Half of the hour for which a data pod remembers a key. */
const KEY_MS = 1_800_000;
/** The further wait for a late token. It doubles twice, so that a slow function gets through. */
const TOKEN_MS = 14_000;
/** The longest pause of a subscription that is refused. */
const REFUSED_PAUSE_MS = 30_000;
/** Codes that say that a queue of the server is full. */
const BUSY = /^(OVERLOADED|FUNCTION_BUSY|WINDOW_FULL)$/;

const NO_TOKEN: Fault = { status: 0, code: "TOKEN_FAILED", message: "the token has not come" };

/** Stops a retry that could run its method again. The call ends as OUTCOME_UNKNOWN. */
export const FORGOTTEN: Fault = {
  status: 404,
  code: "NO_INVOCATION",
  message: "its key may be forgotten",
};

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
  /** The session's `logins` when the call was made. A stream is made before it begins. */
  #logins: number;
  /** Set by the first token, and reset when a subscription starts again. */
  #caller: string | undefined;
  /**
   * The session's `changes` when a call was made whose first token has failed or is late. Another
   * user may sign in meanwhile, so the next token counts only if none has. That token resets it.
   */
  #changes: number | undefined;
  #hasRestarted = false;
  #wasSent = false;
  /**
   * When the key was last certain to be known: at the first attempt, or the last progress. It is a
   * time of the wall clock, because only that runs while a laptop sleeps.
   */
  #keyKnownAtMs = 0;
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
    this.#logins = session.logins;
    this.#options = options;
  }

  /** Whether the program has aborted the operation or closed the client. */
  get isOver(): boolean {
    return this.#options.signal?.aborted === true || this.#session.connection === CLOSED;
  }

  /** Returns the recovery of a further read of this call, which belongs to the same caller. */
  fork(): Recovery {
    const next = new Recovery(this.#session, this.#options);
    [next.key, next.mayHaveRun, next.#wasSent] = [this.key, this.mayHaveRun, this.#wasSent];
    [next.#caller, next.#changes] = [this.#caller, this.#changes];
    [next.#keyKnownAtMs, next.#logins] = [this.#keyKnownAtMs, this.#logins];
    return next;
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
    const isOrphan = this.#onRestart === undefined && this.#logins !== this.#session.logins;
    this.#session.operations.add(this);
    signal?.addEventListener("abort", this.#onAbort);
    if (signal?.aborted === true) this.#onAbort();
    else if (this.isOver || isOrphan) this.notice();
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
    // A copy is news also to a program that is still connecting.
    this.progress(isClosed ? CLOSED : { ...CONNECTING });
  }

  /** Makes a subscription connect again. */
  reconnect(): void {
    this.#stage?.abort();
    this.doubt({ status: 0, code: "NETWORK", message: "reconnecting" });
  }

  /** Waits for the call's turn, and adds the token. Throws if the stage aborts. */
  async authorize(request: GatewayRequest, signal: AbortSignal): Promise<GatewayRequest | Fault> {
    for (;;) {
      // The token comes first, so that a call that must wait knows its caller.
      const got = await this.#ask(signal);
      signal.throwIfAborted();
      let turn = this.place?.turn(!this.#wasSent);
      if (turn === undefined) return "code" in got ? got : this.#prepare(request, got);
      while (turn !== undefined && !signal.aborted) {
        await within(Infinity, signal, turn);
        turn = this.place?.turn(!this.#wasSent);
      }
    }
  }

  /** Asks whether the caller of an open connection is still there, and aborts the stage if not. */
  async check(signal: AbortSignal): Promise<Fault | undefined> {
    const { canRenew, known } = this.#session;
    if (!canRenew) return undefined;
    const isRecent = performance.now() - (known?.askedAtMs ?? -Infinity) < MOMENT_MS;
    if (isRecent && known?.caller === this.#caller) return undefined;
    // A function may tell of a sign-out by throwing, so its failure ends the connection too.
    const shown = this.#shown;
    const got = await this.#ask(signal, () => this.report(NO_TOKEN));
    if ("code" in got) return got;
    if (!signal.aborted && shown.error === undefined && this.#shown !== shown) this.#show(shown);
    return undefined;
  }

  /** Notes that an attempt has got through. */
  progress(connection = LIVE): void {
    [this.#failures, this.#failingSinceMs, this.#mayRenew] = [0, Infinity, true];
    this.#keyKnownAtMs = Date.now();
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
    if (goesOn && this.#failures === 0) this.doubt(fault);
    else this.report(fault, goesOn, isTemporary);
    this.place?.fail(BUSY.test(code));
    const maxMs = isTemporary || status >= 500 ? undefined : REFUSED_PAUSE_MS;
    await pause(renews ? 0 : this.#failures, retryAfterMs, signal, maxMs);
    this.#failures += 1;
    const needsBudget = BUSY.test(code) && this.#onRestart === undefined;
    if (needsBudget) await session.retries.take(endMs - performance.now(), signal);
    return true;
  }

  /** Reports a fault at once. The client as a whole shows only those that are not the method's. */
  report(fault: Fault, goesOn = true, isTemporary = true): void {
    const isBug = fault.code === "SYSTEM_ERROR";
    const state = goesOn && !isBug ? "retrying" : "failed";
    this.#show({ state, error: new CallError(fault, this.key) }, (goesOn || isTemporary) && !isBug);
  }

  /** Reports a fault unless progress follows at once, as after a renewed token or an election. */
  doubt(fault: Fault): void {
    this.#timer ??= setTimeout(() => this.report(fault), MOMENT_MS);
  }

  /** What the program gets for the last fault. */
  errorOf(fault: Fault): unknown {
    if (this.mayHaveRun && isRefusal(fault)) return new CallError(faultInDoubt(fault), this.key);
    const own = fault.code === "TOKEN_FAILED" ? fault.cause : undefined;
    return own ?? new CallError(fault, this.key);
  }

  #prepare(request: GatewayRequest, { token }: Credential): GatewayRequest | Fault {
    if (!this.mayHaveRun) this.#keyKnownAtMs = Date.now();
    const ageMs = Date.now() - this.#keyKnownAtMs;
    if (request.method !== "GET" && ageMs > Math.max(KEY_MS, this.#session.retryMs))
      return FORGOTTEN;
    this.#wasSent = true;
    const headers = { ...request.headers, authorization: `Bearer ${token}` };
    return token ? { ...request, headers } : request;
  }

  async #ask(signal: AbortSignal, onLate?: () => void): Promise<Credential | Fault> {
    if (signal.aborted) return NO_TOKEN;
    const { changes } = this.#session;
    // A subscription that has just started again tells no others, or two could do so for ever.
    const asking = this.#session.ask(this.#hasRestarted).catch(tokenFault);
    let got = await within(MOMENT_MS, signal, asking);
    if (!signal.aborted && (got === undefined || "code" in got)) {
      if (this.#caller === undefined && this.#onRestart === undefined) this.#changes ??= changes;
      if (got === undefined) onLate?.();
    }
    got ??= await within(this.#tokenMs, signal, asking);
    this.#tokenMs = got === undefined ? Math.min(2 * this.#tokenMs, 4 * TOKEN_MS) : TOKEN_MS;
    if (got !== undefined && "caller" in got && !signal.aborted) this.#take(got);
    return got ?? NO_TOKEN;
  }

  #take({ caller }: Credential): void {
    const isInDoubt = (this.#changes ?? this.#session.changes) !== this.#session.changes;
    if (!isInDoubt) this.#changes = undefined;
    this.#hasRestarted = false;
    if (isInDoubt || (this.#caller ??= caller) !== caller) this.notice();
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

function tokenFault(cause: unknown): Fault {
  const why = cause instanceof Error ? `: ${cause.message}` : "";
  return { ...NO_TOKEN, message: `the token function has failed${why}`, cause };
}
