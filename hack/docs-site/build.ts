// Builds the site with VitePress, which is installed into the caches folder on first use.
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { readTree, type Tree } from "#hack/scripts/runner/tree.ts";
import { ensureLockedPackages } from "#test/support/locked-packages.ts";

import { findDeadLinks } from "./dead-links.ts";
import { collectPages } from "./pages.ts";
import { sidebarOf } from "./sidebar.ts";

/** The result of a build. */
export interface Site {
  /** Static files for the root of any web server. */
  readonly folder: string;
  /** Dead links and unreachable pages. The site is built despite them. */
  readonly problems: readonly string[];
}

/** Replaces the content of `workFolder`. Rejects if VitePress cannot be installed or fails. */
export async function buildSite(tree: Tree, workFolder: string): Promise<Site> {
  const installed = await ensureLockedPackages("vitepress", join(import.meta.dirname, "vitepress"));
  const modules = join(installed, "node_modules");
  const [sources, folder] = [join(workFolder, "sources"), join(workFolder, "site")];
  const { files, problems } = collectPages(tree);
  rmSync(workFolder, { recursive: true, force: true });
  for (const [path, content] of files) write(join(sources, path), content);
  write(join(sources, ".vitepress", "config.mjs"), configModuleOf(tree));
  // The pages import Vue and the theme, which are looked up from their folder.
  symlinkSync(modules, join(sources, "node_modules"), "junction");
  const vitepress = join(modules, "vitepress", "bin", "vitepress.js");
  await check(hostRunner, [process.execPath, vitepress, "build", sources, "--outDir", folder], {
    inherit: true,
  });
  return { folder, problems: [...problems, ...findDeadLinks(readTree(folder))] };
}

function configModuleOf(tree: Tree): string {
  const config = JSON.stringify(join(import.meta.dirname, "config.ts"));
  const sidebar = JSON.stringify(sidebarOf(tree));
  return `import { siteConfig } from ${config};\nexport default siteConfig(${sidebar});\n`;
}

function write(path: string, content: string | Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}
