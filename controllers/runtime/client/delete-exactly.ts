// Deletes one object by uid, never a successor of the same name. Used by ports that delete a pod or
// a claim to have it recreated.

import type { Kind } from "../kinds/kind.ts";
import type { Client, DeleteOptions } from "./client.ts";
import { isStatus } from "./errors.ts";

/** Identifies an observed object by namespace, name and uid. */
export interface ExactObject {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** If given, an object that has changed since this version is a conflict. */
  readonly resourceVersion?: string | undefined;
}

/**
 * Deletes the object with this uid, by default in the background. Returns `going` if it is
 * terminating or gone.
 * Returns `conflict` on a 409, which means that another object has its name or that the server hit
 * a transient conflict; the caller retries if the object still exists later. Other errors of {@link
 * Client.delete} are thrown.
 */
export async function deleteExactly(
  client: Pick<Client, "delete">,
  kind: Kind,
  { namespace, name, uid, resourceVersion }: ExactObject,
  propagation?: DeleteOptions["propagation"],
): Promise<"going" | "conflict"> {
  try {
    await client.delete(
      kind,
      { namespace, name },
      {
        uid,
        ...(resourceVersion === undefined ? {} : { resourceVersion }),
        ...(propagation === undefined ? {} : { propagation }),
      },
    );
    return "going";
  } catch (cause) {
    if (!isStatus(cause, 409)) throw cause;
    return "conflict";
  }
}
