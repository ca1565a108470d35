// The files on which a build depends, so that `oaas dev` knows when to build again.
import { readdir, readFile } from "node:fs/promises";
import { dirname, join, sep } from "node:path";
import { isDeepStrictEqual } from "node:util";

import { readTsconfig, type Tsconfig } from "./tsconfig.ts";

/** Whether a path lies in an installed package. */
export function isInstalled(path: string): boolean {
  return /(^|[\\/])node_modules[\\/]/.test(path);
}

/** One look at the file system. `path` lies in the folder whose changes can alter its result. */
interface Reading {
  readonly path: string;
  readonly first: Promise<unknown>;
  readonly again: () => Promise<unknown>;
}

/**
 * Files as a build has first found them. Missing files count too, because they may appear later.
 * Read errors give undefined: esbuild or the caller reports a file that is needed.
 */
export class Inputs {
  readonly #readings = new Map<string, Reading>();

  /** The content of a file. */
  bytes(path: string): Promise<Buffer | undefined> {
    return this.#note("file", path, () => readFile(path).catch(() => undefined));
  }

  /** The text of a file. */
  async read(path: string): Promise<string | undefined> {
    return (await this.bytes(path))?.toString("utf8");
  }

  /** The sorted names in a folder that have this ending; undefined if it is no folder. */
  list(folder: string, ending = ""): Promise<readonly string[] | undefined> {
    return this.#note("folder", join(folder, `*${ending}`), async () => {
      const names = await readdir(folder).catch(() => undefined);
      return names?.filter((name) => name.endsWith(ending)).sort();
    });
  }

  /** The tsconfig.json that applies in a folder. */
  tsconfig(folder: string): Promise<Tsconfig | undefined> {
    const path = join(folder, "tsconfig.json");
    return this.#note("tsconfig", path, () => Promise.resolve(readTsconfig(folder)));
  }

  /** Whether a file differs from its first reading. */
  async haveChanged(): Promise<boolean> {
    for (const { first, again } of this.#readings.values()) {
      if (!isDeepStrictEqual(await again(), await first)) return true;
    }
    return false;
  }

  /**
   * The folders to watch for changes. An installed package is watched through its node_modules
   * folder. Parents inside `root` are included, because a missing folder cannot be watched.
   */
  folders(root: string): readonly string[] {
    const folders = new Set<string>();
    for (const { path } of this.#readings.values()) {
      let folder = /^.*?[\\/]node_modules(?=[\\/])/.exec(path)?.[0] ?? dirname(path);
      folders.add(folder);
      while (folder.startsWith(root + sep)) folders.add((folder = dirname(folder)));
    }
    return [...folders];
  }

  #note<T>(kind: string, path: string, again: () => Promise<T>): Promise<T> {
    const key = `${kind} ${path}`;
    const reading = this.#readings.get(key) ?? { path, first: again(), again };
    this.#readings.set(key, reading);
    // Each kind has one type of result.
    return reading.first as Promise<T>;
  }
}
