// Determines the callers of the calls in a TestWorld.
import { AsyncLocalStorage } from "node:async_hooks";

import { classPrincipal, principalOf } from "#api/workload/oaas/access/principal.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";

import { frozenCaller, type Caller } from "../../caller.ts";

/** A caller in a test: an id such as "login:alice", alone or with a namespace and claims. */
export type TestCaller = string | (Pick<Caller, "id"> & Partial<Caller>);

/** The origin of a call: a method of `cls`, or the test if `cls` is undefined. */
interface Actor {
  readonly cls?: string;
  readonly caller: Caller | undefined;
}

const acting = new AsyncLocalStorage<Actor>();

/** Runs a function whose calls count as those of this actor. */
export function actAs<T>(actor: Actor, run: () => T): T {
  return acting.run(actor, run);
}

/** A call within a package keeps its caller; another package sees the calling class. */
export function callerFor(namespace: string, target: string): Caller | undefined {
  const { cls, caller } = acting.getStore() ?? {};
  const isKept = cls === undefined || packageOf(cls) === packageOf(target);
  return isKept ? caller : classCaller(namespace, cls);
}

/** The identity that a class has toward other packages and in its own alarms. */
export function classCaller(namespace: string, cls: string): Caller {
  return frozenCaller(classPrincipal(namespace, cls));
}

/** Throws for an id that is not "ISSUER:SUBJECT". */
export function parseTestCaller(who: TestCaller): Caller {
  const { id, namespace = "", claims = {} } = typeof who === "string" ? { id: who } : who;
  const [, issuer, subject] = /^([^:]+):(.+)$/s.exec(id) ?? [];
  if (issuer === undefined || subject === undefined) {
    throw new Error(
      `caller ${JSON.stringify(id)}: an id is "ISSUER:SUBJECT", such as "login:alice"`,
    );
  }
  return frozenCaller(principalOf(issuer, subject, { namespace, claims: structuredClone(claims) }));
}
