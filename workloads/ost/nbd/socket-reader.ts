import type { Socket } from "node:net";

/** The peer has closed the connection, or the server has. */
export class ConnectionEnded extends Error {
  override readonly name = "ConnectionEnded";
}

/**
 * Reads messages of known lengths. The socket is read only while a message is awaited, so a client
 * that sends too fast is held up by TCP. One call of {@link read} may run at a time.
 */
export class SocketReader {
  readonly #socket: Socket;
  /** The bytes that were received and are not yet part of a message. */
  #rest: Buffer = Buffer.alloc(0);
  #wake: () => void = () => undefined;
  readonly #onEvent = (): void => this.#wake();

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("readable", this.#onEvent).on("end", this.#onEvent).on("close", this.#onEvent);
  }

  /** Reads the next bytes into a buffer of their own. Throws {@link ConnectionEnded}. */
  async read(lengthBytes: number): Promise<Buffer> {
    const socket = this.#socket;
    const message = Buffer.allocUnsafe(lengthBytes);
    for (let filled = 0; ;) {
      const copied = this.#rest.copy(message, filled);
      this.#rest = this.#rest.subarray(copied);
      filled += copied;
      if (filled === lengthBytes) return message;
      const chunk = socket.read() as Buffer | null;
      if (chunk !== null) this.#rest = chunk;
      else if (socket.destroyed || socket.readableEnded) throw new ConnectionEnded();
      else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  /** Leaves the socket to TLS. Returns false if the client has sent bytes that were not read. */
  release(): boolean {
    const socket = this.#socket;
    socket.off("readable", this.#onEvent).off("end", this.#onEvent).off("close", this.#onEvent);
    return this.#rest.byteLength === 0 && socket.readableLength === 0;
  }
}
