// Executes the layer commands of the volume protocol, after the client has proved its key.
import type { VolumeCommand, VolumeId, VolumeRequest } from "#workloads/core/rawstor/ost/index.ts";
import {
  CHECKSUMS_RANGE_BYTES_MAX,
  decodeBody,
  parseLayerName,
  parseNewLayer,
  parseObjectBody,
  PAYLOAD_BYTES_MAX,
} from "#workloads/core/rawstor/ost/index.ts";

import { OstError } from "../errors.ts";
import { BLOCK_BYTES } from "../disk/layout.ts";
import type { Answer } from "../volumes/answers.ts";
import {
  assertBlocks,
  assertOffset,
  assertRegion,
  bytes,
  checksumsIn,
  DAMAGED_LISTED_MAX,
  done,
  invalid,
  json,
  valid,
} from "../volumes/answers.ts";
import type { Volumes } from "../volumes/volumes.ts";
import type { ChainedLayer } from "./layers.ts";
import { isRefused, refusalOf } from "./refused-layers.ts";

/** The commands that need no epoch if the layer is complete. */
const READS: ReadonlySet<VolumeCommand> = new Set([
  "layer-read",
  "layer-checksums",
  "layer-held",
  "layer-regions",
  "layer-damaged",
]);

/** Rejects with OstError, FencedError or FilesError. */
export async function serveLayers(
  volumes: Volumes,
  volume: VolumeId,
  request: VolumeRequest,
): Promise<Answer> {
  const { layers } = volumes;
  const { command, payload, epoch } = request;
  if (command === "layer-list") {
    const { id } = volumes.find(volume, valid(parseObjectBody(payload)).id);
    return json({ layers: layers.list(id) });
  }
  if (command === "layer-open") {
    const { id, name } = valid(parseLayerName(payload));
    const { handle, sequence, sizeBytes, state } = layers.open(volumes.find(volume, id).id, name);
    return { ...json({ name, sequence, sizeBytes, state }), result: handle };
  }
  if (!READS.has(command)) {
    await volumes.run(volume, epoch, () => serveChange(volumes, volume, request));
    return done;
  }
  const found = layerOf(volumes, volume, request);
  const serve = (): Promise<Answer> => serveRead(volumes, found, request);
  return found.layer.state === "complete" ? serve() : volumes.run(volume, epoch, serve);
}

function layerOf(volumes: Volumes, volume: VolumeId, request: VolumeRequest): ChainedLayer {
  const found = volumes.layers.byHandle(request.object);
  if (found.chain.live.owned?.owner.volume === volume) return found;
  throw new OstError("OST_RELEASED", "the layer is not this volume's");
}

function serveChange(volumes: Volumes, volume: VolumeId, request: VolumeRequest): Promise<void> {
  const { layers } = volumes;
  const { command, offset, payload } = request;
  if (command === "layer-create") {
    const wanted = valid(parseNewLayer(payload));
    return layers.create(volumes.find(volume, wanted.id), wanted);
  }
  if (command === "layer-delete") {
    const { id, name } = valid(parseLayerName(payload));
    return layers.delete(volumes.find(volume, id).id, name);
  }
  const found = layerOf(volumes, volume, request);
  if (command === "layer-complete") return layers.complete(found);
  if (command === "layer-mark-damaged") {
    const checksums = checksumsIn(found.layer, offset, payload);
    return found.chain.markDamaged(found.layer, offset / BLOCK_BYTES, checksums);
  }
  assertBlocks(found.layer, offset, payload.byteLength);
  if (command === "layer-fill") return layers.fill(found, offset / BLOCK_BYTES, payload);
  return found.chain.repair(found.layer, offset / BLOCK_BYTES, payload);
}

async function serveRead(
  volumes: Volumes,
  found: ChainedLayer,
  { command, offset, lengthBytes, payload }: VolumeRequest,
): Promise<Answer> {
  const { chain, layer } = found;
  if (command === "layer-read" && isRefused(layer)) throw refusalOf(layer);
  if (command === "layer-read") return bytes(await readRange(found, offset, lengthBytes));
  if (command === "layer-damaged") {
    const damaged = volumes.layers.damagedBlocks(layer, offset).slice(0, DAMAGED_LISTED_MAX);
    return json({ damaged });
  }
  if (command === "layer-regions") {
    assertRegion(layer, offset);
    return json(chain.heldRegions(layer, offset, baseIn(payload)));
  }
  assertBlocks(layer, offset, lengthBytes);
  if (lengthBytes > CHECKSUMS_RANGE_BYTES_MAX) throw invalid("length: above 1 GiB");
  const first = offset / BLOCK_BYTES;
  if (command === "layer-checksums") {
    return bytes((await chain.checksums(layer, first, lengthBytes)).buffer);
  }
  return bytes(await chain.held(layer, first, lengthBytes, baseIn(payload)));
}

function baseIn(payload: Uint8Array): string | undefined {
  const { base } = decodeBody(payload);
  if (base === undefined || typeof base === "string") return base;
  throw invalid("base: not a layer's name");
}

/** Reads the whole blocks that cover a range, and answers the part that was asked for. */
async function readRange(
  { chain, layer }: ChainedLayer,
  offset: number,
  lengthBytes: number,
): Promise<Uint8Array> {
  assertOffset(offset);
  if (lengthBytes > PAYLOAD_BYTES_MAX) throw invalid("length: above 64 MiB");
  const end = Math.min(offset + lengthBytes, layer.sizeBytes);
  if (end <= offset) return new Uint8Array(0);
  const first = Math.floor(offset / BLOCK_BYTES);
  const blocks = await chain.read(layer, first, Math.ceil(end / BLOCK_BYTES) - first);
  return blocks.subarray(offset - first * BLOCK_BYTES, end - first * BLOCK_BYTES);
}
