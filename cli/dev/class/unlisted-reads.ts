// Notices when a class reads a file that it would not find in a pod. Node has no event for reads,
// so the functions of `fs` are wrapped. Reads of native code and of child processes go unseen.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { resolve, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { getCallSites } from "node:util";

import { assetAdvice, MODULE_ENDING } from "../../bundle/files.ts";
import { isInstalled } from "../../bundle/inputs.ts";

const READERS = ["readFile", "readdir", "open", "opendir"].flatMap((name) => [name, `${name}Sync`]);
/** Bounds the memory of a class that reads ever new paths. */
const WARNINGS_MAX = 100;

/** The real paths of the project, and of the folder that holds the module and its files. */
export interface Folders {
  readonly project: string;
  readonly bundle: string;
}

/** Calls `warn` once for each such file that this process reads from now on. */
export function watchReads(folders: Folders, warn: (text: string) => void): void {
  const told = new Set<string>();
  const apply = (read: () => unknown, self: unknown, args: readonly unknown[]): unknown => {
    const path = pathOf(args[0]);
    // Node, the runner and native packages read installed files that they have in a pod as well.
    const counts = path !== undefined && (!isInstalled(path) || isReaderIn(folders.bundle));
    const warning = counts ? warningOf(path, folders) : undefined;
    if (warning !== undefined && !told.has(warning) && told.size < WARNINGS_MAX) {
      told.add(warning);
      warn(warning);
    }
    return Reflect.apply(read, self, args);
  };
  for (const module of [fs, fs.promises]) {
    for (const name of READERS.filter((one) => one in module)) {
      Reflect.set(module, name, new Proxy<() => unknown>(Reflect.get(module, name), { apply }));
    }
  }
  syncBuiltinESMExports();
}

/** Whether the code that has called the wrapper, which calls this, lies in the folder. */
function isReaderIn(folder: string): boolean {
  const [, , reader] = getCallSites(3, { sourceMap: false });
  return reader?.scriptName.startsWith(`${pathToFileURL(folder).href}/`) === true;
}

function pathOf(argument: unknown): string | undefined {
  if (typeof argument === "string") return resolve(argument);
  const isLocal = argument instanceof URL && argument.href.startsWith("file:///");
  return isLocal ? fileURLToPath(argument) : undefined;
}

function warningOf(path: string, { project, bundle }: Folders): string | undefined {
  const folder = [bundle, project].find((one) => path.startsWith(one + sep));
  if (folder === undefined || MODULE_ENDING.test(path)) return undefined;
  const name = path.slice(folder.length + 1);
  if (folder === bundle && fs.existsSync(path)) return undefined;
  if (fs.existsSync(resolve(project, name))) {
    return `the class reads ${name}, which a pod does not have: ${assetAdvice(name)}`;
  }
  if (folder === project || isInstalled(name)) return undefined;
  const fix =
    'copy it to that path in the project, and list it under "oaas.assets" in package.json';
  return `the class reads ${name} beside its bundle, which does not carry that file: ${fix}`;
}
