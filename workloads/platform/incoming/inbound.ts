import type { Socket } from "node:net";

import { Claim, type Budget, type Share, type ShedReason } from "./budget.ts";

/** The protocol that is served on a connection. */
export interface Occupant {
  /**
   * True while a request is being executed. Other limits bound such requests, so the socket is not
   * counted.
   */
  readonly isBusy: boolean;
  /** The estimated memory for all but the bodies: headers, buffers and waiting requests. */
  readonly keptBytes: number;
  /** Frees `keptBytes`, and closes the connection unless it is busy. */
  shed(): void;
}

/** The two budgets of a process; see limits.ts. */
export interface Budgets {
  readonly bodies: Budget;
  readonly connections: Budget;
}

/** Estimated memory of a socket, and of the TLS state on top of it. */
const SOCKET_BYTES = 6 * 1024;
const TLS_BYTES = 48 * 1024;

/** One accepted connection, as the limits of the process see it. */
export class Inbound {
  /** The connection's protocol handler. The server sets it once it knows the protocol. */
  occupant: Occupant;
  /** Called when the connection is shed for its memory. */
  onShed: () => void = () => undefined;
  readonly #socket: Socket;
  readonly #socketBytes: number;
  readonly #bodies: Budget;
  readonly #bodyShare: Share = { bytes: 0 };
  readonly #claim: Claim;
  /** The socket's count of bytes read at the last update. */
  #bytesRead = 0;
  /** Set by `forget`, and never reset. */
  #isForgotten = false;

  /** `socket` is the TCP socket, also if it carries TLS. */
  constructor(socket: Socket, isTls: boolean, { bodies, connections }: Budgets) {
    this.#socket = socket;
    this.#socketBytes = SOCKET_BYTES + (isTls ? TLS_BYTES : 0);
    this.#bodies = bodies;
    this.occupant = { isBusy: false, keptBytes: 0, shed: () => this.close() };
    this.#claim = new Claim(connections, { bytes: 0 }, () => {
      // The connection may have become busy since the last update.
      if (this.occupant.isBusy && this.occupant.keptBytes === 0) return;
      this.onShed();
      this.occupant.shed();
    });
  }

  /** See {@link Claim.costAt}. */
  costAt(nowMs: number): number {
    return this.#claim.costAt(nowMs);
  }

  /** A claim for a body or a message that arrives on this connection. Its owner releases it. */
  claim(onShed: (reason: ShedReason) => void): Claim {
    return new Claim(this.#bodies, this.#bodyShare, onShed);
  }

  /**
   * A claim whose shedding closes the connection. It is judged by its own size alone, so that large
   * bodies do not end the other requests of their connection.
   */
  claimAlone(onShed: (reason: ShedReason) => void): Claim {
    return new Claim(this.#bodies, { bytes: 0 }, onShed);
  }

  /** Recounts the connection's memory. Every sweep calls it, and a server after a burst. */
  update(): void {
    if (this.#isForgotten) return;
    const { isBusy, keptBytes } = this.occupant;
    const bytes = keptBytes + (isBusy ? 0 : this.#socketBytes);
    const { bytesRead } = this.#socket;
    const receivedBytes = bytesRead - this.#bytesRead;
    this.#bytesRead = bytesRead;
    if (bytes === 0) this.#claim.release();
    else this.#claim.hold(bytes, receivedBytes);
  }

  /** Stops counting the connection: it has closed, or its certificate was verified. */
  forget(): void {
    this.#isForgotten = true;
    this.#claim.release();
  }

  /** Closes the connection at once. */
  close(): void {
    this.forget();
    this.#socket.destroy();
  }
}
