// A project is a folder: package.json names the package, and each TypeScript file whose default
// export is a class is a class of it. No other configuration is needed.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { errorMessage } from "#api/base/index.ts";

import { command } from "./command.ts";
import { Problem } from "./problem.ts";

const PACKAGE_NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** A project: its folder and its package name. */
export interface Project {
  readonly folder: string;
  /** First part of every class's address. */
  readonly packageName: string;
}

/** A file with a class. */
export interface ClassFile {
  /** Path in the folder, with "/". */
  readonly file: string;
  readonly source: string;
}

/** Whether a text can name a package. */
export function isPackageName(text: string): boolean {
  return PACKAGE_NAME.test(text);
}

/** The manifest of the folder; undefined if there is none. Throws Problem if it cannot be read. */
export async function readManifest(
  folder: string,
): Promise<Readonly<Record<string, unknown>> | undefined> {
  const path = join(folder, "package.json");
  try {
    // npm accepts the byte order mark that some editors on Windows write.
    const text = (await readFile(path, "utf8")).replace(/^\uFEFF/, "");
    // The JSON is untyped, so every field is checked where it is used.
    return JSON.parse(text) as Readonly<Record<string, unknown>>;
  } catch (cause: unknown) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw new Problem(`${path}: ${errorMessage(cause)}`, "correct the file", { cause });
  }
}

/** The package that the manifest of a folder names, without npm's scope; undefined if none. */
export async function packageNameOf(folder: string): Promise<string | undefined> {
  const name = (await readManifest(folder))?.["name"];
  if (typeof name !== "string" || name === "") return undefined;
  return name.slice(name.lastIndexOf("/") + 1);
}

/** Opens the project in a folder. Throws Problem if the folder is not a project. */
export async function openProject(folder: string): Promise<Project> {
  const packageName = await packageNameOf(folder);
  if (packageName === undefined) {
    throw new Problem(
      `${folder} is not a project: package.json has no name`,
      `make one with "${command("init NAME")}", or change to the folder of one`,
    );
  }
  if (!isPackageName(packageName)) {
    throw new Problem(
      `package.json: name "${packageName}" cannot name a package of classes`,
      "use at most 63 lower case letters, digits and -",
    );
  }
  return { folder, packageName };
}
