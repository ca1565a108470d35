// Adds default values to reads of objects that lack those entries. Defaults are not stored but
// added to each response, so a changed default applies at once to all objects.
import type { Entry, EntryBounds } from "#workloads/core/grid/store/index.ts";
import { isInBounds, mergeEntries } from "#workloads/core/grid/store/index.ts";

/** Adds the defaults of missing entries to an object's entries. Both lists are sorted by key. */
export function withDefaults(
  entries: readonly Entry[],
  defaults: readonly Entry[],
): readonly Entry[] {
  return mergeEntries(defaults, entries);
}

/** A page of entries as `Shard.listValues` gives it. */
export interface EntryPage {
  readonly entries: readonly Entry[];
  /** Whether more entries may follow the last one. */
  readonly more: boolean;
}

/**
 * Adds the defaults whose keys lie within the bounds of the page, and truncates the page to the
 * limit again.
 */
export function pageWithDefaults(
  page: EntryPage,
  defaults: readonly Entry[],
  asked: EntryBounds & { readonly limit: number },
): EntryPage {
  const last = page.more ? page.entries.at(-1)?.key : undefined;
  const { reverse = false } = asked;
  const isOnLaterPage = (key: string): boolean =>
    last !== undefined && isInBounds(key, { after: last, reverse });
  const inside = defaults.filter(({ key }) => isInBounds(key, asked) && !isOnLaterPage(key));
  const entries = reverse
    ? withDefaults(page.entries.toReversed(), inside).toReversed()
    : withDefaults(page.entries, inside);
  if (entries.length <= asked.limit) return { entries, more: page.more };
  return { entries: entries.slice(0, asked.limit), more: true };
}
