// The observations of a grid and its classes, in addition to those of every collection.
import type { Observed, ObservedCollection } from "../observed.ts";

/** An OdgmCollection that names a grid. */
export interface ObservedClass {
  readonly collection: ObservedCollection;
  /**
   * The owner in its identity record: the uid of the first OdgmCollection that had the record. A
   * restored OdgmCollection has a new uid but the same owner. Undefined until the record is
   * written.
   */
  readonly owner: string | undefined;
  /** Another namespace owns the short address of the class, and with it the Zenoh keys. */
  readonly isAddressElsewhere: boolean;
  /** An older OdgmCollection that has the same class in the same grid. */
  readonly rival?: string;
}

/** All observations of one pass. Neither field is set for a collection with pods of its own. */
export interface ObservedShared extends Observed {
  /** The collections that name this grid; set only for a grid. */
  readonly classes?: readonly ObservedClass[];
  /**
   * The class and its grid; set only for a class of a grid. `grid` is undefined while that
   * OdgmCollection does not exist.
   */
  readonly inGrid?: { readonly self: ObservedClass; readonly grid: Observed | undefined };
}

/** The owner that is recorded, or is about to be. */
export function ownerOf({ owner, collection }: ObservedClass): string {
  return owner ?? collection.metadata.uid;
}

/**
 * The classes that have the policy Retain, or had it when they were removed. The generation cannot
 * record a new policy while the grid has no leader, so the status of the grid remembers it.
 */
export function retainedClasses(
  { status }: ObservedCollection,
  classes: readonly ObservedClass[],
): ReadonlySet<string> {
  const specs = classes.map(({ collection }) => collection.spec);
  const present = new Set(specs.map(({ collection }) => collection));
  const removed = (status?.classes ?? []).filter(({ collection }) => !present.has(collection));
  const retained = [...specs, ...removed].filter((one) => one.deletionPolicy !== "Delete");
  return new Set(retained.map(({ collection }) => collection));
}
