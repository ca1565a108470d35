// What the calls and subscriptions of one client share: the caller, and the connection state.
import type { Lines } from "./order.ts";
import type { Connection, Token } from "./remote.ts";
import { RetryBudget } from "./retry-budget.ts";

/** The default time for which a call is retried. */
export const RETRY_MS = 60_000;
/** The state while nothing fails. */
export const LIVE: Connection = { state: "live", error: undefined };
/** The state after `close`. */
export const CLOSED: Connection = { state: "closed", error: undefined };

/** A token, and the caller that it names. */
export interface Credential {
  readonly token: string | undefined;
  /** Equal for the tokens of one caller between two calls of `authenticate`. */
  readonly caller: string;
  readonly askedAtMs: number;
}

/** An open call or subscription. */
export interface Operation {
  /** Called by `authenticate` and `close`, and with the new caller when a token names one. */
  notice(caller?: string): void;
}

/** The settings of a client that its operations need. */
export interface SessionOptions {
  readonly token?: Token;
  readonly retryMs?: number | undefined;
  readonly ordered?: boolean | undefined;
}

/** The shared state of one client. */
export class Session {
  readonly retryMs: number;
  readonly isOrdered: boolean;
  readonly retries = new RetryBudget();
  /** Classes that have refused an idempotency key, because their shards (Mst) store none. */
  readonly keyless = new Set<string>();
  readonly lines: Lines = { byPath: new Map(), open: 0 };
  readonly operations = new Set<Operation>();
  readonly listeners = new Set<(connection: Connection) => void>();
  connection = LIVE;
  /** The newest credential; undefined until one has arrived after `authenticate`. */
  known: Credential | undefined;
  /** How often the caller has changed. */
  changes = 0;
  /** How often `authenticate` was called. */
  logins = 0;
  #token: Token;
  readonly #retrying = new Set<Operation>();

  constructor({ token, retryMs = RETRY_MS, ordered = false }: SessionOptions) {
    this.#token = token;
    this.retryMs = retryMs;
    this.isOrdered = ordered;
  }

  /** Whether the token comes from a function, so that a refused token can be renewed. */
  get canRenew(): boolean {
    return typeof this.#token === "function";
  }

  /** Notes a new caller, and tells the operations unless `isQuiet`. Rejects like the function. */
  async ask(isQuiet: boolean): Promise<Credential> {
    const [given, logins, former] = [this.#token, this.logins, this.known];
    const askedAtMs = performance.now();
    const token = typeof given === "function" ? await given() : given;
    const isSame = former !== undefined && former.token === token;
    const caller = isSame ? former.caller : `${logins}${subjectOf(token)}`;
    const [credential, known] = [{ token, caller, askedAtMs }, this.known];
    // A slow answer can name a caller that has left meanwhile.
    const hasLeft = caller === former?.caller && caller !== known?.caller;
    if (hasLeft || logins !== this.logins) return credential;
    this.known = credential;
    if (known === undefined || known.caller === caller) return credential;
    this.changes += 1;
    if (!isQuiet) this.#tell(caller);
    return credential;
  }

  authenticate(token: Token): void {
    this.#token = token;
    this.logins += 1;
    this.changes += 1;
    this.known = undefined;
    this.#tell();
  }

  close(): void {
    this.#publish(CLOSED);
    this.#tell();
  }

  #tell(caller?: string): void {
    // A callback may start new operations, which already have the new caller.
    for (const operation of Array.from(this.operations)) operation.notice(caller);
  }

  /** Notes the error that an operation retries, or that it retries none. */
  report(operation: Operation, error: Error | undefined): void {
    if (error !== undefined) {
      this.#retrying.add(operation);
      this.#publish({ state: "retrying", error });
    } else if (this.#retrying.delete(operation) && this.#retrying.size === 0) this.#publish(LIVE);
  }

  #publish(connection: Connection): void {
    if (this.connection === CLOSED) return;
    this.connection = connection;
    for (const listener of this.listeners) notify(listener, connection);
  }
}

/** Calls a program's listener. Its exception is reported as uncaught, and stops no recovery. */
export function notify(listener: (connection: Connection) => void, connection: Connection): void {
  try {
    listener(connection);
  } catch (cause: unknown) {
    queueMicrotask(() => {
      throw cause;
    });
  }
}

/** The issuer and subject of a JWT or development token as a JSON list. */
function subjectOf(token: string | undefined): string {
  if (!token) return "";
  try {
    const part = token.split(".")[token.startsWith("dev.as.") ? 2 : 1] ?? "";
    const json = atob(part.replaceAll("-", "+").replaceAll("_", "/"));
    const { iss, sub, issuer, subject } = JSON.parse(json) as Readonly<Record<string, unknown>>;
    return JSON.stringify([iss ?? issuer, sub ?? subject]);
  } catch {
    // An API key or an opaque token names no caller.
    return "?";
  }
}
