// Validates the generation of a grid and its transitions. The generation of each class is checked
// by the rules for a collection (rules.ts), which the caller passes in.
import type { CollectionSpec, Grid } from "#api/gen/oaas-admin_pb.ts";
import { GRID_POSITIONS_MAX } from "#api/workload/oaas/programs/odgm.ts";

import { invalid, unsupported, type SpecProblem } from "./problem.ts";

/** Checks that positions and names are unique and that every class belongs to `packageName`. */
export function checkGrid(
  { classes, nextPosition }: Grid,
  packageName: string,
  checkClass: (spec: CollectionSpec) => SpecProblem | undefined,
): SpecProblem | undefined {
  if (nextPosition > GRID_POSITIONS_MAX) return unsupported(`${nextPosition} positions`);
  const names = new Set<string>();
  let previous = -1;
  for (const { position, spec } of classes) {
    if (spec === undefined || spec.generation === 0n || spec.grid !== undefined) {
      return invalid(`position ${position} has no generation of a class`);
    }
    const name = spec.collection;
    if (position <= previous || position >= nextPosition) {
      return invalid(`class ${name}: position ${position} is taken or out of order`);
    }
    if (names.has(name)) return invalid(`class ${name} is listed twice`);
    if (name.slice(0, Math.max(0, name.lastIndexOf("."))) !== packageName) {
      return invalid(`class ${name} does not belong to package ${packageName}`);
    }
    const problem = checkClass(spec);
    if (problem !== undefined) return inClass(name, problem);
    names.add(name);
    previous = position;
  }
  return undefined;
}

/** Checks that every class keeps its position and that every new class gets an unused one. */
export function checkGridTransition(
  current: Grid,
  wanted: Grid,
  checkClass: (current: CollectionSpec, wanted: CollectionSpec) => SpecProblem | undefined,
): SpecProblem | undefined {
  if (wanted.nextPosition < current.nextPosition) return invalid("positions are never used again");
  const before = new Map(current.classes.map(({ position, spec }) => [position, spec]));
  for (const { position, spec } of wanted.classes) {
    if (spec === undefined || position >= current.nextPosition) continue;
    const name = spec.collection;
    const had = before.get(position);
    if (had?.collection !== name) {
      return invalid(`class ${name}: position ${position} was given to another class`);
    }
    if (spec.generation < had.generation) return invalid(`class ${name}: its generation goes back`);
    const problem = checkClass(had, spec);
    if (problem !== undefined) return inClass(name, problem);
  }
  return undefined;
}

function inClass(name: string, problem: SpecProblem): SpecProblem {
  return { ...problem, message: `class ${name}: ${problem.message}` };
}
