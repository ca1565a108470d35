// Reads and writes the folder of a user's operator.

import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { ScaffoldError } from "./names.ts";

/** Texts by their path in a folder. */
export type Files = ReadonlyMap<string, string>;

/** The member `operator` of a project's package.json. */
export interface Project {
  /** Names the Deployment, the ServiceAccount, the roles and the Lease. */
  readonly name: string;
  /** The default API group of new kinds. */
  readonly group: string;
  /** Where the CRDs expect the conversion webhook; by default the same as `name`. */
  readonly namespace?: string | undefined;
}

const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** The module whose exports are the operator's controllers. */
export const CONTROLLERS_FILE = "src/controllers.ts";

/** Throws {@link ScaffoldError} unless `folder` holds a project that `init` has made. */
export async function readProject(folder: string): Promise<Project> {
  const path = join(folder, "package.json");
  const text = existsSync(path) ? await readFile(path, "utf8") : "{}";
  // Trimming also removes a byte order mark.
  const { operator } = JSON.parse(text.trim()) as { readonly operator?: Partial<Project> };
  if (typeof operator?.name !== "string" || typeof operator.group !== "string") {
    throw new ScaffoldError(
      `${path} lacks operator.name or operator.group; run this in a folder that "init" has made`,
    );
  }
  const { name, group, namespace } = operator;
  if (namespace !== undefined && (typeof namespace !== "string" || !NAMESPACE.test(namespace))) {
    throw new ScaffoldError(
      `${path}: operator.namespace must have 1 to 63 of a-z, 0-9 and inner "-"`,
    );
  }
  return { name, group, namespace };
}

/** Writes new files. If one exists already, throws {@link ScaffoldError} and writes none. */
export async function writeNewFiles(folder: string, files: Files): Promise<void> {
  const taken = [...files.keys()].find((path) => existsSync(join(folder, path)));
  if (taken !== undefined) throw new ScaffoldError(`${taken} exists already; choose another name`);
  for (const [path, text] of files) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text, { flag: "wx" });
  }
}
