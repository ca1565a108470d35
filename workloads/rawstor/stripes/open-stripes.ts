// Opens all stripes of a volume. Stripe 0 comes first, because it decides whether this client may
// have the volume and tells the layout. A volume without stripes is a list of one.
import { errorMessage } from "#api/base/index.ts";
import type { MapStripe, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { stripeIdsOf } from "#api/workload/rawstor/volume/volume-stripes.ts";

import { RawstorError } from "../errors.ts";
import type { RedundantVolume, RedundantVolumeOptions } from "../volume/redundant-volume.ts";
import { openRedundantVolume } from "../volume/redundant-volume.ts";
import { SnapshotTaker } from "../volume/snapshot-taker.ts";
import { StripedVolume } from "./striped-volume.ts";

/** The volume to open, and the dependencies of each stripe's client. */
export interface OpenStripesOptions {
  readonly volumeId: string;
  /**
   * The options for the map `id`, called once per stripe and each time with a new map service,
   * which is closed with its stripe or when opening fails. `attach` applies to the whole volume.
   */
  readonly optionsOf: (id: string) => RedundantVolumeOptions;
  /** Writes back the data cached above the volume before each snapshot; see `SnapshotTaker`. */
  readonly beforeSnapshot?: (() => Promise<void>) | undefined;
}

/** A volume whose stripes are all open. */
export interface OpenedStripes {
  /** The whole volume; closing it closes every stripe. Without stripes it is `stripes[0]`. */
  readonly device: RedundantVolume | StripedVolume;
  /** The stripes in the order of their indexes. */
  readonly stripes: readonly [RedundantVolume, ...RedundantVolume[]];
  readonly attachmentNumber: number | undefined;
  /** Takes and deletes the volume's snapshots until the device is closed. */
  readonly snapshots: SnapshotTaker;
}

/**
 * Opens every stripe, or none: after a failure, the stripes that did open are closed again. Throws
 * RawstorError like `openRedundantVolume`. All stripes together get the time limit of one.
 */
export async function openStripes({
  volumeId,
  optionsOf,
  beforeSnapshot,
}: OpenStripesOptions): Promise<OpenedStripes> {
  const options = optionsOf(volumeId);
  const { time } = options;
  const deadlineAtMs = time.nowMs() + options.timeoutMs;
  const first = await openOne(options);
  const { spec, attachmentNumber } = first;
  const { stripe } = spec;
  const takerOf = (others: readonly RedundantVolume[]): SnapshotTaker => {
    const stripes = [first.layers, ...others.map(({ layers }) => layers)] as const;
    return new SnapshotTaker({ stripes, time, holder: options.holder, beforeSnapshot });
  };
  if (stripe === undefined) {
    return { device: first, stripes: [first], attachmentNumber, snapshots: takerOf([]) };
  }
  const attach = options.isBackground ? {} : { attach: laterAttachOf(spec, options.attach) };
  const results = await Promise.allSettled(
    stripeIdsOf(volumeId, spec)
      .slice(1)
      .map((id) => openOne({ ...optionsOf(id), ...attach }, deadlineAtMs)),
  );
  const later = results.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
  const failure = failureOf(stripe, results);
  if (failure !== undefined) {
    await Promise.all(later.map((one) => one.close()));
    await first.close();
    throw failure;
  }
  const stripes = [first, ...later] as const;
  return {
    device: new StripedVolume(stripe, stripes, time),
    stripes,
    attachmentNumber,
    snapshots: takerOf(later),
  };
}

async function openOne(
  options: RedundantVolumeOptions,
  deadlineAtMs?: number,
): Promise<RedundantVolume> {
  try {
    return await openRedundantVolume(options, deadlineAtMs);
  } catch (cause: unknown) {
    options.maps.close();
    throw cause;
  }
}

/** Later stripes are opened with the number of the attachment, or of the lease, of stripe 0. */
function laterAttachOf(first: RawstorMapSpec, attach: AttachRequest | undefined): AttachRequest {
  const number = attachmentOf(first)?.number ?? 0;
  return { kind: attach?.kind === "resume" ? "resume" : "follow", number };
}

/** Why the later stripes do not make up the volume; undefined if they do. */
function failureOf(
  first: MapStripe,
  results: readonly PromiseSettledResult<RedundantVolume>[],
): Error | undefined {
  for (const [at, result] of results.entries()) {
    const name = `stripe ${String(at + 1)}`;
    if (result.status === "rejected") {
      const cause: unknown = result.reason;
      if (!(cause instanceof RawstorError))
        return new Error(`${name}: ${errorMessage(cause)}`, { cause });
      // The volume exists even if the map of a stripe does not.
      const code = cause.code === "RAWSTOR_NOT_FOUND" ? "RAWSTOR_UNREACHABLE" : cause.code;
      return new RawstorError(code, `${name}: ${cause.message}`, { cause });
    }
    const { index, count, chunkBytes } = result.value.spec.stripe ?? {};
    if (index !== at + 1 || count !== first.count || chunkBytes !== first.chunkBytes) {
      return new RawstorError("RAWSTOR_REFUSED", `the map of ${name} has another layout`);
    }
  }
  return undefined;
}
