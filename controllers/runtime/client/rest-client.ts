import type { Attributes, Span } from "@opentelemetry/api";

import { backoffMs, type Logger } from "#api/base/index.ts";

import type { Metrics } from "../base/metrics.ts";
import { sleep, type World } from "../base/timers.ts";
import { traced } from "../base/tracing.ts";
import { ApiError, CircuitOpenError, TransportError } from "./errors.ts";
import { Reachability } from "./reachability.ts";
import type { RequestLogEntry } from "./request-log.ts";
import { useOf } from "./request-use.ts";
import type { ApiRequest, ApiResponse, Transport, WatchResponse } from "./transport.ts";

/** Decides whether this process may still send writes. */
export interface WriteFence {
  /** Throws NotLeaderError if this process may no longer write. */
  check(): void;
  /** Aborts when the process may no longer write, which cancels the requests in flight. */
  readonly signal: AbortSignal;
}

/** Settings of a {@link RestClient}. */
export interface RestClientOptions {
  readonly transport: Transport;
  readonly world: World;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** The manager's name for the cluster. Empty or absent for the manager's own cluster. */
  readonly cluster?: string;
  /** The timeout of attempts that set none themselves; the transport's by default. */
  readonly timeoutMs?: number;
  /** The write fence, which applies to every method except GET. */
  readonly fence?: WriteFence;
  /** Called for every request after its response. */
  readonly onRequest?: (entry: RequestLogEntry) => void;
}

const ATTEMPTS_MAX = 5;
const BACKOFF = { baseMs: 250, maxMs: 5_000 };
/** The longest Retry-After that is awaited here. Longer ones are left to the caller's queue. */
const WAIT_MS_MAX = 15_000;

/**
 * Adds to every call the write fence, metrics, a request log, and retries where the server did not
 * act. If it is unknown whether the server acted, the caller's own loop (queue or reflector)
 * decides on a retry, after reading the current state again.
 */
export class RestClient {
  /** The cluster's reachability, shared by all requests to it. */
  readonly reachability: Reachability;
  readonly #options: RestClientOptions;

  constructor(options: RestClientOptions, reachability?: Reachability) {
    const { clock } = options.world;
    this.#options = options;
    this.reachability = reachability ?? new Reachability(() => clock.monotonicMs());
  }

  /** The same client without the fence. Leader election uses it, because it controls the fence. */
  unfenced(): RestClient {
    const { fence: _fence, ...rest } = this.#options;
    return new RestClient(rest, this.reachability);
  }

  /**
   * Returns the 2xx response. Throws {@link ApiError} for any other status, {@link TransportError}
   * if there was no response, and NotLeaderError if the fence blocks the write. Retries after 429
   * and 503 (not executed), once after 401, and for GET after a broken connection or any 5xx.
   */
  call(request: ApiRequest): Promise<ApiResponse> {
    const name = (): string => `${request.method} ${resourceOf(request.path)}`;
    return traced({ name, kind: "Client", attributes: () => this.#attributes(request) }, (span) =>
      this.#call(request, span),
    );
  }

  async #call(request: ApiRequest, span: Span | undefined): Promise<ApiResponse> {
    const isRead = request.method === "GET";
    for (let attempt = 0; ; attempt++) {
      if (attempt > 0) span?.setAttribute("http.request.resend_count", attempt);
      const last = attempt >= ATTEMPTS_MAX - 1;
      let failure: ApiError | TransportError;
      try {
        const response = await this.#once(request, isRead);
        span?.setAttribute("http.response.status_code", response.status);
        if (response.status >= 200 && response.status < 300) return response;
        failure = new ApiError({
          status: response.status,
          body: response.body,
          what: `${request.method} ${request.path}`,
          ...(response.retryAfterMs === undefined ? {} : { retryAfterMs: response.retryAfterMs }),
        });
        if (last || !mayRetry(failure, attempt, isRead)) throw failure;
      } catch (cause) {
        if (!(cause instanceof TransportError) || last || !isRead || cause.aborted) throw cause;
        // Do not wait and retry: the circuit breaker exists to fail fast.
        if (cause instanceof CircuitOpenError) throw cause;
        failure = cause;
      }
      await this.#pause(request, failure, attempt);
    }
  }

  /** Opens a watch; one attempt. Throws {@link TransportError} only. */
  watch(request: ApiRequest): Promise<WatchResponse> {
    const name = (): string => `WATCH ${resourceOf(request.path)}`;
    // The span ends when the headers arrive, because the stream lasts for minutes.
    return traced({ name, kind: "Client", attributes: () => this.#attributes(request) }, (span) =>
      this.#watch(request, span),
    );
  }

  async #watch(request: ApiRequest, span: Span | undefined): Promise<WatchResponse> {
    const { transport, metrics, timeoutMs } = this.#options;
    const limited = timeoutMs === undefined ? request : { timeoutMs, ...request };
    let status = 0;
    try {
      const response = await transport.watch(limited);
      status = response.status;
      span?.setAttribute("http.response.status_code", status);
      this.reachability.answered(status);
      return response;
    } catch (cause) {
      this.reachability.failed(cause);
      throw cause;
    } finally {
      metrics.requests.inc({ code: codeText(status), method: "GET", host: transport.host });
      this.#log(request, status, true);
    }
  }

  async #once(request: ApiRequest, isRead: boolean): Promise<ApiResponse> {
    const { fence } = this.#options;
    if (isRead || fence === undefined) return this.#measured(request);
    fence.check();
    // The fence also aborts requests in flight: no write may arrive once another replica leads.
    const both = new AbortController();
    const abort = (): void => both.abort();
    const signals = [fence.signal, ...(request.signal === undefined ? [] : [request.signal])];
    for (const signal of signals) {
      if (signal.aborted) both.abort();
      else signal.addEventListener("abort", abort, { once: true });
    }
    try {
      return await this.#measured({ ...request, signal: both.signal });
    } finally {
      for (const signal of signals) signal.removeEventListener("abort", abort);
    }
  }

  async #measured(request: ApiRequest): Promise<ApiResponse> {
    const { transport, metrics, world, timeoutMs } = this.#options;
    const startedAtMs = world.clock.monotonicMs();
    const limited = timeoutMs === undefined ? request : { timeoutMs, ...request };
    let status = 0;
    try {
      const response = await transport.request(limited);
      status = response.status;
      this.reachability.answered(status);
      const labels = { verb: request.method, host: transport.host };
      metrics.requestBytes.observe(labels, response.sentBytes);
      metrics.responseBytes.observe(labels, response.bytes);
      return response;
    } catch (cause) {
      this.reachability.failed(cause);
      throw cause;
    } finally {
      const seconds = (world.clock.monotonicMs() - startedAtMs) / 1000;
      metrics.requestSeconds.observe({ verb: request.method, host: transport.host }, seconds);
      metrics.requests.inc({
        code: codeText(status),
        method: request.method,
        host: transport.host,
      });
      this.#log(request, status, false);
    }
  }

  /** Span attributes, named by OpenTelemetry's semantic conventions. The query is left out. */
  #attributes(request: ApiRequest): Attributes {
    const { transport, cluster = "" } = this.#options;
    return {
      "http.request.method": request.method,
      "url.path": request.path,
      "server.address": transport.host,
      ...(cluster === "" ? {} : { "k8s.cluster.name": cluster }),
    };
  }

  async #pause(
    request: ApiRequest,
    failure: ApiError | TransportError,
    attempt: number,
  ): Promise<void> {
    const { metrics, transport, world, logger } = this.#options;
    const asked = failure.retry.kind === "after" ? failure.retry.delayMs : 0;
    if (asked > WAIT_MS_MAX) throw failure;
    // All clients got the same Retry-After: add jitter.
    const waitMs = Math.max(
      asked * (1 + world.rng.next() / 4),
      backoffMs(BACKOFF, attempt, world.rng),
    );
    const verb = request.method;
    const code = failure instanceof ApiError ? String(failure.status) : "<error>";
    metrics.requestRetries.inc({ code, verb, host: transport.host });
    metrics.rateLimiterSeconds.observe({ verb, host: transport.host }, waitMs / 1000);
    logger.debug("retrying the request", { verb, path: request.path, code, waitMs });
    await sleep(world.timers, waitMs, request.signal);
    if (request.signal?.aborted === true) throw failure;
  }

  #log(request: ApiRequest, status: number, watch: boolean): void {
    const { onRequest, cluster = "" } = this.#options;
    if (onRequest === undefined) return;
    const { method, path, query = {} } = request;
    onRequest({ cluster, method, path, query, status, watch });
  }
}

function mayRetry(failure: ApiError, attempt: number, isRead: boolean): boolean {
  if (failure.status === 401) return attempt === 0;
  // A write that got another 5xx may have been executed, so its caller must read again first.
  return failure.status === 429 || failure.status === 503 || (isRead && failure.status >= 500);
}

/** The resource and subresource of a path, without object names, to keep span names few. */
function resourceOf(path: string): string {
  const { resource = path } =
    useOf({ method: "", path, query: {}, cluster: "", status: 0, watch: false }) ?? {};
  return resource;
}

function codeText(status: number): string {
  return status === 0 ? "<error>" : String(status);
}
