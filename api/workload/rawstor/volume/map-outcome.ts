// The result of a change of a RawstorMap (volume-map.ts).
import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";

/**
 * Why a change cannot be: `NotMade` its objects do not exist yet, `Made` they do; `InUse` another
 * client uses it; `Fenced` the lease is another's; `LastCopy` no current copy would be left;
 * `NoCopy` there is no such copy, or not in that state; `Smaller` volumes only grow;
 * `Attached` another node has the volume; `Stale` the change was decided at an older epoch;
 * `Unsupported` a program lacks a feature; `Invalid` a request is malformed; `Exists` another
 * snapshot has the id or name; `TooMany` snapshots; `NoSnapshot` none is in the required state.
 */
export type MapRefusal =
  | "Unsupported"
  | "Invalid"
  | "Exists"
  | "TooMany"
  | "NoSnapshot"
  | "NotMade"
  | "Made"
  | "InUse"
  | "Attached"
  | "Stale"
  | "Fenced"
  | "LastCopy"
  | "NoCopy"
  | "Smaller"
  | "Owned";

/** The result of a change. `same` means that the map is unchanged and need not be stored. */
export type MapOutcome =
  | { readonly kind: "changed"; readonly spec: RawstorMapSpec }
  | { readonly kind: "same" }
  | { readonly kind: "refused"; readonly reason: MapRefusal; readonly message: string };
