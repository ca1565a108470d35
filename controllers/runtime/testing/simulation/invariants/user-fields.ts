import { stampNames } from "../../../apply/stamp.ts";
import { labelPrefixOf } from "../../../controller/types.ts";
import { kindId } from "../../../kinds/kind.ts";
import type { StoredMeta } from "../../fake-storage.ts";
import { sameJson, type Json } from "../../json.ts";
import type { Invariant } from "../types.ts";
import type { SimWorld } from "../world.ts";

function usersPart(object: Json & { readonly metadata: StoredMeta }): object {
  const { status: _status, metadata, ...spec } = object;
  const { labels = {}, annotations = {}, ownerReferences = [] } = metadata;
  return { spec, labels, annotations, ownerReferences };
}

/**
 * An object that a user applied belongs to the user: operators change only its status and its
 * finalizers. This covers objects of the operators' own kinds that no controller created.
 */
export const userFieldsUntouched: Invariant<SimWorld> = {
  name: "user-fields",
  source: "no controller writes spec, labels or annotations of a user's object",
  begin(world, violated) {
    const ours = new Set(world.kinds.map(kindId));
    const created = new Set<string>();
    world.server.storage.subscribe(({ kind, stored, previous, actor, type }) => {
      const { uid } = stored.object.metadata;
      if (actor === "client" && type === "ADDED") created.add(uid);
      if (actor !== "client" || previous === undefined || type === "DELETED") return;
      if (!ours.has(kindId(kind)) || created.has(uid)) return;
      const { annotations = {}, name } = previous.object.metadata;
      const rendered = world.controllers.some(
        (one) => annotations[stampNames(labelPrefixOf(one)).owner] !== undefined,
      );
      if (rendered || sameJson(usersPart(previous.object), usersPart(stored.object))) return;
      violated(`${kind.kind} ${name} was changed by an operator`);
    });
    return undefined;
  },
};
