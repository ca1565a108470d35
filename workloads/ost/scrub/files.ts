// The files that the scrub reads. Objects and layers keep their groups at the same positions.
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { xxh3Blocks } from "#workloads/platform/hash/blocks.ts";

import type { Layer } from "../layers/layer.ts";
import type { Layers } from "../layers/layers.ts";
import { BLOCK_BYTES, ZERO_BLOCK_HASH } from "../disk/layout.ts";
import type { ObjectTable } from "../store/object-table.ts";
import type { Compare } from "./group-reader.ts";

/** The file of an object or a layer that is scrubbed. */
export interface ScrubbedFile {
  readonly id: ObjectId;
  /** The file's name in messages. */
  readonly title: string;
  readonly path: string;
  readonly sizeBytes: number;
  /** The comparison for a layer; absent for an object. */
  readonly compare?: Compare;
  readonly isThere: () => boolean;
  readonly hasGroup: (group: number) => boolean;
}

/** All objects and layers of a disk, ascending by id. */
export function scrubbedFiles(table: ObjectTable, layers: Layers): readonly ScrubbedFile[] {
  const objects = [...table.objects].map((object): ScrubbedFile => {
    const { id, path, sizeBytes } = object;
    const isThere = (): boolean => table.find(id) === object;
    return { id, title: `object ${id}`, path, sizeBytes, isThere, hasGroup: () => true };
  });
  const ofLayers = [...layers.all].map(({ chain, layer }): ScrubbedFile => ({
    id: layer.id,
    title: `layer ${layer.name} of object ${chain.live.id}`,
    path: layer.place.path,
    sizeBytes: layer.sizeBytes,
    compare: (data, page) => wrongBlocksOf(layer, data, page),
    isThere: () => layer.state !== "deleting" && chain.layers.includes(layer),
    hasGroup: (group) => layer.hasGroup(group),
  }));
  return [...objects, ...ofLayers].sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** The bytes under an absent block or a block of zeros are never read, so they may be anything. */
function wrongBlocksOf(layer: Layer, data: Uint8Array, page: BigUint64Array): readonly number[] {
  const wrong: number[] = [];
  xxh3Blocks(data, BLOCK_BYTES, (hash, index) => {
    const entry = page[index];
    if (layer.isHeld(entry) && entry !== ZERO_BLOCK_HASH && entry !== hash) wrong.push(index);
  });
  return wrong;
}
