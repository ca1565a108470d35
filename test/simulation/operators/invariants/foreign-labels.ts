// The invariant that the operator keeps the labels that other clients put on its children.
import type { Invariant } from "#controllers/runtime/testing/index.ts";
import type { World } from "../world/world.ts";
import { FOREIGN_LABEL } from "../world/users.ts";

/** Labels that others put on our child objects stay for as long as the object exists. */
export const foreignLabelsStay: Invariant<World> = {
  name: "foreign-labels",
  source: "drift revert of owned fields only",
  begin(world, violated) {
    world.sim.server.storage.subscribe(({ kind, type, stored, previous, actor }) => {
      if (type === "DELETED" || previous === undefined || actor === "restore") return;
      const { name, uid, labels } = stored.object.metadata;
      if (!world.users.labelled.has(uid)) return;
      if (labels?.[FOREIGN_LABEL] === "yes") return;
      if (previous.object.metadata.labels?.[FOREIGN_LABEL] !== "yes") return;
      violated(`${kind.kind} ${name} lost a label that is not ours`);
    });
    return undefined;
  },
};
