import type { Logger } from "#api/base/index.ts";

/** A connection, as far as it matters here. */
export interface Reader {
  /** Bytes that were answered and have not left. */
  readonly unsentBytes: number;
  /** Ends it at once. */
  destroy(problem: string): void;
}

/** The limit on unread responses, and where closed connections are reported. */
export interface UnreadOptions {
  /** Bytes of answers that wait for all clients together. */
  readonly bytesMax: number;
  readonly log: Logger;
  /** A connection was cut. */
  readonly onCut: () => void;
}

/** How often connections are looked at. */
const LOOK_MS = 250;

/**
 * Answers that clients do not read wait in memory. Each connection alone may hold what an honest
 * client asks for at once; what all of them hold together is bounded here. The connection that
 * holds most is closed first, which frees the most memory.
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

  /** Cuts connections until what is left is within the bound. */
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

  /** Ends the looks. */
  stop(): void {
    clearInterval(this.#looks);
  }
}
