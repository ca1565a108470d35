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
  /** The large fields of the class that have already caused a warning. */
  readonly told: Set<string>;
  readonly reruns: Reruns;
}

/** One call of a method of a hosted class. */
export interface MethodCall extends HostedClass {
  readonly name: string;
  readonly options: MethodOptions;
  readonly ref: ObjectRef;
  readonly call: Invocation;
  /** The latest time at which the method is abandoned, on the clock of performance.now(). */
  readonly endMs: number;
  /** The method is the condition of a workflow, which reads the newest state and nothing else. */
  readonly isCondition?: boolean;
}
