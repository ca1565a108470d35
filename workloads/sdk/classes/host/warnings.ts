// Warnings for authors: checks that need only the class, and a filter against repeated messages.
import { METHOD_TIMEOUT_MS_MAX } from "#api/workload/oaas/classes/code.ts";

import { callableMethods, timeoutOf } from "../api/decorators.ts";
import { readsOwnMigrations } from "../state/own-migrations.ts";

/**
 * The most messages that are remembered. Their paths contain keys of data, so their number is
 * unbounded.
 */
const REMEMBERED_MAX = 1_000;

/** A use of a private field as it is written, and as esbuild compiles it beside decorators. */
const PRIVATE_FIELD =
  /\bthis\.#([\w$]+)(?![\w$]|\s*\()|__private(?:Get|Set|Wrapper)\(this, _([\w$]+)/g;

/** Remembers which warnings were logged. */
export class Warnings {
  readonly #logged = new Set<string>();

  /** Returns true the first time that it sees this class and message. */
  isNew(cls: string, message: string): boolean {
    const key = `${cls} ${message}`;
    if (this.#logged.has(key)) return false;
    if (this.#logged.size === REMEMBERED_MAX) this.#logged.clear();
    this.#logged.add(key);
    return true;
  }
}

/** Warnings about mistakes in a class that do not prevent it from running. */
export function classWarnings(target: abstract new () => object): readonly string[] {
  const timeouts = [...callableMethods(target)].flatMap(([name, options]) => {
    const { timeout } = options;
    if (timeout === undefined) return [];
    const subject = `method ${name}: timeout ${timeout}`;
    if (timeoutOf(options) === undefined)
      return [`${subject} is ignored: give milliseconds above 0`];
    if (timeout <= METHOD_TIMEOUT_MS_MAX) return [];
    return [`${subject} is capped at ${METHOD_TIMEOUT_MS_MAX} ms (15 minutes)`];
  });
  const fields = privateFields(target).map(
    (name) =>
      `field #${name} is not stored and is reset for each call: use "private ${name}" to store it`,
  );
  return [...timeouts, ...fields, ...migrationWarnings(target)];
}

function migrationWarnings(target: abstract new () => object): readonly string[] {
  const { migrations } = target as { readonly migrations?: unknown };
  const subject = "static migrations is ignored";
  if (typeof migrations === "function") return [`${subject}: give a list of functions`];
  const hasFunction =
    Array.isArray(migrations) && migrations.some((one) => typeof one === "function");
  if (!hasFunction || !readsOwnMigrations(target)) return [];
  const fix = 'to have it run, remove each use of ".migrations"; otherwise rename it';
  return [`${subject}, because the class reads the list itself: ${fix}`];
}

/** Reflection does not show private fields, so they are looked for in the text of the class. */
function privateFields(target: unknown): readonly string[] {
  if (typeof target !== "function") return [];
  const uses = Function.prototype.toString.call(target).matchAll(PRIVATE_FIELD);
  const names = [...uses].map(([, written, compiled]) => written ?? compiled ?? "");
  // esbuild reaches private accessors through a set with this suffix.
  const own = names.filter((name) => !name.endsWith("_instances"));
  return [...new Set([...own, ...privateFields(Object.getPrototypeOf(target))])];
}
