// Decides from its metadata who owns an object that has the name of a child. No I/O, no state.

import type { Live } from "../kinds/kind.ts";
import { ownerText, type Parent, type StampNames } from "./stamp.ts";

/** The ownership of a live object, from the parent's point of view. */
export type Claim =
  | { readonly kind: "ours" }
  /** Created for a deleted parent of the same name; the garbage collector will delete it. */
  | { readonly kind: "predecessor" }
  | { readonly kind: "foreign"; readonly owner: string };

/** Determines who owns `live`. With `adopt`, an object without a known owner counts as ours. */
export function claimOf(live: Live, parent: Parent, names: StampNames, adopt: boolean): Claim {
  const { uid } = parent.object.metadata;
  const controller = live.metadata.ownerReferences?.find((one) => one.controller === true);
  if (controller !== undefined && controller.uid !== uid) {
    const sameName =
      controller.kind === parent.kind.kind &&
      controller.name === parent.object.metadata.name &&
      live.metadata.annotations?.[names.owner] === ownerText(parent);
    return sameName
      ? { kind: "predecessor" }
      : { kind: "foreign", owner: `${controller.kind} ${controller.name}` };
  }
  const owner = live.metadata.annotations?.[names.owner];
  const rival = owner === undefined && !adopt ? rivalOf(live, parent) : undefined;
  if (rival !== undefined) return { kind: "foreign", owner: rival };
  if (controller?.uid === uid) return { kind: "ours" };
  // The annotation names this parent, perhaps with another uid: the child was kept, orphaned or
  // handed over.
  if (owner === ownerText(parent)) return { kind: "ours" };
  if (owner !== undefined) return { kind: "foreign", owner };
  const label = live.metadata.labels?.[names.ownerUid];
  if (adopt || label === uid) return { kind: "ours" };
  return { kind: "foreign", owner: label === undefined ? "an unknown owner" : `uid ${label}` };
}

/** Describes another controller of the same parent, if the object has that controller's marks. */
function rivalOf(live: Live, parent: Parent): string | undefined {
  for (const [key, value] of Object.entries(live.metadata.annotations ?? {})) {
    const [prefix, name] = key.split("/");
    if (name === "owner" && value === ownerText(parent)) return `the controller of ${prefix}`;
  }
  return undefined;
}
