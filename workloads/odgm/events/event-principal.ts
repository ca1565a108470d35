import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { ANONYMOUS } from "#api/workload/principal.ts";
import type { StoredEvent } from "#workloads/core/grid/events/index.ts";
import { isDeclaredTarget } from "#workloads/core/grid/events/index.ts";

import { ownPrincipal } from "../meta/principals.ts";
import { isProtected } from "../meta/protection.ts";
import type { ClassEvents } from "../shards/class-events.ts";

/**
 * Returns the principal for the call of an event; undefined if the class is open. The triggers and
 * timers of a class run as the class. The triggers of a single object run as an anonymous caller,
 * because any client may have written them while the class was open.
 */
export function eventPrincipal(
  spec: CollectionSpec,
  { targets }: Pick<ClassEvents, "targets">,
  { event }: StoredEvent,
  namespace: string | undefined,
): string | undefined {
  if (!isProtected(spec)) return undefined;
  const isDeclared = event.kind === "Timer" || isDeclaredTarget(targets, event);
  return isDeclared ? ownPrincipal(spec, namespace) : ANONYMOUS;
}
