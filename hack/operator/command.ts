// The command `oaas-operator`: scaffolds a user's operator and generates its manifests.

import { resolve } from "node:path";

import { Command, CommanderError } from "commander";

import { packFolder } from "#hack/package/pack.ts";

import { addKind, initProject, OWN_ROOT, type PackFramework } from "./init.ts";
import { parseKindNames, ScaffoldError } from "./names.ts";
import { readProject } from "./project.ts";

interface KindFlags {
  readonly group?: string;
  readonly plural?: string;
}

const KIND = "the name of the kind, such as WebSite";
const PLURAL = "the plural in lower case, if it is irregular";

/** Runs the command of the installed package. */
export async function runOperatorProgram(args: readonly string[]): Promise<void> {
  await runCommand(args, (out) => packFolder(OWN_ROOT, out));
}

/** Runs a command line. Sets the exit code to 1 for invalid input, and to 2 for wrong usage. */
export async function runCommand(args: readonly string[], pack: PackFramework): Promise<void> {
  try {
    await commandOf(pack).parseAsync(args, { from: "user" });
  } catch (cause) {
    if (cause instanceof CommanderError) {
      process.exitCode = cause.exitCode === 0 ? 0 : 2;
      return;
    }
    const isOfFiles = cause instanceof Error && "syscall" in cause;
    if (!(cause instanceof ScaffoldError) && !isOfFiles) throw cause;
    console.error(cause.message);
    process.exitCode = 1;
  }
}

function commandOf(pack: PackFramework): Command {
  const command = new Command("oaas-operator").exitOverride().showHelpAfterError();
  command
    .command("init")
    .description("create a project with one kind, its tests, a Dockerfile and a Helm chart")
    .argument("<kind>", KIND)
    .argument("<folder>", "a new or empty folder, which also names the operator")
    .option("--group <domain>", "the API group", "example.com")
    .option("--plural <name>", PLURAL)
    .action(async (kind: string, folder: string, flags: KindFlags & { group: string }) => {
      await initProject(resolve(folder), parseKindNames(kind, flags.group, flags.plural), pack);
      console.log(`created ${resolve(folder)}\nThere, run "npm install" and "npm test".`);
    });
  command
    .command("add")
    .description("add a kind to the project in this folder")
    .argument("<kind>", KIND)
    .option("--group <domain>", "the API group (default: that of the project)")
    .option("--plural <name>", PLURAL)
    .action(async (kind: string, flags: KindFlags) => {
      const { name, group } = await readProject(".");
      const names = parseKindNames(kind, flags.group ?? group, flags.plural);
      for (const path of await addKind(".", name, names)) console.log(`wrote ${path}`);
    });
  command
    .command("manifests")
    .description("generate the chart's CRDs, roles and webhook configurations from the code")
    .action(async () => {
      // Only this command needs the compiler, which is slow to load.
      const { writeManifests } = await import("./manifests.ts");
      for (const path of await writeManifests(resolve("."))) console.log(`wrote ${path}`);
    });
  return command;
}
