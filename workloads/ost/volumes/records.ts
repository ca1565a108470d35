// Stores the epoch and map of each volume in one small file. The file is replaced as a whole, so a
// crash leaves either the old or the new version.
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { isRecord } from "#api/base/index.ts";
import { parseObjectId, type VolumeId } from "#workloads/core/rawstor/ost/index.ts";
import { replaceFile, syncDirectory, toFilesError } from "#workloads/platform/files/index.ts";

import type { Installed } from "./gate.ts";
import { readUnlessBad } from "../disk/read-blocks.ts";
import { namesIn } from "./owner.ts";
import { decodeSealed, encodeSealed } from "./sealed.ts";

/** Writes the record, which is durable when this returns. Epoch 0 removes the file. */
export async function writeVolumeRecord(
  folder: string,
  volume: VolumeId,
  { epoch, map }: Installed,
): Promise<void> {
  const path = join(folder, volume);
  if (epoch > 0) {
    await replaceFile(path, encodeSealed({ volume, epoch, map }));
    return;
  }
  try {
    await rm(path, { force: true });
  } catch (cause: unknown) {
    throw toFilesError(`remove ${path}`, cause);
  }
  await syncDirectory(folder);
}

/** Reads the records of all volumes. A record is undefined if its file is damaged. */
export async function readVolumeRecords(
  folder: string,
): Promise<ReadonlyMap<VolumeId, Installed | undefined>> {
  const records = new Map<VolumeId, Installed | undefined>();
  for (const name of await namesIn(folder)) {
    const id = parseObjectId(name);
    if (id !== name) continue; // Skips the temporary file of an interrupted replacement.
    const { volume, epoch, map } = decodeSealed(await readUnlessBad(join(folder, name))) ?? {};
    const isWhole = volume === id && typeof epoch === "number" && isRecord(map);
    records.set(id, isWhole ? { epoch, map } : undefined);
  }
  return records;
}
