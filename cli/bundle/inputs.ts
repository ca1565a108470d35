// The files on which a build depends, so that `oaas dev` knows when to build again.
import { readFile } from "node:fs/promises";
import { dirname, sep } from "node:path";

/** Whether a path lies in an installed package. */
export function isInstalled(path: string): boolean {
  return /(^|[\\/])node_modules[\\/]/.test(path);
}

/** Files as a build has found them. Missing files count too, because they may appear later. */
export class Inputs {
  readonly #texts = new Map<string, Promise<string | undefined>>();

  /** The text of a file at its first reading; undefined if it could not be read. */
  read(path: string): Promise<string | undefined> {
    const text = this.#texts.get(path) ?? textOf(path);
    this.#texts.set(path, text);
    return text;
  }

  /** Whether a file differs from its first reading. */
  async haveChanged(): Promise<boolean> {
    for (const [path, text] of this.#texts) if ((await textOf(path)) !== (await text)) return true;
    return false;
  }

  /**
   * The folders to watch for changes. An installed package is watched through its node_modules
   * folder. Parents inside `root` are included, because a missing folder cannot be watched.
   */
  folders(root: string): readonly string[] {
    const folders = new Set<string>();
    for (const path of this.#texts.keys()) {
      let folder = /^.*?[\\/]node_modules(?=[\\/])/.exec(path)?.[0] ?? dirname(path);
      folders.add(folder);
      while (folder.startsWith(root + sep)) folders.add((folder = dirname(folder)));
    }
    return [...folders];
  }
}

/**
 * Read errors are ignored here, because esbuild reports the files that it needs and cannot read.
 */
function textOf(path: string): Promise<string | undefined> {
  return readFile(path, "utf8").catch(() => undefined);
}
