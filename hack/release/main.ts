// `npm run release -- [--version V] --registry R --out DIR`: writes all files that install this
// version.
import { join, resolve } from "node:path";

import { Command } from "commander";

import { errorMessage, VERSION } from "#api/base/index.ts";

import { parseRegistry, parseVersion, type ReleaseOptions } from "./options.ts";
import { writeRelease } from "./write.ts";

const ROOT = join(import.meta.dirname, "..", "..");

async function run(flags: ReleaseOptions): Promise<void> {
  const out = resolve(process.env["INIT_CWD"] ?? process.cwd(), flags.out);
  await writeRelease(ROOT, { ...flags, out });
  console.log(out);
}

const command = new Command("npm run release --")
  .description(
    "Write the folder of a release: manifests, Helm chart, kustomize bases, checksums and SBOM.\n" +
      "Its images are those of `npm run images -- push REGISTRY --tag VERSION`.",
  )
  .option("--version <version>", "of the chart, and the tag of the images", parseVersion, VERSION)
  .requiredOption("--registry <host/folder>", "where the images are", parseRegistry)
  .requiredOption("--out <folder>", "a new folder")
  .action(run);

command.parseAsync().catch((cause: unknown) => {
  console.error(`release: ${errorMessage(cause)}`);
  process.exitCode = 1;
});
