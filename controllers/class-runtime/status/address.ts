// Where the gateway serves a class: by the short address, or with its namespace if another one had
// a class of this name first.
import { classPath } from "#api/workload/oaas/classes/class-address.ts";

import type { ObservedRuntime } from "../plan.ts";

/** The class's address; undefined until the owner of the short address is recorded. */
export function addressOf({ runtime, address }: ObservedRuntime):
  | {
      readonly path: string;
      /** The namespace that owns the short address, if that is another namespace. */
      readonly shortOf?: string;
    }
  | undefined {
  if (address === undefined) return undefined;
  const { namespace } = runtime.metadata;
  if (address.owner === namespace) return { path: classPath(address.cls) };
  return { path: classPath(address.cls, namespace), shortOf: address.owner };
}

/** Returns the message text for a class that its short address does not reach, or "". */
export function elsewhere(observed: ObservedRuntime): string {
  const { path, shortOf } = addressOf(observed) ?? {};
  if (path === undefined || shortOf === undefined) return "";
  const short = classPath(observed.runtime.spec.class);
  return ` at ${path}; ${short} and its Zenoh keys belong to namespace ${shortOf}`;
}
