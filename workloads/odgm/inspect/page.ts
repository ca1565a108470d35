// One page of the calls of one partition. The work of a page is bounded, so a page can end early.
import { joined } from "#api/base/index.ts";
import type { StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { compareBytes, type StoreItem } from "#workloads/core/grid/store/index.ts";

import { summaryOf } from "./describe.ts";
import { objectOf, placeOf, type Listed } from "../invoke/call-ids.ts";
import type { LedPartition } from "./partition.ts";
import { sectionsOf, type CallFilter, type Section } from "./sections.ts";

/** The work budget of a page. A record costs one unit, plus one for each WORK_BYTES. */
export const PAGE_WORK_MAX = 2_000;
const WORK_BYTES = 1_024;
/** Bytes of a key before its name: the shard, a zero and the kind. */
const KEY_HEAD = 6;

/** Where a page begins: at the first record of this section whose name is not below `name`. */
export interface Position {
  readonly section: number;
  readonly name: Uint8Array;
}

/** The start of a partition. */
export const FIRST_POSITION: Position = { section: 0, name: new Uint8Array(0) };

/** A page. `next` is undefined at the end of the partition. */
export interface PartitionPage {
  readonly calls: StoredCall[];
  work: number;
  next: Position | undefined;
}

/** The query for one page of a partition's calls. */
export interface PageQuery {
  readonly filter: CallFilter;
  readonly from: Position;
  readonly limit: number;
}

/** Reads a page. Throws STORE_DAMAGED. */
export function readPage(at: LedPartition, query: PageQuery): PartitionPage {
  const { filter, from } = query;
  const page: PartitionPage = { calls: [], work: 0, next: undefined };
  const sections = sectionsOf(at.invocations.reader, filter, at.host.time.clock.nowMs());
  for (const [index, section] of sections.entries()) {
    if (index < from.section || !section.isWanted) continue;
    const rest = index === from.section ? startingAt(section, from.name) : section;
    const name = readSection(at, rest, query, page);
    if (name !== undefined) return { ...page, next: { section: index, name } };
  }
  return page;
}

/** The work of reading this many bytes as one record. */
export function workOfBytes(bytes: number): number {
  return 1 + Math.floor(bytes / WORK_BYTES);
}

function startingAt(section: Section, name: Uint8Array): Section {
  const { start: first, end } = section.range;
  const wanted = joined([first.subarray(0, KEY_HEAD), name]);
  if (compareBytes(wanted, first) <= 0) return section;
  return { ...section, range: { start: compareBytes(wanted, end) < 0 ? wanted : end, end } };
}

/**
 * Adds calls to the page, and returns the name at which the next page begins, if any. A caller can
 * decode that name, so it is never the key of another object's call.
 */
function readSection(
  at: LedPartition,
  section: Section,
  { filter, limit }: PageQuery,
  page: PartitionPage,
): Uint8Array | undefined {
  let previous = section.range.start.subarray(KEY_HEAD);
  const { range } = section;
  for (const item of section.scan?.(range) ?? at.invocations.reader.scan(range)) {
    const name = item.key.subarray(KEY_HEAD);
    if (page.work >= PAGE_WORK_MAX) {
      const cursor = section.cursorNear?.(name) ?? name;
      if (compareBytes(cursor, previous) > 0) return cursor;
    }
    previous = name;
    const found = section.read(item);
    page.work += workOf(item, found);
    const call = found && admitted(at, found, filter);
    if (call === undefined) continue;
    if (page.calls.length === limit) return name;
    page.calls.push(call);
  }
  return undefined;
}

function workOf({ value }: StoreItem, found: Listed | undefined): number {
  const request = found?.kind === "pending" ? found.call.work?.request : undefined;
  const result = found?.kind === "finished" ? found.call.result : undefined;
  const response = result?.kind === "answered" ? result.response : undefined;
  return workOfBytes((request ?? response ?? value).byteLength);
}

function admitted(at: LedPartition, found: Listed, filter: CallFilter): StoredCall | undefined {
  if (filter.object !== "" && objectOf(found) !== filter.object) return undefined;
  const place = placeOf(found);
  if (place !== undefined && at.collection.refusalAt(at.shard, place)) return undefined;
  const call = summaryOf(at, found);
  const isAdmitted =
    (filter.fn === "" || call.fnId === filter.fn) &&
    filter.states.some((state) => state === call.state) &&
    filter.kinds.some((kind) => kind === call.kind);
  return isAdmitted ? call : undefined;
}
