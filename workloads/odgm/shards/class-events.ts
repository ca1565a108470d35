// The event settings of a collection's class, parsed once per generation.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { effectiveEvents, type EffectiveEvents, type Timer } from "#api/oaas/v1alpha1/index.ts";
import type { OdgmConfig } from "#api/workload/oaas/programs/odgm.ts";
import type { EventSource, EventTarget } from "#workloads/core/grid/events/index.ts";
import { eventTarget, rulesText } from "#workloads/core/grid/events/index.ts";

import { classSettings } from "../meta/class-settings.ts";
import type { Shard } from "./shard.ts";

/** The events of a class. */
export interface ClassEvents {
  readonly policy: EffectiveEvents;
  /** See `rulesText`. */
  readonly rules: string;
  /** The targets of the triggers that the class declares. */
  readonly targets: readonly EventTarget[];
  /** The functions whose end fires a trigger. */
  readonly ends: ReadonlySet<string>;
  /** The timers that are not suspended. */
  readonly timers: readonly Timer[];
}

/** The program's default settings for events; see `OdgmConfig.events`. */
export type EventDefaults = OdgmConfig["events"];

const known = new WeakMap<CollectionSpec, ClassEvents>();

/**
 * Returns the event settings of this class. The program's defaults must not change between calls.
 */
export function classEvents(spec: CollectionSpec, defaults: EventDefaults): ClassEvents {
  const found = known.get(spec);
  if (found !== undefined) return found;
  const settings = classSettings(spec);
  const isOn = defaults.enabled && settings.events?.enabled !== false;
  const events = { ...defaults, ...settings.events, enabled: isOn };
  const policy = effectiveEvents(events);
  const ends = (settings.triggers ?? []).map(({ source }) => source.function);
  const made = {
    policy,
    rules: rulesText(spec.collection, { ...settings, events }),
    targets: (settings.triggers ?? []).map(({ target }) => eventTarget(spec.collection, target)),
    ends: new Set(policy.enabled ? ends.filter((fn) => fn !== undefined) : []),
    timers: policy.enabled ? (settings.timers ?? []).filter(({ suspend }) => suspend !== true) : [],
  };
  known.set(spec, made);
  return made;
}

/** Returns the source that the events of a shard name. */
export function eventSource(spec: CollectionSpec, { mark }: Pick<Shard, "mark">): EventSource {
  // Only in an Mst partition does each replica have its own events.
  const replica = spec.shardType === "Mst" ? mark.incarnation : undefined;
  return { cls: spec.collection, replica };
}
