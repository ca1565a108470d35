import type { Socket } from "node:net";

import type { FieldList, Stream, StreamListener } from "#workloads/core/net/http2/index.ts";

import type { Inbound } from "../incoming/index.ts";
import { Http2Occupant } from "./occupant.ts";
import { Http2Transport } from "./transport.ts";
import type { Reader } from "./unread-answers.ts";

/** Accepts a client's new stream, and returns its listener. */
export type OnStream = (stream: Stream, fields: FieldList) => StreamListener;

/** The HTTP/2 connections that a server has. */
export class Http2Connections {
  readonly #transports = new Set<Http2Transport>();
  readonly #streamsMax: number;
  #isClosing = false;

  /** `streamsMax` is the number of streams that each client may have open at once. */
  constructor(streamsMax: number) {
    this.#streamsMax = streamsMax;
  }

  /** The open connections. */
  get all(): Iterable<Reader> {
    return this.#transports;
  }

  /**
   * Serves a connection whose bytes begin with the client's preface. With `inbound`, it counts
   * against the limits of the process.
   */
  serve(socket: Socket, onStream: OnStream, inbound?: Inbound): void {
    const peerAddress = socket.remoteAddress ?? "";
    const transport: Http2Transport = new Http2Transport(socket, {
      role: "server",
      opened: (stream, fields) => {
        stream.peerAddress = peerAddress;
        return onStream(stream, fields);
      },
      streamsMax: this.#streamsMax,
      onClose: () => {
        this.#transports.delete(transport);
        occupant?.closed();
      },
    });
    const occupant = inbound && new Http2Occupant(transport, inbound);
    // The transport's own listener runs first.
    if (occupant !== undefined) {
      socket.on("data", ({ length }: Buffer) => occupant.received(length));
    }
    this.#transports.add(transport);
    if (this.#isClosing) transport.connection.close();
  }

  /** Lets `answer` end each open stream, and then sends the answers and a GOAWAY at once. */
  abandon(answer: (listener: StreamListener) => void): void {
    for (const transport of this.#transports) {
      for (const listener of transport.connection.listeners) answer(listener);
      transport.sendGoaway();
    }
  }

  /** Makes every connection refuse new streams, and close after its last stream. */
  close(): void {
    this.#isClosing = true;
    for (const { connection } of this.#transports) connection.close();
  }
}
