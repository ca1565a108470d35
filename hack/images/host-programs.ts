// Programs that an image takes from a Linux system, with the libraries that they need: what a
// distribution's package would bring. The labels that name them stand in the image's Dockerfile.
import { join } from "node:path";

import { librariesOf } from "./base-layer.ts";
import type { LayerEntry } from "./layer.ts";
import { ImageError } from "./model.ts";
import { findProgram, readFileOf, type System } from "./system.ts";

/** The label that lists an image's host programs, separated by spaces. */
export const PROGRAMS_LABEL = "io.rawstor.programs";
/** The label that lists the Debian packages with those programs, separated by spaces. */
export const PACKAGES_LABEL = "io.rawstor.packages";

/**
 * Returns the programs, placed in /usr/sbin, and their libraries. Libraries that the system's Node
 * needs are left out, because they are in the base layer.
 */
export async function hostProgramEntries(
  names: readonly string[],
  system: System,
): Promise<readonly LayerEntry[]> {
  if (names.length === 0) return [];
  const files = new Map<string, string>();
  const libraries = new Set<string>();
  for (const name of names) {
    const found = findProgram(system, name);
    if (found === undefined) {
      if (system.missingPrograms === "leave-out") continue;
      throw new ImageError(
        "IMAGE_BASE",
        `${name} is in none of the Debian packages that LABEL ${PACKAGES_LABEL} names`,
      );
    }
    files.set(`usr/sbin/${name}`, found);
    for (const library of await librariesOf(join(system.root, found), system)) {
      libraries.add(library);
    }
  }
  for (const library of await librariesOf(system.nodePath, system)) libraries.delete(library);
  for (const library of libraries) files.set(library.slice(1), library);
  const entries = await Promise.all(
    [...files].map(async ([path, source]): Promise<LayerEntry> => {
      return { kind: "file", path, mode: 0o755, data: await readFileOf(system, source) };
    }),
  );
  return [...entries, ...(await system.packagesOf([...files.values()]))];
}
