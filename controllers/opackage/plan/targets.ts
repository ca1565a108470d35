// Validates the targets of triggers and timers: the class must exist, and must bind or inherit the
// function. Triggers and timers call as their own class, so the function's `access` must admit that
// class.
import type {
  Access,
  OPackageClass,
  OPackageSpec,
  PackageMember,
  TriggerTarget,
} from "#api/oaas/v1alpha1/index.ts";
import { parseClassRef, wireClassId } from "#api/oaas/v1alpha1/index.ts";
import { invalid, timerProblems, type Problem } from "#controllers/objects/index.ts";

import { declaredClass, lineageOf } from "./lineage.ts";

/** The packages in which classes are looked up. */
interface Scope {
  readonly own: string;
  readonly packages: ReadonlyMap<string, OPackageSpec>;
}

/** Validates a reference to a class. */
type ClassJudge = (member: PackageMember, path: string) => readonly Problem[];

/** The problems with the triggers and timers of a class of this package. */
export function eventProblems(
  scope: Scope,
  cls: OPackageClass,
  path: string,
  judge: ClassJudge,
): readonly Problem[] {
  const self = { package: scope.own, name: cls.name };
  const of = (target: TriggerTarget, at: string): readonly Problem[] =>
    targetProblems(scope, { self, target, judge }, `${path}.${at}.target`);
  const found: Problem[] = [
    ...timerProblems(cls.timers, path),
    ...inheritedProblems(scope, self, path),
  ];
  (cls.timers ?? []).forEach(({ target }, i) => found.push(...of(target, `timers[${i}]`)));
  (cls.triggers ?? []).forEach(({ source, target }, i) => {
    found.push(...of(target, `triggers[${i}]`));
    if (source.function === undefined) return;
    if (accessOf(scope, self, source.function) !== "none") return;
    found.push(unboundProblem(self, source.function, `${path}.triggers[${i}].source.function`));
  });
  return found;
}

/** A method counts only with a binding, because its name is unknown until the code runs. */
function unboundProblem(member: PackageMember, fn: string, path: string): Problem {
  const fix = "correct the name, or list it in the functions of the class, also if it is a method";
  return invalid(path, `class ${wireClassId(member)} has no function ${fn}; ${fix}`);
}

function targetProblems(
  scope: Scope,
  of: { readonly self: PackageMember; readonly target: TriggerTarget; readonly judge: ClassJudge },
  path: string,
): readonly Problem[] {
  const { self, target, judge } = of;
  const member = target.class === undefined ? self : parseClassRef(target.class, scope.own);
  const problems = judge(member, `${path}.class`);
  if (problems.length > 0) return problems;
  const access = accessOf(scope, member, target.function);
  const id = wireClassId(member);
  if (access === "none") return [unboundProblem(member, target.function, `${path}.function`)];
  if (access === "unknown" || access === "Public" || id === wireClassId(self)) return [];
  if (access === "Internal" && member.package === self.package) return [];
  const only = access === "Internal" ? `package ${member.package}` : "that class";
  const fix = member.package === self.package ? "Internal" : "Public";
  const message = `${target.function} of ${id} is ${access}, so only ${only} may call it`;
  return [invalid(`${path}.function`, `${message}; make it ${fix}`)];
}

/**
 * An inherited trigger or timer calls as the class that inherits it, so it cannot reach the
 * Internal functions of the other classes in the package that declares it.
 */
function inheritedProblems(scope: Scope, self: PackageMember, path: string): readonly Problem[] {
  const start = declaredClass(scope.packages, self);
  const lineage = start && lineageOf(scope.packages, start);
  if (lineage?.kind !== "ok") return [];
  const calls = lineage.classes.flatMap((from) => [
    ...(from.body.triggers ?? []).map((one) => ({ ...one, name: `trigger ${one.name}`, from })),
    ...(from.body.timers ?? []).map((one) => ({ ...one, name: `timer ${one.name}`, from })),
  ]);
  return calls.flatMap(({ name, target, from }, at) => {
    const isOverridden = calls.findIndex((other) => other.name === name) < at;
    if (isOverridden || from.package === scope.own || target.class === undefined) return [];
    const member = parseClassRef(target.class, from.package);
    if (member.package !== from.package || member.name === from.name) return [];
    if (accessOf(scope, member, target.function) !== "Internal") return [];
    const calling = `${name} of ${wireClassId(from)} calls ${target.function}`;
    const why = `which is Internal to package ${member.package}`;
    return [invalid(`${path}.parents`, `${calling}, ${why}; override it, or make that Public`)];
  });
}

/** The access level of a class's function; `unknown` if the class or an ancestor is missing. */
function accessOf(scope: Scope, member: PackageMember, fn: string): Access | "none" | "unknown" {
  const start = declaredClass(scope.packages, member);
  if (start === undefined) return "unknown";
  const lineage = lineageOf(scope.packages, start);
  if (lineage.kind !== "ok") return "unknown";
  for (const { body } of lineage.classes) {
    const binding = body.functions?.find(({ name }) => name === fn);
    if (binding !== undefined) return binding.access ?? "Public";
  }
  return "none";
}
