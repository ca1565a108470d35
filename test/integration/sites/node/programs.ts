// The programs of our images, bundled as in the images, for a ProcessNode.
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { readProgram } from "#hack/images/image.ts";
import { discoverImages, repositoryOf } from "#hack/images/index.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..", "..");

/** The arguments of Node that start an image, by its reference. */
export type Programs = ReadonlyMap<string, readonly string[]>;

/** `folder` must lie in the repository, so that the programs find their native packages. */
export async function writePrograms(names: readonly string[], folder: string): Promise<Programs> {
  const programs = new Map<string, readonly string[]>();
  for (const source of (await discoverImages(ROOT)).filter(({ name }) => names.includes(name))) {
    const { name, declaration, program } = await readProgram(ROOT, source);
    for (const file of program.files) {
      if (file.kind !== "file") continue;
      const path = join(folder, name, file.path);
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, file.data);
    }
    const [, ...args] = declaration.entrypoint;
    const located = args.map((arg) => (arg.startsWith("/") ? join(folder, name, arg) : arg));
    programs.set(`${repositoryOf(name)}:dev`, located);
  }
  return programs;
}
