import { connect, createServer, type Server, type Socket } from "node:net";

import type { Rng } from "#api/base/index.ts";

/** On average, one in this many chunks of data suffers a fault. */
const TROUBLE_EVERY = 60;
const DELAY_MS_MAX = 30;
/** The longest stall. It exceeds the time after which the tests' clients consider a peer silent. */
const HALT_MS_MAX = 700;

/** A proxy on real sockets that randomly delays, stalls and cuts connections at any byte. */
export class BadNetwork {
  /** The port to which connections are forwarded. Undefined if no server listens. */
  port: number | undefined;
  /** If false, bytes pass through without faults. */
  isBad = true;
  readonly #rng: Rng;
  readonly #sockets = new Set<Socket>();
  readonly #server: Server = createServer((client) => this.#join(client));

  constructor(rng: Rng) {
    this.#rng = rng;
  }

  /** Starts listening, and returns the address to connect to. */
  listen(): Promise<string> {
    return new Promise((resolve) => {
      this.#server.listen(0, "127.0.0.1", () => {
        const address = this.#server.address();
        if (typeof address === "object") resolve(`127.0.0.1:${address?.port}`);
      });
    });
  }

  /** Connections that are open, counted at both ends. */
  get connectionCount(): number {
    return this.#sockets.size;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #join(client: Socket): void {
    if (this.port === undefined) {
      client.on("error", () => undefined).resetAndDestroy();
      return;
    }
    const server = connect(this.port, "127.0.0.1");
    this.#pass(client, server);
    this.#pass(server, client);
  }

  #pass(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on("error", () => undefined);
    from.on("close", () => {
      this.#sockets.delete(from);
      to.destroy();
    });
    from.on("end", () => to.end());
    from.on("data", (bytes: Buffer) => {
      const fate = this.isBad ? Math.floor(this.#rng.next() * TROUBLE_EVERY) : TROUBLE_EVERY;
      if (fate === 0) {
        // Data forwarded after the cut would leave a gap in the stream, which never happens in TCP.
        from.pause();
        to.write(bytes.subarray(0, Math.floor(this.#rng.next() * bytes.length)));
        setImmediate(() => to.resetAndDestroy());
        return;
      }
      to.write(bytes);
      if (fate > 4) return;
      from.pause();
      const ms = this.#rng.next() * (fate === 1 ? HALT_MS_MAX : DELAY_MS_MAX);
      setTimeout(() => from.resume(), ms);
    });
  }
}
