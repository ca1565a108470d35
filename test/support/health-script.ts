// Runs a health script of Argo CD in Lua 5.1, as Argo CD does.
import { findInPath } from "#hack/cluster/in-path.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

import { ensureCondaProgram } from "./conda.ts";

/** Path of Lua 5.1: from PATH, or from conda-forge into the caches folder. */
export async function ensureLua(): Promise<string> {
  return findInPath("lua5.1") ?? (await ensureCondaProgram("lua", "lua=5.1"));
}

/** A value as Lua writes it. */
function luaText(value: unknown): string {
  if (Array.isArray(value)) return `{${value.map(luaText).join(", ")}}`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const entries = Object.entries(value).map(([key, one]) => `["${key}"] = ${luaText(one)}`);
  return `{${entries.join(", ")}}`;
}

/** Returns the script's result for the object, as `STATUS MESSAGE`. */
export async function runHealthScript(lua: string, script: string, object: object) {
  const program = [
    `obj = ${luaText(object)}`,
    `local health = (function() ${script} end)()`,
    'print(health.status .. " " .. health.message)',
  ].join("\n");
  const { stdout } = await check(hostRunner, [lua, "-"], { input: program });
  return stdout.trim();
}
