// Backups in a folder: a PersistentVolumeClaim, as a pod sees it.
import { createReadStream } from "node:fs";
import { mkdir, open, readdir, readFile, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";

import { MANIFEST_NAME } from "#workloads/core/backup/index.ts";

import type { BackupStore } from "./store.ts";

/** See {@link BackupStore}. */
export class FolderStore implements BackupStore {
  readonly place: string;

  constructor(folder: string) {
    this.place = folder;
  }

  async folders(): Promise<readonly string[]> {
    try {
      const entries = await readdir(this.place, { withFileTypes: true });
      return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
    } catch (cause: unknown) {
      if (isMissing(cause)) return [];
      throw cause;
    }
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
    // The names of the file and of the folders above it.
    for (let folder = dirname(file); ; folder = dirname(folder)) {
      await syncFolder(folder);
      if (folder === this.place || folder === dirname(folder)) return;
    }
  }

  async remove(folder: string): Promise<void> {
    await rm(this.#at(`${folder}/${MANIFEST_NAME}`), { force: true });
    await rm(this.#at(folder), { recursive: true, force: true });
  }

  #at(path: string): string {
    return join(this.place, ...path.split("/"));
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
