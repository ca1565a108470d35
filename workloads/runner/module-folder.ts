// The folder from which a class is loaded: its module, the files that its bundle carries, and links
// to the packages that stay outside of the bundle. Pods and `oaas dev` make the same folder.
//
// Files and packages are listed in the bundle's first line, so its digest covers them. That line
// throws if it is run, so a runner that does not unpack it refuses the class.
import { hash } from "node:crypto";
import { mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { sdkModule } from "./compile.ts";

/** The name of the module in its folder. */
export const MODULE_FILE = "class.mjs";

/** No file of a bundle can have this path. */
const HASH_FILE = "node_modules/.oaas-code-hash";
/** Every record of a call stores the hash, so it is cut to 72 bits. */
const HASH_LENGTH = 12;
const HEADER = 'throw new Error("this bundle carries files: upgrade the operator to run it"); // ';
const PACKAGE_NAME = /^(@[\w~-][\w.~-]*\/)?[\w~-][\w.~-]*$/;

/** What a bundle needs besides its code. */
export interface Attachments {
  /**
   * Contents by their path in the module's folder, with "/". Each byte is a Latin-1 character,
   * because base64 hides repetitions from gzip.
   */
  readonly files: Readonly<Record<string, string>>;
  /** Versions of the packages that stay outside of the bundle, by name. */
  readonly packages: Readonly<Record<string, string>>;
}

/** The bundle of this code. Without attachments, it is the code itself. */
export function withAttachments(code: string, { files, packages }: Attachments): string {
  if (Object.keys({ ...files, ...packages }).length === 0) return code;
  return `${HEADER}${JSON.stringify({ files, packages })}\n${code}`;
}

/** Whether a bundle needs its folder also after it has been loaded. */
export function hasAttachments(bundle: string): boolean {
  return bundle.startsWith(HEADER);
}

/** Whether a file can have this path: inside the module's folder, and in no place of the runner. */
export function isFilePath(path: string): boolean {
  const steps = path.split("/");
  const isReserved = path === MODULE_FILE || steps[0] === "node_modules";
  return !isReserved && steps.every((step) => !/^\.{0,2}$|\\/.test(step));
}

/**
 * Unpacks a bundle to the module `path`, and writes beside it the package "oaas" that leads to this
 * program's SDK. `folderOf` locates the packages that stay outside. It may run again in the folder.
 */
export async function writeModule(
  path: string,
  bundle: string,
  folderOf: (name: string) => string | undefined = () => undefined,
): Promise<void> {
  const folder = dirname(path);
  const { code, files, packages } = parseBundle(bundle);
  for (const [file, content] of Object.entries(files)) {
    if (!isFilePath(file)) throw new Error(`the bundle cannot have a file "${file}"`);
    await writeFile(await withParent(join(folder, file)), content, "latin1");
  }
  for (const name of Object.keys(packages)) {
    const target = PACKAGE_NAME.test(name) ? folderOf(name) : undefined;
    if (target === undefined) throw new Error(`the bundle needs an image with package "${name}"`);
    const link = await withParent(join(folder, "node_modules", name));
    await rm(link, { force: true });
    // Windows lets every user make a junction. Other systems ignore the type.
    await symlink(target, link, "junction");
  }
  const sdk = join(folder, "node_modules", "oaas");
  await mkdir(sdk, { recursive: true });
  await writeFile(join(sdk, "package.json"), '{"type":"module","exports":"./index.js"}');
  await writeFile(join(sdk, "index.js"), sdkModule());
  await writeFile(path, code);
  await writeCodeHash(path, bundle);
}

/**
 * Stores the hash of the source or bundle from which the module `path` was made. The module itself
 * can differ between releases of the compiler.
 */
export async function writeCodeHash(path: string, text: string): Promise<void> {
  const file = await withParent(join(dirname(path), HASH_FILE));
  await writeFile(file, hash("sha256", text, "base64url").slice(0, HASH_LENGTH));
}

/** The hash that {@link writeCodeHash} has stored for the module `path`. */
export function readCodeHash(path: string): Promise<string> {
  return readFile(join(dirname(path), HASH_FILE), "utf8");
}

function parseBundle(bundle: string): Attachments & { readonly code: string } {
  if (!hasAttachments(bundle)) return { code: bundle, files: {}, packages: {} };
  const end = bundle.indexOf("\n");
  const { files, packages } = JSON.parse(bundle.slice(HEADER.length, end)) as Attachments;
  return { code: bundle.slice(end + 1), files, packages };
}

async function withParent(path: string): Promise<string> {
  await mkdir(dirname(path), { recursive: true });
  return path;
}
