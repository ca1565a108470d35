// Puts a built class where a process can load it. The folder lies outside of the project, so that
// the class finds no more packages at run time than it would in a pod.
import { rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { MODULE_FILE, writeModule } from "#workloads/runner/module-folder.ts";

import type { ClassModule } from "../bundle/build.ts";

const MAP = /(?<=\/\/# sourceMappingURL=data:application\/json;base64,)[\w+/=]+(?=\s*$)/;

/** A module in a temporary folder. */
export interface ModuleFile {
  readonly path: string;
  /** Removes the folder. It is synchronous, so that the program cannot exit halfway. */
  readonly remove: () => void;
}

/** Writes the module of a class in `project`, with its files and the links to its packages. */
export async function writeModuleFile(
  { module, packages }: ClassModule,
  project: string,
): Promise<ModuleFile> {
  const folder = await mkdtemp(join(tmpdir(), "oaas-class-"));
  const remove = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  try {
    const path = join(folder, MODULE_FILE);
    await writeModule(path, withSourceRoot(module, project), (name) => packages.get(name)?.folder);
    return { path, remove };
  } catch (cause: unknown) {
    remove();
    throw cause;
  }
}

/** Writes the module, calls `use` with its path, and removes it again. */
export async function withModuleFile<T>(
  code: ClassModule,
  project: string,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const { path, remove } = await writeModuleFile(code, project);
  return await use(path).finally(remove);
}

/** Names the folder of the source in the map, so that a debugger finds the file that is edited. */
function withSourceRoot(code: string, folder: string): string {
  return code.replace(MAP, (encoded) => {
    const map = JSON.parse(Buffer.from(encoded, "base64").toString("utf8")) as object;
    const rooted = JSON.stringify({ ...map, sourceRoot: `${pathToFileURL(folder).href}/` });
    return Buffer.from(rooted).toString("base64");
  });
}
