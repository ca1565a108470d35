// The commands that move objects as JSON lines; see docs/guides/backups.md.
import type { Command } from "commander";

import type { ExportOptions } from "./export.ts";

/** Adds `oaas export` and `oaas import`. */
export function addDataCommands(program: Command): void {
  program
    .command("export [classes...]")
    .description("prints the objects of oaas dev, or of a backup, as JSON lines")
    .option("--backup <folder>", "a backup on this machine, or a folder of backups for its newest")
    .option("-o, --output <file>", "write this file, which appears only when it is complete")
    .action(async (classes: readonly string[], options: ExportOptions) => {
      const { runExport } = await import("./export.ts");
      await runExport(process.cwd(), classes, options);
    });
  program
    .command("import <files...>")
    .description('checks JSON lines, and then writes them to oaas dev; "-" is standard input')
    .option("--replace", "replace the objects that exist, instead of skipping them", false)
    .action(async (files: readonly string[], { replace }: { readonly replace: boolean }) => {
      const { importFiles } = await import("./import.ts");
      process.stdout.write(`${await importFiles(process.cwd(), files, replace)}\n`);
    });
}
