// Finds programs in PATH.
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";

/** Absolute path of the first executable file of this name in PATH. */
export function findInPath(program: string): string | undefined {
  const folders = (process.env["PATH"] ?? "").split(delimiter).filter((folder) => folder !== "");
  return folders.map((folder) => join(folder, program)).find(isExecutable);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
