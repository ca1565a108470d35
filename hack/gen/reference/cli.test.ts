import { expect, it } from "@jest/globals";
import { Command, Option } from "commander";

import { renderCliPage } from "./cli.ts";

it("lists nested commands with their arguments, options and further help", () => {
  const program = new Command("tool");
  program
    .command("key")
    .description("manages keys")
    .command("create")
    .description("creates <one> key")
    .argument("<name>", "name of the key")
    .requiredOption("--team <name>", "owner of the key")
    .addOption(new Option("--as <form>", "output").choices(["a|b", "c"]).default("c"))
    .addHelpText("after", "\nname: any text\nCase matters.");
  const page = renderCliPage(program);
  expect(page).toContain("| [`tool key create`](#tool-key-create) | creates \\<one\\> key |");
  expect(page.slice(page.indexOf("## tool key create")).split("\n\n")).toEqual([
    "## tool key create",
    "```text\ntool key create [options] <name>\n```",
    "Creates \\<one\\> key.",
    "| Argument | Description |\n|---|---|\n| `name` | name of the key |",
    "`name`: any text. Case matters.",
    [
      "| Option | Description |\n|---|---|",
      "| `--team <name>` | owner of the key (required) |",
      '| `--as <form>` | output (choices: "a\\|b", "c", default: "c") |\n',
    ].join("\n"),
  ]);
});

it("refuses a command or an option without a description", () => {
  const program = new Command("tool");
  const run = program.command("run");
  expect(() => renderCliPage(program)).toThrow("tool run has no description");
  run.description("runs").option("--fast");
  expect(() => renderCliPage(program)).toThrow("tool run --fast has no description");
});
