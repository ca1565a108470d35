// Decides from an object's own status whether it has settled.
import type { Condition } from "#api/meta/index.ts";

import { finalizerOf } from "../../controller/steps.ts";
import type { AnyController } from "../../controller/types.ts";
import { KINDS } from "../../kinds/builtin.ts";
import { keyOfStored, type Stored } from "../fake-storage.ts";
import type { SimWorld } from "./world.ts";

/** Conditions of any object, empty if it has none. */
export function conditionsOf(object: object): readonly Condition[] {
  const { status } = object as { readonly status?: { readonly conditions?: readonly Condition[] } };
  return status?.conditions ?? [];
}

/** Why this object is not settled; undefined if it is Ready as of its newest generation. */
export function troubleOf({ object }: Stored): string | undefined {
  const { name, generation, deletionTimestamp } = object.metadata;
  const what = `${String(object["kind"])} ${name}`;
  if (deletionTimestamp !== undefined) return `${what} is still being deleted`;
  const ready = conditionsOf(object).find((one) => one.type === "Ready");
  const { status } = object as { readonly status?: { readonly observedGeneration?: number } };
  if (status?.observedGeneration !== generation) {
    return `${what} does not settle: its status is of the past`;
  }
  if (ready?.status !== "True") return `${what} does not settle: ${ready?.message ?? "no Ready"}`;
  const going = conditionsOf(object).find((one) => one.type === "Reconciling");
  return going?.status === "True" ? `${what} does not settle: ${going.message}` : undefined;
}

/** Objects of the controllers' own kinds that are not settled. */
export function troublesOf(sim: SimWorld): readonly string[] {
  const troubles = sim.controllers.flatMap((controller) =>
    sim.server.storage.list(controller.kind).flatMap((stored) => {
      const own =
        controller.writesStatus === false ? deletionOf(controller, stored) : troubleOf(stored);
      if (controller.writesStatus !== false && own === undefined) return [];
      return [own, failureOf(sim, controller, stored)].filter((one) => one !== undefined);
    }),
  );
  return [...new Set(troubles)];
}

function deletionOf(controller: AnyController, { object }: Stored): string | undefined {
  const { name, deletionTimestamp, finalizers = [] } = object.metadata;
  const isHeld =
    deletionTimestamp !== undefined && finalizers.includes(finalizerOf(controller).name);
  return isHeld ? `${controller.kind.kind} ${name} is still being deleted` : undefined;
}

/** Why the object's passes fail, which a status that is absent or refused cannot tell. */
function failureOf(sim: SimWorld, controller: AnyController, stored: Stored): string | undefined {
  const { name, uid } = stored.object.metadata;
  const key = keyOfStored(stored);
  if (!sim.alive.some(({ manager }) => manager?.isRetrying(controller.name, key))) return undefined;
  const notes = sim.server
    .readAll(KINDS.Event)
    .filter(({ type, regarding }) => type === "Warning" && regarding?.uid === uid)
    .map(({ note }) => note);
  return `${controller.kind.kind} ${name} keeps failing: ${[...new Set(notes)].join("; ")}`;
}
