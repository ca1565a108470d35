// Loads a compiled class and reports its methods.
import { readFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { pathToFileURL } from "node:url";

import { indexesOf } from "#workloads/sdk/classes/api/indexes.ts";
import { extractPackageMetadata } from "#workloads/sdk/classes/index.ts";
import { noteModule } from "#workloads/sdk/classes/state/own-migrations.ts";

import type { CodeReport } from "#api/workload/oaas/classes/code.ts";

import { offerSdk } from "./compile.ts";

const LOAD_MS = 10_000;

/**
 * Loads the default export of a compiled module. Throws with advice if it is not a class of
 * objects.
 */
export async function loadClass(path: string, limitMs = LOAD_MS): Promise<new () => object> {
  offerSdk();
  const late = delay(limitMs, undefined, { ref: false }).then(() => {
    throw new Error(`the module has not loaded within ${limitMs} ms: does it await something?`);
  });
  const loaded = (await Promise.race([import(pathToFileURL(path).href), late])) as {
    readonly default?: unknown;
  };
  if (typeof loaded.default !== "function") {
    throw new Error("the module has no class as default export: export default class ...");
  }
  const target = loaded.default as new () => object;
  if ("migrations" in target) noteModule(target, await readFile(path, "utf8"));
  return target;
}

/** Reports the methods of a class. Errors of its constructor are passed on. */
export function reportOf(target: new () => object): CodeReport {
  const [described] = extractPackageMetadata(target).classes;
  const methods = described?.functions ?? [];
  if (methods.length === 0) {
    throw new Error("the class has no method to call: put @method() before one");
  }
  const { tables = [], migrations = 0 } = described ?? {};
  const indexes = indexesOf(target);
  return {
    methods,
    ...(indexes.length > 0 ? { indexes } : {}),
    ...(tables.length > 0 ? { hasTables: true } : {}),
    ...(migrations > 0 ? { migrations } : {}),
  };
}
