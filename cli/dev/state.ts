// The files in which `oaas dev` keeps a project's state, through which other commands find it.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

/** Folder in the project; can be removed when `oaas dev` does not run. */
export const STATE_FOLDER = ".oaas";

/** The file with the address of `oaas dev`, which exists while that command runs. */
export function stateFile(folder: string): string {
  return join(folder, STATE_FOLDER, "dev.json");
}

/** The file with the address and token of the console of `oaas dev`. Only its owner can read it. */
export function consoleFile(folder: string): string {
  return join(folder, STATE_FOLDER, "console-url");
}

/** Address of the `oaas dev` that serves this folder; undefined if none runs. */
export async function runningDev(folder: string): Promise<string | undefined> {
  const text = await readFile(stateFile(folder), "utf8").catch(() => undefined);
  if (text === undefined) return undefined;
  const { url, pid } = JSON.parse(text) as { readonly url: string; readonly pid: number };
  try {
    process.kill(pid, 0);
    return url;
  } catch {
    // `oaas dev` was killed and could not remove the file.
    return undefined;
  }
}
