import type { Logger } from "#api/base/index.ts";

/** The parts of a connection that the limit on unread answers needs. */
export interface Reader {
  /** The bytes of answers that are still buffered. */
  readonly unsentBytes: number;
  /** Closes the connection immediately. */
  destroy(problem: string): void;
}

/** The limit on unread responses, and where closed connections are reported. */
export interface UnreadOptions {
  /** Maximum buffered bytes of answers for all clients together. */
  readonly bytesMax: number;
  readonly log: Logger;
  /** Called when a connection is closed for exceeding the limit. */
  readonly onCut: () => void;
}

/** The interval at which connections are checked. */
const LOOK_MS = 250;

/**
 * Bounds the total memory of answers that clients have not read. A single connection may buffer as
 * much as an honest client requests at once. When the total is exceeded, the connection that holds
 * the most is closed first.
 */
export class UnreadAnswers {
  readonly #readers: () => Iterable<Reader>;
  readonly #bytesMax: number;
  readonly #log: Logger;
  readonly #onCut: () => void;
  readonly #looks: NodeJS.Timeout;

  /** `readers` are the connections that are open. */
  constructor(readers: () => Iterable<Reader>, options: UnreadOptions) {
    this.#readers = readers;
    this.#bytesMax = options.bytesMax;
    this.#log = options.log;
    this.#onCut = options.onCut;
    this.#looks = setInterval(() => this.look(), LOOK_MS);
    this.#looks.unref();
  }

  /** Closes connections until the remaining ones are within the bound. */
  look(): void {
    let bytes = 0;
    const waiting: { readonly reader: Reader; readonly unsentBytes: number }[] = [];
    for (const reader of this.#readers()) {
      const { unsentBytes } = reader;
      if (unsentBytes === 0) continue;
      bytes += unsentBytes;
      waiting.push({ reader, unsentBytes });
    }
    if (bytes <= this.#bytesMax) return;
    waiting.sort((a, b) => b.unsentBytes - a.unsentBytes);
    let cut = 0;
    for (const { reader, unsentBytes } of waiting) {
      if (bytes <= this.#bytesMax) break;
      reader.destroy("its answers are not read");
      this.#onCut();
      bytes -= unsentBytes;
      cut += 1;
    }
    this.#log.warn("connections were cut: their answers are not read and fill the memory", {
      connections: cut,
    });
  }

  /** Stops the periodic checks. */
  stop(): void {
    clearInterval(this.#looks);
  }
}
