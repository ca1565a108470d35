// Messages between the replicas of a partition, as they arrive over the link.
import type { Responder } from "#workloads/platform/index.ts";

import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import { EVERY_GROUP } from "./group-links.ts";
import { decodeGroupMessage } from "./group-message.ts";
import type { Member } from "./member.ts";
import { CONTACT, encodeContact } from "./site-contacts.ts";

/** Passes a message from another replica to its shard. Refuses it by throwing. */
export function answerGroup(member: Member, call: DataCall, respond: Responder): void {
  if (!call.isFromMember)
    throw refuse("UNSUPPORTED", "replica messages are accepted over the link only");
  const message = decodeGroupMessage(call.request);
  if (message === undefined) throw refuse("INVALID_REQUEST", "malformed group message");
  const { collection, partition, from, to, payload } = message;
  if (to !== member.incarnation) {
    throw refuse("INCARNATION_MISMATCH", `this store is not ${to} but another one`);
  }
  if (partition === CONTACT) {
    respond.ok([encodeContact(member.appliedSpec?.generation ?? 0n)]);
    return;
  }
  if (partition === EVERY_GROUP) {
    member.receiveForGroups(from, payload, (answer) => respond.ok([answer]));
    return;
  }
  const served = member.collectionForReplication(collection);
  const owner = served.ownerOf(partition);
  if (owner.kind === "remote") {
    throw served.wrongPartition(`partition ${partition} has no replica here`, partition);
  }
  owner.shard.receive(from, payload, (answer) => respond.ok([answer]));
}
