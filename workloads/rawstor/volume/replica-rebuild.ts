import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";
import type { FillToken } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import { changedRanges } from "./changed-ranges.ts";
import { compareAndCopy, objectOf, type Piece } from "./compare-copy.ts";
import { CopyError, type CopyLink } from "./copy-link.ts";
import { copyPiece, fillSink } from "./salvage.ts";
import { LayerRebuild } from "./layer-rebuild.ts";
import type { Membership } from "./membership.ts";
import type { StripeLayers } from "./stripe-layers.ts";
import { rotated, type Throttle } from "./throttle.ts";
import type { VolumeIo } from "./volume-io.ts";

/** How often a rebuilt replica is checked again because the epoch changed before it was current. */
const SYNCED_ATTEMPTS_MAX = 32;

/** The dependencies of {@link ReplicaRebuild}. */
export interface ReplicaRebuildParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  readonly layers: StripeLayers;
  readonly throttle: Throttle;
  /** Reports a replica that failed during the rebuild, so that it is left out of the map. */
  readonly onFailed: (target: string, cause: CopyError) => void;
  readonly onProgress: (doneBytes: number, totalBytes: number) => Promise<void>;
}

/** A rebuild whose replica receives every write. */
export interface BegunRebuild {
  readonly link: CopyLink;
  readonly token: FillToken;
  readonly layers: LayerRebuild;
  /** The ranges in which the replica may differ from the current ones. */
  readonly ranges: Iterable<Piece>;
}

/**
 * Rebuilds an out-of-date replica while the volume stays in use. The replica goes from `Out` to
 * `Syncing`, starts to receive new writes, is sent the blocks that differ from a current replica,
 * and then those of the snapshots, is flushed, and becomes `Current`.
 */
export class ReplicaRebuild {
  readonly #parts: ReplicaRebuildParts;

  constructor(parts: ReplicaRebuildParts) {
    this.#parts = parts;
  }

  /** Makes the replica receive every write. The volume must not grow meanwhile. */
  async begin(copy: MapCopy): Promise<BegunRebuild> {
    const { membership, onFailed } = this.#parts;
    const { holder, volume } = membership.options;
    const { target } = copy;
    if (copy.state === "Syncing") {
      // An earlier rebuild of this replica failed midway, so start again from `Out`.
      await membership.change({ kind: "leave-out", holder, target }, onFailed);
    }
    membership.unlink(target);
    const link = membership.linkTo(copy);
    await link.handshake();
    const joined = await membership.change({ kind: "join", holder, target }, onFailed);
    if (joined.kind === "refused") throw new RawstorError("RAWSTOR_REFUSED", joined.message);
    const { sizeBytes } = membership.spec;
    await link.runOnTarget(async (one) => {
      const present = await one.open(volume);
      if (present === undefined) await one.allocate(volume, sizeBytes);
      else if (present.sizeBytes < sizeBytes) await one.resize(volume, sizeBytes);
    });
    link.reopen();
    const layers = new LayerRebuild({ ...this.#parts, link });
    await layers.deleteDropped();
    const token = await this.#addToWriteSet(link, sizeBytes);
    return { link, token, layers, ranges: await changedRanges(membership, link, sizeBytes) };
  }

  /** Copies the data and makes the replica current. Other maintenance may run meanwhile. */
  async finish({ link, token, layers, ranges }: BegunRebuild): Promise<void> {
    const { membership, io, throttle, onProgress } = this.#parts;
    await compareAndCopy({
      ranges,
      source: objectOf(() => this.#sources(link)[0]),
      target: objectOf(() => link),
      copy: (piece) => this.#copyPiece(link, token, piece),
      throttle,
      checkpoint: () => link.flush(),
      onProgress: (offset) => onProgress(offset, membership.spec.sizeBytes),
    });
    await link.flush();
    this.#parts.layers.includeInSnapshots(link);
    await this.#makeCurrent(link, layers);
    io.handle({ kind: "members", ...membership.members });
    // The replica may have the layer of a snapshot that was deleted while it was being filled.
    this.#parts.layers.reviewSoon();
    await link.run((object) => object.endFill(token));
  }

  /** Fills the layers and marks the replica current. Repeats that if the epoch has changed. */
  async #makeCurrent(link: CopyLink, layers: LayerRebuild): Promise<void> {
    const { membership, onFailed } = this.#parts;
    const { holder } = membership.options;
    const { target } = link;
    for (let attempt = 0; attempt < SYNCED_ATTEMPTS_MAX; attempt += 1) {
      const seenEpoch = await layers.fill();
      await link.flush();
      const answer = await membership.change(
        { kind: "synced", holder, target, seenEpoch },
        onFailed,
      );
      if (answer.kind === "ok") return;
      if (answer.reason !== "Stale") throw new RawstorError("RAWSTOR_REFUSED", answer.message);
    }
    throw new RawstorError("RAWSTOR_BUSY", `${target}: the volume map keeps changing`);
  }

  /**
   * Starts sending every write to a replica that is being rebuilt, and returns the token for its
   * fill requests. The whole volume is locked meanwhile, so that no write in flight misses the
   * replica. From then on the target keeps rebuild data from overwriting newer writes.
   */
  async #addToWriteSet(link: CopyLink, sizeBytes: number) {
    const { membership, io } = this.#parts;
    const release = await io.lock(0, sizeBytes);
    try {
      const token = await link.run((object) => object.startFill());
      membership.writeSet.add(link.target);
      io.handle({ kind: "members", ...membership.members });
      return token;
    } finally {
      release();
    }
  }

  /**
   * The read needs no lock. A write that it misses reaches the rebuilt replica too, and the target
   * keeps that write whether it arrives before or after the fill.
   */
  #copyPiece(link: CopyLink, token: FillToken, piece: Piece): Promise<void> {
    return copyPiece(this.#sources(link), fillSink(link, token), piece);
  }

  /**
   * The current replicas as sources. A local replica comes first, until a request gets no answer.
   */
  #sources({ target }: CopyLink): readonly [CopyLink, ...CopyLink[]] {
    const { membership, throttle } = this.#parts;
    const links = membership.members.members
      .filter(({ state }) => state === "Current")
      .sort((a, b) => Number(b.isLocal) - Number(a.isLocal))
      .flatMap((one) => membership.links.get(one.target) ?? []);
    const [first, ...others] = rotated(links, throttle);
    if (first !== undefined) return [first, ...others];
    throw new CopyError("gone", target, "there is no current copy to fill it from");
  }
}
