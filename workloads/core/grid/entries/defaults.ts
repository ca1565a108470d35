// Reads of objects that lack entries with a default. Defaults are not stored: what a reader sees is
// put together when it is answered, so a changed default counts at once and for all objects.
import type { Entry } from "#workloads/core/grid/store/index.ts";
import { compareText, mergeEntries } from "#workloads/core/grid/store/index.ts";

/** The entries of an object with the defaults of those it lacks; both sorted by key. */
export function withDefaults(
  entries: readonly Entry[],
  defaults: readonly Entry[],
): readonly Entry[] {
  return mergeEntries(defaults, entries);
}

/** A page of entries as `Shard.listValues` gives it. */
export interface EntryPage {
  readonly entries: readonly Entry[];
  /** There may be entries after the last one. */
  readonly more: boolean;
}

/** The page with the defaults that belong between its bounds, cut to the limit again. */
export function pageWithDefaults(
  page: EntryPage,
  defaults: readonly Entry[],
  asked: { readonly prefix: string; readonly after: string | undefined; readonly limit: number },
): EntryPage {
  const last = page.more ? page.entries.at(-1)?.key : undefined;
  const inside = defaults.filter(
    ({ key }) =>
      key.startsWith(asked.prefix) &&
      (asked.after === undefined || compareText(key, asked.after) > 0) &&
      (last === undefined || compareText(key, last) < 0),
  );
  const entries = withDefaults(page.entries, inside);
  if (entries.length <= asked.limit) return { entries, more: page.more };
  return { entries: entries.slice(0, asked.limit), more: true };
}
