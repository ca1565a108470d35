// The files of the web application. They are served from memory, so no request path reaches the
// file system.
import { execFile } from "node:child_process";
import { readdir, readFile } from "node:fs/promises";
import { extname, join, relative } from "node:path";
import { promisify } from "node:util";

import type { ProgramOf } from "../command.ts";

/** The folder of the web application in the npm package. */
export const PACKAGED_APPLICATION = "dist/console";

const TYPES: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
};

/** Files by their URL path. */
export type Application = ReadonlyMap<string, { readonly type: string; readonly body: Buffer }>;

/** Reads the application of the npm package. In a clone, builds it first if it has changed. */
export async function loadApplication(programOf: ProgramOf): Promise<Application> {
  const main = programOf("cli/main");
  if (main.endsWith(".js")) return await readFolder(join(main, "../../..", PACKAGED_APPLICATION));
  const builder = programOf("hack/package/console/main");
  const { stdout } = await promisify(execFile)(process.execPath, [builder]);
  return await readFolder(stdout.trim());
}

async function readFolder(folder: string): Promise<Application> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map(async ({ parentPath, name }) => {
      const file = join(parentPath, name);
      const path = `/${relative(folder, file).replaceAll("\\", "/")}`;
      const type = TYPES[extname(name)] ?? "text/plain; charset=utf-8";
      return [path, { type, body: await readFile(file) }] as const;
    });
  return new Map(await Promise.all(files));
}
