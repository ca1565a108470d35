// The request of a watch and the events that its client receives, without a connection.
import type { BodyResult } from "#workloads/platform/bytes/index.ts";

import type { Exchange, ResponseStream } from "../../serve/exchange.ts";

type Fields = Readonly<Record<string, string>>;

/** A client that reads everything at once, until it is paused. */
export class TestClient implements Exchange {
  readonly method: string;
  readonly path: string;
  readonly query = "";
  readonly peerAddress = "";
  readonly headers: Fields;
  status: number | undefined;
  fields: Fields = {};
  /** The part of the response body that has arrived so far. */
  text = "";
  end: "ended" | "aborted" | undefined;
  readonly #body: string;
  #isPaused = false;
  #isBusy = false;
  #onDrained: (() => void) | undefined;
  #onGone: (() => void) | undefined;
  #onMessage: ((text: string) => void) | undefined;

  constructor(asked: {
    readonly object?: string;
    readonly body?: string;
    /** Replaces "watches" in the path. */
    readonly route?: "feeds" | "presence";
    /** A token or an API key. */
    readonly as?: string;
    readonly headers?: Fields;
    /** Requests the object's changes with this method, instead of a watch. */
    readonly changes?: "GET" | "HEAD";
  }) {
    this.method = asked.changes ?? "POST";
    const stream = asked.changes === undefined ? `${asked.route ?? "watches"}/get` : "changes";
    this.path = `/api/class/p.C/0/objects/${asked.object ?? "one"}/${stream}`;
    this.#body = asked.body ?? "";
    const credential = asked.as === undefined ? {} : { authorization: `Bearer ${asked.as}` };
    this.headers = { ...asked.headers, ...credential };
  }

  /** The values of the result events. */
  get values(): readonly unknown[] {
    return this.dataOf("result").map((data) => (data as { readonly value: unknown }).value);
  }

  /** The versions of the change events. */
  get versions(): readonly number[] {
    return this.dataOf("change").map((data) => (data as { readonly version: number }).version);
  }

  /** The data of the error event. */
  get error(): unknown {
    return this.dataOf("error")[0];
  }

  /** Stops reading, so that the next write stays buffered in the gateway. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = this.#isBusy = false;
    this.#onDrained?.();
  }

  leave(): void {
    this.#onGone?.();
  }

  /** Sends a text, as on a channel of a socket. */
  send(text: string): void {
    this.#onMessage?.(text);
  }

  onMessage(listener: (text: string) => void): void {
    this.#onMessage = listener;
  }

  readBody(bytesMax: number, done: (result: BodyResult) => void): void {
    const bytes = Buffer.from(this.#body);
    done(bytes.length > bytesMax ? { kind: "too-large" } : { kind: "body", bytes });
  }

  respond(status: number, fields: Fields, body: Uint8Array | string = ""): void {
    [this.status, this.fields, this.text] = [status, fields, Buffer.from(body).toString()];
  }

  openStream(fields: Fields, onDrained: () => void): ResponseStream {
    this.respond(200, fields);
    this.#onDrained = onDrained;
    const isBusy = (): boolean => this.#isBusy;
    const write = (bytes: Uint8Array = new Uint8Array(0)): void => {
      this.text += Buffer.from(bytes).toString();
      this.#isBusy = this.#isPaused;
    };
    return {
      get isBusy() {
        return isBusy();
      },
      write,
      end: (bytes) => {
        write(bytes);
        this.end = "ended";
      },
      abort: () => void (this.end = "aborted"),
    };
  }

  onGone(listener: () => void): void {
    this.#onGone = listener;
  }

  /** The data of the events with this name. */
  dataOf(event: string): readonly unknown[] {
    const found = this.text.matchAll(
      new RegExp(`^event: ${event}\n(?:id: .*\n)?data: (.*)$`, "gm"),
    );
    return [...found].map(([, json = ""]): unknown => JSON.parse(json));
  }
}
