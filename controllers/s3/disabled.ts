// The controller of S3Store while the operator runs without --s3. It changes only the status,
// which would otherwise stay as the last operator with S3 left it.
import { conditions, FIELD_MANAGERS, REASONS } from "#api/meta/index.ts";
import { S3_STORE, type S3Store } from "#api/rawstor/v1alpha1/index.ts";
import { defineController, defineKind, type AnyController } from "#controllers/runtime/index.ts";

const STORES = defineKind<S3Store>({ ...S3_STORE, optional: true });
const HALT = {
  reason: REASONS.Disabled,
  message:
    "S3 is disabled, so this store, its buckets and its keys are not maintained: " +
    "run rawstor-operator with --s3",
};

/** Reports every store as not Ready. */
export function disabledStoreController(): AnyController {
  return defineController({
    name: "s3-store",
    kind: STORES,
    fieldManager: FIELD_MANAGERS.s3Store,
    children: [],
    observe: (key, reader) => reader.get(STORES, key),
    plan: () => undefined,
    render: () => ({ held: HALT }),
    computeStatus: ({ status }) => ({
      // No other object records the last backup once the namespace of the stores is gone.
      fields: status?.lastBackupAt === undefined ? {} : { lastBackupAt: status.lastBackupAt },
      conditions: [
        { type: conditions.READY, status: "False", ...HALT },
        { type: conditions.STALLED, status: "True", ...HALT },
      ],
    }),
  });
}
