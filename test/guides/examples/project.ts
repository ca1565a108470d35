// A copy of an example in a temporary folder, with the repository as its package "oaas".
import { cp, readFile, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";

import { link, makeFolder, ROOT } from "#test/integration/cli/project-folder.ts";

/** The folder examples/. */
export const EXAMPLES = join(ROOT, "examples");

/** What the examples install beside "oaas". */
export const PACKAGES = [
  ...["zod", "ai", "@ai-sdk/react", "react", "react-dom", "yjs", "y-protocols"],
  ...["@types/react", "@types/react-dom", ".bin/esbuild"],
];

/** The files that running an example in the repository leaves behind. */
const LEFTOVERS = ["node_modules", ".oaas", ".env", "build"];

/** Copies the sources of an example into `folder`. */
export async function copySources(name: string, folder: string): Promise<void> {
  const filter = (path: string): boolean => !LEFTOVERS.includes(basename(path));
  await cp(join(EXAMPLES, name), folder, { recursive: true, filter });
}

/** An installed copy of an example. Use {@link Example.copy}. */
export class Example {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  static async copy(name: string): Promise<Example> {
    const folder = await makeFolder();
    await copySources(name, folder);
    await link(folder, "oaas", ROOT);
    await link(folder, ".bin/oaas", join(ROOT, "bin/oaas.mjs"));
    for (const installed of PACKAGES) {
      await link(folder, installed, join(ROOT, "node_modules", installed));
    }
    return new Example(folder);
  }

  /** Replaces every occurrence of a text in a file. Throws if there is none. */
  async edit(file: string, from: string, to: string): Promise<void> {
    const path = join(this.folder, file);
    const text = await readFile(path, "utf8");
    if (!text.includes(from)) throw new Error(`${file} does not contain ${from}`);
    await writeFile(path, text.replaceAll(from, to));
  }

  async writeEnv(variables: Readonly<Record<string, string>>): Promise<void> {
    const lines = Object.entries(variables).map(([name, value]) => `${name}=${value}\n`);
    await writeFile(join(this.folder, ".env"), lines.join(""));
  }

  async remove(): Promise<void> {
    await rm(this.folder, { recursive: true, maxRetries: 3 });
  }
}
