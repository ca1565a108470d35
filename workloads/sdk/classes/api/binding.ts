// The context of one call, which the host attaches to its object and to the code that it runs. The
// members of OaaSObject find it by their object, and functions such as `remote` by their caller.
import { AsyncLocalStorage } from "node:async_hooks";

import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";

import type { Caller } from "../../caller.ts";
import { hiddenField } from "../../hidden-field.ts";
import type { Later, Sender, When } from "./deferred-effects.ts";
import type { ObjectRef } from "./object-ref.ts";
import type { Step } from "./step.ts";
import type { World } from "./world.ts";

/** A readonly method that a workflow waits for. */
export interface Condition {
  readonly ref: ObjectRef;
  readonly method: string;
  readonly argument: unknown;
}

/** The operations that only a workflow has. */
export interface WorkflowBinding extends Sender {
  /** Resolves to the condition's first truthy value, or to undefined at the deadline. */
  wait(name: string, when: When | undefined, condition?: Condition): Promise<unknown>;
  /** Returns the promise that the method gets for this wait. */
  promiseOf<T>(name: string, wait: Promise<T>): Promise<T>;
  /** Resolves to false if the workflow had passed this point before the marker was added. */
  changed(name: string): Promise<boolean>;
  /** Interrupts the nested call of this promise. */
  interrupt(child: unknown): Promise<void>;
  /** Ends the call as a dead letter, even if the method catches the error. No retry can help. */
  refuse(message: string): never;
  /** Ends the call, because it has used a part of its object's state. */
  refuseState(what: string): never;
}

/** The context of one call. */
export interface Binding {
  readonly ref: ObjectRef;
  /** The name of the running method. */
  readonly method: string;
  readonly world: World;
  /** The indexes that this version of the class declares. */
  readonly indexes: readonly IndexDefinition[];
  readonly caller: () => Caller | undefined;
  /** Undefined for a call that has no id, until the method reads it and gets a random one. */
  callId: string | undefined;
  readonly step: Step;
  readonly emit: (value: unknown) => void;
  /**
   * Collects the sends and alarms that are written with the state; undefined in a stateless method
   * and in a workflow.
   */
  readonly later: Later | undefined;
  readonly workflow: WorkflowBinding | undefined;
}

const bindings = hiddenField<Binding>();
const running = new AsyncLocalStorage<Binding>();

/** Attaches the context of a call to an object that is still extensible. */
export function bind(object: object, binding: Binding): void {
  bindings.set(object, binding);
}

/** The context of an object; undefined in its constructor. */
export function findBinding(object: object): Binding | undefined {
  return bindings.get(object);
}

/** The context of an object. Throws in its constructor. */
export function bindingOf(object: object): Binding {
  const binding = bindings.get(object);
  if (binding === undefined) {
    throw new Error("ref, object() and log() are available in methods, not in the constructor");
  }
  return binding;
}

/** Runs a method of a bound object, so that all code that it starts finds the context. */
export function runBound<T>(object: object, method: () => T): T {
  return running.run(bindingOf(object), method);
}

/** The workflow that the calling code belongs to, if any. */
export function findWorkflow(): WorkflowBinding | undefined {
  return running.getStore()?.workflow;
}

/** The context of the calling code. Throws outside a method; `user` names the asking function. */
export function runningBinding(user: string): Binding {
  const binding = running.getStore();
  if (binding === undefined) throw new Error(`${user} is available only while a method runs`);
  return binding;
}
