/** Reset streams are remembered longer than those that ended normally. */
const RESET_KEPT = 256;
const ENDED_KEPT = 64;

/**
 * Remembers recently closed streams. Frames for a stream that we reset may still be in flight and
 * are ignored; frames for other closed streams are an error of the peer (RFC 9113, 5.1).
 */
export class ClosedStreams {
  readonly #reset = new Int32Array(RESET_KEPT);
  readonly #ended = new Int32Array(ENDED_KEPT);
  #nextReset = 0;
  #nextEnded = 0;

  /** Records a closed stream. `isCut` means that we reset it before the peer had finished. */
  add(id: number, isCut: boolean): void {
    if (isCut) {
      this.#reset[this.#nextReset] = id;
      this.#nextReset = (this.#nextReset + 1) % RESET_KEPT;
    } else {
      this.#ended[this.#nextEnded] = id;
      this.#nextEnded = (this.#nextEnded + 1) % ENDED_KEPT;
    }
  }

  /** How a stream closed; undefined if it was never opened or is no longer remembered. */
  howEnded(id: number): "reset" | "ended" | undefined {
    if (this.#reset.includes(id)) return "reset";
    return this.#ended.includes(id) ? "ended" : undefined;
  }
}
