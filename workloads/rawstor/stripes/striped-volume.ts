// Presents the stripes of a volume as one block device. A request is split at the boundaries of
// chunks, and its pieces run concurrently. The stripes retry and repair by themselves.
import { assert } from "#api/base/index.ts";
import type { StripeLayout, StripePiece } from "#api/workload/volume-stripes.ts";
import { piecesOf, stripeBytesOf, volumeBytesOf } from "#api/workload/volume-stripes.ts";

import type { DeviceHealth, RemoteDevice } from "../block-device.ts";
import { RawstorError } from "../errors.ts";
import type { VolumeTime } from "../volume/ports.ts";

/** What the volume needs of one stripe. */
export interface Stripe extends RemoteDevice {
  readonly isFenced: boolean;
  readonly attachmentNumber: number | undefined;
}

/** How often the stripes are checked for a fence, so that an idle or waiting volume stops too. */
const FENCE_CHECK_MS = 500;

/**
 * A volume of several open stripes. Once one stripe is fenced, another client has the volume: all
 * stripes are aborted, and every waiting or later call fails with RAWSTOR_FENCED.
 */
export class StripedVolume implements RemoteDevice {
  readonly #layout: StripeLayout;
  readonly #stripes: readonly Stripe[];
  readonly #time: VolumeTime;
  /** Updated only by `resized`, although the stripes grow by themselves. */
  #sizeBytes: number;
  /** The index of the first stripe that was found fenced. Never reset. */
  #fencedIndex: number | undefined;
  #cancelCheck: () => void = () => undefined;
  #closing: Promise<void> | undefined;

  constructor(layout: StripeLayout, stripes: readonly Stripe[], time: VolumeTime) {
    this.#layout = layout;
    this.#stripes = stripes;
    this.#time = time;
    this.#sizeBytes = volumeBytesOf(
      layout,
      stripes.map(({ sizeBytes }) => sizeBytes),
    );
    this.#watchForFence();
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get attachmentNumber(): number | undefined {
    return this.#stripes[0]?.attachmentNumber;
  }

  /** The worst health among the stripes: fenced, then in doubt, then the longest wait. */
  get health(): DeviceHealth {
    let worst: DeviceHealth = { kind: "serving" };
    for (const [index, { health }] of this.#stripes.entries()) {
      if (health.kind === "serving" || severityOf(health) <= severityOf(worst)) continue;
      worst = { ...health, reason: `stripe ${String(index)}: ${health.reason}` };
    }
    return worst;
  }

  async read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    const pieces = this.#split(offset, lengthBytes);
    const parts = await this.#all(
      pieces.map((piece) => this.#stripeOf(piece).read(piece.offset, piece.lengthBytes)),
    );
    if (parts.length === 1 && parts[0] !== undefined) return parts[0];
    const data = new Uint8Array(lengthBytes);
    for (const [at, part] of parts.entries()) data.set(part, pieces[at]?.start);
    return data;
  }

  async write(
    offset: number,
    data: Uint8Array,
    options?: { readonly sync?: boolean },
  ): Promise<void> {
    await this.#all(
      this.#split(offset, data.byteLength).map((piece) => {
        const part = data.subarray(piece.start, piece.start + piece.lengthBytes);
        return this.#stripeOf(piece).write(piece.offset, part, options);
      }),
    );
  }

  async flush(): Promise<void> {
    this.#assertNotFenced();
    await this.#all(this.#stripes.map((stripe) => stripe.flush()));
  }

  /** The chunks of a range are adjacent within each stripe, so each stripe gets one request. */
  async discard(offset: number, lengthBytes: number): Promise<void> {
    this.#assertUsable(offset, lengthBytes);
    await this.#all(
      this.#stripes.flatMap((stripe, index) => {
        const from = stripeBytesOf(this.#layout, offset, index);
        const to = stripeBytesOf(this.#layout, offset + lengthBytes, index);
        return to > from ? [stripe.discard(from, to - from)] : [];
      }),
    );
  }

  async resized(): Promise<number> {
    const sizes = await Promise.all(this.#stripes.map((stripe) => stripe.resized()));
    this.#sizeBytes = Math.max(this.#sizeBytes, volumeBytesOf(this.#layout, sizes));
    return this.#sizeBytes;
  }

  abort(): void {
    this.#cancelCheck();
    for (const stripe of this.#stripes) stripe.abort();
  }

  close(): Promise<void> {
    this.#cancelCheck();
    this.#closing ??= settle(this.#stripes.map((stripe) => stripe.close())).then(() => undefined);
    return this.#closing;
  }

  #split(offset: number, lengthBytes: number): readonly StripePiece[] {
    this.#assertUsable(offset, lengthBytes);
    return piecesOf(this.#layout, offset, lengthBytes);
  }

  #stripeOf({ stripe: index }: StripePiece): Stripe {
    const stripe = this.#stripes[index];
    assert(stripe !== undefined, "every stripe of the layout is open");
    return stripe;
  }

  /** A result counts only if no stripe is known to be fenced by the time that it arrives. */
  async #all<T>(calls: readonly Promise<T>[]): Promise<readonly T[]> {
    try {
      return await settle(calls);
    } finally {
      this.#assertNotFenced();
    }
  }

  #assertUsable(offset: number, lengthBytes: number): void {
    this.#assertNotFenced();
    if (offset >= 0 && offset + lengthBytes <= this.#sizeBytes) return;
    const what = `${String(lengthBytes)} bytes at ${String(offset)}`;
    const message = `${what} reach beyond the end at ${String(this.#sizeBytes)}`;
    throw new RawstorError("RAWSTOR_NO_SPACE", message);
  }

  #assertNotFenced(): void {
    if (!this.#stopIfFenced()) return;
    const message = `stripe ${String(this.#fencedIndex)}: another client has opened the volume`;
    throw new RawstorError("RAWSTOR_FENCED", message);
  }

  /** Aborts all stripes when the first one is found fenced. Returns whether one is fenced. */
  #stopIfFenced(): boolean {
    if (this.#fencedIndex !== undefined) return true;
    const index = this.#stripes.findIndex(({ isFenced }) => isFenced);
    if (index < 0) return false;
    this.#fencedIndex = index;
    this.abort();
    return true;
  }

  #watchForFence(): void {
    this.#cancelCheck = this.#time.schedule(FENCE_CHECK_MS, () => {
      if (!this.#stopIfFenced()) this.#watchForFence();
    });
  }
}

function severityOf(health: DeviceHealth): number {
  if (health.kind === "serving") return 0;
  if (health.kind === "waiting") return health.forMs;
  return health.code === "RAWSTOR_FENCED" ? Infinity : Number.MAX_VALUE;
}

/**
 * Waits for every call, so that the caller may reuse its buffer, and then throws the first error.
 * Lost writes take precedence, because a stripe reports them only once.
 */
async function settle<T>(calls: readonly Promise<T>[]): Promise<readonly T[]> {
  const values: T[] = [];
  const errors: unknown[] = [];
  for (const result of await Promise.allSettled(calls)) {
    if (result.status === "fulfilled") values.push(result.value);
    else errors.push(result.reason);
  }
  if (errors.length === 0) return values;
  const isInDoubt = (cause: unknown): boolean =>
    cause instanceof RawstorError && cause.code === "RAWSTOR_IN_DOUBT";
  throw errors.find(isInDoubt) ?? errors[0];
}
