// Stores backups in a folder, such as the mount of a PersistentVolumeClaim.
import { createReadStream, type Dirent } from "node:fs";
import { mkdir, open, readdir, readFile, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";

import { MANIFEST_NAME } from "#workloads/core/grid/backup/index.ts";

import type { BackupStore } from "./store.ts";

/** A {@link BackupStore} in a folder of the file system. */
export class FolderStore implements BackupStore {
  readonly place: string;

  constructor(folder: string) {
    this.place = folder;
  }

  async folders(): Promise<readonly string[]> {
    const entries = await entriesOf(this.place);
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  }

  async files(folder: string): Promise<readonly string[]> {
    const entries = await entriesOf(this.#at(folder));
    return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
  }

  async readText(path: string): Promise<string | undefined> {
    try {
      return await readFile(this.#at(path), "utf8");
    } catch (cause: unknown) {
      if (isMissing(cause)) return undefined;
      throw cause;
    }
  }

  read(path: string): AsyncIterable<Uint8Array> {
    return createReadStream(this.#at(path));
  }

  async write(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const file = this.#at(path);
    await mkdir(dirname(file), { recursive: true });
    const unfinished = `${file}.part`;
    const handle = await open(unfinished, "w");
    try {
      for await (const chunk of chunks) await handle.writeFile(chunk);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(unfinished, file);
    // Syncs the directory entries of the file and of the folders above it.
    for (let folder = dirname(file); ; folder = dirname(folder)) {
      await syncFolder(folder);
      if (folder === this.place || folder === dirname(folder)) return;
    }
  }

  async removeFile(path: string): Promise<void> {
    await rm(this.#at(path), { force: true });
  }

  async remove(folder: string): Promise<void> {
    await this.removeFile(`${folder}/${MANIFEST_NAME}`);
    await rm(this.#at(folder), { recursive: true, force: true });
  }

  #at(path: string): string {
    return join(this.place, ...path.split("/"));
  }
}

async function entriesOf(folder: string): Promise<readonly Dirent[]> {
  try {
    return await readdir(folder, { withFileTypes: true });
  } catch (cause: unknown) {
    if (isMissing(cause)) return [];
    throw cause;
  }
}

async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

function isMissing(cause: unknown): boolean {
  return (cause as { readonly code?: unknown } | null)?.code === "ENOENT";
}
