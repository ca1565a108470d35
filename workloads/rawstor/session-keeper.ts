// Keeps a connection to a target. It connects when needed, binds the object if there is one, and
// retries with backoff when the connection breaks. A refusal other than -EBUSY is an answer and is
// not retried.
import type { Clock, Rng } from "#api/base/index.ts";
import type { ObjectId, OstCall, OstResponse } from "#workloads/core/rawstor/ost/index.ts";
import { errno } from "#workloads/core/rawstor/ost/index.ts";

import type { CallOutcome, ConnectionTimeouts, TargetAddress } from "./connection.ts";
import { Connection } from "./connection.ts";
import { errorOfResult, RawstorError } from "./errors.ts";
import { delayMs, pause, type RetryPolicy } from "./retry.ts";

/** The target to stay connected to, and how. */
export interface KeeperOptions {
  readonly address: TargetAddress;
  readonly timeouts: ConnectionTimeouts;
  readonly retry: RetryPolicy;
  readonly clock: Clock;
  readonly rng: Rng;
  /** The object that every new connection is bound to. */
  readonly object?: ObjectId;
  /** Called when a used connection breaks. Its unsynced writes may be lost. */
  readonly onBroken?: () => void;
}

/** Keeps at most one connection open, which all calls share. */
export class SessionKeeper {
  readonly #options: KeeperOptions;
  #connection: Connection | undefined;
  #opening: Promise<Connection | RawstorError> | undefined;
  #closed = false;
  /** The number of attempts per call, including the first. */
  attempts: number;

  constructor(options: KeeperOptions) {
    this.#options = options;
    this.attempts = options.retry.attempts;
  }

  /**
   * Sends `call` and returns its answer. The call must be idempotent, because after a broken
   * connection it is unknown whether the target has executed it. Throws {@link RawstorError}.
   */
  async call(call: OstCall): Promise<OstResponse> {
    const { retry, rng } = this.#options;
    let trouble: RawstorError | undefined;
    for (let attempt = 0; attempt < this.attempts; attempt++) {
      if (attempt > 0) await pause(delayMs(retry, attempt, rng));
      if (this.#closed) throw closedError();
      const connection = await this.#connected();
      if (connection instanceof RawstorError) {
        trouble = connection;
        if (connection.retry.kind === "never") throw connection;
        continue;
      }
      const answer = this.#judge(call, await connection.call(call));
      if (!(answer instanceof RawstorError)) return answer;
      trouble = answer;
    }
    throw trouble ?? closedError();
  }

  /** Connects and binds if necessary, with the same retries and errors as a call. */
  async ensureConnected(): Promise<void> {
    const { retry, rng } = this.#options;
    for (let attempt = 1; ; attempt++) {
      const connection = await this.#connected();
      if (!(connection instanceof RawstorError)) return;
      if (connection.retry.kind === "never" || attempt >= this.attempts) throw connection;
      await pause(delayMs(retry, attempt, rng));
    }
  }

  close(): void {
    this.#closed = true;
    this.#connection?.close();
  }

  /** Returns the response, or the error that decides whether the call is retried. */
  #judge(call: OstCall, outcome: CallOutcome): OstResponse | RawstorError {
    const retry = { kind: "backoff" } as const;
    if (outcome.kind === "response") {
      const { response } = outcome;
      if (response.result !== -errno.EBUSY) return response;
      return new RawstorError("RAWSTOR_BUSY", `${call.command} at ${this.#where}: EBUSY`, {
        retry,
      });
    }
    const code = failureCodes[outcome.failure];
    const message = `${call.command} at ${this.#where}: ${outcome.failure}`;
    return new RawstorError(code, message, { retry });
  }

  get #where(): string {
    const { host, port } = this.#options.address;
    return `${host}:${String(port)}`;
  }

  async #connected(): Promise<Connection | RawstorError> {
    if (this.#connection?.broken === false) return this.#connection;
    this.#opening ??= this.#reopen();
    return this.#opening;
  }

  async #reopen(): Promise<Connection | RawstorError> {
    if (this.#connection !== undefined) this.#options.onBroken?.();
    this.#connection = undefined;
    const opened = await this.#open();
    this.#opening = undefined;
    if (opened instanceof Connection) this.#connection = opened;
    return opened;
  }

  async #open(): Promise<Connection | RawstorError> {
    const { address, timeouts, clock, object } = this.#options;
    const connection = await Connection.open(address, clock, timeouts);
    if (connection === undefined) {
      const retry = { kind: "backoff" } as const;
      return new RawstorError("RAWSTOR_UNREACHABLE", `cannot connect to ${this.#where}`, { retry });
    }
    const answer = object === undefined ? undefined : await this.#bind(connection, object);
    if (answer === undefined && !this.#closed) return connection;
    connection.close();
    return answer ?? closedError();
  }

  async #bind(connection: Connection, id: ObjectId): Promise<RawstorError | undefined> {
    const call: OstCall = { command: "set-object", id };
    const answer = this.#judge(call, await connection.call(call));
    if (answer instanceof RawstorError) return answer;
    return answer.result === 0 ? undefined : errorOfResult(`open ${id}`, answer.result);
  }
}

const failureCodes = {
  timeout: "RAWSTOR_TIMEOUT",
  checksum: "RAWSTOR_PROTOCOL",
  protocol: "RAWSTOR_PROTOCOL",
  lost: "RAWSTOR_UNREACHABLE",
  full: "RAWSTOR_BUSY",
} as const satisfies Record<Extract<CallOutcome, { kind: "failed" }>["failure"], string>;

function closedError(): RawstorError {
  return new RawstorError("RAWSTOR_CLOSED", "the client is closed");
}
