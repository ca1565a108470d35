// `npm run package`: packs this project into one file that npm can install.

import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { errorMessage } from "#api/base/index.ts";

import { PackageError } from "./build.ts";
import { CLIENT } from "./client.ts";
import { FRAMEWORK } from "./framework.ts";
import { PLATFORM } from "./platform.ts";
import { writePackage, writePacked } from "./write.ts";

const ROOT = join(import.meta.dirname, "..", "..");

const HELP = `npm run package -- [--client | --framework] [--out FOLDER]

Builds the npm package as JavaScript with declarations: the module "oaas" and those below it, the
commands oaas and kubectl-oaas, the operator framework and the CRD compiler. Prints the path of the
file, for "npm install oaas@file:FILE".

  --client        builds only oaas-client: the client, its React hooks and the AI SDK's transport
  --framework     builds only the operator framework, its scaffold and the compiler
  --files FOLDER  writes the files into this empty folder and packs nothing; types are not checked
  --out FOLDER    where the file goes; .build/package if not given
`;

async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      client: { type: "boolean" },
      framework: { type: "boolean" },
      out: { type: "string" },
      files: { type: "string" },
      help: { type: "boolean", short: "h" },
    },
  });
  if (values.help === true) {
    process.stdout.write(HELP);
    return 0;
  }
  if (values.client === true && values.framework === true) {
    throw new PackageError("--client and --framework are two packages: build one at a time");
  }
  const small = values.client === true ? CLIENT : FRAMEWORK;
  const contents = (values.client ?? values.framework) === true ? small : PLATFORM;
  if (values.files !== undefined) {
    await writePackage(ROOT, resolve(values.files), { contents, isChecked: true });
    return 0;
  }
  const out = resolve(process.env["INIT_CWD"] ?? ROOT, values.out ?? join(ROOT, ".build/package"));
  process.stdout.write(`${await writePacked(ROOT, out, { contents })}\n`);
  return 0;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (cause) {
  const isArgument = cause instanceof TypeError && "code" in cause;
  if (!isArgument && !(cause instanceof PackageError)) throw cause;
  process.stderr.write(`${errorMessage(cause)}\n${isArgument ? `\n${HELP}` : ""}`);
  process.exitCode = isArgument ? 2 : 1;
}
