// Records who wrote the triggers of an object. Events are delivered with the credential of their
// class, which would otherwise let any client of an open class call its Private functions.
//
// The record is an option of the trigger's target, so it follows the trigger into events, dead
// letters and backups without a new stored format. It only takes rights away, so forging it gains
// nothing, and a function that reads an object and writes it back keeps it.
import { toBinary } from "@bufbuild/protobuf";

import { ObjectEventSchema } from "#api/gen/oprc-data_pb.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";

import type { EventTarget } from "./event.ts";
import { decodeTriggers } from "./rules.ts";

/** The option that names the writer. The class's own triggers do not have it. */
export const WRITER_OPTION = "oaas-writer";

/**
 * The writer of a trigger: the object's class, another class of its package, or any other caller.
 */
export type TriggerWriter = "class" | "package" | "outside";

/**
 * The write to an object of `cls`, with its writer recorded in the triggers that it sets. `caller`
 * is the calling class, if any. Targets in other packages are left as they are, because the
 * credential of `cls` opens only their Public functions.
 */
export function withTriggerWriter(
  write: ObjectWrite,
  cls: string,
  caller: string | undefined,
): ObjectWrite {
  if (write.kind !== "mutate" || write.event === undefined || caller === cls) return write;
  const triggers = decodeTriggers(write.event);
  if (triggers === undefined) return write;
  const isInPackage = (other: string): boolean => packageOf(other) === packageOf(cls);
  const targets = [
    ...Object.values(triggers.dataTrigger).flatMap((on) => [on.onCreate, on.onUpdate, on.onDelete]),
    ...Object.values(triggers.funcTrigger).flatMap((on) => [on.onComplete, on.onError]),
  ]
    .flat()
    .filter(({ clsId }) => isInPackage(clsId));
  if (targets.length === 0) return write;
  for (const { reqOptions } of targets) {
    if (caller !== undefined && isInPackage(caller)) reqOptions[WRITER_OPTION] ??= "package";
    else reqOptions[WRITER_OPTION] = "outside";
  }
  return { ...write, event: toBinary(ObjectEventSchema, triggers) };
}

/** The writer of the trigger that has this target. An unknown value counts as "outside". */
export function writerOf({ options }: EventTarget): TriggerWriter {
  const writer = options[WRITER_OPTION];
  if (writer === undefined) return "class";
  return writer === "package" ? writer : "outside";
}
