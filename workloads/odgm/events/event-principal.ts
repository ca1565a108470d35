import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { ANONYMOUS, OBJECT_TRIGGER } from "#api/workload/oaas/access/principal.ts";
import { isDeclaredTarget, type StoredEvent } from "#workloads/core/grid/events/index.ts";

import { isProtected } from "../meta/class-settings.ts";
import { ownPrincipal } from "../meta/principals.ts";
import type { ClassEvents } from "../shards/class-events.ts";
import type { DeliveryRoutes } from "./deliver.ts";

/**
 * Returns the principal header for the call of an event. The triggers and timers of a class run as
 * the class, for which an open class needs no header. The triggers of a single object run as an
 * anonymous caller, because any client may have written them while the class was open.
 */
export function eventPrincipal(
  spec: CollectionSpec,
  { targets }: Pick<ClassEvents, "targets">,
  { event }: StoredEvent,
  routes: Pick<DeliveryRoutes, "namespace" | "serves">,
): string | undefined {
  const isDeclared = event.kind === "Timer" || isDeclaredTarget(targets, event);
  if (!isDeclared && !routes.serves(event.target.cls, spec.collection)) return OBJECT_TRIGGER;
  if (!isProtected(spec)) return undefined;
  return isDeclared ? ownPrincipal(spec, routes.namespace) : ANONYMOUS;
}
