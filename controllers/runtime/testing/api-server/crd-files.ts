// Reads CustomResourceDefinitions from manifests. Other objects in them are skipped, so that a
// project's whole installation file can be given.
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";

import type { CustomResourceDefinition } from "kubernetes-types/apiextensions/v1.js";
import { parseAllDocuments } from "yaml";

import { errorMessage } from "#api/base/index.ts";

/** The CRDs in YAML documents, also inside a List. Their content is not validated. */
export function parseCrds(text: string): readonly CustomResourceDefinition[] {
  return parseAllDocuments(text).flatMap((document) => {
    const [problem] = document.errors;
    if (problem !== undefined) throw problem;
    return crdsIn(document.toJS());
  });
}

function crdsIn(value: unknown): readonly CustomResourceDefinition[] {
  const { kind, items } = (value ?? {}) as { readonly kind?: unknown; readonly items?: unknown };
  if (Array.isArray(items)) return items.flatMap(crdsIn);
  return kind === "CustomResourceDefinition" ? [value as CustomResourceDefinition] : [];
}

/** The CRDs in a file, or in the YAML and JSON files of a folder. Throws if there are none. */
export async function readCrds(path: string): Promise<readonly CustomResourceDefinition[]> {
  const files = (await stat(path)).isDirectory()
    ? (await readdir(path))
        .filter((name) => /\.(ya?ml|json)$/.test(name))
        .map((name) => join(path, name))
    : [path];
  const crds: CustomResourceDefinition[] = [];
  for (const file of files) {
    try {
      crds.push(...parseCrds(await readFile(file, "utf8")));
    } catch (cause: unknown) {
      throw new Error(`${file}: ${errorMessage(cause)}`, { cause });
    }
  }
  if (crds.length === 0) throw new Error(`${path} has no CustomResourceDefinition`);
  return crds;
}
