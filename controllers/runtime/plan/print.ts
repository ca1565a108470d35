// Prints a plan for people: a tree of parents and children with one sign per object, as in a diff,
// and the changed fields below each. Refusals, waits and a summary follow. Pure.

import { concernOf } from "./concern.ts";
import type { PlannedChange, PlannedObject, PlanResult } from "./types.ts";

const SIGNS: Readonly<Record<PlannedChange["action"], string>> = {
  Create: "+",
  Configure: "~",
  Delete: "-",
  Keep: "=",
  Unchanged: " ",
};
const WORDS: Readonly<Record<PlannedChange["action"], string>> = {
  Create: "create",
  Configure: "configure",
  Delete: "delete",
  Keep: "keep, though not desired",
  Unchanged: "unchanged",
};
const VALUE_MAX = 100;
/** The framework's own labels and annotations, which are shown only if no other field changes. */
const INTERNAL =
  /^metadata\.(annotations|labels)\[[^\]]*\/(owner|owner-uid|applied-fields|prune)\]$/;

/**
 * Prints the changes that concern the given objects, and a count of the rest. Ends with a newline.
 */
export function printPlan(all: PlanResult): string {
  const { plan, rest } = concernOf(all);
  const lines: string[] = [];
  const roots = plan.changes.filter((one) => !hasParent(one, plan.changes));
  for (const root of roots) printTree(root, plan.changes, "", lines);
  if (rest.length > 0) lines.push(restText(rest));
  section(
    lines,
    "Refused",
    plan.refusals.map((one) => {
      const path = one.path === undefined || one.path === "" ? "" : `${one.path}: `;
      return `! ${nameOf(one)}: ${one.reason}: ${path}${one.message}`;
    }),
  );
  section(
    lines,
    "Waiting",
    plan.waits.map((one) => `? ${nameOf(one)}: ${one.reason}: ${one.message}`),
  );
  section(
    lines,
    "Calls outside Kubernetes",
    plan.calls.map((one) => `> ${nameOf(one)}: ${one.calls.map(callOf).join(", ")}`),
  );
  section(
    lines,
    "Notes",
    plan.notes.map((note) => `# ${note}`),
  );
  lines.push("", sum(plan));
  return `${lines.join("\n").trimStart()}\n`;
}

function restText(rest: readonly PlannedChange[]): string {
  const due = rest.filter((one) => one.action !== "Unchanged").length;
  const also = due === 0 ? "" : `, ${due} changed in any case`;
  return `  not of these files: ${rest.length - due} unchanged${also}`;
}

function printTree(
  change: PlannedChange,
  all: readonly PlannedChange[],
  indent: string,
  lines: string[],
): void {
  const due = change.due === true ? " (due in any case)" : "";
  lines.push(`${SIGNS[change.action]} ${indent}${nameOf(change)}  ${WORDS[change.action]}${due}`);
  const told = change.fields.filter((one) => !INTERNAL.test(one.path));
  for (const field of told.length > 0 ? told : change.fields) {
    lines.push(`  ${indent}    ${field.path}: ${valueOf(field)}`);
  }
  for (const child of all) {
    if (child !== change && child.parent !== undefined && isSame(child.parent, change)) {
      printTree(child, all, `${indent}  `, lines);
    }
  }
}

function valueOf(field: PlannedChange["fields"][number]): string {
  const { from, to } = field;
  if (from === undefined && to === undefined) return "changes";
  if (from === undefined) return `${short(to ?? "")} is new`;
  return to === undefined ? `${short(from)} goes` : `${short(from)} -> ${short(to)}`;
}

function short(json: string): string {
  return json.length <= VALUE_MAX ? json : `${json.slice(0, VALUE_MAX)}...`;
}

/** A short name for a controller's call. Calls are opaque, but most have a `kind`. */
function callOf(call: unknown): string {
  const named = call as { readonly kind?: unknown; readonly call?: { readonly kind?: unknown } };
  const kind = named.call?.kind ?? named.kind;
  return typeof kind === "string" ? kind : typeof call === "string" ? call : "a call";
}

function section(lines: string[], title: string, items: readonly string[]): void {
  if (items.length > 0) lines.push("", `${title}:`, ...items);
}

function sum({ changes, refusals, waits }: PlanResult): string {
  const count = (action: PlannedChange["action"]): number =>
    changes.filter((one) => one.action === action).length;
  const parts = [
    `${count("Create")} to create`,
    `${count("Configure")} to configure`,
    `${count("Delete")} to delete`,
    ...(count("Keep") > 0 ? [`${count("Keep")} kept`] : []),
    `${count("Unchanged")} unchanged`,
    ...(refusals.length > 0 ? [`${refusals.length} refused`] : []),
    ...(waits.length > 0 ? [`${waits.length} waiting`] : []),
  ];
  return `${parts.join(", ")}. Nothing was written.`;
}

function nameOf({ kind, namespace, name, cluster }: PlannedObject): string {
  const where = cluster === undefined ? "" : ` in cluster ${cluster}`;
  return `${kind} ${namespace === "" ? "" : `${namespace}/`}${name}${where}`;
}

function hasParent(change: PlannedChange, all: readonly PlannedChange[]): boolean {
  const { parent } = change;
  return parent !== undefined && all.some((one) => one !== change && isSame(parent, one));
}

function isSame(a: PlannedObject, b: PlannedObject): boolean {
  return (
    a.kind === b.kind &&
    a.apiVersion === b.apiVersion &&
    a.namespace === b.namespace &&
    a.name === b.name
  );
}
