// The folders that released versions wrote; README.md describes their content.
import { execFileSync } from "node:child_process";
import { statSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { pathInRelease } from "#test/support/moved-files.ts";
import type { Release } from "#test/support/releases.ts";

/** Path of a file or folder that this release wrote. */
export function releaseData(release: Release, name: string): string {
  return join(import.meta.dirname, "testdata", release, name);
}

/** Unpacks `NAME.tgz` of a release into `parent` and returns its top folder, `parent/NAME`. */
export function unpack(release: Release, name: string, parent: string): string {
  const archive = releaseData(release, `${name}.tgz`);
  execFileSync("tar", ["-xzf", archive, "--no-same-owner", "-C", parent]);
  return join(parent, name);
}

/**
 * An option for Node that sets a program's clock to `laterMs` after the unpacked store was written.
 * Stored calls and results expire, so with the real clock a test would depend on its date.
 */
export function clockAfter(dataDir: string, laterMs = 300_000): string {
  const offsetMs = Math.round(statSync(join(dataDir, "store.mdb")).mtimeMs) + laterMs - Date.now();
  const source = `const now = Date.now; Date.now = () => now() + ${offsetMs};`;
  return `--import=data:text/javascript,${encodeURIComponent(source)}`;
}

/** Loads a module from the sources of a release. The caller states its type. */
export async function importFrom<Module>(root: string, path: string): Promise<Module> {
  return (await import(pathToFileURL(pathInRelease(root, path)).href)) as Module;
}
