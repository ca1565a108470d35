// Writes a built package into a folder, with the files that are copied unchanged.

import { cp, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { PACKAGED_APPLICATION } from "#cli/console/application.ts";

import { buildPackage, PackageError, type BuildOptions, type RootManifest } from "./build.ts";
import { builtConsole } from "./console/cache.ts";

/** The command `oaas` checks oaas.yaml against this CRD. */
const PACKAGE_CRD = "crds/opackages.oaas.io.yaml";
const COPIED = {
  "README.md": "hack/package/front-page.md",
  LICENSE: "LICENSE",
  [PACKAGE_CRD]: PACKAGE_CRD,
} as const;
const STARTERS = "bin";

/** Writes the package of the repository in `root` into an empty folder. Throws PackageError. */
export async function writePackage(
  root: string,
  folder: string,
  options: BuildOptions = {},
): Promise<void> {
  await mkdir(folder, { recursive: true });
  if ((await readdir(folder)).length > 0) {
    throw new PackageError(`${folder} is not empty; name a new or empty folder`);
  }
  // The JSON is our own package.json, so the cast is safe.
  const manifest = JSON.parse(await readFile(join(root, "package.json"), "utf8")) as RootManifest;
  const { files } = await buildPackage(root, manifest, options);
  const starters = (await readdir(join(root, STARTERS))).map((name) => `${STARTERS}/${name}`);
  const copied = [...Object.entries(COPIED), ...starters.map((path) => [path, path] as const)];
  const copies = copied.map(
    async ([to, from]) => [to, await readFile(join(root, from), "utf8")] as const,
  );
  for (const [path, text] of [...files, ...(await Promise.all(copies))]) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    const mode = path.startsWith(`${STARTERS}/`) ? 0o755 : 0o644;
    await writeFile(join(folder, path), text, { mode });
  }
  await cp(await builtConsole(root), join(folder, PACKAGED_APPLICATION), { recursive: true });
}
