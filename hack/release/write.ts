// Writes the folder of a release. Everything in it comes from config/, crds/ and package-lock.json.
import { createHash } from "node:crypto";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { CHART, chartFiles, chartVersion, packChart } from "./chart/index.ts";
import { PRODUCTION_FILE, productionValuesText } from "./chart/production.ts";
import { imagesIn, kustomize, objectsOf, ReleaseError, withImages } from "./config.ts";
import type { ReleaseOptions } from "./options.ts";
import { sbomOf } from "./sbom.ts";

/** The folders of config/ that a user's own kustomization may use as bases. */
const BASES = [
  "aggregated-roles",
  "argocd",
  "csi",
  "gateway",
  "mds",
  "monitoring",
  "namespaces",
  "operators",
  "optional",
  "overlays/namespaced",
  "overlays/production",
  "watched-namespaces",
];

/**
 * Writes the files of the release into `out`, and returns them by path. Throws ReleaseError if
 * `out` already has files.
 */
export async function writeRelease(
  root: string,
  options: ReleaseOptions,
): Promise<readonly string[]> {
  await assertEmpty(options.out);
  const files = await releaseFiles(root, options);
  for (const [path, data] of files) {
    await mkdir(dirname(join(options.out, path)), { recursive: true });
    await writeFile(join(options.out, path), data);
  }
  return [...files.keys()];
}

async function assertEmpty(folder: string): Promise<void> {
  try {
    if ((await readdir(folder)).length === 0) return;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return;
    throw cause;
  }
  throw new ReleaseError(`${folder} has files: name a new folder with --out`);
}

async function releaseFiles(
  root: string,
  { version, registry }: ReleaseOptions,
): Promise<ReadonlyMap<string, string | Buffer>> {
  const source = { version, registry };
  const render = (folder: string): Promise<string> => kustomize(root, folder);
  const crds = await render("crds");
  const install = withImages(await render("config/overlays/production"), source);
  const csi = withImages(await render("config/csi"), source);
  const sample = await readFile(join(root, "config/samples/quickstart.yaml"), "utf8");
  const quickstart = withImages(sample, source);
  const chart = await chartFiles(
    source,
    async (folder) => objectsOf(await render(`config/${folder}`)),
    objectsOf(crds),
  );
  const files = new Map<string, string | Buffer>([
    ["crds.yaml", crds],
    ["install.yaml", install],
    ["csi.yaml", csi],
    ["quickstart.yaml", quickstart],
    [`${CHART}-${chartVersion(version)}.tgz`, await packChart(chart)],
    [PRODUCTION_FILE, productionValuesText()],
    ["images.txt", `${imagesOf(install + csi + quickstart, source).join("\n")}\n`],
    ["sbom.cdx.json", await sbomOf(root, CHART, version)],
  ]);
  for (const [path, text] of await bases(root)) files.set(path, withImages(text, source));
  files.set("SHA256SUMS", sums(files));
  return files;
}

/** Returns the images that the manifests name, and those that the operators start. */
function imagesOf(manifests: string, { registry, version }: { registry: string; version: string }) {
  const run = ["odgm", "ost", "runner", "s3"].map((name) => `${registry}/${name}:${version}`);
  return [...new Set([...imagesIn(manifests), ...run])].sort();
}

/** Returns the files of `kustomize/`: copies of config/ and crds/ with their folder structure. */
async function bases(root: string): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  const folders = [...BASES.map((folder) => `config/${folder}`), "crds"];
  for (const folder of folders) {
    const entries = await readdir(join(root, folder), { recursive: true, withFileTypes: true });
    // READMEs are left out, because they describe this repository.
    for (const entry of entries.filter((one) => one.isFile() && !one.name.endsWith(".md"))) {
      const path = join(entry.parentPath, entry.name);
      const to = path.slice(root.length + 1).replace(/^config\//, "");
      files.set(`kustomize/${to}`, await readFile(path, "utf8"));
    }
  }
  return files;
}

/** The checksums of the files, in the format of `sha256sum`. */
function sums(files: ReadonlyMap<string, string | Buffer>): string {
  return [...files]
    .map(([path, data]) => `${createHash("sha256").update(data).digest("hex")}  ${path}\n`)
    .sort((a, b) => (a.slice(66) < b.slice(66) ? -1 : 1))
    .join("");
}
