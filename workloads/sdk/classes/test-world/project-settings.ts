// Reads the project's oaas.yaml, so that a test runs under the setting that is deployed.
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

import type * as Yaml from "yaml";

import { errorMessage } from "#api/base/index.ts";
import type { DurableCalls } from "#api/oaas/v1alpha1/durable-calls.ts";

const SETTINGS_FILE = "oaas.yaml";

/**
 * The `durableCalls` of the project that contains `folder`; undefined if it sets none. A project
 * ends at its package.json. Throws if its oaas.yaml cannot be read or has another value.
 */
export function readDurableCalls(folder: string): DurableCalls | undefined {
  const path = join(folder, SETTINGS_FILE);
  if (!existsSync(path)) {
    const isTop = existsSync(join(folder, "package.json")) || dirname(folder) === folder;
    return isTop ? undefined : readDurableCalls(dirname(folder));
  }
  // Every runner loads this module, and only tests need the parser.
  const { parse } = createRequire(import.meta.url)("yaml") as typeof Yaml;
  try {
    const settings = parse(readFileSync(path, "utf8")) as Settings | null;
    const written = settings?.spec?.durableCalls;
    return written === undefined ? undefined : parseDurableCalls(written);
  } catch (cause: unknown) {
    throw new Error(`${path}: ${errorMessage(cause)}`, { cause });
  }
}

interface Settings {
  readonly spec?: { readonly durableCalls?: unknown } | null;
}

/** Throws if the value is neither "Hold" nor "Interleave". */
export function parseDurableCalls(value: unknown): DurableCalls {
  if (value === "Hold" || value === "Interleave") return value;
  throw new Error(`durableCalls is ${JSON.stringify(value)}: give "Hold" or "Interleave"`);
}
