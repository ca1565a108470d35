// Fields that the project has removed and that server-side apply keeps for another field manager.
// They are only reported: that manager may want them, and a removal can erase objects.
import type { V1ManagedFieldsEntry } from "@kubernetes/client-node";

import { FIELD_MANAGER } from "./bundle-parts.ts";
import { deploymentsOf } from "./deployments.ts";
import { managersOf } from "./extra-rules.ts";
import type { PackageObject } from "./package-object.ts";

/** The keys that lead to a field in `managedFields`. */
type Keys = readonly string[];

/**
 * A warning for each field of `after` that the project lacks, if it was applied with the project
 * `before`, or is a value in a set that the project lists. Other additions are not reported.
 */
export function keptWarnings(
  before: PackageObject | undefined,
  after: PackageObject,
): readonly string[] {
  const projects = (before?.metadata?.managedFields ?? []).filter(isProject);
  const earlier = new Set(projects.flatMap(({ fieldsV1 }) => fieldsOf(fieldsV1)).map(nameOf));
  const isOwn = (keys: Keys): boolean => managersOf(after, { keys }).includes(FIELD_MANAGER);
  const isInOwnSet = (keys: Keys): boolean =>
    keys.at(-1)?.startsWith("v:") === true && isOwn(keys.slice(0, -1));
  const kept = (after.metadata?.managedFields ?? [])
    .flatMap(({ fieldsV1 }) => fieldsOf(fieldsV1))
    .filter((keys) => !isOwn(keys) && (earlier.has(nameOf(keys)) || isInOwnSet(keys)));
  const warnings = kept
    .filter((keys) => !kept.some((parent) => isBelow(keys, parent)))
    .map(
      (keys) =>
        `${nameOf(keys)} is not in this project, but stays because it is managed by ` +
        `${managersOf(after, { keys }).join(", ")}; if it is not wanted, remove it from that ` +
        `manager's manifest or edit the OPackage${erasureCaution(after, keys)}`,
    );
  return [...new Set(warnings)];
}

/** An edit by hand skips the question that `oaas deploy` asks before it erases objects. */
function erasureCaution(stored: PackageObject, [, list]: Keys): string {
  if (list !== "f:classes" && list !== "f:deployments") return "";
  const erasable = deploymentsOf(stored).filter((one) => one.deletionPolicy === "Delete");
  if (erasable.length === 0) return "";
  const classes = erasable.map(({ cls }) => cls).join(", ");
  return (
    `. Caution: with deletionPolicy Delete, the objects of ${classes} are erased ` +
    "when their deployment or its environment is removed"
  );
}

/** Whether a manager has applied the code of classes, as from `oaas deploy` or its `--print`. */
function isProject({ operation, fieldsV1 }: V1ManagedFieldsEntry): boolean {
  const isCode = ([root, list, , field]: Keys): boolean =>
    root === "f:spec" && list === "f:classes" && field === "f:code";
  return operation === "Apply" && fieldsOf(fieldsV1).some(isCode);
}

/** The members of a field set: its leaves, and the parents that are marked with ".". */
function fieldsOf(set: object = {}): readonly Keys[] {
  return Object.entries(set).flatMap(([key, children]: [string, object]): readonly Keys[] => {
    if (key === ".") return [[]];
    const below = fieldsOf(children);
    return below.length === 0 ? [[key]] : below.map((keys) => [key, ...keys]);
  });
}

function isBelow(keys: Keys, parent: Keys): boolean {
  return parent.length < keys.length && parent.every((key, index) => key === keys[index]);
}

function nameOf(keys: Keys): string {
  const parts = keys.map((key) => {
    if (key.startsWith("f:")) return `.${key.slice(2)}`;
    const item: unknown = JSON.parse(key.slice(2));
    const values: unknown[] =
      typeof item === "object" && item !== null ? Object.values(item) : [item];
    return `[${values.map(String).join(",")}]`;
  });
  return parts.join("").slice(1);
}
