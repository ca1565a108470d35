// The consistency that a read demands. A class sets it for all its reads, and a request may ask for
// more but never for less, so both demands apply.
import type { SessionMark } from "./session-token.ts";

/** The consistency levels of a class or request, as in the resource's field `consistency`. */
export const CONSISTENCIES = ["None", "ReadYourWrites", "BoundedStaleness", "Strong"] as const;

/** One of {@link CONSISTENCIES}. */
export type Consistency = (typeof CONSISTENCIES)[number];

/** Whether the text is exactly one of {@link CONSISTENCIES}. */
export function isConsistency(text: string): text is Consistency {
  return (CONSISTENCIES as readonly string[]).includes(text);
}

/** The conditions that must all hold before a read is answered. */
export interface ReadDemand {
  /** The read sees every write that was answered before the read began. */
  readonly strong: boolean;
  /** The maximum staleness of the data; undefined if any age is acceptable. */
  readonly boundMs: number | undefined;
  /** The read must see the writes that returned these marks. */
  readonly marks: readonly SessionMark[];
}

/** The demand of a read that accepts any state. */
export const NO_DEMAND: ReadDemand = { strong: false, boundMs: undefined, marks: [] };

/** The demand for a consistency level. BoundedStaleness without a bound demands nothing. */
export function demandOf(
  consistency: Consistency | undefined,
  boundMs: number | undefined,
  marks: readonly SessionMark[] = [],
): ReadDemand {
  const isBounded = consistency === "BoundedStaleness" && boundMs !== undefined;
  return {
    strong: consistency === "Strong",
    boundMs: isBounded ? boundMs : undefined,
    // Session marks are always honoured, because the caller sends them to read its own writes.
    marks,
  };
}

/** Combines two demands into one that satisfies both. */
export function strongerDemand(a: ReadDemand, b: ReadDemand): ReadDemand {
  const bounds = [a.boundMs, b.boundMs].filter((bound) => bound !== undefined);
  return {
    strong: a.strong || b.strong,
    boundMs: bounds.length === 0 ? undefined : Math.min(...bounds),
    marks: a.marks.length === 0 ? b.marks : [...a.marks, ...b.marks],
  };
}
