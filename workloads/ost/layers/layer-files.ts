// The folder of layer files. A file gets its name only once its headers and bitmap are durable.
import { open, rename, rm } from "node:fs/promises";
import { join } from "node:path";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { parseObjectId, type ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { toFilesError, writeFullySync } from "#workloads/platform/files/index.ts";

import { HEADER_BYTES } from "../disk/layout.ts";
import { readBlocks } from "../disk/read-blocks.ts";
import { namesIn } from "../volumes/owner.ts";
import type { LayerHeader } from "./layer-format.ts";
import {
  decodeLayerHeader,
  encodeLayerHeader,
  GroupBitmap,
  SECTOR_BYTES,
  trailerOf,
} from "./layer-format.ts";

const TEMPORARY = ".tmp";
/** A layer passes through its states in this order. */
const STATES = ["filling", "complete", "deleting"];

/** Identifies the layer that a file belongs to. */
export interface LayerPlace {
  readonly object: ObjectId;
  /**
   * A random id that is generated with the file. It identifies the layer in the journal and in the
   * list of damage.
   */
  readonly id: ObjectId;
  readonly path: string;
}

/** The metadata stored in a layer's file. */
export interface LayerMetadata {
  readonly header: LayerHeader;
  readonly groups: GroupBitmap;
}

/** Returns the location of a layer's file. */
export function placeOf(folder: string, object: ObjectId, id: ObjectId): LayerPlace {
  return { object, id, path: join(folder, `${object}.${id}`) };
}

/** A layer file found at the start; `metadata` is missing if it cannot be read. */
export interface FoundLayer {
  readonly place: LayerPlace;
  readonly metadata: LayerMetadata | undefined;
}

/** Reads all layer files, and removes the leftovers of interrupted creations and deletions. */
export async function readLayerFiles(
  folder: string,
  logger: Logger,
): Promise<readonly FoundLayer[]> {
  const found: FoundLayer[] = [];
  for (const place of await listLayerFiles(folder)) {
    let error = "both headers are damaged";
    const metadata = await readLayerFile(place.path).catch((cause: unknown) => {
      error = errorMessage(cause);
      return undefined;
    });
    if (metadata === undefined) logger.error("a layer cannot be read", { path: place.path, error });
    found.push({ place, metadata });
  }
  return found;
}

async function listLayerFiles(folder: string): Promise<readonly LayerPlace[]> {
  const places: LayerPlace[] = [];
  for (const name of await namesIn(folder)) {
    const [object, id] = name.split(".").map(parseObjectId);
    if (name.endsWith(TEMPORARY)) await removeFile(join(folder, name));
    else if (object !== undefined && id !== undefined) places.push(placeOf(folder, object, id));
  }
  return places;
}

/** Reads a layer's metadata; undefined if both headers are damaged. Throws FilesError. */
async function readLayerFile(path: string): Promise<LayerMetadata | undefined> {
  try {
    await using file = await open(path, "r");
    const headers: LayerHeader[] = [];
    for (const position of [0, Math.max(0, (await file.stat()).size - HEADER_BYTES)]) {
      const page = Buffer.alloc(HEADER_BYTES);
      await readBlocks(file.fd, page, position);
      const header = decodeLayerHeader(page.subarray(0, SECTOR_BYTES));
      if (header !== undefined) headers.push(header);
    }
    // After a crash one header may be a step ahead of the other. Both are valid, and the later
    // state is used.
    const [header] = headers.sort((a, b) => STATES.indexOf(b.state) - STATES.indexOf(a.state));
    if (header === undefined) return undefined;
    const { bitmapAt, bitmapBytes, headerAt } = trailerOf(header.sizeBytes);
    const pages = Buffer.alloc(headerAt - bitmapAt);
    // An unreadable page comes back as zeros, which do not match their checksums.
    await readBlocks(file.fd, pages, bitmapAt);
    return { header, groups: new GroupBitmap(pages.subarray(0, bitmapBytes)) };
  } catch (cause: unknown) {
    throw toFilesError(`read ${path}`, cause);
  }
}

/** Makes the file of an empty layer. Its name is durable after the folder is synced. */
export async function createLayerFile(path: string, header: LayerHeader): Promise<LayerMetadata> {
  const { bitmapAt, bitmapBytes, headerAt } = trailerOf(header.sizeBytes);
  const groups = new GroupBitmap(bitmapBytes);
  try {
    await using file = await open(`${path}${TEMPORARY}`, "wx", 0o600);
    await file.truncate(headerAt + HEADER_BYTES);
    writeHeaders(file.fd, header);
    for (const { at, bytes } of groups.takeChanges()) writeFullySync(file.fd, bytes, bitmapAt + at);
    await file.sync();
    await rename(`${path}${TEMPORARY}`, path);
  } catch (cause: unknown) {
    await removeFile(`${path}${TEMPORARY}`);
    throw toFilesError(`create ${path}`, cause);
  }
  return { header, groups };
}

/** Writes both headers in place, which needs no free space once the file exists. */
export function writeHeaders(fd: number, header: LayerHeader): void {
  // Only the write of a whole page replaces a bad sector.
  const page = Buffer.concat([encodeLayerHeader(header)], HEADER_BYTES);
  writeFullySync(fd, page, 0);
  writeFullySync(fd, page, trailerOf(header.sizeBytes).headerAt);
}

/**
 * Renames a layer's file so that a start would remove it, and resolves with the new path. If a full
 * disk has no room for the new name, the file is removed at once, which is slower.
 */
export async function hideLayerFile(path: string): Promise<string> {
  try {
    await rename(path, `${path}${TEMPORARY}`);
  } catch (cause: unknown) {
    const error = toFilesError(`rename ${path}`, cause);
    if (error.code !== "FILES_NO_SPACE") throw error;
    await removeFile(path);
  }
  return `${path}${TEMPORARY}`;
}

/** Removes a file if it is there. Throws FilesError. */
export async function removeFile(path: string): Promise<void> {
  try {
    await rm(path, { force: true });
  } catch (cause: unknown) {
    throw toFilesError(`remove ${path}`, cause);
  }
}
