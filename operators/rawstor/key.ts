// The key that all targets of the cluster share. It is generated once. The operator never reads it;
// pods mount it.
import { randomBytes } from "node:crypto";

import { LABELS, MANAGED_BY } from "#api/meta/index.ts";
import { rawstorKeySecret } from "#api/workload/rawstor/mds.ts";
import {
  isAlreadyExists,
  KINDS,
  type Client,
  type KubeObject,
} from "#controllers/runtime/index.ts";

/** Creates the key's Secret unless it exists. */
export async function ensureKey(client: Client, namespace: string): Promise<void> {
  const { name, entry, bytes } = rawstorKeySecret;
  const secret: KubeObject & { readonly data: object } = {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace, labels: { [LABELS.managedBy]: MANAGED_BY.rawstor } },
    data: { [entry]: randomBytes(bytes).toString("base64") },
  };
  try {
    // Any replica may create the Secret without leading. The first create wins.
    await client.unfenced().create(KINDS.Secret, secret, { fieldManager: "rawstor-operator" });
  } catch (cause: unknown) {
    if (!isAlreadyExists(cause)) throw cause;
  }
}
