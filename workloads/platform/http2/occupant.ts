import type { Claim, Inbound, Occupant } from "../incoming/index.ts";
import type { Http2Transport } from "./transport.ts";

/** Estimated memory of a connection without streams: its write buffer and its HPACK table. */
const CONNECTION_BYTES = 40 * 1024;

/** A server's HTTP/2 connection, as the limits of the process see it. */
export class Http2Occupant implements Occupant {
  readonly #transport: Http2Transport;
  readonly #inbound: Inbound;
  /** The claim for an unfinished preface, frame or header block. It has a body's deadline. */
  readonly #frames: Claim;

  constructor(transport: Http2Transport, inbound: Inbound) {
    this.#transport = transport;
    this.#inbound = inbound;
    this.#frames = inbound.claimAlone(() => transport.destroy("the peer does not finish a frame"));
    inbound.occupant = this;
    this.received(0);
  }

  get isBusy(): boolean {
    return this.#transport.connection.streamLoad.servedCount > 0;
  }

  get keptBytes(): number {
    const { unservedBytes } = this.#transport.connection.streamLoad;
    return unservedBytes + (this.isBusy ? 0 : CONNECTION_BYTES);
  }

  shed(): void {
    // A proxy sends the requests of many clients on one connection; the running ones must continue.
    if (this.isBusy) this.#transport.connection.resetUnserved();
    else {
      this.#transport.dismiss();
      this.#inbound.close();
    }
  }

  /** Called after the connection has processed this many bytes. */
  received(bytes: number): void {
    const { unfinishedBytes } = this.#transport.connection;
    if (unfinishedBytes === undefined) this.#frames.release();
    else this.#frames.hold(unfinishedBytes, bytes);
    this.#inbound.update();
  }

  /** Called when the connection has closed. */
  closed(): void {
    this.#frames.release();
  }
}
