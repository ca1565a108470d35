// The reference of a command line, from its commander definitions: the same facts as in `--help`.

import type { Command } from "commander";

import { anchorOf } from "#hack/docs-site/markdown.ts";

import { page, prose, table } from "./markdown.ts";

const INTRODUCTION =
  "The command also runs as `kubectl oaas`, and every command takes `-h` and `--help`. " +
  "[Your first class](../guides/first-class.md) shows the commands at work.";

/** The page of a program and all its commands. Throws if a command or option has no description. */
export function renderCliPage(program: Command): string {
  const commands = subcommandsOf(program);
  const overview = commands.map((command) => [
    `[\`${nameOf(command)}\`](#${anchorOf(nameOf(command))})`,
    prose(command.description()),
  ]);
  return page(`The command ${program.name()}`, "the commands in cli/", [
    INTRODUCTION,
    table(["Command", "Description"], overview),
    optionsOf(program),
    ...commands.flatMap(sectionOf),
  ]);
}

function subcommandsOf(parent: Command): readonly Command[] {
  return parent.commands.flatMap((command) => [command, ...subcommandsOf(command)]);
}

function nameOf(command: Command): string {
  return command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`;
}

function sectionOf(command: Command): readonly string[] {
  const name = nameOf(command);
  const description = command.description();
  if (description === "") throw new Error(`${name} has no description`);
  const help = command.createHelp();
  const described = command.registeredArguments
    .map((argument) => [`\`${argument.name()}\``, prose(help.argumentDescription(argument))])
    .filter(([, text]) => text !== "");
  return [
    `## ${name}`,
    `\`\`\`text\n${name} ${command.usage()}\n\`\`\``,
    `${prose(description.charAt(0).toUpperCase() + description.slice(1))}.`,
    table(["Argument", "Description"], described),
    prose(afterHelpOf(command)),
    optionsOf(command),
  ];
}

function optionsOf(command: Command): string {
  const help = command.createHelp();
  const rows = command.options.map((option) => {
    if (option.description === "") {
      throw new Error(`${nameOf(command)} ${option.flags} has no description`);
    }
    const required = option.mandatory ? " (required)" : "";
    return [`\`${option.flags}\``, prose(help.optionDescription(option)) + required];
  });
  return table(["Option", "Description"], rows);
}

/** The text of `addHelpText("after", ...)`, which commander reveals only by printing the help. */
function afterHelpOf(command: Command): string {
  const parts: string[] = [];
  command.configureOutput({ writeOut: (text) => void parts.push(text) }).outputHelp();
  // The first part is the help that commander builds itself.
  const text = parts.slice(1).join("").trim();
  return text.replace(/^([\w-]+):/, "`$1`:").replaceAll(/(?<![.:])\n/g, ". ");
}
