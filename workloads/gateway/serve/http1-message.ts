import { IncomingMessage } from "node:http";

/** Receives the chunks of a request body. */
export interface BodyReader {
  take(piece: Buffer): void;
  end(): void;
}

/**
 * A request of node:http whose body goes straight to its reader. Reading a body as a stream would
 * take several turns of the event loop, although most bodies arrive with their headers and all are
 * read whole.
 */
export class Http1Message extends IncomingMessage {
  #reader: BodyReader | undefined;

  /** Passes the body to `reader`, including the part that is already buffered. */
  readInto(reader: BodyReader): void {
    if (this.readableLength === 0 && !this.complete) {
      this.#reader = reader;
      return;
    }
    this.on("data", (piece: Buffer) => reader.take(piece));
    this.on("end", () => reader.end());
  }

  /** Called by Node with each piece of the body, and with null at its end. */
  override push(piece: Buffer | null, encoding?: BufferEncoding): boolean {
    const reader = this.#reader;
    if (reader === undefined) return super.push(piece, encoding);
    if (piece === null) reader.end();
    else reader.take(piece);
    return true;
  }

  /** Node's server calls this after the response was sent, to read the rest of the body. */
  override resume(): this {
    return this.#reader === undefined ? super.resume() : this;
  }
}
