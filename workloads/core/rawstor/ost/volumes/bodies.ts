// JSON payloads of the volume protocol, and its bitmaps.
import { isRecord, utf8Decode, utf8Encode } from "#api/base/index.ts";

import { parseObjectId, type ObjectId } from "../protocol.ts";
import type { TargetHello, VolumeId, VolumeMapDocument, VolumeRecord } from "./port.ts";
import { CHECKPOINT_ID_BYTES_MAX } from "./port.ts";

/** Version of the protocol that HELLO names on both sides. */
export const VOLUME_PROTOCOL_VERSION = 1;
/** The maximum size of a volume's map as JSON. */
export const MAP_BYTES_MAX = 64 << 10;

/** The body of HELLO: the volume, the client, and a nonce of at least 16 random bytes as hex. */
export interface HelloBody {
  readonly version: number;
  readonly volume: VolumeId;
  /** Identifies the client for ALLOCATE. It stays the same when the client restarts. */
  readonly client: string;
  readonly nonce: string;
  /** Whether the client understands STOPPING. */
  readonly wantsStopNotice?: boolean;
}

/** The body of the response to HELLO. */
export interface HelloAnswer extends TargetHello {
  readonly version: number;
  readonly nonce: string;
}

/** The body of AUTH and of its response: a proof of the volume's key, as hex. */
export interface ProofBody {
  readonly proof: string;
}

/** The body of INSTALL. The epoch is in the frame header. */
export interface InstallBody {
  readonly map: VolumeMapDocument;
}

/**
 * The body of ALLOCATE, RESIZE, RELEASE and OPEN. OPEN sends no size, and its response has
 * `sizeBytes`.
 */
export interface ObjectBody {
  readonly id: ObjectId;
  readonly sizeBytes: number;
}

/** The body of VOLUMES, an administrative request that lists the volume ids above `after`. */
export interface VolumesBody {
  readonly after: VolumeId;
}

/** The response to VOLUMES. `next` is absent on the last page. */
export interface VolumesAnswer {
  readonly volumes: readonly VolumeRecord[];
  readonly next?: VolumeId;
}

/** The payload of a refusal: a human-readable message and, with -ESTALE, the installed epoch. */
export interface RefusalBody {
  readonly message: string;
  readonly epoch?: number;
}

/** Encodes a body as a JSON payload. */
export function encodeBody(body: object): Uint8Array {
  return utf8Encode(JSON.stringify(body));
}

/** The fields of a JSON payload, none if it is not an object. */
export function decodeBody(payload: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(utf8Decode(payload) ?? "");
    return isRecord(value) ? value : {};
  } catch {
    return {}; // The caller reports the missing fields as the error.
  }
}

/** Parses the body of HELLO. Returns a message if it is invalid. */
export function parseHello(payload: Uint8Array): HelloBody | string {
  const { version, volume, client, nonce, wantsStopNotice } = decodeBody(payload);
  const id = typeof volume === "string" ? parseObjectId(volume) : undefined;
  if (version !== VOLUME_PROTOCOL_VERSION) {
    return `version: this target speaks ${String(VOLUME_PROTOCOL_VERSION)}`;
  }
  if (id === undefined) return "volume: not a UUID";
  if (typeof client !== "string" || client === "" || client.length > 256) {
    return "client: 1 to 256 characters";
  }
  if (typeof nonce !== "string" || !/^[0-9a-f]{32,128}$/.test(nonce)) {
    return "nonce: 32 to 128 hex digits";
  }
  const hello = { version, volume: id, client, nonce };
  return wantsStopNotice === true ? { ...hello, wantsStopNotice } : hello;
}

/** Parses the body of ALLOCATE, RESIZE, RELEASE or OPEN. Returns a message if it is invalid. */
export function parseObjectBody(payload: Uint8Array): ObjectBody | string {
  const { id, sizeBytes = 0 } = decodeBody(payload);
  const object = typeof id === "string" ? parseObjectId(id) : undefined;
  if (object === undefined) return "id: not a UUID";
  if (typeof sizeBytes !== "number" || !Number.isSafeInteger(sizeBytes) || sizeBytes < 0) {
    return "sizeBytes: not a size";
  }
  return { id: object, sizeBytes };
}

/** Parses the body of CHECKPOINT or CHANGED. Returns a message if it is invalid. */
export function parseCheckpoint(payload: Uint8Array): { readonly id: string } | string {
  const { id } = decodeBody(payload);
  if (typeof id === "string" && id.length <= CHECKPOINT_ID_BYTES_MAX && /^[!-~]+$/.test(id)) {
    return { id };
  }
  return `id: 1 to ${String(CHECKPOINT_ID_BYTES_MAX)} printable ASCII characters without spaces`;
}

/** Parses the body of INSTALL. Returns a message if it is invalid. */
export function parseInstall(payload: Uint8Array): InstallBody | string {
  const { map } = decodeBody(payload);
  if (payload.byteLength > MAP_BYTES_MAX) return `map: above ${String(MAP_BYTES_MAX)} bytes`;
  return isRecord(map) ? { map } : "map: not an object";
}

/** Encodes regions as a bitmap that ends with the byte of the highest region. */
export function encodeRegions(regions: readonly number[]): Uint8Array {
  const last = regions.reduce((most, region) => Math.max(most, region), -1);
  const bits = new Uint8Array(Math.ceil((last + 1) / 8));
  for (const region of regions) bits[region >> 3] = (bits[region >> 3] ?? 0) | (1 << (region & 7));
  return bits;
}

/** The regions in a bitmap, ascending. */
export function decodeRegions(bits: Uint8Array): readonly number[] {
  const regions: number[] = [];
  bits.forEach((byte, index) => {
    for (let bit = 0; byte !== 0 && bit < 8; bit++) {
      if ((byte & (1 << bit)) !== 0) regions.push(index * 8 + bit);
    }
  });
  return regions;
}
