// The folders that released versions wrote; README.md describes their content.
import { execFileSync } from "node:child_process";
import { join } from "node:path";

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
