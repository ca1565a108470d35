// Shows the chunks of an answer in a way that the AI SDK can take back.
//
// Its chunk `reset-step` removes only the parts after the last `start-step`, and a retry withdraws
// all steps of a try. So a draft is shown as one step, and the stored message has the real ones.
import type { UIMessageChunk } from "ai";

/** Turns the chunks and resets of one call into the chunks for a `Chat`. */
export class Draft {
  readonly #show: (chunk: UIMessageChunk) => void;
  /** The chunks of the current try. Undefined before its `start`, when chunks are useless. */
  #chunks: UIMessageChunk[] | undefined;
  /** Set by the first `start`. */
  #hasStep = false;

  constructor(show: (chunk: UIMessageChunk) => void) {
    this.#show = show;
  }

  add(chunk: UIMessageChunk): void {
    if (chunk.type === "start") return this.#begin(chunk);
    if (this.#chunks === undefined) return;
    if (chunk.type === "reset-step") {
      // The AI SDK itself repeats a step of the model, and the earlier steps still count.
      const stepAt = this.#chunks.findLastIndex(({ type }) => type === "start-step");
      return this.reset(this.#chunks.slice(0, Math.max(stepAt + 1, 1)));
    }
    this.#chunks.push(chunk);
    if (chunk.type !== "start-step") this.#show(chunk);
  }

  /** Shows these chunks in place of all earlier ones. */
  reset(kept: readonly UIMessageChunk[]): void {
    if (this.#hasStep) this.#show({ type: "reset-step" });
    this.#chunks = undefined;
    for (const chunk of kept) this.add(chunk);
  }

  #begin(start: UIMessageChunk): void {
    this.#chunks = [start];
    this.#show(start);
    this.#show({ type: this.#hasStep ? "reset-step" : "start-step" });
    this.#hasStep = true;
  }
}
