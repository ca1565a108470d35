// Turns what an author declares into a complete controller: fills in the members that were left
// out, and refuses declarations that could not work against an API server.

import { assert } from "#api/base/index.ts";

import { kindId, type Live } from "../kinds/kind.ts";
import { isDnsSubdomain } from "../kinds/label-syntax.ts";
import { labelPrefixOf, type AnyController, type Controller } from "./types.ts";

/**
 * A {@link Controller} of which only `name` and `kind` are required. By default the field manager
 * is the name, `observe` returns the object itself, and there are no children and no plan. Without
 * `computeStatus` no status is written, as is right for a kind that belongs to someone else.
 */
export interface ControllerDeclaration<
  T extends object,
  Observed = Live<T>,
  Plan = undefined,
  Fields extends object = object,
  Call = never,
  Port = undefined,
  Defaults = undefined,
> extends Partial<Controller<T, Observed, Plan, Fields, Call, Port, Defaults>> {
  readonly name: string;
  readonly kind: Controller<T, Observed, Plan, Fields>["kind"];
}

/** Requires a member if the other functions expect something else than its default. */
type Needs<Member extends string, Default, Expected> = [Default] extends [Expected]
  ? unknown
  : Readonly<Record<Member, unknown>>;

type Spec = AnyController["spec"];

/**
 * Makes a controller that a manager can run. The types are inferred from top to bottom, so write
 * `observe`, `plan` and `calls` before the functions that receive their results. Throws if the
 * declaration cannot work.
 */
export function defineController<
  T extends object,
  Observed = Live<T>,
  Plan = undefined,
  Fields extends object = object,
  Call = never,
  Port = undefined,
  Defaults = undefined,
>(
  controller: ControllerDeclaration<T, Observed, Plan, Fields, Call, Port, Defaults> &
    Needs<"observe", Live<T>, Observed> &
    Needs<"plan", undefined, Plan> &
    Needs<"port", undefined, Port> &
    Needs<"defaults", undefined, Defaults>,
): AnyController {
  // The driver hands each function only what another function of the same controller returned.
  const declared = controller as unknown as Partial<Spec> & Pick<Spec, "name" | "kind">;
  assertUsable(declared);
  const { name, kind } = declared;
  const fallbacks: Partial<Spec> = {
    fieldManager: name,
    children: [],
    permissions: [],
    observe: (key, reader) => reader.get(kind, key),
    plan: () => undefined,
    render: () => [],
    computeStatus: () => ({ fields: {}, conditions: [] }),
  };
  const missing = Object.entries(fallbacks).filter(
    ([member]) => declared[member as keyof Spec] === undefined,
  );
  // A complete declaration is not copied, because an instance of a class would lose its methods.
  const isComplete = missing.length === 0;
  assert(
    isComplete || Object.getPrototypeOf(Object.getPrototypeOf(declared) ?? {}) === null,
    `controller ${name} leaves out members, so it must be an object literal`,
  );
  const spec = (isComplete ? declared : { ...declared, ...Object.fromEntries(missing) }) as Spec;
  const { fieldManager, children, permissions } = spec;
  const writesStatus = declared.computeStatus !== undefined;
  const observesAll = declared.observe === undefined;
  return { name, kind, fieldManager, children, permissions, writesStatus, observesAll, spec };
}

function assertUsable(declared: Partial<Spec> & Pick<Spec, "name" | "kind">): void {
  const { name, kind, labelPrefix, children = [] } = declared;
  const example = `a domain of yours, such as "${name}.example.com"`;
  assert(
    labelPrefix === undefined || isDnsSubdomain(labelPrefix),
    `controller ${name}: labelPrefix "${labelPrefix}" is not a DNS subdomain; use ${example}`,
  );
  if (children.length === 0) return;
  assert(declared.render !== undefined, `controller ${name} declares children, so it needs render`);
  // The group of someone else's kind is no safe default: other operators would choose it too.
  assert(
    labelPrefix !== undefined || (kind.group !== "" && declared.computeStatus !== undefined),
    `controller ${name} needs a labelPrefix to mark the children of a ${kind.kind}; use ${example}`,
  );
}

/**
 * Throws if two controllers of one kind would remove each other's children or finalizers. Only
 * warns if both write a status and their `observe` functions may divide the objects between them.
 */
export function assertIndependent(one: AnyController, other: AnyController): void {
  if (kindId(one.kind) !== kindId(other.kind)) return;
  const shared = namesOf(one).find((name) => namesOf(other).includes(name));
  if (shared === undefined) return;
  const problem =
    `controllers ${one.name} and ${other.name} of ${one.kind.kind} share the ${shared}; ` +
    "give each its own";
  assert([one, other].every(mayDivide), problem);
  process.emitWarning(`${problem}, unless they never observe the same object`);
}

function mayDivide({ writesStatus = true, observesAll = false }: AnyController): boolean {
  return writesStatus && !observesAll;
}

function namesOf(controller: AnyController): readonly string[] {
  const { children, fieldManager, spec } = controller;
  return [
    `fieldManager "${fieldManager}"`,
    ...(children.length === 0 ? [] : [`labelPrefix "${labelPrefixOf(controller)}"`]),
    ...(spec.finalizer === undefined ? [] : [`finalizer "${spec.finalizer.name}"`]),
  ];
}
