// The condition IndexPending. It names no object, because the rules of the class protect the ids.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";

import type { Observed } from "../plan/observed.ts";

/** The condition, while the leader of a partition reports an index that cannot answer. */
export function indexConditions({
  collection,
  members,
}: Pick<Observed, "collection" | "members">): readonly ConditionDraft[] {
  const [first] = [...members.values()]
    .flatMap((member) => (member.kind === "known" ? member.status.shards : []))
    .flatMap(({ pendingIndex }) => pendingIndex ?? []);
  if (first === undefined) return [];
  const cls = collection.spec.collection;
  const { namespace } = collection.metadata;
  const command = `oaas object list ${cls} -n ${namespace} --index ${first.name}`;
  const cause = first.isMigrating
    ? `its objects are migrated: "${command}" names one that is left`
    : "it is built";
  const message = `index ${first.name} of ${cls} answers no query until ${cause}`;
  return [{ type: conditions.INDEX_PENDING, status: "True", reason: REASONS.Indexing, message }];
}
