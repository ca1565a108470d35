// Writes YAML for kubectl. kubectl reads YAML 1.1, in which `y`, `on` and `1:30` are not strings,
// so the writer must quote them.

import { stringify } from "yaml";

/** Writes a document in block style and 100 columns. Strings stay strings in YAML 1.1 and 1.2. */
export function yamlText(document: unknown): string {
  return stringify(document, {
    version: "1.1",
    lineWidth: 100,
    aliasDuplicateObjects: false,
  }).replace(/^%YAML 1\.1\n---\n/, "");
}
