// The body of one request over HTTP, whatever version it came in.
import { Gathering } from "./gathering.ts";

/** How reading a body ended. After "gone" the client no longer waits for a response. */
export type BodyResult =
  | { readonly kind: "body"; readonly bytes: Buffer }
  | { readonly kind: "too-large" }
  | { readonly kind: "gone" };

/**
 * Reads a body whole, within a limit. The handler must ask for it before data arrives: an
 * unrequested body is dropped, or it could grow without bound.
 */
export class RequestBody {
  /** What its sender says it has; undefined = nothing was said. */
  readonly #declaredBytes: number | undefined;
  readonly #bytes = new Gathering();
  #bytesMax = 0;
  #isWhole = false;
  #done: ((result: BodyResult) => void) | undefined;

  constructor(declaredBytes: number | undefined) {
    this.#declaredBytes = declaredBytes;
  }

  /** All of it has come. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** A reader waits for the rest of the body. */
  get isAwaited(): boolean {
    return this.#done !== undefined;
  }

  /** Tells `done` how it ends, once; maybe before this returns. */
  read(bytesMax: number, done: (result: BodyResult) => void): void {
    this.#bytesMax = bytesMax;
    this.#done = done;
    if ((this.#declaredBytes ?? 0) > bytesMax) this.#finish({ kind: "too-large" });
    else if (this.#isWhole) this.end();
  }

  /** Called by the transport: a piece, which must not change any more. */
  take(piece: Uint8Array): void {
    if (this.#done === undefined) return;
    const isTooLarge = this.#bytes.size + piece.length > this.#bytesMax;
    if (isTooLarge) this.#finish({ kind: "too-large" });
    else this.#bytes.add(piece, this.#declaredBytes ?? this.#bytesMax);
  }

  /** Called by the transport: the body is complete. */
  end(): void {
    this.#isWhole = true;
    this.#finish({ kind: "body", bytes: this.#bytes.take() });
  }

  /** Called by the transport: the rest will not come. */
  gone(): void {
    this.#finish({ kind: "gone" });
  }

  /** Discards the body. */
  drop(): void {
    this.#done = undefined;
    this.#bytes.take();
  }

  #finish(result: BodyResult): void {
    const done = this.#done;
    this.drop();
    done?.(result);
  }
}
