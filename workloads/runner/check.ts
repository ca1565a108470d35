// Turns a source or a bundle into its report. It compiles or verifies the code, writes and loads
// it, and constructs the class.
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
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
import {
  imageBundleFile,
  RUNNER_ENV,
  RUNNER_NODE_MAJOR,
} from "#api/workload/oaas/programs/runner.ts";

import { compileClass } from "./compile.ts";
import { loadClass, reportOf } from "./load.ts";
import { writeCodeHash, writeModule } from "./module-folder.ts";
import { sourceNameOf } from "./source-name.ts";

const PROBLEMS_SHOWN = 5;
const BUNDLE = "the bundle";
const REBUILD = 'run "oaas build", build and push its image, and deploy that image';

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
  await writeCodeHash(path, source);
  return await checkModule(path, file);
}

/** Checks a bundle. No code is written or run unless its digest matches. */
export async function checkBundle(bundle: MountedBundle, path: string): Promise<CodeReport> {
  const module = await joinParts(bundle).catch((cause: unknown) => {
    throw new SourceError(`${BUNDLE} cannot be read: ${errorMessage(cause)}`, { cause });
  });
  await writeModule(path, verified(module, bundle.sha256));
  return await checkModule(path, BUNDLE);
}

/** Checks the bundle with this digest in the `folder` of a class's image, beside its packages. */
export async function checkImage(
  folder: string,
  sha256: string,
  path: string,
): Promise<CodeReport> {
  if (Number.parseInt(process.versions.node, 10) < RUNNER_NODE_MAJOR) {
    const fault = `the image has Node ${process.version}; the runner needs ${RUNNER_NODE_MAJOR}`;
    throw new SourceError(`code.image: ${fault}: ${REBUILD}`);
  }
  const module = await readFile(join(folder, imageBundleFile(sha256))).catch((cause: unknown) => {
    const fault = `the image does not hold this version of the class (${errorMessage(cause)})`;
    throw new SourceError(`code.image: ${fault}: ${REBUILD}`, { cause });
  });
  await writeModule(path, verified(module, sha256), (name) => join(folder, "node_modules", name));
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

/**
 * Describes why a module does not load, prefixed by the place in the sources below `root`, or by
 * `file` if the error has no place.
 */
export function faultOf(cause: unknown, file: string, root: string): string {
  return `${placeOf(cause, root) ?? file}: ${errorMessage(cause)}`;
}

function verified(module: Buffer, sha256: string): string {
  const found = createHash("sha256").update(module).digest("hex");
  if (found !== sha256) throw new SourceError(`${BUNDLE} has the digest ${found}, not ${sha256}`);
  return module.toString("utf8");
}

async function joinParts({ folder, parts }: MountedBundle): Promise<Buffer> {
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
