import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { mayCall } from "#workloads/core/grid/call-metadata/index.ts";
import { writerOf, type EventTarget, type Verdict } from "#workloads/core/grid/events/index.ts";

/**
 * Why the writer of a trigger may not call its target in the object's own class; undefined if it
 * may. `fn` is the target's binding. The gateway checks targets in other classes.
 */
export function writerRefusal(
  target: EventTarget,
  fn: Pick<CollectionFunction, "name" | "access"> | undefined,
): { readonly verdict: Verdict; readonly why: string } | undefined {
  const writer = writerOf(target);
  if (writer === "class") return undefined;
  // The member of the target object may already know the function, and would not check its access.
  if (fn === undefined) {
    const why = `NO_FUNCTION: class ${target.cls} has no function "${target.fn}"`;
    return { verdict: "failed", why };
  }
  if (mayCall(fn.access, target.cls, undefined)) return undefined;
  if (fn.access === "Internal" && writer === "package") return undefined;
  const from = writer === "package" ? "by another class" : "from outside the package";
  const why = `function "${fn.name}" is ${fn.access}, and the trigger was written ${from}`;
  return { verdict: "refused", why: `ACCESS_DENIED: ${why}` };
}
