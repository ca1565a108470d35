// Users edit a parent, not the children that are rendered from it. A child lists its faulty fields
// in `status.problems`, and the parent reports each under the path of the field that it came from.
import { cutText } from "#api/base/index.ts";
import type { FieldProblem } from "#api/meta/index.ts";

import { nonEmpty } from "../present.ts";
import { describeProblems } from "../problems.ts";

/** The source of a child's field, and of the fields below it. */
export interface FieldOrigin {
  /** The path of the field in the child. */
  readonly from: string;
  /** The path of the field in the parent. */
  readonly to: string;
  /** `to` only refers to the source, so all fields below `from` map to `to` itself. */
  readonly isWhole?: boolean;
}

/** A refusal as the operator framework hands it to `explain` and `computeStatus`. */
export interface FieldRefusal {
  readonly reason: string;
  readonly message: string;
  readonly path?: string;
  readonly problems?: readonly FieldProblem[];
  readonly child?: {
    readonly kind: string;
    readonly name: string;
    readonly problems?: readonly FieldProblem[];
  };
}

/** Bounds of `status.problems` in the CRDs. */
const PROBLEMS_MAX = 64;
const PATH_LENGTH_MAX = 512;
const MESSAGE_LENGTH_MAX = 2048;

/** A child's problems with the paths of its parent. A path without an origin is unchanged. */
export function atOrigins(
  problems: readonly FieldProblem[],
  origins: readonly FieldOrigin[],
): readonly FieldProblem[] {
  return problems.map((problem) => ({ ...problem, path: originOf(problem.path, origins) }));
}

/** The API server's refusal of a child with the parent's paths; unchanged if it names no field. */
export function refusalAtOrigins(
  refusal: FieldRefusal,
  origins: readonly FieldOrigin[],
): FieldRefusal {
  const { child } = refusal;
  const problems = atOrigins(child?.problems ?? [], origins);
  if (child === undefined || problems.length === 0) return refusal;
  const message = `${child.kind} ${child.name} is invalid: ${describeProblems(problems)}`;
  return { ...refusal, message, problems };
}

/** The fields of the object's own spec that a refusal names. */
export function refusedFields(refusal: FieldRefusal | undefined): readonly FieldProblem[] {
  if (refusal === undefined) return [];
  const { reason, path, message, problems } = refusal;
  return problems ?? (path === undefined ? [] : [{ reason, path, message }]);
}

/** The value of `status.problems`, cut to the bounds of the schema. */
export function statusProblems(
  problems: readonly FieldProblem[],
): readonly FieldProblem[] | undefined {
  return nonEmpty(
    problems.slice(0, PROBLEMS_MAX).map(({ reason, path, message }) => ({
      reason,
      path: cutText(path, PATH_LENGTH_MAX),
      message: cutText(message, MESSAGE_LENGTH_MAX),
    })),
  );
}

function originOf(path: string, origins: readonly FieldOrigin[]): string {
  const [closest] = origins
    .filter(({ from }) => isWithin(path, from))
    .toSorted((a, b) => b.from.length - a.from.length);
  if (closest === undefined) return path;
  return closest.isWhole === true ? closest.to : closest.to + path.slice(closest.from.length);
}

function isWithin(path: string, parent: string): boolean {
  return path === parent || path.startsWith(`${parent}.`) || path.startsWith(`${parent}[`);
}
