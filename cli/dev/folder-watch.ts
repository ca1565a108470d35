// Watches a changing set of folders, one by one, because a recursive watch would include
// node_modules.
import { existsSync, statSync, watch, type FSWatcher } from "node:fs";

/** Reports every change in the folders that it follows. */
export class FolderWatch {
  readonly #onChange: () => void;
  readonly #watchers = new Map<string, FSWatcher>();
  #isClosed = false;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  /** Watches exactly these folders from now on; true if one of them is new. */
  follow(folders: readonly string[]): boolean {
    // A folder that was removed and made again, as by a Git checkout, needs a new watch.
    const wanted = new Map(
      (this.#isClosed ? [] : folders).flatMap((folder) => {
        // statSync throws for a path below a file, which a mistyped import can name.
        const found = existsSync(folder) ? statSync(folder, { throwIfNoEntry: false }) : undefined;
        return found === undefined ? [] : [[`${found.ino} ${found.birthtimeMs} ${folder}`, folder]];
      }),
    );
    for (const [key, watcher] of this.#watchers) {
      if (wanted.has(key)) continue;
      watcher.close();
      this.#watchers.delete(key);
    }
    const added = [...wanted].filter(([key]) => !this.#watchers.has(key));
    for (const [key, folder] of added) {
      // Windows reports the removal of a watched folder as an error.
      this.#watchers.set(key, watch(folder, this.#onChange).on("error", this.#onChange));
    }
    return added.length > 0;
  }

  close(): void {
    this.#isClosed = true;
    this.follow([]);
  }
}
