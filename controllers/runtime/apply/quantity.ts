// The API server writes quantities in its own canonical form; comparing them as text would see a
// difference for ever. Source: apimachinery pkg/api/resource, quantity syntax.
import { parseQuantity } from "#api/meta/index.ts";

/** The fields whose values, including nested ones, are compared as quantities. */
const QUANTITY_FIELDS =
  "requests|limits|capacity|sizeLimit|hard|overhead|averageValue|storage|size|value";
const QUANTITY_PATH = new RegExp(`(^|\\.)(${QUANTITY_FIELDS})(\\.|\\[|$)`);

/** True if both are quantities of the same amount and the field at `path` may hold one. */
export function equalQuantities(path: string, a: unknown, b: unknown): boolean {
  if (!QUANTITY_PATH.test(path)) return false;
  const left = nano(a);
  return left !== undefined && left === nano(b);
}

/** A quantity in billionths, rounded up as the API server does; undefined for other values. */
function nano(value: unknown): bigint | undefined {
  if (typeof value !== "string" && typeof value !== "number") return undefined;
  return parseQuantity(value)?.nano;
}
