// Clients that begin requests at a server on loopback and never finish them.
import { once } from "node:events";
import type { ClientHttp2Session, ClientHttp2Stream, OutgoingHttpHeaders } from "node:http2";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";

/** The prefix of a gRPC message of this size. */
export function grpcPrefix(bytes: number): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(bytes, 1);
  return prefix;
}

/**
 * Opens such clients, and closes them all. The server is expected to cut them, so errors are
 * ignored.
 */
export class StalledClients {
  readonly sockets: Socket[] = [];
  readonly #sessions: ClientHttp2Session[] = [];

  /** A connection that sends these bytes. Resolves when they have left, or it was closed. */
  async raw(port: number, ...pieces: readonly (string | Uint8Array)[]): Promise<Socket> {
    const socket = connect(port, "127.0.0.1").on("error", () => socket.destroy());
    this.sockets.push(socket.resume());
    await once(socket, "connect");
    for (const piece of pieces) await new Promise((resolve) => socket.write(piece, resolve));
    return socket;
  }

  /** An HTTP/2 connection; with `ca`, over TLS. */
  session(port: number, ca?: string): ClientHttp2Session {
    const url = `${ca === undefined ? "http" : "https"}://127.0.0.1:${port}`;
    const session = connectHttp2(url, { ca, maxSessionMemory: 4096 });
    this.#sessions.push(session.on("error", () => session.destroy()));
    return session;
  }

  /** A request without an end. Resolves when the pieces have left, or the stream was closed. */
  async request(
    session: ClientHttp2Session,
    headers: OutgoingHttpHeaders,
    ...pieces: readonly Uint8Array[]
  ): Promise<ClientHttp2Stream> {
    const stream = session.request({ ":method": "POST", ...headers });
    stream.on("error", () => stream.destroy()).resume();
    const closed = new Promise((resolve) => stream.once("close", resolve));
    for (const piece of pieces) {
      await Promise.race([closed, new Promise((resolve) => stream.write(piece, resolve))]);
    }
    return stream;
  }

  close(): void {
    for (const client of [...this.sockets.splice(0), ...this.#sessions.splice(0)]) client.destroy();
  }
}
