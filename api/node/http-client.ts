// The client for plain HTTP requests. `fetch` cannot serve them all: without the package undici,
// which small programs should not load, it takes no CA, client certificate, proxy or Unix socket,
// and it gives up after five minutes. So this client uses node:http.
//
// It never retries, and never follows a redirect, so credentials reach only the given URL. Any
// status is a response. The caller sets the limits of time and size.
import { Agent as HttpAgent, request as httpRequest } from "node:http";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest, type RequestOptions } from "node:https";
import { addAbortSignal } from "node:stream";

/** Node's options of a request, and those that Node lacks. */
export interface HttpOptions extends RequestOptions {
  readonly body?: string | undefined;
  /** HTTP_PROXY, HTTPS_PROXY and NO_PROXY. If given, they apply instead of `agent`. */
  readonly proxyEnv?: NodeJS.ProcessEnv | undefined;
  /** Fails the request with this message if its connection is silent for so long. */
  readonly silence?: { readonly ms: number; readonly message: string };
  /** The time for connecting and any TLS handshake. It needs a new connection: `agent: false`. */
  readonly handshakeMs?: number;
}

/** A complete response. */
export interface TextResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** There was no connection within `handshakeMs`, so the request was not sent. */
export class HandshakeTimeout extends Error {}

/**
 * Resolves with the head of the response; the caller must read or destroy its body. Rejects with
 * Node's error, or with the reason of an aborted `signal`. An error of a proxy may quote its
 * password.
 */
export function sendRequest(
  url: string | URL,
  { body, proxyEnv, silence, handshakeMs, ...options }: HttpOptions = {},
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const { signal } = options;
    const isTls = new URL(url).protocol === "https:";
    const failed = new AbortController();
    if (proxyEnv !== undefined) {
      options.agent = proxyAgent(
        isTls,
        proxyEnv,
        AbortSignal.any([failed.signal, signal ?? []].flat()),
      );
    }
    let response: IncomingMessage | undefined;
    const request = (isTls ? httpsRequest : httpRequest)(url, options);
    request.on("response", (head) => resolve((response = head)));
    request.on("error", (error: Error & { readonly errors?: readonly Error[] }) => {
      // For a host with several addresses, Node lists one error for each and gives no message.
      reject(signal?.aborted === true ? signal.reason : (error.errors?.[0] ?? error));
      failed.abort();
    });
    if (silence !== undefined) {
      request.setTimeout(silence.ms, () =>
        (response ?? request).destroy(new Error(silence.message)),
      );
    }
    if (handshakeMs !== undefined) {
      const giveUp = (): unknown => request.destroy(new HandshakeTimeout("no connection"));
      const timer = setTimeout(giveUp, handshakeMs);
      const event = isTls ? "secureConnect" : "connect";
      request.on("socket", (socket) => socket.once(event, () => clearTimeout(timer)));
      request.on("close", () => clearTimeout(timer));
    }
    // Node sets no length for DELETE, and a server then ignores the body.
    if (body !== undefined) request.setHeader("content-length", Buffer.byteLength(body));
    request.end(body);
  });
}

/** Reads the whole response. Rejects as {@link sendRequest} and {@link readText} do. */
export async function requestText(
  url: string | URL,
  options: HttpOptions = {},
  bytesMax = Number.POSITIVE_INFINITY,
): Promise<TextResponse> {
  const response = await sendRequest(url, options);
  const { statusCode: status = 0, headers } = response;
  return { status, headers, text: await readText(response, bytesMax) };
}

/** Reads a body as UTF-8. Rejects if it breaks off, and with `tooLarge` above `bytesMax`. */
export async function readText(
  body: AsyncIterable<Uint8Array>,
  bytesMax: number,
  tooLarge = `the answer is larger than ${bytesMax} bytes`,
): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.byteLength;
    if (bytes > bytesMax) throw new Error(tooLarge);
    text += decoder.decode(chunk, { stream: true });
  }
  return text + decoder.decode();
}

/**
 * Node leaves the connection to a proxy open if the request is aborted before the tunnel exists, or
 * if the proxy refuses the tunnel. This agent closes it when `ended` aborts.
 */
function proxyAgent(isTls: boolean, proxyEnv: NodeJS.ProcessEnv, ended: AbortSignal): HttpAgent {
  const agent = new (isTls ? HttpsAgent : HttpAgent)({ proxyEnv });
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, done) => {
    const socket = connect(options, done);
    return socket && addAbortSignal(ended, socket);
  };
  return agent;
}
