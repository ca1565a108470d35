// The files of the checkout. They are read without git, so that an unpacked archive works too.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** The repository root. */
export const ROOT = join(import.meta.dirname, "..", "..", "..");

const IGNORED = /^(\.git|\.build|node_modules|coverage|__pycache__|.*\.(tsbuildinfo|log))$/;

/** Files by their path below the root, with `/` as the separator. */
export interface Tree {
  /** The paths of all files, sorted. */
  readonly files: readonly string[];
  read(path: string): Buffer;
}

/** Lists the files now; their content is read on demand. */
export function readTree(root = ROOT): Tree {
  return { files: filesBelow(root, "").sort(), read: (path) => read(join(root, path)) };
}

/** A file that was deleted after the listing is empty, so that an edit cannot crash a run. */
function read(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return Buffer.alloc(0);
    throw cause;
  }
}

/** Whether the path is one of these files, or lies in one of these folders. */
export function isWithin(path: string, places: readonly string[]): boolean {
  return places.some((place) => path === place || path.startsWith(`${place}/`));
}

function filesBelow(root: string, prefix: string): string[] {
  return readdirSync(join(root, prefix), { withFileTypes: true }).flatMap((entry) => {
    if (IGNORED.test(entry.name)) return [];
    if (entry.isDirectory()) return filesBelow(root, `${prefix}${entry.name}/`);
    return entry.isFile() ? [prefix + entry.name] : [];
  });
}
