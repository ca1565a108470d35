// One call of a method, and the class that it belongs to.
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
  readonly world: HostWorld;
  readonly commit: Commit;
  /** Large fields of the class that were warned of. */
  readonly told: Set<string>;
  readonly reruns: Reruns;
}

/** One call of one of its methods. */
export interface MethodCall extends HostedClass {
  readonly name: string;
  readonly options: MethodOptions;
  readonly ref: ObjectRef;
  readonly call: Invocation;
  /** When the method is given up at the latest, as of performance.now(). */
  readonly endMs: number;
}
