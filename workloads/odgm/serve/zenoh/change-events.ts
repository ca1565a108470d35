// The publication for a write, with the key and JSON of upstream's events (hpcclab/OaaS-IoT,
// oprc-odgm/src/events/dispatcher.rs).
import { utf8Encode } from "#api/base/index.ts";
import type { ChangeEvent } from "#api/workload/oaas/calls/zenoh.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { escapeId } from "#api/workload/oaas/classes/object-ids.ts";
import {
  hiddenAccess,
  hiddenFrom,
  NOTHING_HIDDEN,
  withHiddenRows,
} from "#workloads/core/grid/entries/index.ts";
import type { WriteSummary } from "#workloads/core/grid/events/index.ts";

import { classState, type ClassSpec } from "../../meta/class-settings.ts";

/** The most entries that one event names. A deletion may have 100,000. */
const CHANGES_MAX = 256;
const ACTIONS = { Created: "create", Updated: "update", Deleted: "delete" } as const;

/** Builds the publication. It names only entries that an outside caller may read. */
export function changeEventOf(
  spec: ClassSpec,
  partition: number,
  { id, version, isDeleted, changes }: WriteSummary,
): { readonly key: string; readonly payload: Uint8Array } {
  const state = classState(spec);
  const declared = state === undefined ? NOTHING_HIDDEN : hiddenFrom(state, undefined);
  // Any hidden entry may once have been a table, whose rows the object still has.
  const hidden = withHiddenRows(declared, () => new Set(declared.keys()));
  const open = changes.filter(
    ({ key }) => key !== SYSTEM_ENTRY && hiddenAccess(key, hidden) === undefined,
  );
  const event: ChangeEvent = {
    object_id: id,
    cls_id: spec.collection,
    partition_id: partition,
    source: "local",
    version,
    changes: open.slice(0, CHANGES_MAX).map(({ key, kind }) => ({ key, action: ACTIONS[kind] })),
    ...(isDeleted ? { deleted: true } : {}),
    ...(open.length > CHANGES_MAX ? { omitted: open.length - CHANGES_MAX } : {}),
  };
  const key = `oprc/${spec.collection}/${partition}/events/${escapeId(id)}`;
  return { key, payload: utf8Encode(JSON.stringify(event)) };
}
