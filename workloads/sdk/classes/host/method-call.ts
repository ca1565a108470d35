// One call of a method, and the class that it belongs to.
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";

import type { Invocation } from "../../serve.ts";
import type { MethodOptions } from "../api/decorators.ts";
import type { Migration } from "../state/migrations.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import type { Commit } from "./storage.ts";
import type { Reruns } from "./nested/reruns.ts";
import type { HostWorld } from "../api/world.ts";

/** A class that authors write. */
export type ObjectClass = new () => object;

/** A class as the host serves it. */
export interface HostedClass {
  readonly target: ObjectClass;
  readonly methods: ReadonlyMap<string, MethodOptions>;
  readonly migrations: readonly Migration[];
  readonly indexes: readonly IndexDefinition[];
  readonly world: HostWorld;
  readonly commit: Commit;
  /** The large fields and the mismatches of the class that have already been logged. */
  readonly loggedWarnings: Set<string>;
  readonly reruns: Reruns;
}

/** One call of a method of a hosted class. */
export interface MethodCall extends HostedClass {
  readonly name: string;
  readonly options: MethodOptions;
  readonly ref: ObjectRef;
  readonly call: Invocation;
  /** When the call has reached the host, on the clock of performance.now(). */
  readonly startMs: number;
  /** The latest time at which the method is abandoned, on the clock of performance.now(). */
  readonly endMs: number;
  /** The method is the condition of a workflow, which reads the newest state and nothing else. */
  readonly isCondition?: boolean;
}

/** Why a send or an alarm of this call would be refused; undefined if no reason is known. */
export async function refusalOfTarget(
  { world, ref: own, methods }: MethodCall,
  ref: ObjectRef,
  method: string,
): Promise<string | undefined> {
  // During a rollout the gateway does not know a new method yet.
  const options = ref.cls === own.cls ? methods.get(method) : undefined;
  if (options === undefined) return await world.refusalOf(ref, method);
  if (options.http !== undefined) return refusalOfHttp(method);
  return ref.id === own.id ? undefined : await world.refusalOf(ref, undefined);
}

/** Why an `http` method is not the target of a send or an alarm. */
export function refusalOfHttp(method: string): string {
  return `${method} is an http method, so it takes no send or alarm: use another method`;
}
