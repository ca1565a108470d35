// Connects the operator framework's reflectors to the cluster of a user's kubeconfig. The
// framework's own transport supports neither proxies nor impersonation. This one sends only GET.
import type { IncomingMessage } from "node:http";
import { get as httpGet } from "node:http";
import type { RequestOptions } from "node:https";
import { get as httpsGet } from "node:https";
import { buffer } from "node:stream/consumers";

import type { KubeConfig } from "@kubernetes/client-node";

import { assert, errorMessage } from "#api/base/index.ts";
import { TransportError } from "#controllers/runtime/client/errors.ts";
import { LineDecoder } from "#controllers/runtime/client/line-decoder.ts";
import type {
  ApiRequest,
  ApiResponse,
  Transport,
  WatchLine,
  WatchResponse,
} from "#controllers/runtime/client/transport.ts";

import type { ClusterSession } from "./session.ts";

const TIMEOUT_MS = 30_000;
/** A login plugin that has failed is not run again for this long, however many watches retry. */
const LOGIN_PAUSE_MS = 30_000;

/** Opens a connection for each request. A failed login is thrown as Problem. */
export class ReadTransport implements Transport {
  readonly host: string;
  readonly #session: ClusterSession;
  readonly #closed = new AbortController();
  #failedLogin: { readonly cause: unknown; readonly untilMs: number } | undefined;

  constructor(session: ClusterSession) {
    this.#session = session;
    this.host = new URL(serverOf(session.config)).host;
  }

  request(request: ApiRequest): Promise<ApiResponse> {
    return this.#get(request, readWhole);
  }

  watch(request: ApiRequest): Promise<WatchResponse> {
    return this.#get(request, async (response) => {
      let isClosed = false;
      const close = (): void => {
        isClosed = true;
        response.destroy();
      };
      const head = response.statusCode === 200 ? { status: 200 } : await readWhole(response);
      return { ...head, events: linesOf(response, () => isClosed), close };
    });
  }

  close(): Promise<void> {
    this.#closed.abort();
    return Promise.resolve();
  }

  /** The time limit ends when `read` returns. */
  async #get<T>(request: ApiRequest, read: (response: IncomingMessage) => Promise<T>): Promise<T> {
    assert(request.method === "GET", `${request.method} through a transport for reading`);
    const { config } = this.#session;
    const options: RequestOptions = { headers: { accept: request.accept ?? "application/json" } };
    await this.#logIn(config, options);
    const query = new URLSearchParams(request.query).toString();
    const url = `${serverOf(config)}${request.path}?${query}`;
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), request.timeoutMs ?? TIMEOUT_MS);
    const signals = [late.signal, this.#closed.signal, request.signal ?? []].flat();
    const get = url.startsWith("https:") ? httpsGet : httpGet;
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        get(url, { ...options, signal: AbortSignal.any(signals) }, resolve).on("error", reject);
      });
      const result = await read(response);
      if (response.statusCode === 401) this.#session.reload(config);
      return result;
    } catch (cause: unknown) {
      throw lost(late.signal.aborted ? new Error("no answer in time") : cause);
    } finally {
      clearTimeout(timer);
    }
  }

  async #logIn(config: KubeConfig, options: RequestOptions): Promise<void> {
    const failed = this.#failedLogin;
    if (failed !== undefined && performance.now() < failed.untilMs) throw failed.cause;
    await config.applyToHTTPSOptions(options).catch((cause: unknown) => {
      this.#failedLogin = { cause, untilMs: performance.now() + LOGIN_PAUSE_MS };
      throw cause;
    });
  }
}

function serverOf(config: KubeConfig): string {
  return (config.getCurrentCluster()?.server ?? "").replace(/\/+$/, "");
}

function lost(cause: unknown): TransportError {
  return new TransportError(`the API server cannot be read: ${errorMessage(cause)}`, { cause });
}

async function readWhole(response: IncomingMessage): Promise<ApiResponse> {
  const bytes = await buffer(response);
  const isJson = response.headers["content-type"]?.startsWith("application/json") === true;
  const body: unknown = isJson ? JSON.parse(bytes.toString()) : bytes.toString();
  return { status: response.statusCode ?? 0, body, bytes: bytes.length, sentBytes: 0 };
}

async function* linesOf(
  chunks: AsyncIterable<Uint8Array>,
  isClosed: () => boolean,
): AsyncGenerator<WatchLine> {
  const decoder = new LineDecoder();
  try {
    for await (const chunk of chunks) yield* decoder.push(chunk);
  } catch (cause: unknown) {
    if (!isClosed()) throw lost(cause);
  }
}
