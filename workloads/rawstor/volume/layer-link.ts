// Requests for the layers of one replica. A target that refuses such a request still has all its
// data, so a refusal is a RawstorError; only a replica that fails throws CopyError.
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { usesFeature } from "#api/workload/rawstor/volume/volume-features.ts";
import type {
  LayerInfo,
  ObjectId,
  TargetLayer,
  TargetLayers,
  VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError, type RawstorErrorCode } from "../errors.ts";
import { CopyError, type CopyLink } from "./copy-link.ts";
import type { Piece } from "./compare-copy.ts";
import type { Membership } from "./membership.ts";

const REFUSALS: readonly RawstorErrorCode[] = [
  "RAWSTOR_NO_SPACE",
  "RAWSTOR_NOT_FOUND",
  "RAWSTOR_REFUSED",
  "RAWSTOR_DAMAGED",
];

/**
 * Whether the replicas of a map may have layers. A later stripe may have the layer of a failed
 * attempt without its map ever having listed a snapshot.
 */
export function mayHaveLayers(spec: RawstorMapSpec): boolean {
  return usesFeature(spec, "snapshots") || spec.stripe !== undefined;
}

/** The layers of one replica, reached over its {@link CopyLink}. */
export class LayerLink {
  readonly link: CopyLink;
  readonly #volume: ObjectId;

  constructor(link: CopyLink, volume: ObjectId) {
    this.link = link;
    this.#volume = volume;
  }

  get target(): string {
    return this.link.target;
  }

  /** The layers that are not being deleted, oldest first. An older target has none. */
  async list(): Promise<readonly LayerInfo[]> {
    // Opening the object distinguishes a replica that has lost its disk from one without layers.
    await this.link.run(() => Promise.resolve());
    const all = await this.#run(async ({ layers }) => (await layers?.list(this.#volume)) ?? []);
    return all.filter(({ state }) => state !== "deleting");
  }

  /** Runs an idempotent request. Throws RAWSTOR_REFUSED if the target is too old to have layers. */
  run<T>(
    use: (layers: TargetLayers, id: ObjectId, connection: VolumeTarget) => Promise<T>,
  ): Promise<T> {
    return this.#run((connection) => {
      if (connection.layers !== undefined) return use(connection.layers, this.#volume, connection);
      throw new RawstorError("RAWSTOR_REFUSED", "the target cannot store snapshots: upgrade it");
    });
  }

  /** Runs an idempotent request on one layer. Throws RAWSTOR_NOT_FOUND if the layer is gone. */
  runOn<T>(
    name: string,
    use: (layer: TargetLayer, connection: VolumeTarget) => Promise<T>,
  ): Promise<T> {
    return this.run(async (layers, id, connection) => {
      const layer = await layers.open(id, name);
      if (layer === undefined) throw new RawstorError("RAWSTOR_NOT_FOUND", `no layer ${name}`);
      return use(layer, connection);
    });
  }

  async #run<T>(use: (connection: VolumeTarget) => Promise<T>): Promise<T> {
    try {
      return await this.link.runOnTarget(use);
    } catch (error: unknown) {
      const cause = error instanceof CopyError ? error.cause : undefined;
      if (!(cause instanceof RawstorError) || !REFUSALS.includes(cause.code)) throw error;
      throw new RawstorError(cause.code, `${this.target}: ${cause.message}`, { cause });
    }
  }
}

/** The layers of every current replica. */
export function currentLayerLinks(membership: Membership): readonly LayerLink[] {
  return membership.spec.copies
    .filter(({ state }) => state === "Current")
    .map((copy) => new LayerLink(membership.linkTo(copy), membership.options.volume));
}

/** Reads a range of a layer from the first replica that has no checksum error in it. */
export async function readLayer(
  sources: readonly LayerLink[],
  name: string,
  { offset, lengthBytes }: Piece,
): Promise<Uint8Array> {
  for (const source of sources) {
    try {
      return await source.runOn(name, (layer) => layer.read(offset, lengthBytes));
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError) || cause.code !== "RAWSTOR_DAMAGED") throw cause;
    }
  }
  const message = `layer ${name} is damaged at ${String(offset)} on every current copy`;
  throw new RawstorError("RAWSTOR_DAMAGED", `${message}: delete its snapshot`);
}

/** Waits for all calls, so that none is still running, and then throws the first error. */
export async function allEnded<T>(calls: readonly Promise<T>[]): Promise<readonly T[]> {
  await Promise.allSettled(calls);
  return Promise.all(calls);
}
