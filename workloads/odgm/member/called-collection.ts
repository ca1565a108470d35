// Finds the collection for a call that has an object id.
import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { ServedCollection } from "./collection.ts";
import type { Member } from "./member.ts";

/**
 * Like {@link Member.collection}, but also refuses a gateway that may have folded an id of an Exact
 * class: one of an older release, or one whose routing table comes from an older operator.
 */
export function calledCollection(member: Member, call: DataCall, cls: string): ServedCollection {
  const collection = member.collection(cls);
  const isFromGateway = call.isFromMember && !call.forwarded;
  if (collection.objectIds === "Folded" || !isFromGateway || call.exactIds === true) {
    return collection;
  }
  const message = `class ${cls} has objectIds Exact, which this gateway does not know yet`;
  throw refuse("CLASS_DISABLED", message);
}
