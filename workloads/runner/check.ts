// Turns a source or a bundle into its report. It compiles or verifies the code, writes and loads
// it, and constructs the class.
import { createHash } from "node:crypto";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join, sep } from "node:path";
import { gunzipSync } from "node:zlib";

import { errorMessage } from "#api/base/index.ts";
import { BUNDLE_MODULE_BYTES_MAX, bundlePartFile } from "#api/workload/oaas/classes/bundle.ts";
import {
  mstProblemOf,
  removedMigrationsText,
  RESTORE_MIGRATIONS,
  type CodeReport,
} from "#api/workload/oaas/classes/code.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";

import { compileClass, sdkModule } from "./compile.ts";
import { loadClass, reportOf } from "./load.ts";
import { sourceNameOf } from "./source-name.ts";

const PROBLEMS_SHOWN = 5;
const BUNDLE = "the bundle";

/** A source that cannot run. The message names the file, the line and the fault. */
export class SourceError extends Error {
  override readonly name = "SourceError";
}

/** The parts of a bundle in a folder, and the digest that they must have. */
export interface MountedBundle {
  readonly folder: string;
  readonly parts: number;
  readonly sha256: string;
}

/**
 * Compiles a source to the module `path`, loads it, and returns the class's methods. Errors name
 * the file in the source's `sourceURL` comment, or else `name`.
 */
export async function checkSource(source: string, name: string, path: string): Promise<CodeReport> {
  const file = sourceNameOf(source) ?? name;
  const compiled = await compileClass(source, file);
  if (compiled.kind === "invalid") {
    throw new SourceError(compiled.problems.slice(0, PROBLEMS_SHOWN).join("\n"));
  }
  await writeFile(path, compiled.code);
  return await checkModule(path, file);
}

/** Checks a bundle. No code is written or run unless its digest matches. */
export async function checkBundle(bundle: MountedBundle, path: string): Promise<CodeReport> {
  const module = await joinParts(bundle).catch((cause: unknown) => {
    throw new SourceError(`${BUNDLE} cannot be read: ${errorMessage(cause)}`, { cause });
  });
  const found = createHash("sha256").update(module).digest("hex");
  if (found !== bundle.sha256) {
    throw new SourceError(`${BUNDLE} has the digest ${found}, not ${bundle.sha256}`);
  }
  await writeModule(path, module);
  return await checkModule(path, BUNDLE);
}

/** Why the code cannot serve the stored objects of its class; undefined if it can. */
export function storageProblemOf(
  report: CodeReport,
  env: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const { migrations = 0 } = report;
  const least = env[RUNNER_ENV.migrationsMin] ?? "0";
  if (!/^\d+$/.test(least)) return `${RUNNER_ENV.migrationsMin} must be a whole number, such as 0`;
  if (migrations < Number(least)) {
    return `the code ${removedMigrationsText(migrations, Number(least))}; ${RESTORE_MIGRATIONS}`;
  }
  return env[RUNNER_ENV.shardType] === "Mst" ? mstProblemOf(report) : undefined;
}

/** Writes a module, and beside it the package "oaas" that leads to this program's SDK. */
export async function writeModule(path: string, module: string | Uint8Array): Promise<void> {
  const sdk = join(dirname(path), "node_modules", "oaas");
  await mkdir(sdk, { recursive: true });
  await writeFile(join(sdk, "package.json"), '{"type":"module","exports":"./index.js"}');
  await writeFile(join(sdk, "index.js"), sdkModule());
  await writeFile(path, module);
}

/**
 * Describes why a module does not load, prefixed by the place in the sources below `root`, or by
 * `file` if the error has no place.
 */
export function faultOf(cause: unknown, file: string, root: string): string {
  return `${placeOf(cause, root) ?? file}: ${errorMessage(cause)}`;
}

async function joinParts({ folder, parts }: MountedBundle): Promise<Uint8Array> {
  const files = Array.from({ length: parts }, (_, index) => join(folder, bundlePartFile(index)));
  const compressed = Buffer.concat(await Promise.all(files.map((file) => readFile(file))));
  return gunzipSync(compressed, { maxOutputLength: BUNDLE_MODULE_BYTES_MAX });
}

async function checkModule(path: string, file: string): Promise<CodeReport> {
  try {
    return reportOf(await loadClass(path));
  } catch (cause: unknown) {
    throw new SourceError(faultOf(cause, file, dirname(path)), { cause });
  }
}

/** File, line and column of the innermost frame in the author's files, else of one in a package. */
function placeOf(cause: unknown, root: string): string | undefined {
  const stack = cause instanceof Error ? (cause.stack ?? "") : "";
  const places = stack.split("\n").flatMap((line) => {
    // A frame with a URL is not mapped to a source: it is in this program or in esbuild's helpers.
    const isMapped = /^\s+at /.test(line) && !line.includes("file://");
    const place = isMapped ? line.split(root + sep)[1] : undefined;
    return /^.+:\d+:\d+/.exec(place ?? "")?.[0].replaceAll(sep, "/") ?? [];
  });
  return places.find((place) => !place.includes("node_modules/")) ?? places[0];
}
