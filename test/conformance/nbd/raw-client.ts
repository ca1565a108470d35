// An NBD client that sends exactly the bytes that a test specifies, even those that QEMU never
// would. Its numbers are written out from the specification, so that it shares nothing with the
// server.
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";

import { waitUntil } from "#test/support/wait.ts";

/** An unsigned big-endian integer. */
export function integer(bytes: number, value: number | bigint): Buffer {
  return Buffer.from(value.toString(16).padStart(2 * bytes, "0"), "hex");
}

/** Encodes an option with its header. */
export function optionMessage(option: number, data: Buffer = Buffer.alloc(0)): Buffer {
  return Buffer.concat([
    Buffer.from("IHAVEOPT"),
    integer(4, option),
    integer(4, data.length),
    data,
  ]);
}

/** Encodes the data of the options INFO and GO. */
export function nameData(name: string): Buffer {
  return Buffer.concat([integer(4, name.length), Buffer.from(name), integer(2, 0)]);
}

/** A request. */
export interface RawRequest {
  readonly type: number;
  readonly flags?: number;
  readonly offset?: number | bigint;
  readonly length?: number;
  readonly data?: Buffer;
}

/** One connection to a server on loopback. */
export class RawClient {
  socket: Socket;
  isClosed = false;
  #received = Buffer.alloc(0);

  constructor(port: number, localAddress = "127.0.0.1") {
    this.socket = this.#follow(connect({ host: "127.0.0.1", port, localAddress }));
  }

  /** Reads the greeting and sends the client's flags. */
  async greet(flags = 3): Promise<this> {
    await this.take(18);
    this.socket.write(integer(4, flags));
    return this;
  }

  /** Greets, and starts TLS. */
  async secure(psk: Buffer, flags = 3): Promise<this> {
    await this.greet(flags);
    await this.option(5);
    this.socket.removeAllListeners("data");
    const tls = connectTls({
      socket: this.socket,
      ciphers: "TLS_AES_128_GCM_SHA256",
      pskCallback: () => ({ psk, identity: "qemu" }),
      checkServerIdentity: () => undefined,
    });
    this.socket = this.#follow(tls);
    await once(tls, "secureConnect");
    return this;
  }

  /** Sends an option, and returns the type of its final reply. */
  async option(option: number, data?: Buffer): Promise<number> {
    this.socket.write(optionMessage(option, data));
    for (;;) {
      const head = await this.take(20);
      await this.take(head.readUInt32BE(16));
      const type = head.readUInt32BE(12);
      if (type !== 2 && type !== 3) return type;
    }
  }

  send({ type, flags = 0, offset = 0, data, length = data?.length ?? 0 }: RawRequest): void {
    const head = [integer(4, 0x25609513), integer(2, flags), integer(2, type), integer(8, 7)];
    const range = [integer(8, offset), integer(4, length)];
    this.socket.write(Buffer.concat([...head, ...range, data ?? Buffer.alloc(0)]));
  }

  /** Sends a request, and returns the error of its reply. */
  async request(request: RawRequest): Promise<number> {
    this.send(request);
    return (await this.take(16)).readUInt32BE(4);
  }

  /** The next bytes; throws if the server closes first. */
  async take(length: number): Promise<Buffer> {
    await this.#until("an answer", () => this.#received.length >= length || this.isClosed);
    if (this.#received.length < length) throw new Error("the server closed the connection");
    const taken = this.#received.subarray(0, length);
    this.#received = this.#received.subarray(length);
    return taken;
  }

  async closed(): Promise<void> {
    await this.#until("the server to close", () => this.isClosed);
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    await waitUntil(isDone, { what, deadlineMs: 30_000, intervalMs: 2 });
  }

  #follow(socket: Socket): Socket {
    return socket
      .on("data", (chunk: Buffer) => (this.#received = Buffer.concat([this.#received, chunk])))
      .on("error", () => socket.destroy())
      .on("close", () => (this.isClosed = true));
  }
}
