// The states from which a Basic shard reads: the durable one, and the newest one of an object.
import { AHEAD_MS_MAX, RecordLayer } from "#workloads/core/grid/invocations/index.ts";
import type { Store } from "#workloads/core/grid/store/index.ts";

import { memberClock } from "../../base/member-clock.ts";
import { timedSource } from "../expiry.ts";
import { keepChange, type ObjectSource } from "../objects.ts";
import { changesOf, type PendingObject } from "./basic-records.ts";

/** A Basic shard's durable records, read at the time of the wall clock. */
export function sourceOf(store: Store, number: number): ObjectSource {
  let newestMs = 0;
  return {
    number,
    get: (key) => store.get(key),
    scan: (range, order) => store.scan(range, order),
    // After a small backward step of the clock, expired objects stay expired. A large step is
    // followed, because it corrects a clock that was ahead.
    get nowMs() {
      const nowMs = memberClock.nowMs();
      if (nowMs > newestMs || newestMs - nowMs > AHEAD_MS_MAX) newestMs = nowMs;
      return newestMs;
    },
  };
}

/** The durable records, with the pending changes of this one object. */
export function withPending(
  durable: ObjectSource,
  id: string,
  pending: PendingObject | undefined,
): ObjectSource {
  const state = new RecordLayer(durable);
  for (const change of changesOf(id, pending)) keepChange(change, state);
  return timedSource({ state }, durable);
}
