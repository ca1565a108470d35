// A Linux system that images take files from: Node, the C and C++ libraries, and programs that a
// label names. It is this machine, or Debian packages that were unpacked into a folder.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { readFile, readlink } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";

import type { LayerEntry } from "./layer.ts";
import { ImageError } from "./model.ts";

/** A Linux system that provides files. Its paths are absolute, as its own programs see them. */
export interface System {
  /** The folder on this machine that is the system's `/`. */
  readonly root: string;
  /** The system's architecture, named as in `process.arch`. */
  readonly nodeArch: string;
  /** The path on this machine of the Node that becomes `/node` in the images. */
  readonly nodePath: string;
  /** Whether a program that an image wants but the system lacks is left out, or an error. */
  readonly missingPrograms: "leave-out" | "refuse";
  /** Returns the output of `ldd` for a program, which is given by its path on this machine. */
  readonly ldd: (program: string) => Promise<string>;
  /**
   * Returns the records of the packages that own these files, or none if the packages are unknown.
   */
  readonly packagesOf: (files: readonly string[]) => Promise<readonly LayerEntry[]>;
}

/** This machine, with the Node at `nodePath`. */
export function thisMachine(nodePath: string): System {
  return {
    root: "/",
    nodeArch: process.arch,
    nodePath,
    missingPrograms: "leave-out",
    ldd: async (program) => {
      try {
        return (await promisify(execFile)("ldd", [program])).stdout;
      } catch (cause) {
        throw new ImageError("IMAGE_BASE", "ldd, part of the C library, did not run", cause);
      }
    },
    packagesOf: () => Promise.resolve([]),
  };
}

/** The most symbolic links that are followed before a path counts as a loop, as in the kernel. */
const LINKS_MAX = 40;

/** Returns the path on this machine of a file of the system. Links resolve within the system. */
export async function pathIn(system: System, path: string): Promise<string> {
  let inside = path;
  for (let links = 0; links < LINKS_MAX; links += 1) {
    try {
      inside = resolve(dirname(inside), await readlink(join(system.root, inside)));
    } catch (cause) {
      // EINVAL means that the path is not a link.
      if ((cause as NodeJS.ErrnoException).code !== "EINVAL") throw cause;
      return join(system.root, inside);
    }
  }
  throw new ImageError("IMAGE_BASE", `${path}: links lead in a circle`);
}

/** The bytes of a file of the system. */
export async function readFileOf(system: System, path: string): Promise<Buffer> {
  return readFile(await pathIn(system, path));
}

const PROGRAM_FOLDERS = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/** The path of a program in the system, or undefined. */
export function findProgram(system: System, name: string): string | undefined {
  return PROGRAM_FOLDERS.map((folder) => join(folder, name)).find((path) =>
    existsSync(join(system.root, path)),
  );
}
