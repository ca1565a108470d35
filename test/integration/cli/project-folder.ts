// A temporary project, and the programs that its user runs in it.
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, realpath, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { SHELL_ENV } from "#test/support/oaas-dev.ts";

/** The repository. */
export const ROOT = join(import.meta.dirname, "../../..");

/** Texts by their path. */
export type Files = Readonly<Record<string, string>>;

/** A new, empty folder. */
export async function makeFolder(): Promise<string> {
  return await realpath(await mkdtemp(join(tmpdir(), "oaas-project-")));
}

/** Writes files with their folders. */
export async function writeFiles(folder: string, files: Files): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text);
  }
}

/** The files of an installed package whose index.js is `code`. */
export function npmPackage(name: string, code: string, manifest: object = {}): Files {
  return {
    [`node_modules/${name}/package.json`]: JSON.stringify({ name, ...manifest }),
    [`node_modules/${name}/index.js`]: code,
  };
}

/** Links `target` into the folder's node_modules under this name. */
export async function link(folder: string, name: string, target: string): Promise<void> {
  const path = join(folder, "node_modules", name);
  await mkdir(dirname(path), { recursive: true });
  await symlink(target, path);
}

/**
 * A class Order whose method `go` returns an expression. Line 2 is `imports`, line 4 the method.
 */
export function orderText(imports: string, expression: string): string {
  return `import { method, OaaSObject } from "oaas";
${imports}
export default class Order extends OaaSObject {
  @method() async go() { return ${expression}; }
}
`;
}

/** Runs a program of the repository to its end. */
export function runProgram(
  program: string,
  args: readonly string[],
  { cwd, env }: { readonly cwd: string; readonly env?: NodeJS.ProcessEnv },
): Promise<{ readonly code: unknown; readonly stdout: string; readonly stderr: string }> {
  const options = { cwd, env: { ...SHELL_ENV, ...env }, maxBuffer: 2 ** 24 };
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      [join(ROOT, program), ...args],
      options,
      (failure, stdout, stderr) => {
        resolve({ code: failure?.code ?? 0, stdout, stderr });
      },
    );
  });
}
