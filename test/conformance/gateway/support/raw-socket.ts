// A WebSocket to a gateway that sends any frame, and keeps what it receives.
import { once } from "node:events";

import { WebSocket, type ClientOptions } from "ws";

import type { GatewayFrame, HeadFrame } from "#api/workload/oaas/calls/socket.ts";
import { SOCKET_PATH, SOCKET_PROTOCOL } from "#api/workload/oaas/calls/socket.ts";
import { waitUntil } from "#test/support/wait.ts";

/** Waits until a condition holds. */
export function until<T>(what: string, condition: () => T | Promise<T>) {
  return waitUntil(condition, { what, deadlineMs: 30_000, intervalMs: 10 });
}

/** A client that gives no credit by itself. */
export class RawSocket {
  readonly ws: WebSocket;
  readonly frames: GatewayFrame[] = [];
  /** The code and reason of the close. */
  readonly closed: Promise<readonly [number, string]>;
  readonly #bodies = new Map<number, string>();
  #lastChannel = 0;

  private constructor(ws: WebSocket) {
    this.ws = ws;
    this.closed = new Promise((resolve) => {
      ws.on("close", (code, reason) => resolve([code, String(reason)]));
    });
    ws.on("message", (data: Buffer, isBinary) => {
      if (!isBinary) this.frames.push(JSON.parse(String(data)) as GatewayFrame);
      else {
        const channel = data.readUInt32BE(0);
        this.#bodies.set(channel, this.bodyOf(channel) + data.toString("utf8", 4));
      }
    });
  }

  /** Rejects if the handshake is refused. `url` is that of the gateway. */
  static async connect(url: string, options: ClientOptions = {}): Promise<RawSocket> {
    const socket = new RawSocket(new WebSocket(url + SOCKET_PATH, SOCKET_PROTOCOL, options));
    await once(socket.ws, "open");
    return socket;
  }

  send(frame: object): void {
    this.ws.send(JSON.stringify(frame));
  }

  /** Opens a channel, and returns its number. */
  open(path: string, headers: Readonly<Record<string, string>> = {}, body = ""): number {
    const channel = (this.#lastChannel += 1);
    this.send({ type: "open", channel, path, headers, body });
    return channel;
  }

  headOf(channel: number): Promise<HeadFrame> {
    return until(`the head of channel ${channel}`, () =>
      this.frames.find((one): one is HeadFrame => one.type === "head" && one.channel === channel),
    );
  }

  /** Opens a channel, and returns its status, followed by the code of an error. */
  async ask(...request: Parameters<RawSocket["open"]>): Promise<string> {
    const { status, body = "" } = await this.headOf(this.open(...request));
    return `${status} ${/"code":"(\w+)"/.exec(body)?.[1] ?? ""}`.trim();
  }

  bodyOf(channel: number): string {
    return this.#bodies.get(channel) ?? "";
  }

  /** Waits until the body of a channel contains a text. */
  async shows(channel: number, text: string): Promise<void> {
    await until(`${text} on channel ${channel}`, () => this.bodyOf(channel).includes(text));
  }
}
