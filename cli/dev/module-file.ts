// Puts a built class where a process can load it. The folder lies outside of the project, so that
// the class finds no more packages at run time than it would in a pod.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { writeModule } from "#workloads/runner/check.ts";

const MAP = /(?<=\/\/# sourceMappingURL=data:application\/json;base64,)[\w+/=]+(?=\s*$)/;

/** Writes the module of a class in `project`, calls `use` with its path, and removes it again. */
export async function withModuleFile<T>(
  module: string,
  project: string,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), "oaas-class-"));
  try {
    const path = join(folder, "class.mjs");
    await writeModule(path, withSourceRoot(module, project));
    return await use(path);
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Names the folder of the source in the map, so that a debugger finds the file that is edited. */
function withSourceRoot(code: string, folder: string): string {
  return code.replace(MAP, (encoded) => {
    const map = JSON.parse(Buffer.from(encoded, "base64").toString("utf8")) as object;
    const rooted = JSON.stringify({ ...map, sourceRoot: `${pathToFileURL(folder).href}/` });
    return Buffer.from(rooted).toString("base64");
  });
}
