import { backoffMs, Circuit, errorMessage, type Admission, type Logger } from "#api/base/index.ts";

import type { World } from "../base/timers.ts";
import { CircuitOpenError, TransportError } from "./errors.ts";
import type { ApiRequest, ApiResponse, Transport, WatchResponse } from "./transport.ts";

/** Settings of a {@link BreakerTransport}. */
export interface BreakerOptions {
  readonly transport: Transport;
  /** Name of the cluster, for messages. */
  readonly cluster: string;
  readonly world: World;
  readonly logger: Logger;
  /** The number of consecutive unanswered requests that opens the circuit; 3 by default. */
  readonly failuresMax?: number;
  /** The timeout of requests that set none themselves; 10,000 by default. */
  readonly timeoutMs?: number;
  /** Called when the circuit opens (true) and when it closes (false). */
  readonly onChange?: (open: boolean) => void;
}

const FAILURES_MAX = 3;
const TIMEOUT_MS = 10_000;
/** The pause before the first probe of an open circuit. It doubles with every failed probe. */
const PAUSE = { baseMs: 2_000, maxMs: 30_000 };

/**
 * A circuit breaker that keeps passes from waiting for an unresponsive cluster. After several
 * consecutive unanswered requests the circuit opens: requests fail at once, and one probe at a time
 * checks whether the cluster is back. It is used for remote clusters, which an operator can do
 * without. It runs on the injected clock, so that the simulator controls it.
 *
 * Any response counts as success, regardless of its status.
 */
export class BreakerTransport implements Transport {
  readonly #options: BreakerOptions;
  readonly #circuit: Circuit;
  #failures = 0;

  constructor(options: BreakerOptions) {
    this.#options = options;
    this.#circuit = new Circuit((failed) => backoffMs(PAUSE, failed, options.world.rng));
  }

  get host(): string {
    return this.#options.transport.host;
  }

  /** Whether the circuit is closed. It is open while the cluster does not answer. */
  get isClosed(): boolean {
    return this.#circuit.isClosed;
  }

  request(request: ApiRequest): Promise<ApiResponse> {
    return this.#guard(request, (limited) => this.#options.transport.request(limited));
  }

  watch(request: ApiRequest): Promise<WatchResponse> {
    return this.#guard(request, (limited) => this.#options.transport.watch(limited));
  }

  close(): Promise<void> {
    return this.#options.transport.close();
  }

  async #guard<T>(request: ApiRequest, send: (limited: ApiRequest) => Promise<T>): Promise<T> {
    const admission = this.#admit();
    const timeoutMs = request.timeoutMs ?? this.#options.timeoutMs ?? TIMEOUT_MS;
    try {
      const answer = await send({ ...request, timeoutMs });
      this.#answered();
      return answer;
    } catch (cause) {
      // A request that the caller aborted does not count as a failure of the cluster.
      if (cause instanceof TransportError && !cause.aborted) this.#failed(admission, cause);
      throw cause;
    } finally {
      this.#circuit.release(admission);
    }
  }

  /** Throws while the circuit is open. */
  #admit(): Admission {
    const nowMs = this.#options.world.clock.monotonicMs();
    const admission = this.#circuit.admit(nowMs);
    if (admission !== undefined) return admission;
    const retryMs = Math.max(this.#circuit.pauseLeftMs(nowMs), PAUSE.baseMs / 2);
    throw new CircuitOpenError(this.#options.cluster, retryMs);
  }

  #answered(): void {
    this.#failures = 0;
    if (!this.#circuit.answered()) return;
    const { logger, cluster, onChange } = this.#options;
    logger.info("cluster answers again", { cluster });
    onChange?.(false);
  }

  #failed(admission: Admission, cause: TransportError): void {
    this.#failures++;
    const { world, logger, cluster, onChange, failuresMax = FAILURES_MAX } = this.#options;
    const isTooMany = this.#failures >= failuresMax;
    if (!this.#circuit.failed(admission, isTooMany, world.clock.monotonicMs())) return;
    logger.warn("cluster does not answer", { cluster, cause: errorMessage(cause) });
    onChange?.(true);
  }
}
