import type { ConfigMap } from "kubernetes-types/core/v1.js";

import { FIELD_MANAGERS, LABELS, MANAGED_BY } from "#api/meta/index.ts";
import { KINDS, type Client, type ObjectKey } from "#controllers/runtime/index.ts";

/** Writes oaas-site or oaas-peers, unless `present` already has this data. */
export async function writeConfigMap(
  client: Client,
  key: ObjectKey,
  given: { readonly present: ConfigMap | undefined; readonly data: Record<string, string> },
  signal: AbortSignal,
): Promise<void> {
  const { present, data } = given;
  if (Object.entries(data).every(([name, value]) => present?.data?.[name] === value)) return;
  const metadata = { ...key, labels: { [LABELS.managedBy]: MANAGED_BY.oaas } };
  const object = { apiVersion: "v1", kind: "ConfigMap", metadata, data };
  await client.apply(KINDS.ConfigMap, object, { fieldManager: FIELD_MANAGERS.sites, signal });
}
