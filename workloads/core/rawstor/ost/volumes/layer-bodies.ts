// JSON payloads of the layer commands. Each parser returns the value or an error message.
import { parseObjectId, type ObjectId } from "../protocol.ts";
import { decodeBody } from "./bodies.ts";
import { LAYER_NAME_PATTERN, type NewLayer } from "./layer-port.ts";
import { CHECKSUM_BLOCK_BYTES } from "./port.ts";

/** The body of LAYER_OPEN and LAYER_DELETE. */
export interface LayerNameBody {
  readonly id: ObjectId;
  readonly name: string;
}

/** Parses the payload of LAYER_OPEN or LAYER_DELETE. */
export function parseLayerName(payload: Uint8Array): LayerNameBody | string {
  const { id, name } = decodeBody(payload);
  const object = typeof id === "string" ? parseObjectId(id) : undefined;
  if (object === undefined) return "id: not a UUID";
  if (typeof name === "string" && LAYER_NAME_PATTERN.test(name)) return { id: object, name };
  return "name: 1 to 63 lower-case letters, digits and hyphens, not beginning with a hyphen";
}

/** Parses the payload of LAYER_CREATE. */
export function parseNewLayer(payload: Uint8Array): (LayerNameBody & NewLayer) | string {
  const named = parseLayerName(payload);
  if (typeof named === "string") return named;
  const { sequence, sizeBytes, state, expectedBytes = 0 } = decodeBody(payload);
  if (!isCount(sequence) || sequence === 0) return "sequence: a positive integer";
  if (!isCount(sizeBytes) || sizeBytes === 0 || sizeBytes % CHECKSUM_BLOCK_BYTES !== 0) {
    return "sizeBytes: a positive multiple of 4096";
  }
  if (state !== "filling" && state !== "complete") return "state: filling or complete";
  if (!isCount(expectedBytes)) return "expectedBytes: not a size";
  return { id: named.id, name: named.name, sequence, sizeBytes, state, expectedBytes };
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}
