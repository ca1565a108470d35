// The controllers of S3Store, S3Bucket and S3Key while the operator runs without --s3. They change
// only the status, which would otherwise stay as the last operator with S3 left it.
import { conditions, FIELD_MANAGERS, REASONS, type KindId } from "#api/meta/index.ts";
import type { S3Bucket, S3Key, S3Store } from "#api/rawstor/v1alpha1/index.ts";
import { S3_BUCKET, S3_KEY, S3_STORE } from "#api/rawstor/v1alpha1/index.ts";
import { defineController, defineKind, type AnyController } from "#controllers/runtime/index.ts";

const HALT = {
  reason: REASONS.Disabled,
  message:
    "S3 is disabled, so stores, buckets and keys are not maintained: " +
    "run rawstor-operator with --s3",
};

/** Reports every store, bucket and key as not Ready. */
export function disabledControllers(): readonly AnyController[] {
  return [
    // No other object records the last backup once the namespace of the stores is gone.
    disabled("s3-store", S3_STORE, FIELD_MANAGERS.s3Store, ["endpoint", "lastBackupAt"]),
    disabled("s3-bucket", S3_BUCKET, FIELD_MANAGERS.s3Bucket, ["id", "versioning"]),
    disabled("s3-key", S3_KEY, FIELD_MANAGERS.s3Key, ["accessKeyId"]),
  ];
}

/** `kept` names the status fields that stay, such as those that make the spec immutable. */
function disabled(
  name: string,
  id: KindId,
  fieldManager: string,
  kept: readonly string[],
): AnyController {
  const kind = defineKind<S3Store | S3Bucket | S3Key>({ ...id, optional: true });
  return defineController({
    name,
    kind,
    fieldManager,
    children: [],
    observe: (key, reader) => reader.get(kind, key),
    plan: () => undefined,
    render: () => ({ held: HALT }),
    computeStatus: ({ status = {} }) => ({
      fields: Object.fromEntries(Object.entries(status).filter(([field]) => kept.includes(field))),
      conditions: [
        { type: conditions.READY, status: "False", ...HALT },
        { type: conditions.STALLED, status: "True", ...HALT },
      ],
    }),
  });
}
