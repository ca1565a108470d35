// One sweep: scan, reclaim, compare the index with the volumes, report, compact.
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import { RESERVE_WANTED_KEY, TOKEN } from "#workloads/core/s3/layout/entries.ts";

import { compact } from "./compaction.ts";
import type { Term } from "./election.ts";
import type { SweeperContext } from "./options.ts";
import { reclaim, type Waiting } from "./reclaim.ts";
import { REPORT, REPORT_KEY, type SweepReport } from "./records.ts";
import { scanIndex, type ScanResult } from "./scan.ts";
import { isSealed, type KnownSegment, readSegments, sealSegments, sealVolume } from "./sealing.ts";
import { type Occupancy, planVictims } from "./victims.ts";

/** The result of a sweep. */
export interface Swept {
  readonly report: SweepReport;
  readonly movedChunks: number;
  /** True if compaction found no space. Uploads then create no segments until it has found some. */
  readonly wantsReserve: boolean;
  /** The time at which the next `reclaimDelay` ends; Infinity if none is running. */
  readonly dueMs: number;
}

const REPORTED_NAMES_MAX = 100;

/** Runs one sweep. Throws if the index or disks fail or the term ends; finished work stays. */
export async function sweep(context: SweeperContext, term: Term, isShort: boolean): Promise<Swept> {
  const { clock, index } = context;
  const startedMs = clock.nowMs();
  // The scan's counts are reliable only for the segments that were sealed before it began.
  const before = await readSegments(term);
  const sealed = before.filter(isSealed);
  const scan = await scanIndex(context, term);
  const finishedMs = clock.nowMs();
  const waiting = await reclaim(context, term, sealed, scan.liveBytes);
  const volumes = await compareVolumes(context, term, before, scan);
  const report = reportOf({ startedMs, finishedMs }, scan, waiting, volumes);
  await term.commit({ set: [{ key: REPORT_KEY, value: REPORT.encode(report) }] });
  const { dueMs } = waiting;
  if (term.isIndexFull) return { report, movedChunks: 0, wantsReserve: false, dueMs };

  const wanted = (await index.get(RESERVE_WANTED_KEY)) !== undefined;
  const occupied = sealed.flatMap(({ name, segment: { sizeBytes } }) => {
    const liveBytes = scan.liveBytes.get(name);
    return liveBytes === undefined ? [] : [{ name, sizeBytes, liveBytes }];
  });
  const all = chooseVictims(context, occupied, isShort || wanted);
  // Uploads wait for the end of this round, also if targets have been added.
  const victims = wanted ? all.slice(0, context.settings.reserveVictims) : all;
  const { movedChunks, isFull } = await compact(context, term, victims);
  if (isFull && !wanted) {
    await term.commit({ set: [{ key: RESERVE_WANTED_KEY, value: TOKEN.encode("wanted") }] });
  }
  if (!isFull && wanted) await term.commit({ remove: [RESERVE_WANTED_KEY] });
  if (isFull && movedChunks === 0 && waiting.reclaimableBytes === 0) {
    // No space will be freed by itself, so it must come from the segments that other gateways hold.
    const { gatewayId } = context.placements;
    const held = volumes.known.filter((one) => !isSealed(one) && one.segment.gateway !== gatewayId);
    await sealSegments(context, term, held);
  }
  return { report, movedChunks, wantsReserve: isFull, dueMs };
}

/**
 * Segments that could not be read come last, in the order of their last failure. A round may reach
 * only its first victims, so a lost segment must not stay ahead of one that can be read again.
 */
function chooseVictims(
  { unreadable }: SweeperContext,
  occupied: readonly Occupancy[],
  isShort: boolean,
): readonly string[] {
  const names = new Set(occupied.map(({ name }) => name));
  for (const name of unreadable) if (!names.has(name)) unreadable.delete(name);
  const readable = occupied.filter(({ name }) => !unreadable.has(name));
  // The bound covers all segments, so it can need readable victims beyond those of the first plan.
  const planned = [...planVictims(readable, isShort), ...planVictims(occupied, isShort)];
  const victims = new Set(planned.map(({ name }) => name));
  const again = [...unreadable].filter((name) => victims.has(name));
  return [...[...victims].filter((name) => !unreadable.has(name)), ...again];
}

interface Volumes {
  readonly known: readonly KnownSegment[];
  readonly unknown: readonly string[];
  readonly missing: readonly string[];
}

/**
 * Finds unknown and missing volumes. It seals in the map the segments that the index has sealed,
 * and the unknown volumes, because the lease of a crashed gateway would keep them from being
 * repaired or drained. The journal looks after its own volumes.
 */
async function compareVolumes(
  context: SweeperContext,
  term: Term,
  before: readonly KnownSegment[],
  { liveBytes }: ScanResult,
): Promise<Volumes> {
  const { segments, log } = context;
  // A name is recorded before its volume is created, so the volumes are read first.
  const all = await segments.list();
  const listed = all.filter(({ name }) => parseJournalVolumeName(name) === undefined);
  const known = await readSegments(term);
  const byName = new Map(known.map((one) => [one.name, one]));
  const recorded = new Set([...byName.keys(), ...before.map(({ name }) => name)]);
  const strangers = new Set(listed.map(({ name }) => name).filter((name) => !recorded.has(name)));
  // A gateway that found no room removes volume and entry, perhaps between the two reads.
  const again = strangers.size === 0 ? [] : await segments.list();
  const unknown = again.map(({ name }) => name).filter((name) => strangers.has(name));
  for (const { name } of listed.filter(({ sealed }) => !sealed)) {
    const entry = byName.get(name);
    if (entry === undefined ? !unknown.includes(name) : !isSealed(entry)) continue;
    term.check();
    await sealVolume(context, name);
  }
  const existing = new Set(listed.map(({ name }) => name));
  const missing = [...liveBytes.keys()].filter((name) => !existing.has(name));
  if (unknown.length > 0) {
    log.warn("the index does not record these volumes; they stay", { volumes: cut(unknown) });
  }
  if (missing.length > 0) {
    log.error("objects refer to segments that do not exist", { segments: cut(missing) });
  }
  return { known, unknown, missing };
}

function reportOf(
  { startedMs, finishedMs }: { readonly startedMs: number; readonly finishedMs: number },
  { entries, objects, bytes, liveBytes }: ScanResult,
  { reclaimableBytes, awaitingBackupBytes }: Waiting,
  { known, unknown, missing }: Volumes,
): SweepReport {
  return {
    startedMs,
    finishedMs,
    entries,
    objects,
    bytes,
    liveBytes: [...liveBytes.values()].reduce((sum, one) => sum + one, 0),
    segments: known.length,
    segmentBytes: known.reduce((sum, { segment }) => sum + segment.sizeBytes, 0),
    reclaimableBytes,
    awaitingBackupBytes,
    unknownSegments: unknown.length,
    unknownNames: cut(unknown),
    missingSegments: missing.length,
    missingNames: cut(missing),
  };
}

function cut(names: readonly string[]): readonly string[] {
  return names.slice(0, REPORTED_NAMES_MAX);
}
