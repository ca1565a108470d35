// Refuses a generation whose class settings have a field of the wrong type. The check runs before
// the generation is stored, because a member that cannot serve its stored generation cannot start.
import { errorMessage } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

import { refuse } from "../base/errors.ts";
import { classEvents, type EventDefaults } from "../shards/class-events.ts";
import { mstSettings } from "../shards/mst/mst-settings.ts";

/** Derives the settings that opening the shards of each class needs. Throws INVALID_SPEC. */
export function requireReadableSettings(spec: CollectionSpec, events: EventDefaults): void {
  for (const cls of spec.grid?.classes.flatMap((one) => one.spec ?? []) ?? [spec]) {
    try {
      classEvents(cls, events);
      if (cls.shardType === "Mst") mstSettings(cls);
    } catch (cause: unknown) {
      const problem = `its settings cannot be read: ${errorMessage(cause)}`;
      throw refuse("INVALID_SPEC", `class ${cls.collection}: ${problem}`);
    }
  }
}
