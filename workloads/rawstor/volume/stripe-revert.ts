// Gives one open stripe the content of one of its own layers. The target knows from memory in which
// regions a layer may differ from the live object, so the work follows the changes and not the size
// of the volume. Only blocks whose checksums differ are written, so a repeated run continues.
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { BlockDevice } from "../block-device.ts";
import { RawstorError } from "../errors.ts";
import { compareAndCopy, objectOf, type Comparable, type Piece } from "./compare-copy.ts";
import { CopyError } from "./copy-link.ts";
import { allEnded, currentLayerLinks, type LayerLink } from "./layer-link.ts";
import type { Membership } from "./membership.ts";
import { pause } from "./ports.ts";
import { layerSources, salvage, storeRun, writeSink } from "./salvage.ts";
import { rotated, Throttle } from "./throttle.ts";
import type { VolumeIo } from "./volume-io.ts";

const ATTEMPTS = 3;
/** How long an attempt waits for a layer that no current replica has, unless a rebuild runs. */
const LAYER_WAIT_MS = 60_000;
const LAYER_POLL_MS = 1_000;
const ZERO_CHECKSUM = xxh3(new Uint8Array(CHECKSUM_BLOCK_BYTES));

/** Lists no region, so that the other side decides which ones are compared. */
const NO_REGIONS: Comparable["dataRegions"] = () => Promise.resolve({ regions: [], end: Infinity });

/** The content of a snapshot beyond its end. */
const ZEROS: Comparable = {
  checksums: (_offset, lengthBytes) =>
    Promise.resolve(new BigUint64Array(lengthBytes / CHECKSUM_BLOCK_BYTES).fill(ZERO_CHECKSUM)),
  dataRegions: NO_REGIONS,
};

/** A layer's size, and the targets of the current replicas on which it is complete. */
interface Found {
  readonly holders: readonly string[];
  readonly sizeBytes: number;
}

/** The dependencies of {@link StripeRevert}. */
export interface StripeRevertParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  readonly device: Pick<BlockDevice, "write" | "discard" | "flush">;
  /** Records a change that did not pass through `device`. */
  readonly onWritten: (offset: number, lengthBytes: number) => void;
  /** Reports a replica that failed, so that it is left out of the map. */
  readonly onFailed: (target: string, cause: CopyError) => void;
}

/** The caller must be the only writer, and the current replicas must be equal. */
export class StripeRevert {
  readonly #parts: StripeRevertParts;
  /** Has no rate limit, because the volume's application is down meanwhile. */
  readonly #throttle: Throttle;

  constructor(parts: StripeRevertParts) {
    const { membership } = parts;
    this.#parts = parts;
    const isClosing = (): boolean => membership.isClosing;
    this.#throttle = new Throttle({ time: membership.options.time, isClosing, attempts: ATTEMPTS });
  }

  /**
   * Resolves once every current replica durably has the layer's content, followed by zeros.
   * `onProgress` may throw to end the work. Otherwise it throws RawstorError.
   */
  async run(name: string, onProgress: (offset: number) => Promise<void>): Promise<void> {
    try {
      await this.#copyBack(name, onProgress);
    } catch (cause: unknown) {
      if (!(cause instanceof CopyError)) throw cause;
      this.#parts.onFailed(cause.target, cause);
      throw new RawstorError("RAWSTOR_UNREACHABLE", cause.message, { cause });
    }
  }

  async #copyBack(name: string, onProgress: (offset: number) => Promise<void>): Promise<void> {
    const { membership, device } = this.#parts;
    const { holders, sizeBytes } = await this.#awaitLayer(name, onProgress);
    const sources = () => this.#currentAmong(holders, name);
    const live = objectOf(() => sources()[0].link);
    const job = { throttle: this.#throttle, checkpoint: () => device.flush(), onProgress };
    await compareAndCopy({
      ...job,
      ranges: [{ offset: 0, lengthBytes: sizeBytes }],
      source: {
        checksums: (offset, lengthBytes) =>
          sources()[0].runOn(name, (layer) => layer.checksums(offset, lengthBytes)),
        dataRegions: (first) => sources()[0].runOn(name, (layer) => layer.heldRegions(first)),
      },
      target: { ...live, dataRegions: NO_REGIONS },
      copy: (piece) => this.#copyPiece(sources(), name, piece),
      // A region costs a cold read for each newer layer that has blocks in it.
      windowRegions: 1,
    });
    await compareAndCopy({
      ...job,
      ranges: [{ offset: sizeBytes, lengthBytes: membership.spec.sizeBytes - sizeBytes }],
      source: ZEROS,
      target: live,
      copy: ({ offset, lengthBytes }) => device.discard(offset, lengthBytes),
    });
    await device.flush();
  }

  async #copyPiece(copies: readonly LayerLink[], name: string, piece: Piece): Promise<void> {
    const { membership, io, device, onWritten } = this.#parts;
    const sources = layerSources(copies, name);
    for (const run of await salvage(sources, piece)) {
      const { offset, lengthBytes, data } = run;
      if (data !== undefined) {
        const isHole = data.every((byte) => byte === 0);
        await (isHole ? device.discard(offset, lengthBytes) : device.write(offset, data));
        continue;
      }
      // A block that no replica can read fails as in the snapshot, and does not stop the revert.
      const release = await io.lock(offset, lengthBytes);
      try {
        onWritten(offset, lengthBytes);
        for (const link of [...membership.writeSet].flatMap((t) => membership.links.get(t) ?? [])) {
          await storeRun(sources, writeSink(link), run);
          await link.flush();
        }
      } finally {
        release();
      }
    }
  }

  /** Only this client can rebuild a stale replica that has the layer, or find that it is lost. */
  async #awaitLayer(name: string, onProgress: (offset: number) => Promise<void>): Promise<Found> {
    const { membership } = this.#parts;
    const { time } = membership.options;
    const untilMs = time.nowMs() + LAYER_WAIT_MS;
    for (;;) {
      const found = await this.#find(name);
      if (found !== undefined) return found;
      const isRebuilding = copiesIn(membership.spec, "Syncing").length > 0;
      if (membership.isClosing || (time.nowMs() >= untilMs && !isRebuilding)) throw missing(name);
      await onProgress(0);
      await pause(time, LAYER_POLL_MS);
    }
  }

  async #find(name: string): Promise<Found | undefined> {
    const lists = await allEnded(
      currentLayerLinks(this.#parts.membership).map(async (copy) =>
        (await copy.list()).map((layer) => ({ target: copy.target, layer })),
      ),
    );
    const found = lists
      .flat()
      .filter(({ layer }) => layer.name === name && layer.state === "complete");
    const sizeBytes = found[0]?.layer.sizeBytes;
    if (sizeBytes === undefined) return undefined;
    return { holders: found.map(({ target }) => target), sizeBytes };
  }

  #currentAmong(holders: readonly string[], name: string): readonly [LayerLink, ...LayerLink[]] {
    const current = currentLayerLinks(this.#parts.membership);
    const copies = current.filter(({ target }) => holders.includes(target));
    const [first, ...others] = rotated(copies, this.#throttle);
    if (first === undefined) throw missing(name);
    return [first, ...others];
  }
}

function missing(name: string): RawstorError {
  return new RawstorError("RAWSTOR_NOT_FOUND", `no current copy has the layer ${name}`);
}
