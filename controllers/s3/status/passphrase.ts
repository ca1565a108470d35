// The state of a store's passphrase, from what a gateway reports.
import { conditions, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import { S3_STORE_DEFAULTS } from "#api/rawstor/v1alpha1/index.ts";
import { PREVIOUS_SUFFIX } from "#api/workload/rawstor/volume/volume-passphrase.ts";
import { oneLine } from "#controllers/objects/index.ts";

import type { Trouble } from "../plan/model.ts";
import type { ObservedStore } from "../plan/store.ts";

const UNSEEN = "waiting for the answer of a gateway that has restarted with this request";

/** Set while only the memory of running gateways has the store's keys. */
export function secretTrouble({ report }: Pick<ObservedStore, "report">): Trouble | undefined {
  if (report.kind !== "known" || report.value.isSecretWrong !== true) return undefined;
  const message =
    "spec.policy.encryption: the Secret no longer opens the store, so gateways serve only until " +
    "they restart; restore it or, for a change, put the old passphrase into the entry with the " +
    `suffix "${PREVIOUS_SUFFIX}"`;
  return { reason: REASONS.WrongPassphrase, message };
}

/** The condition PassphraseChanged, or none if the spec asks for no change. */
export function passphraseConditions({
  store,
  report,
}: Pick<ObservedStore, "store" | "report">): readonly ConditionDraft[] {
  const { passphraseChange: id, policy } = store.spec;
  if (id === undefined) return [];
  const type = conditions.PASSPHRASE_CHANGED;
  if (policy?.encryption === undefined) {
    const message = "spec.passphraseChange: the store is not encrypted; remove this field";
    return [{ type, status: "False", reason: REASONS.Invalid, message }];
  }
  const change = report.kind === "known" ? report.value.passphraseChange : undefined;
  const pending = change?.id === id ? change.pending : UNSEEN;
  if (pending !== undefined) {
    const message = `${id}: keep both passphrases: ${oneLine(pending)}`;
    return [{ type, status: "False", reason: REASONS.Pending, message }];
  }
  const { name, key = S3_STORE_DEFAULTS.passphraseKey } = policy.encryption.secretRef;
  const message =
    `${id}: the store opens with entry "${key}" of Secret ${name}, and no longer needs ` +
    `entry "${key}${PREVIOUS_SUFFIX}"`;
  return [{ type, status: "True", reason: REASONS.Succeeded, message }];
}
