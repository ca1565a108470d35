/** Kept longer, since only streams that were cut short are here. */
const RESET_KEPT = 256;
const ENDED_KEPT = 64;

/**
 * The streams that closed last. Frames may still be on their way to those that we reset, and are
 * ignored; any others are a mistake of the peer (RFC 9113, 5.1).
 */
export class ClosedStreams {
  readonly #reset = new Int32Array(RESET_KEPT);
  readonly #ended = new Int32Array(ENDED_KEPT);
  #nextReset = 0;
  #nextEnded = 0;

  /** `isCut`: we reset it, and the peer had not said everything. */
  add(id: number, isCut: boolean): void {
    if (isCut) {
      this.#reset[this.#nextReset] = id;
      this.#nextReset = (this.#nextReset + 1) % RESET_KEPT;
    } else {
      this.#ended[this.#nextEnded] = id;
      this.#nextEnded = (this.#nextEnded + 1) % ENDED_KEPT;
    }
  }

  /** How a stream closed; undefined = it never opened, or long ago. */
  howEnded(id: number): "reset" | "ended" | undefined {
    if (this.#reset.includes(id)) return "reset";
    return this.#ended.includes(id) ? "ended" : undefined;
  }
}
