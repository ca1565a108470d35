import {
  DEAD_PREFIX,
  INVOCATION_KINDS,
  kindRange,
} from "#workloads/core/grid/invocations/index.ts";

import type { Shard } from "../shards/shard.ts";
import { prefixRange } from "./sections.ts";

/** Whether a shard has an object, a pending call or a dead letter. Reads at most four records. */
export function hasData(shard: Shard): boolean {
  if (shard.objects > 0) return true;
  const reader = shard.invocations?.reader;
  if (reader === undefined) return false;
  const ranges = [
    kindRange(reader.number, INVOCATION_KINDS.durableWaiting),
    kindRange(reader.number, INVOCATION_KINDS.waiting),
    kindRange(reader.number, INVOCATION_KINDS.suspended),
    prefixRange(reader.number, DEAD_PREFIX),
  ];
  return ranges.some((range) => {
    const [first] = reader.scan(range);
    return first !== undefined;
  });
}
