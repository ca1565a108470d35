// The operator's Role in a watched namespace is deleted with that namespace. Its requests there are
// then refused with 403, as they are if a rule is missing or the API server is starting. Only the
// Namespace itself tells these cases apart.
import type { Client } from "../client/client.ts";
import { isStatus } from "../client/errors.ts";
import { KINDS } from "../kinds/builtin.ts";

/**
 * True if the namespace is terminating or does not exist. False if the operator may not `get` the
 * Namespace. Otherwise throws as {@link Client.get} does.
 */
export async function isNamespaceDeleted(
  client: Client,
  name: string,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const found = await client.get(KINDS.Namespace, { namespace: "", name }, { signal });
    return found === undefined || found.metadata.deletionTimestamp !== undefined;
  } catch (cause) {
    if (isStatus(cause, 403)) return false;
    throw cause;
  }
}
