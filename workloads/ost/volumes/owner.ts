// Records the owner of an object. An object of a volume has a file in `marks` beside its bytes: a
// page of JSON that names the volume, then the marks of dirty regions (dirty.ts). It is made before
// the object and removed after it, so that no object of a volume is ever taken for one that all may
// read.
import { open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";

import { parseObjectId, type ObjectId, type VolumeId } from "#workloads/core/rawstor/ost/index.ts";
import { isNoSuchFile, syncDirectory, toFilesError } from "#workloads/platform/files/index.ts";

import { readUnlessBad } from "../disk/read-blocks.ts";
import { decodeSealed, encodeSealed } from "./sealed.ts";

/** The size of the page in front of the marks. */
export const OWNER_BYTES = 4096;

/** Names a file in `marks` that belongs to no object, see ../disk/continuity.ts. */
export const CONTINUITY_ID = "c0417141-7e00-4000-8000-000000000001";

/** Which volume an object belongs to, and the client that allocated it. */
export interface Owner {
  readonly volume: VolumeId;
  readonly client: string;
}

/**
 * Writes an object's owner file, with `markBytes` of zeros for the marks. The file is durable when
 * this returns.
 */
export async function writeOwner(
  folder: string,
  object: { readonly id: ObjectId; readonly owner: Owner; readonly markBytes: number },
): Promise<void> {
  const path = join(folder, object.id);
  const bytes = Buffer.alloc(OWNER_BYTES + object.markBytes);
  encodeSealed({ object: object.id, ...object.owner }).copy(bytes);
  try {
    const file = await open(path, "w", 0o600);
    try {
      await file.writeFile(bytes);
      await file.sync();
    } finally {
      await file.close();
    }
  } catch (cause: unknown) {
    throw toFilesError(`write ${path}`, cause);
  }
  await syncDirectory(folder);
}

/** Removes the file of an object that is gone. */
export async function removeOwner(folder: string, id: ObjectId): Promise<void> {
  try {
    await rm(join(folder, id), { force: true });
  } catch (cause: unknown) {
    throw toFilesError(`remove ${join(folder, id)}`, cause);
  }
}

/** All objects that have an owner; undefined where the page is damaged. */
export async function readOwners(
  folder: string,
): Promise<ReadonlyMap<ObjectId, Owner | undefined>> {
  const owners = new Map<ObjectId, Owner | undefined>();
  for (const name of await namesIn(folder)) {
    const id = parseObjectId(name);
    if (id === undefined || id === CONTINUITY_ID) continue;
    owners.set(id, await readOwner(join(folder, name), id));
  }
  return owners;
}

/** Lists a folder. Returns no names if the folder is missing, as on a disk without volumes. */
export async function namesIn(folder: string): Promise<readonly string[]> {
  try {
    return await readdir(folder);
  } catch (cause: unknown) {
    if (isNoSuchFile(cause)) return [];
    throw toFilesError(`list ${folder}`, cause);
  }
}

async function readOwner(path: string, id: ObjectId): Promise<Owner | undefined> {
  const page = await readUnlessBad(path, OWNER_BYTES);
  const end = page.indexOf(0);
  const fields = decodeSealed(page.subarray(0, end === -1 ? undefined : end));
  const { object, volume, client } = fields ?? {};
  const volumeId = typeof volume === "string" ? parseObjectId(volume) : undefined;
  if (object !== id || volumeId === undefined || typeof client !== "string") return undefined;
  return { volume: volumeId, client };
}
