// The observations of a grid and its classes, in addition to those of every collection.
import type { Stamp, StampedData } from "#controllers/objects/index.ts";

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
  /** Its stamp; undefined while its root is unknown. */
  readonly stamp?: Stamp | undefined;
  /** Another namespace owns the short address of the class, and with it the Zenoh keys. */
  readonly isAddressElsewhere: boolean;
  /** An older OdgmCollection that has the same class in the same grid. */
  readonly rival?: string;
}

/** All observations of one pass. */
export interface ObservedShared extends Observed {
  /** The collections that name this grid; set only for a grid. */
  readonly classes?: readonly ObservedClass[];
  /**
   * The class and its grid; set only for a class of a grid. `grid` is undefined while that
   * OdgmCollection does not exist.
   */
  readonly inGrid?: { readonly self: ObservedClass; readonly grid: Observed | undefined };
  /** The data that the collection is erasing: its own, or a predecessor's. */
  readonly stamped?: readonly StampedData[];
}

/** The owner that is recorded, or is about to be. */
export function ownerOf({ owner, collection }: ObservedClass): string {
  return owner ?? collection.metadata.uid;
}

/** Whether the class's own pass has checked this spec and recorded its owner. */
export function hasAcceptedSpec({ collection, owner }: ObservedClass): boolean {
  const { metadata, spec, status } = collection;
  const isCurrent = owner !== undefined && status?.acceptedGeneration === metadata.generation;
  return isCurrent && metadata.deletionTimestamp === undefined && spec.suspend !== true;
}
