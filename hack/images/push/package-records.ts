// Which Debian packages an image has files of, and under which licences. Vulnerability scanners
// read this as they do in distroless images: the release in /etc/os-release, and one file per
// package under /var/lib/dpkg/status.d.
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import type { LayerEntry } from "../layer.ts";

const STATUS = "var/lib/dpkg/status.d";
const LISTS = "var/lib/dpkg/info";

/** Stores a package's control record and file list beside the unpacked files. */
export async function recordPackage(
  root: string,
  control: string,
  files: readonly string[],
): Promise<void> {
  const name = /^Package: (\S+)$/m.exec(control)?.[1] ?? "";
  for (const folder of [STATUS, LISTS]) await mkdir(join(root, folder), { recursive: true });
  await writeFile(join(root, STATUS, name), `${control.trimEnd()}\n`);
  await writeFile(join(root, LISTS, `${name}.list`), files.join("\n"));
}

/**
 * Returns the record and licence of each package that owns one of these files, and the name of the
 * Debian release.
 */
export async function packageEntries(
  root: string,
  files: readonly string[],
): Promise<readonly LayerEntry[]> {
  const wanted = new Set(files.map(mergedPath));
  const release = await readFile(join(root, "usr", "lib", "os-release"));
  const entries: LayerEntry[] = [
    { kind: "file", path: "etc/os-release", mode: 0o644, data: release },
  ];
  for (const list of (await readdir(join(root, LISTS))).sort()) {
    const listed = (await readFile(join(root, LISTS, list), "utf8")).split("\n");
    if (!listed.some((file) => wanted.has(mergedPath(file)))) continue;
    const name = list.slice(0, -".list".length);
    for (const path of [`${STATUS}/${name}`, `usr/share/doc/${name}/copyright`]) {
      if (!existsSync(join(root, path))) continue;
      entries.push({ kind: "file", path, mode: 0o644, data: await readFile(join(root, path)) });
    }
  }
  return entries;
}

/** `./usr/lib/a`, `/usr/lib/a` and `/lib/a` are the same file. */
function mergedPath(path: string): string {
  return path.replace(/^\.?\//, "").replace(/^usr\//, "");
}
