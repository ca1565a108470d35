// The body of one HTTP request, independent of the HTTP version.
import type { Claim, Inbound, ShedReason } from "../incoming/index.ts";
import { compacted, Gathering } from "./gathering.ts";

/** How reading a body ended. After "gone" the client no longer waits for a response. */
export type BodyResult =
  | { readonly kind: "body"; readonly bytes: Buffer }
  | { readonly kind: "too-large" }
  | { readonly kind: "shed"; readonly reason: ShedReason }
  | { readonly kind: "gone" };

/**
 * Reads a body whole, within a limit. The handler must ask for it before data arrives: an
 * unrequested body is dropped, or it could grow without bound.
 */
export class RequestBody {
  /** The length that the sender has declared; undefined if it declared none. */
  readonly #declaredBytes: number | undefined;
  readonly #bytes = new Gathering();
  readonly #inbound: Inbound | undefined;
  readonly #claim: Claim | undefined;
  #bytesMax = 0;
  #isWhole = false;
  #done: ((result: BodyResult) => void) | undefined;

  /** With `inbound`, the body counts against the limits of the process while it arrives. */
  constructor(declaredBytes: number | undefined, inbound?: Inbound) {
    this.#inbound = inbound;
    this.#claim = inbound?.claim((reason) => this.#finish({ kind: "shed", reason }));
    this.#declaredBytes = declaredBytes;
  }

  /** Whether the whole body has arrived. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  /** Whether a reader waits for the rest of the body. */
  get isAwaited(): boolean {
    return this.#done !== undefined;
  }

  /** Reads the body and calls `done` once, possibly before this returns. */
  read(bytesMax: number, done: (result: BodyResult) => void): void {
    this.#bytesMax = bytesMax;
    this.#done = done;
    if ((this.#declaredBytes ?? 0) > bytesMax) this.#finish({ kind: "too-large" });
    else if (this.#isWhole) this.end();
    else this.#claim?.hold(0, 0);
  }

  /** The transport calls this with each piece of the body. The piece must not change afterwards. */
  take(piece: Uint8Array): void {
    if (this.#done === undefined) return;
    const isTooLarge = this.#bytes.size + piece.length > this.#bytesMax;
    if (isTooLarge) {
      this.#finish({ kind: "too-large" });
      return;
    }
    const kept =
      this.#bytes.size === 0 && piece.length !== this.#declaredBytes ? compacted(piece) : piece;
    this.#bytes.add(kept, this.#declaredBytes ?? this.#bytesMax);
    this.#claim?.hold(this.#bytes.heldBytes, piece.length);
    // An upload in progress must not look like an idle connection until the next sweep.
    if (this.#bytes.size !== this.#declaredBytes) this.#inbound?.update();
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
    this.#claim?.release();
  }

  #finish(result: BodyResult): void {
    const done = this.#done;
    this.drop();
    done?.(result);
  }
}
