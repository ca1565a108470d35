import type { FieldList, Stream, StreamListener } from "#workloads/core/net/http2/index.ts";
import { encodeFields, fieldOf, Http2Code, joinedValues } from "#workloads/core/net/http2/index.ts";
import type { HeaderSource } from "#workloads/core/net/rest/index.ts";
import { RequestBody, type BodyResult } from "#workloads/platform/bytes/index.ts";
import type { Inbound } from "#workloads/platform/incoming/index.ts";

import { splitTarget, type Exchange, type ResponseStream } from "./exchange.ts";

/** The "100 Continue" for a client that waits before sending its body (RFC 9110, 10.1.1). */
const CONTINUE = encodeFields([":status", "100"]);

/**
 * One REST request over HTTP/2 and its response.
 *
 * It is the stream's listener.
 */
export class Http2Exchange implements Exchange, StreamListener {
  readonly method: string;
  readonly path: string;
  readonly query: string;
  readonly headers: HeaderSource;
  readonly peerAddress: string;
  readonly #stream: Stream;
  readonly #body: RequestBody;
  #onGone: (() => void) | undefined;
  readonly #expectsContinue: boolean;
  #isAnswered = false;
  /** Set by `openStream`; reset when the stream ends or the client goes. */
  #onDrained: (() => void) | undefined;

  constructor(stream: Stream, fields: FieldList, inbound?: Inbound) {
    const { path, query } = splitTarget(fieldOf(fields, ":path") ?? "/");
    this.method = fieldOf(fields, ":method") ?? "GET";
    this.path = path;
    this.query = query;
    this.headers = headersOf(fields);
    this.peerAddress = stream.peerAddress;
    const length = fieldOf(fields, "content-length");
    this.#expectsContinue = fieldOf(fields, "expect")?.toLowerCase() === "100-continue";
    this.#body = new RequestBody(length === undefined ? undefined : Number(length), inbound);
    this.#stream = stream;
  }

  readBody(bytesMax: number, done: (result: BodyResult) => void): void {
    this.#body.read(bytesMax, done);
    if (this.#expectsContinue && this.#body.isAwaited) this.#stream.sendFields(CONTINUE, false);
  }

  respond(
    status: number,
    headers: Readonly<Record<string, string>>,
    content?: Uint8Array | string,
  ): void {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    this.#body.drop();
    const body = typeof content === "string" ? Buffer.from(content) : content;
    const isBare = status === 204 || status === 304;
    const hasBody = !isBare && this.method !== "HEAD" && body !== undefined && body.length > 0;
    const fields = [":status", String(status), ...Object.entries(headers).flat()];
    if (!isBare) fields.push("content-length", String(body?.length ?? 0));
    this.#stream.sendFields(encodeFields(fields), !hasBody);
    if (hasBody) this.#stream.send(body, true);
  }

  openStream(
    headers: Readonly<Record<string, string>>,
    onDrained: () => void,
  ): ResponseStream | undefined {
    if (this.#isAnswered) return undefined;
    this.#isAnswered = true;
    this.#onDrained = onDrained;
    this.#body.drop();
    const stream = this.#stream;
    stream.setServed(true);
    stream.sendFields(encodeFields([":status", "200", ...Object.entries(headers).flat()]), false);
    return {
      get isBusy() {
        return stream.unsentBytes > 0;
      },
      write: (bytes) => stream.send(bytes),
      end: (bytes = new Uint8Array(0)) => {
        this.#onDrained = undefined;
        stream.send(bytes, true);
      },
      abort: () => {
        this.#onDrained = undefined;
        stream.reset(Http2Code.cancel);
      },
    };
  }

  onGone(listener: () => void): void {
    this.#onGone = listener;
  }

  /** Called by the stream with each piece of the request body. */
  data(bytes: Uint8Array): void {
    this.#body.take(bytes);
  }

  /** Called by the stream when the request is complete. */
  end(): void {
    this.#stream.setServed(true);
    this.#body.end();
  }

  /** Called by the stream when its buffered output has been sent. */
  drained(): void {
    this.#onDrained?.();
  }

  /** Called by the stream when it is reset or its connection is lost. */
  gone(): void {
    if (this.#isAnswered && this.#onDrained === undefined) return;
    this.#isAnswered = true;
    this.#onDrained = undefined;
    this.#body.gone();
    this.#onGone?.();
  }
}

/**
 * Returns the header fields by name. The values of a repeated field are joined, as over HTTP/1.1.
 */
function headersOf(fields: FieldList): HeaderSource {
  const headers: Record<string, string> = {};
  for (let at = 0; at < fields.length; at += 2) {
    const name = fields[at] ?? "";
    const value = fields[at + 1] ?? "";
    // A client may send a field that is called "constructor".
    const before = Object.hasOwn(headers, name) ? headers[name] : undefined;
    headers[name] = before === undefined ? value : joinedValues(name, before, value);
  }
  return headers;
}
