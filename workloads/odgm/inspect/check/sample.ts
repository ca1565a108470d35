// Finds the pending workflows of a partition: a varied sample at once, or all of them in pages.
//
// The indexes are ordered by due time, in which the workflows of one wait form a cluster. The first
// entries would show only the shortest wait, and a scan of millions takes too long. So the sample
// halves the range of times again and again, which reaches small clusters as well as large ones.
import type { ListedInvocation, StoredCall } from "#workloads/core/grid/invocations/index.ts";
import {
  findPendingCall,
  INVOCATION_KINDS,
  kindRange,
  parseIndexKey,
  readSteps,
  timeText,
} from "#workloads/core/grid/invocations/index.ts";
import { WAIT_MS_MAX } from "#api/workload/oaas/calls/workflows.ts";
import { recordKeyOf, type RecordReader } from "#workloads/core/grid/moves/index.ts";

import { PAGE_WORK_MAX, workOfBytes } from "../page.ts";
import type { LedPartition } from "../partition.ts";

/** The most workflows of one partition's sample. */
export const SAMPLE_MAX = 32;
/** The most entries of each index from which the sample is chosen. */
const PROBES_MAX = 256;
/** The index of the sleeping workflows, and that of the parked and failing ones. */
const INDEXES = [INVOCATION_KINDS.suspended, INVOCATION_KINDS.durableWaiting];
const START: ListedInvocation = { id: "", atMs: 0 };
/** The hashes that name nested calls, and words with a digit, such as ids. */
const VARIABLE = /^\$.*|[\w-]*\d[\w-]*/g;

/** The pending workflow with this id, if the partition serves its object. Throws STORE_DAMAGED. */
export function findWorkflow(at: LedPartition, id: string): StoredCall | undefined {
  const call = findPendingCall(at.invocations.reader, id);
  if (call?.workflow !== true || at.collection.refusalAt(at.shard, call.object)) return undefined;
  return { id, call };
}

/**
 * Samples the workflows by method, wait and recorded steps, which tell the versions of the code
 * apart. The first of each group comes before the second of any. Throws STORE_DAMAGED.
 */
export function sampleWorkflows(at: LedPartition): readonly StoredCall[] {
  const { reader } = at.invocations;
  const sizes = new Map<string, number>();
  const ranked: (StoredCall & { readonly rank: number })[] = [];
  for (const kind of INDEXES) {
    let work = 0;
    for (const { id } of probe(reader, kind, at.host.time.clock.nowMs() + WAIT_MS_MAX)) {
      const call = findWorkflow(at, id)?.call;
      if (call === undefined) continue;
      const steps = readSteps(reader, id);
      const names = [call.wait?.name ?? "", ...steps.map(({ name }) => name)];
      const group = JSON.stringify([call.fn, names.map((name) => name.replaceAll(VARIABLE, "*"))]);
      const rank = sizes.get(group) ?? 0;
      sizes.set(group, rank + 1);
      ranked.push({ id, call, rank });
      const values = [call.work?.request, ...steps.map(({ result }) => result)];
      work += values.reduce((sum, value) => sum + workOfBytes(value?.byteLength ?? 0), 0);
      if (work >= PAGE_WORK_MAX) break;
    }
  }
  return ranked.sort((a, b) => a.rank - b.rank).slice(0, SAMPLE_MAX);
}

/** Yields the ids of all pending durable calls. It holds no scan open between two of them. */
export function* durableCallIds(reader: RecordReader): Generator<string, undefined> {
  for (const kind of INDEXES) {
    let entry = firstEntry(reader, kind, START);
    for (; entry !== undefined; entry = firstEntry(reader, kind, after(entry))) yield entry.id;
  }
}

/** Yields the first entry of a range of times, and later does the same for both its halves. */
function* probe(reader: RecordReader, kind: number, lastMs: number): Iterable<ListedInvocation> {
  const ranges = [{ from: START, endMs: Infinity }];
  for (const { from, endMs } of ranges) {
    const entry = firstEntry(reader, kind, from);
    if (entry === undefined || entry.atMs >= endMs) continue;
    yield entry;
    const halfMs = Math.floor((Math.min(endMs, lastMs) - entry.atMs) / 2);
    const middle = { id: "", atMs: entry.atMs + Math.max(1, halfMs) };
    ranges.push({ from: after(entry), endMs: middle.atMs }, { from: middle, endMs });
    if (ranges.length > 2 * PROBES_MAX) return;
  }
}

function firstEntry(reader: RecordReader, kind: number, { atMs, id }: ListedInvocation) {
  const start = recordKeyOf(reader.number, kind, `${timeText(atMs)}${id}`);
  const [first] = reader.scan({ start, end: kindRange(reader.number, kind).end });
  return first && parseIndexKey(first.key);
}

function after({ id, atMs }: ListedInvocation): ListedInvocation {
  return { id: `${id}\0`, atMs };
}
