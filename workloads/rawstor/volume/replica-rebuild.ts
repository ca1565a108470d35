import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/volume-map.ts";
import { CHECKSUMS_RANGE_BYTES_MAX } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import type { CopyLink } from "./copy-link.ts";
import { CopyError } from "./copy-link.ts";
import type { Piece } from "./equalize.ts";
import { findDifferences } from "./equalize.ts";
import { LayerRebuild } from "./layer-rebuild.ts";
import type { Membership } from "./membership.ts";
import { pause } from "./ports.ts";
import type { VolumeIo } from "./volume-io.ts";

/** How often a rebuilt replica is checked again because the epoch changed before it was current. */
const SYNCED_ATTEMPTS_MAX = 32;
/** The size of the range whose checksums a rebuild compares in one request. */
const COMPARE_BYTES = Math.min(64 << 20, CHECKSUMS_RANGE_BYTES_MAX);

/** The dependencies of {@link ReplicaRebuild}. */
export interface ReplicaRebuildParts {
  readonly membership: Membership;
  readonly io: VolumeIo;
  /** The rate limit for copying data to a replica that is being rebuilt. */
  readonly rebuildBytesPerSecond: number;
  /** Reports a replica that failed during the rebuild, so that it is left out of the map. */
  readonly onFailed: (target: string, cause: CopyError) => void;
  readonly onProgress: (doneBytes: number, totalBytes: number) => Promise<void>;
  readonly onDone: () => Promise<void>;
}

/** Brings an out-of-date replica up to date. */
export class ReplicaRebuild {
  readonly #parts: ReplicaRebuildParts;

  constructor(parts: ReplicaRebuildParts) {
    this.#parts = parts;
  }

  /**
   * Rebuilds an out-of-date replica while the volume stays in use. The replica goes from `Out` to
   * `Syncing`, starts to receive new writes, is sent the blocks that differ from a current replica,
   * and then those of the snapshots, is flushed, and becomes `Current`.
   */
  async run(copy: MapCopy): Promise<void> {
    const { membership, io, onFailed } = this.#parts;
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
    const onCopied = (piece: Piece, total: number): Promise<void> => this.#pace(piece, total);
    const layers = new LayerRebuild({ membership, io, link, onCopied });
    await layers.deleteDropped();
    const token = await this.#addToWriteSet(link, sizeBytes);
    await this.#copyDifferences(link, sizeBytes, (piece, data) =>
      link.runChange((object) => object.fill(token, piece.offset, data)),
    );
    await this.#makeCurrent(link, layers);
    io.handle({ kind: "members", ...membership.members });
    await link.run((object) => object.endFill(token));
    await this.#parts.onDone();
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

  async #copyDifferences(
    link: CopyLink,
    sizeBytes: number,
    write: (piece: Piece, data: Uint8Array) => Promise<void>,
  ): Promise<void> {
    const { membership, io } = this.#parts;
    for (let offset = 0; offset < sizeBytes; offset += COMPARE_BYTES) {
      const lengthBytes = Math.min(COMPARE_BYTES, sizeBytes - offset);
      if (membership.isClosing) throw new RawstorError("RAWSTOR_CLOSED", "the volume is closing");
      // Report also while nothing differs: another mds takes over a repair that stays silent.
      if (offset > 0) await this.#parts.onProgress(offset, sizeBytes);
      const source = this.#pickSource(link.target);
      for (const piece of await findDifferences(source, link, { offset, lengthBytes })) {
        // Use the normal read path, which picks any current replica and repairs damaged blocks.
        await write(piece, await io.request({ kind: "read", ...piece }));
        await this.#pace(piece, sizeBytes);
      }
    }
  }

  /** Keeps a rebuild to its rate limit after it has copied a piece, and reports its progress. */
  async #pace(piece: Piece, totalBytes: number): Promise<void> {
    const { membership, rebuildBytesPerSecond } = this.#parts;
    await pause(membership.options.time, (piece.lengthBytes / rebuildBytesPerSecond) * 1_000);
    await this.#parts.onProgress(piece.offset, totalBytes);
  }

  #pickSource(target: string): CopyLink {
    const { membership } = this.#parts;
    const [copy] = copiesIn(membership.spec, "Current").filter((one) => one.target !== target);
    const link = copy === undefined ? undefined : membership.links.get(copy.target);
    if (link !== undefined) return link;
    throw new CopyError("gone", target, "there is no current copy to fill it from");
  }
}
