// Which packages a file may import: declared ones, no development tools in production, and in the
// pure layers only those that bring no Node types along.
import { isBuiltin } from "node:module";

import type { FileFacts, Finding, ImportFact } from "../model.ts";
import { isPure, placeOf, resolveImport } from "./layers.ts";

/** The part of package.json that matters here. */
export interface PackageManifest {
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
}

/**
 * The packages allowed in pure layers. Neither they nor their types use Node or I/O. From croner
 * only the calendar is used, not the timer.
 */
const PURE_PACKAGES = [
  "@bufbuild/protobuf",
  "@marcbachmann/cel-js",
  "croner",
  "kubernetes-types",
  "re2js",
  "yaml",
];

/** The modules that users import only if they have these packages, which are optional peers. */
const PEER_PACKAGES: Readonly<Record<string, readonly string[]>> = {
  "workloads/sdk/react/": ["react"],
  "workloads/sdk/ai/": ["ai"],
  "workloads/sdk/ai/client/": ["react", "@ai-sdk/react"],
};

/** Imports of packages that the file may not have. */
export function checkPackages(
  files: readonly FileFacts[],
  manifest: PackageManifest,
): readonly Finding[] {
  return files.flatMap((file) =>
    (file.syntax?.imports ?? []).flatMap((fact) => {
      const message = refusalOf(file.path, fact, manifest);
      if (message === undefined) return [];
      return [{ rule: "packages" as const, path: file.path, line: fact.line, message }];
    }),
  );
}

function refusalOf(path: string, fact: ImportFact, manifest: PackageManifest): string | undefined {
  const { specifier } = fact;
  if (resolveImport(path, specifier) !== undefined) return undefined;
  const pure = isPure(path);
  const isBrowser = placeOf(path)?.layer === "5 browser";
  if (isBuiltin(specifier)) {
    if (isBrowser) return `${specifier} does not exist in a browser`;
    if (pure) return `${specifier} in a pure layer`;
    return specifier.startsWith("node:") ? undefined : `write node:${specifier}`;
  }
  const name = packageName(specifier);
  if (pure && !PURE_PACKAGES.includes(name)) return `package ${name} in a pure layer`;
  if (name in manifest.dependencies) return undefined;
  const isExample = path.startsWith("examples/");
  if (isExample && (["oaas", "oaas-operator"].includes(name) || name in manifest.devDependencies))
    return undefined;
  if (!(name in manifest.devDependencies)) return `package ${name} is not in package.json`;
  const peers = Object.entries(PEER_PACKAGES).filter(([folder]) => path.startsWith(folder));
  if (peers.some(([, names]) => names.includes(name))) return undefined;
  // The browser gets a bundle, so its packages are needed only for the build.
  if (fact.isTypeOnly || isBrowser || placeOf(path)?.layer === "6 tools") return undefined;
  return `package ${name} is a devDependency, but this file runs in production`;
}

function packageName(specifier: string): string {
  const parts = specifier.split("/");
  return parts.slice(0, specifier.startsWith("@") ? 2 : 1).join("/");
}
