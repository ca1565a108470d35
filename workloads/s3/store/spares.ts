// The spare segments of all gateways are the common room of a store. A gateway claims its spare in
// the index before the first append. Until then any gateway may release it, without an answer from
// its owner: both steps are conditional on the same entry, so only one of them succeeds. Uploads
// always leave the store a spare of the largest size, which is the reserve of compaction.
import {
  PREFIX,
  RELEASE,
  RELEASE_KEY,
  RESERVE_WANTED_KEY,
  sealedSegment,
  SEGMENT,
  type SegmentEntry,
} from "#workloads/core/s3/layout/entries.ts";

import type { Index, IndexBatch, IndexCondition, IndexEntry, IndexOutcome } from "../index/port.ts";
import type { Context } from "./context.ts";
import type { Purpose } from "./placement.ts";
import { scanAll } from "./scan.ts";

/** A segment's entry as it was read. */
export interface KnownSegment extends IndexEntry {
  readonly name: string;
  readonly segment: SegmentEntry;
}

/** Decodes an entry under `segmentKey`. */
export function knownSegmentOf({ key, value }: IndexEntry): KnownSegment {
  return { key, value, name: key.slice(PREFIX.segment.length), segment: SEGMENT.decode(value) };
}

/** The segments whose volumes were created. */
export async function readCreated(index: Index): Promise<readonly KnownSegment[]> {
  const known = await Array.fromAsync(scanAll(index, PREFIX.segment), knownSegmentOf);
  return known.filter(({ segment }) => segment.id !== undefined);
}

/** The spares among these segments, largest first. */
export function sparesOf(known: readonly KnownSegment[]): readonly KnownSegment[] {
  const spares = known.filter(({ segment }) => segment.spare === true);
  return spares.sort((a, b) => b.segment.sizeBytes - a.segment.sizeBytes);
}

/** The sum of the segments' sizes. */
export function bytesOf(known: readonly KnownSegment[]): number {
  return known.reduce((sum, { segment }) => sum + segment.sizeBytes, 0);
}

/** The conditions under which `spare` may be used up for this purpose; undefined if it may not. */
export function reserveConditions(
  purpose: Purpose,
  spare: KnownSegment,
  spares: readonly KnownSegment[],
): IndexCondition[] | undefined {
  if (purpose === "compaction") return [];
  const reserve = spares.find(({ name }) => name !== spare.name);
  if (reserve === undefined || reserve.segment.sizeBytes < spare.segment.sizeBytes) {
    return undefined;
  }
  return [{ key: reserve.key, equals: reserve.value }];
}

/** The entry which tells all gateways that the room of a segment is about to return. */
export async function releaseNotice(
  context: Pick<Context, "index">,
  segment: string,
): Promise<IndexEntry> {
  const segmentBytes = bytesOf(await readCreated(context.index));
  return { key: RELEASE_KEY, value: RELEASE.encode({ segment, segmentBytes }) };
}

/**
 * Destroys a spare of any gateway, unless its entry has changed or one of `conditions` fails. If a
 * step fails, a sealed segment remains, which the sweeper reclaims.
 */
export async function releaseSpare(
  context: Pick<Context, "index" | "segments" | "clock" | "log">,
  committer: { commit(batch: IndexBatch): Promise<IndexOutcome> },
  { key, value, name, segment }: KnownSegment,
  conditions: readonly IndexCondition[] = [],
): Promise<void> {
  const { segments, clock, log } = context;
  const sealed = SEGMENT.encode(sealedSegment(segment, clock.nowMs()));
  const outcome = await committer.commit({
    conditions: [{ key, equals: value }, ...conditions],
    set: [{ key, value: sealed }, await releaseNotice(context, name)],
    remove: [],
  });
  if (!outcome.committed) return;
  await segments.seal(name);
  // A restored index has forgotten the latest claims, and a newer backup may need their chunks.
  if ((await segments.isUnwritten?.(name)) !== true) return;
  await segments.remove(name);
  await committer.commit({ conditions: [{ key, equals: sealed }], set: [], remove: [key] });
  log.info("released a spare segment", { segment: name, gateway: segment.gateway });
}

/** Room that a store has although its disks have refused a segment. */
export type HeldRoom =
  /** A segment was destroyed, and the disks do not offer its room yet. */
  | { readonly kind: "returning" }
  /** This spare may be used up under these conditions. */
  | { readonly kind: "spare"; readonly spare: KnownSegment; readonly conditions: IndexCondition[] };

/** One gateway's search for held room. It compares no clocks of different machines. */
export class RoomSearch {
  readonly #context: Context;
  /** The last release that `find` has read, and the monotonic time at which it first did. */
  #seen: { readonly segment: string; readonly sinceMs: number } | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Finds room for this purpose; undefined if the store is full. */
  async find(purpose: Purpose): Promise<HeldRoom | undefined> {
    const { index } = this.#context;
    if (purpose === "upload" && (await index.get(RESERVE_WANTED_KEY)) !== undefined) {
      return undefined;
    }
    const known = await readCreated(index);
    if (await this.#isReturning(known)) return { kind: "returning" };
    const spares = sparesOf(known);
    for (const spare of spares) {
      const conditions = reserveConditions(purpose, spare, spares);
      if (conditions !== undefined) return { kind: "spare", spare, conditions };
    }
    return undefined;
  }

  async #isReturning(known: readonly KnownSegment[]): Promise<boolean> {
    const { index, clock, tuning } = this.#context;
    const value = await index.get(RELEASE_KEY);
    if (value === undefined) return false;
    const { segment, segmentBytes } = RELEASE.decode(value);
    if (this.#seen?.segment !== segment) this.#seen = { segment, sinceMs: clock.monotonicMs() };
    if (clock.monotonicMs() - this.#seen.sinceMs >= tuning.roomWaitMs) return false;
    const takenBytes = bytesOf(known.filter(({ name }) => name !== segment));
    return takenBytes + tuning.segmentSizes.shortBytes <= segmentBytes;
  }
}
