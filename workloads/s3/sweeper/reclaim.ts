// Deletes unreferenced segments. A scan that began after a segment was sealed marks it. A later
// scan deletes it if it finds no reference either, `reclaimDelay` has passed, the journal has
// caught up, and a good backup of the index began after the mark. The delay protects running reads,
// the journal and the backup a lost index, and the second scan corrects a first one during which
// the index was restored.
import { SEGMENT, type SegmentEntry } from "#workloads/core/s3/layout/entries.ts";

import type { IndexCondition } from "../index/port.ts";
import { releaseNotice } from "../store/spares.ts";
import type { Term } from "./election.ts";
import type { SweeperContext } from "./options.ts";
import { commitProposals, replacing } from "./proposals.ts";
import { BACKUPS, BACKUPS_KEY } from "./records.ts";
import type { KnownSegment } from "./sealing.ts";

/** The unreferenced segments that remain. */
export interface Waiting {
  readonly reclaimableBytes: number;
  readonly awaitingBackupBytes: number;
  /** The time at which the first delay ends; Infinity if no delay is running. */
  readonly dueMs: number;
}

/**
 * The segments in `sealed` must have been read before the start of the scan that counted
 * `liveBytes`.
 */
export async function reclaim(
  context: SweeperContext,
  term: Term,
  sealed: readonly KnownSegment[],
  liveBytes: ReadonlyMap<string, number>,
): Promise<Waiting> {
  const { index, clock, settings } = context;
  const nowMs = clock.nowMs();
  const marks = sealed.flatMap((known) => {
    const isReferenced = liveBytes.has(known.name);
    if (isReferenced === (known.segment.unreferencedMs === undefined)) return [];
    return replacing(known, encode(known.segment, "sealed", isReferenced ? undefined : nowMs));
  });
  await commitProposals(term, marks);
  const record = await index.get(BACKUPS_KEY);
  const { required, lastGoodStartMs = -Infinity } =
    record === undefined ? { required: true } : BACKUPS.decode(record);
  const waiting = { reclaimableBytes: 0, awaitingBackupBytes: 0, dueMs: Infinity };
  let isAllowed: boolean | undefined;
  for (const known of sealed.filter(({ name }) => !liveBytes.has(name))) {
    const { unreferencedMs, sizeBytes } = known.segment;
    const dueMs = (unreferencedMs ?? nowMs) + settings.reclaimDelayMs;
    if (unreferencedMs === undefined || nowMs < dueMs) {
      waiting.dueMs = Math.min(waiting.dueMs, dueMs);
    } else if (required && lastGoodStartMs <= unreferencedMs + settings.clockSkewMs) {
      waiting.awaitingBackupBytes += sizeBytes;
    } else if (!(isAllowed ??= await beginRemovals(context, term, known))) {
      waiting.dueMs = Math.min(waiting.dueMs, dueMs);
    } else if (await remove(context, term, known, { key: BACKUPS_KEY, equals: record })) {
      continue;
    }
    waiting.reclaimableBytes += sizeBytes;
  }
  return waiting;
}

/**
 * False while the journal is behind. The disks offer freed room only after some seconds, so the
 * notice makes uploads and this sweep's compaction wait for it.
 */
async function beginRemovals(
  context: SweeperContext,
  term: Term,
  first: KnownSegment,
): Promise<boolean> {
  if (!(await context.allowsReclaim())) return false;
  await term.commit({ set: [await releaseNotice(context, first.name)] });
  return true;
}

/** The entry outlives the volume, so a crash leaves no volume that the index does not know. */
async function remove(
  { segments, log }: SweeperContext,
  term: Term,
  { key, value, name, segment }: KnownSegment,
  backups: IndexCondition,
): Promise<boolean> {
  const removing = { key, value: encode(segment, "removing", segment.unreferencedMs) };
  const conditions = [{ key, equals: value }, backups];
  // A full index accepts no new state, so the commit only checks the conditions.
  const set = term.isIndexFull ? [] : [removing];
  if (!(await term.commit({ conditions, set })).committed) return false;
  await segments.remove(name);
  await term.commit({ remove: [key] });
  log.info("reclaimed a segment", { segment: name, sizeBytes: segment.sizeBytes });
  return true;
}

function encode(
  { gateway, sizeBytes, createdMs, id, sealedMs }: SegmentEntry,
  state: SegmentEntry["state"],
  unreferencedMs: number | undefined,
): Uint8Array {
  return SEGMENT.encode({ state, gateway, sizeBytes, createdMs, id, sealedMs, unreferencedMs });
}
