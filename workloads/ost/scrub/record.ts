// The file `scrub`: how far the scrub has come, and the damage that is known. A restart continues
// from it. Without the file the scrub starts again and finds the same damage.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { isNoSuchFile, replaceFile } from "#workloads/platform/files/index.ts";

import { decodeSealed, encodeSealed } from "../volumes/sealed.ts";
import type { DamagedObject } from "./damage.ts";

const FILE = "scrub";

/** The next group to read. Objects are scrubbed in the order of their ids. */
export interface ScrubPosition {
  readonly id: ObjectId;
  readonly group: number;
}

/** The content of the scrub record's file. */
export interface ScrubRecord {
  /** End of the last whole scrub, RFC 3339. */
  readonly completedAt?: string | undefined;
  /** The next position to scrub; present only while a scrub is under way. */
  readonly next?: ScrubPosition | undefined;
  readonly damaged: readonly DamagedObject[];
}

/** Reads the record. Returns an empty record if the file is missing or unreadable. */
export async function readScrubRecord(dataDir: string, logger: Logger): Promise<ScrubRecord> {
  let error = "it does not match its checksum";
  try {
    const fields = decodeSealed(await readFile(join(dataDir, FILE)));
    // The checksum shows that these are the fields of `writeScrubRecord`.
    if (fields !== undefined) return fields as unknown as ScrubRecord;
  } catch (cause: unknown) {
    if (isNoSuchFile(cause)) return { damaged: [] };
    error = errorMessage(cause);
  }
  logger.warn("the file scrub is unreadable; the scrub starts again", { error });
  return { damaged: [] };
}

/** Writes the record, which is durable when this returns. Throws FilesError. */
export function writeScrubRecord(dataDir: string, record: ScrubRecord): Promise<void> {
  return replaceFile(join(dataDir, FILE), encodeSealed({ ...record }));
}
