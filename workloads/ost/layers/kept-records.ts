// Journal records that a start could not replay, because their layer or its object was unreadable.
// They wait in `layers/<layer id>.records` until a later start can read both, or the object is
// released. The file has the format of one half of the journal.
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

import { replaceFile } from "#workloads/platform/files/index.ts";

import { readUnlessBad } from "../disk/read-blocks.ts";
import type { JournalRecord } from "./journal-format.ts";
import { decodeHalf, encodeHalf, HALF_HEADER_BYTES, recordBytes } from "./journal-format.ts";
import type { Recovered } from "./journal-recovery.ts";
import type { LayerPlace } from "./layer-files.ts";

/** The file with the kept records of a layer. */
export function keptRecordsPath({ path, id }: LayerPlace): string {
  return join(dirname(path), `${id}.records`);
}

/** Durably keeps the layer's records, and whether it may lack some. */
export async function keepRecords(
  place: LayerPlace,
  { records, mayLack }: Recovered,
): Promise<void> {
  const path = keptRecordsPath(place);
  const own = records.filter(({ layer }) => layer === place.id);
  // An extra byte after the last record marks that records were lost.
  const lost = Buffer.alloc(mayLack(place.id) ? 1 : 0);
  // The layer was not served since an existing file was written, so that file has all of them.
  if ((own.length === 0 && lost.byteLength === 0) || existsSync(path)) return;
  await replaceFile(path, Buffer.concat([encodeHalf(own), lost]));
}

/** The kept records of a layer, if it has any. `isWhole` is false if damage hides some. */
export async function readKeptRecords(
  place: LayerPlace,
): Promise<{ readonly records: readonly JournalRecord[]; readonly isWhole: boolean } | undefined> {
  const path = keptRecordsPath(place);
  if (!existsSync(path)) return undefined;
  const bytes = await readUnlessBad(path);
  const records = decodeHalf(bytes)?.records ?? [];
  const endBytes = records.reduce((sum, one) => sum + recordBytes(one), HALF_HEADER_BYTES);
  return { records, isWhole: endBytes === bytes.byteLength };
}
