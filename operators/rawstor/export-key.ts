// The pre-shared key of an NBD export, in two Secrets of the same name: one for the volume's users
// and one for the export's pod. The operator may only create Secrets, so it cannot finish a pair
// that an earlier attempt left half made. It takes the next name instead, and the garbage collector
// removes all of them with their owners.
import { randomBytes } from "node:crypto";

import { PlatformError } from "#api/base/index.ts";
import { FIELD_MANAGERS, LABELS, MANAGED_BY } from "#api/meta/index.ts";
import type { MapVolume } from "#api/rawstor/v1alpha1/index.ts";
import { nbdKey } from "#api/workload/rawstor/nbd.ts";
import type { CreateExportKey } from "#controllers/rawstor-volume/plan/export-model.ts";
import { isStatus, KINDS, type Client, type KubeObject } from "#controllers/runtime/index.ts";

const NAMES_MAX = 10;

/** Every name for the Secrets of an export is taken. */
class ExportKeyError extends PlatformError {
  override readonly name = "ExportKeyError";
  override readonly code = "EXPORT_KEY";
}

/** Creates both Secrets with a new key, and returns their name. */
export async function createExportKey(
  client: Client,
  { prefix, volume, account }: CreateExportKey,
  signal: AbortSignal,
): Promise<string> {
  const options = { fieldManager: FIELD_MANAGERS.rawstorVolume, signal };
  const line = `${nbdKey.user}:${randomBytes(nbdKey.bytes).toString("hex")}\n`;
  const ofVolume = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume", ...volume };
  const ofAccount = { apiVersion: "v1", kind: "ServiceAccount", ...account };
  // A volume in the operator's own namespace needs only one Secret.
  const owners = volume.namespace === account.namespace ? [ofAccount] : [ofVolume, ofAccount];
  for (let attempt = 0; attempt < NAMES_MAX; attempt += 1) {
    const name = `${prefix}${String(attempt)}`;
    try {
      for (const owner of owners) {
        await client.create(KINDS.Secret, secretOf(name, line, owner), options);
      }
      return name;
    } catch (cause: unknown) {
      if (!isStatus(cause, 409)) throw cause;
    }
  }
  throw new ExportKeyError(
    `the Secrets ${prefix}0 to ${prefix}${String(NAMES_MAX - 1)} exist already: ` +
      "remove spec.export, and add it again",
  );
}

function secretOf(
  name: string,
  line: string,
  { namespace, ...owner }: MapVolume & { readonly apiVersion: string; readonly kind: string },
): KubeObject & { readonly data: object; readonly immutable: boolean } {
  const labels = { [LABELS.managedBy]: MANAGED_BY.rawstor };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace, labels, ownerReferences: [owner] },
    immutable: true,
    data: { [nbdKey.entry]: Buffer.from(line).toString("base64") },
  };
}
