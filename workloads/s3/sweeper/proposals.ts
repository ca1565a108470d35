// A scan only proposes changes. Each carries the conditions that make it valid at the instant of
// its commit, and many share a batch.
import { batchBytes, INDEX_LIMITS, type IndexBatch, type IndexEntry } from "../index/port.ts";
import type { Term } from "./election.ts";

/** A change of one entry that is valid as long as the entry is unchanged since it was read. */
export function replacing(entry: IndexEntry, value: Uint8Array | undefined): IndexBatch {
  const { key } = entry;
  const conditions = [{ key, equals: entry.value }];
  return value === undefined
    ? { conditions, set: [], remove: [key] }
    : { conditions, set: [{ key, value }], remove: [] };
}

/** Leaves room for the condition on the election entry. */
const BATCH_BYTES_MAX = INDEX_LIMITS.batchBytes - 1024;

/**
 * Commits each proposal whose conditions hold, and returns those. The others are dropped, and the
 * next scan decides again. No proposal may change an entry that another one has a condition on.
 */
export async function commitProposals<P extends IndexBatch>(
  term: Term,
  proposals: readonly P[],
  onFailed?: (key: string) => unknown,
): Promise<ReadonlySet<P>> {
  const committed = new Set<P>();
  for (let group of groupsOf(proposals)) {
    while (group.length > 0) {
      const outcome = await term.commit({
        conditions: [...new Set(group.flatMap(({ conditions }) => conditions))],
        set: group.flatMap(({ set }) => set),
        remove: group.flatMap(({ remove }) => remove),
      });
      if (outcome.committed) group.forEach((proposal) => committed.add(proposal));
      if (outcome.committed || outcome.failed === "") break;
      const { failed } = outcome;
      onFailed?.(failed);
      group = group.filter(({ conditions }) => conditions.every(({ key }) => key !== failed));
    }
  }
  return committed;
}

function groupsOf<P extends IndexBatch>(proposals: readonly P[]): readonly P[][] {
  const groups: P[][] = [];
  let roomBytes = 0;
  for (const proposal of proposals) {
    const bytes = batchBytes(proposal);
    if (bytes > roomBytes) {
      groups.push([]);
      roomBytes = BATCH_BYTES_MAX;
    }
    groups.at(-1)?.push(proposal);
    roomBytes -= bytes;
  }
  return groups;
}
