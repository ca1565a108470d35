// `prepare` of package.json: npm runs it after each installation in a clone, where there is nothing
// to do, and in its own clone when a project depends on this repository by a git URL. Only there
// the folder becomes the package: JavaScript takes the place of the sources.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));

/** npm's temporary clone, once its dependencies are installed. No user works in that folder. */
const isNpmsClone = /[\\/]_cacache[\\/]tmp[\\/]git-clone[^\\/]*$/.test(root);
const isBeforePacking = process.env._PACOTE_NO_PREPARE_ === undefined;

if (isNpmsClone && isBeforePacking) {
  const { ensureNode } = await import("../../bin/node.mjs");
  const node = await ensureNode();
  const built = mkdtempSync(join(root, ".package-"));
  const script = join(root, "hack/package/main.ts");
  const { status } = spawnSync(node, [script, "--files", built], { stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
  const kept = new Set([".git", "node_modules", built.slice(root.length + 1)]);
  for (const name of readdirSync(root)) {
    if (!kept.has(name)) rmSync(join(root, name), { recursive: true, force: true });
  }
  for (const name of readdirSync(built)) renameSync(join(built, name), join(root, name));
  rmSync(built, { recursive: true });
}
