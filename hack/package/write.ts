// Writes a built package into a folder or a packed file, with the files that are copied unchanged.

import { cp, glob, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { buildPackage, PackageError, type BuildOptions, type RootManifest } from "./build.ts";
import { packFolder } from "./pack.ts";

/** Writes a package of the repository in `root` into an empty folder. Throws PackageError. */
export async function writePackage(
  root: string,
  folder: string,
  options: BuildOptions,
): Promise<void> {
  await mkdir(folder, { recursive: true });
  if ((await readdir(folder)).length > 0) {
    throw new PackageError(`${folder} is not empty; name a new or empty folder`);
  }
  // The JSON is our own package.json, so the cast is safe.
  const manifest = JSON.parse(await readFile(join(root, "package.json"), "utf8")) as RootManifest;
  const { files } = await buildPackage(root, manifest, options);
  for (const [path, text] of files) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text);
  }
  const { commands, copied, frontPage, built } = options.contents;
  const scripts = commands.length === 0 ? [] : [...commands, "start", "node"];
  const starters = scripts.map((name) => `bin/${name}.mjs`);
  for await (const path of glob(["LICENSE", ...starters, ...copied], { cwd: root })) {
    await cp(join(root, path), join(folder, path), { recursive: true });
  }
  await cp(join(root, frontPage), join(folder, "README.md"));
  for (const [path, build] of Object.entries(built)) {
    await cp(await build(root), join(folder, path), { recursive: true });
  }
}

/** Adds a packed package to `out`, leaves the rest of that folder alone, and returns its path. */
export async function writePacked(
  root: string,
  out: string,
  options: BuildOptions,
): Promise<string> {
  const scratch = await mkdtemp(join(tmpdir(), "oaas-package-"));
  try {
    await writePackage(root, scratch, options);
    return await packFolder(scratch, out);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}
