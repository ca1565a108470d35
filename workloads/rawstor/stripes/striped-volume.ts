// Presents the stripes of a volume as one block device. A request is split at the boundaries of
// chunks, and its pieces run concurrently. The stripes retry and repair by themselves.
import { assert } from "#api/base/index.ts";
import type { StripeLayout, StripePiece } from "#api/workload/rawstor/volume/volume-stripes.ts";
import {
  piecesOf,
  stripeBytesOf,
  volumeBytesOf,
} from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";

import type { DeviceHealth, RemoteDevice } from "../block-device.ts";
import { NO_DATA, SubmittedBlocks, submitTo } from "../block-request.ts";
import { RawstorError } from "../errors.ts";
import { rangeErrorOf } from "../running-calls.ts";
import type { VolumeTime } from "../volume/ports.ts";
import { SplitRequest } from "./split-request.ts";

/** The interface of one stripe that the volume uses. */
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
export class StripedVolume extends SubmittedBlocks implements RemoteDevice {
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
    super();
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

  submit(request: BlockRequest): void {
    const { offset, lengthBytes } = request;
    const refusal = this.#fenceError() ?? rangeErrorOf(offset, lengthBytes, this.#sizeBytes);
    if (refusal !== undefined) {
      request.complete(refusal, NO_DATA);
      return;
    }
    const pieces = this.#piecesOf(request);
    if (pieces.length === 0) {
      request.complete(undefined, NO_DATA);
      return;
    }
    const split = new SplitRequest(request, pieces.length, this.#fenceError);
    for (const piece of pieces) submitTo(this.#stripeOf(piece), split.partOf(piece));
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
    this.#closing ??= closeAll(this.#stripes);
    return this.#closing;
  }

  #piecesOf({ kind, offset, lengthBytes }: BlockRequest): readonly StripePiece[] {
    if (kind === "read" || kind === "write") return piecesOf(this.#layout, offset, lengthBytes);
    // The chunks of a range are adjacent within each stripe, so each stripe gets one discard.
    return this.#stripes.flatMap((_, index) => {
      if (kind === "flush") return [{ stripe: index, offset: 0, lengthBytes: 0, start: 0 }];
      const from = stripeBytesOf(this.#layout, offset, index);
      const to = stripeBytesOf(this.#layout, offset + lengthBytes, index);
      return to > from ? [{ stripe: index, offset: from, lengthBytes: to - from, start: 0 }] : [];
    });
  }

  #stripeOf({ stripe: index }: StripePiece): Stripe {
    const stripe = this.#stripes[index];
    assert(stripe !== undefined, "every stripe of the layout is open");
    return stripe;
  }

  /** A result counts only if no stripe is known to be fenced by the time that it arrives. */
  readonly #fenceError = (): RawstorError | undefined => {
    if (!this.#stopIfFenced()) return undefined;
    const message = `stripe ${String(this.#fencedIndex)}: another client has opened the volume`;
    return new RawstorError("RAWSTOR_FENCED", message);
  };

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

/** Waits until every stripe is closed, and then throws the first error. */
async function closeAll(stripes: readonly Stripe[]): Promise<void> {
  const results = await Promise.allSettled(stripes.map((stripe) => stripe.close()));
  const failed = results.find((one) => one.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}
