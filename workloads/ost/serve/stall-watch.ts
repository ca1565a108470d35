// Closes a connection whose client sent a part of a request and then nothing more. It counts checks
// instead of time, so that a busy event loop harms no client.
import type { Socket } from "node:net";

import type { Logger } from "#api/base/index.ts";

/** The watch of one connection, of either protocol. */
export class StallWatch {
  readonly #socket: Socket;
  readonly #logger: Logger;
  #silentChecks = 0;

  constructor(socket: Socket, logger: Logger) {
    this.#socket = socket;
    this.#logger = logger;
  }

  /** Records that bytes have arrived. */
  heard(): void {
    this.#silentChecks = 0;
  }

  /** Closes the socket after more than `checksMax` silent checks within one frame. */
  check(isWithinFrame: boolean, checksMax: number): void {
    if (!isWithinFrame || this.#socket.isPaused()) this.#silentChecks = 0;
    else this.#silentChecks += 1;
    if (this.#silentChecks <= checksMax) return;
    this.#logger.warn("a client sent a part of a request and stalled; its connection is closed");
    this.#socket.destroy();
  }
}
