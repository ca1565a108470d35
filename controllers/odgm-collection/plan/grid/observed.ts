// What is seen of a grid and of its classes, in addition to what is seen of every collection.
import type { Observed, ObservedCollection } from "../observed.ts";

/** An OdgmCollection that names a grid. */
export interface ObservedClass {
  readonly collection: ObservedCollection;
  /**
   * What its ConfigMap `<name>-grid` records: the uid of the first object that the ConfigMap
   * belonged to. A restored object has a new uid but the same owner. Undefined until it is written.
   */
  readonly owner: string | undefined;
  /** Another namespace owns the short address of the class, and with it the Zenoh keys. */
  readonly isAddressElsewhere: boolean;
  /** An older OdgmCollection that has the same class in the same grid. */
  readonly rival?: string;
}

/** Everything that one pass sees. Neither field is set for a collection with pods of its own. */
export interface ObservedShared extends Observed {
  /** For a grid: the collections that name it. */
  readonly classes?: readonly ObservedClass[];
  /** For a class of a grid. `grid` is undefined while that OdgmCollection does not exist. */
  readonly inGrid?: { readonly self: ObservedClass; readonly grid: Observed | undefined };
}

/** The owner that is recorded, or is about to be. */
export function ownerOf({ owner, collection }: ObservedClass): string {
  return owner ?? collection.metadata.uid;
}
