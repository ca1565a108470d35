// `oaas init`: writes a first class, and the configuration files for npm, git and editors.
import { access, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { findClasses } from "./class-files.ts";
import { command } from "./command.ts";
import { Problem } from "./problem.ts";
import { isPackageName, packageNameOf, readManifest } from "./project.ts";
import { addEntry, closedClass, readRules, RULES_FILE, RULES_GUIDE } from "./rules/file.ts";
import { addClassSettings, SETTINGS_FILE } from "./settings/file.ts";

const CLASS_NAME = /^[A-Za-z][A-Za-z0-9_]{0,62}$/;

const COMPILER_OPTIONS = {
  target: "ES2023",
  module: "NodeNext",
  strict: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  skipLibCheck: true,
  // Without this, TypeScript ignores @types/node. "node" would be an error until it is installed.
  types: ["*"],
};

/** The source of the starter class that `oaas init` writes. */
export function classText(name: string): string {
  return `import { method, OaaSObject } from "oaas";

export default class ${name} extends OaaSObject {
  items: Record<string, number> = {};

  @method()
  add({ sku, count = 1 }: { sku: string; count?: number }) {
    return (this.items[sku] = (this.items[sku] ?? 0) + count);
  }

  @method({ readonly: true })
  list() {
    return this.items;
  }
}
`;
}

/** Adds a class to the folder; `name` is "cart", or "shop.Cart" with the package. */
export async function initClass(folder: string, name: string): Promise<readonly string[]> {
  const [wanted, className] = namesOf(name);
  const known = await packageNameOf(folder);
  const packageName = known ?? wanted ?? className.toLowerCase().replaceAll("_", "-");
  if (wanted !== undefined && wanted !== packageName) {
    throw new Problem(
      `the package of this folder is ${packageName}, not ${wanted}`,
      `use "${command(`init ${className}`)}", or another folder`,
    );
  }
  if (!isPackageName(packageName)) {
    const advice = `use lower case letters, digits and -, as in "${command("init shop.Cart")}"`;
    throw new Problem(`"${packageName}" cannot name a package`, advice);
  }
  const file = `${className.toLowerCase()}.ts`;
  if (await exists(join(folder, file))) {
    throw new Problem(`${file} is there already`, "edit it, or take another name");
  }
  const manifest = { name: packageName, private: true, type: "module" };
  const written = [file];
  const isFirst = (await findClasses(folder)).files.length === 0;
  const rules = await readRules(folder);
  const hasSettings = await addClassSettings({ folder, packageName }, className, isFirst);
  // Rules would lock the callers of an open project out.
  const isProtected = rules !== undefined || isFirst;
  const isListed = rules?.classes.some((entry) => entry.name === className) ?? false;
  if (isProtected && !isListed) await addEntry(folder, "classes", closedClass(className));
  if (isProtected) written.push(RULES_FILE);
  if (hasSettings) written.push(SETTINGS_FILE);
  await writeFile(join(folder, file), classText(className));
  if (known === undefined) {
    const merged = { ...manifest, ...(await readManifest(folder)), name: packageName };
    await writeFile(join(folder, "package.json"), `${JSON.stringify(merged, undefined, 2)}\n`);
    written.push("package.json");
  }
  const others = {
    "tsconfig.json": `${JSON.stringify({ compilerOptions: COMPILER_OPTIONS }, undefined, 2)}\n`,
    ".gitignore": "node_modules/\n.oaas/\n.env\n",
  };
  for (const [path, text] of Object.entries(others)) {
    if (await exists(join(folder, path))) continue;
    await writeFile(join(folder, path), text);
    written.push(path);
  }
  return [
    `wrote ${written.join(", ")}: class ${packageName}.${className}`,
    isProtected
      ? `${RULES_FILE} says who may call it`
      : `the package has no ${RULES_FILE}, so it is open to every caller: see ${RULES_GUIDE}`,
    `serve it here: ${command("dev")}`,
    `serve it in the cluster of your kubeconfig: ${command("deploy")}`,
  ];
}

function namesOf(name: string): readonly [string | undefined, string] {
  const dot = name.lastIndexOf(".");
  const given = name.slice(dot + 1);
  const className = given.charAt(0).toUpperCase() + given.slice(1);
  if (!CLASS_NAME.test(className)) {
    throw new Problem(
      `"${name}" cannot name a class`,
      `use letters, digits and _, as in "${command("init cart")}"`,
    );
  }
  return [dot === -1 ? undefined : name.slice(0, dot), className];
}

async function exists(path: string): Promise<boolean> {
  return await access(path).then(
    () => true,
    () => false,
  );
}
