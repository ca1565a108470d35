// The command line of `npm test` and `npm run check`.
import { Command, InvalidArgumentError, Option } from "commander";

import { STEP_ALIASES } from "./steps.ts";

/**
 * `quick`: the quick suites. `changed`: also unproven suites. `all`: every unproven suite.
 * `steps`: `--only` without a form; whole steps, but of the long e2e suites only the changed ones.
 */
export type Form = "quick" | "changed" | "all" | "steps";

/** The part `index` of `count`, counted from 1. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

/** A parsed command line. */
export interface Options {
  readonly form: Form;
  /** The revision to compare with; absent for the default. */
  readonly since?: string;
  readonly steps: readonly string[];
  /** The part of all suites that this run considers; absent for all. */
  readonly shard?: Shard;
  /** The time budget. It never cuts a required suite. */
  readonly minutes: number;
  /** The record of passes is not read. It is still written. */
  readonly isFresh: boolean;
  readonly isList: boolean;
  /** Nothing runs; the durations of the record are written into the repository. */
  readonly isSaveDurations: boolean;
}

interface Flags {
  readonly changed?: string | true;
  readonly all?: true;
  readonly only?: readonly string[];
  readonly shard?: Shard;
  readonly minutes?: number;
  readonly fresh?: true;
  readonly list?: true;
  readonly saveDurations?: true;
}

const BUDGET_MINUTES: Readonly<Record<Form, number>> = {
  quick: 20,
  changed: 40,
  steps: 55,
  all: Infinity,
};

/** Throws a CommanderError after it has printed the help, or what is wrong, through `say`. */
export function parseOptions(
  available: readonly string[],
  args: readonly string[],
  say: (text: string) => void,
): Options {
  const minutes = new Option(
    "--minutes <count>",
    `time budget; default ${BUDGET_MINUTES.changed}, none for --all`,
  );
  const command = new Command("npm test --")
    .description("Without options: the quick suites. See docs/testing.md.")
    .option("--changed [revision]", "also unproven suites, first those that the change concerns")
    .addOption(new Option("--all", "every unproven suite, and new seeds").conflicts("changed"))
    .option("--only <steps>", `out of ${available.join(",")}`, (text) =>
      parseSteps(available, text),
    )
    .option("--shard <I/N>", "only the Ith of N parts of all suites", parseShard)
    .addOption(minutes.argParser(parseMinutes))
    .option("--fresh", "ignore the record of passes")
    .option("--list", "print what would run and what would be skipped")
    .option("--save-durations", "run nothing; copy the recorded durations to durations.json")
    .configureOutput({ writeOut: say, writeErr: say })
    .showHelpAfterError()
    .exitOverride()
    .parse(args, { from: "user" });
  const flags = command.opts<Flags>();
  const form = formOf(flags);
  if (form === "quick" && flags.minutes !== undefined) {
    command.error(
      "error: --minutes needs --changed, --all or --only, because the quick suites always run",
    );
  }
  return {
    form,
    ...(typeof flags.changed === "string" ? { since: flags.changed } : {}),
    steps: flags.only ?? available,
    ...(flags.shard === undefined ? {} : { shard: flags.shard }),
    minutes: flags.minutes ?? BUDGET_MINUTES[form],
    isFresh: flags.fresh === true,
    isList: flags.list === true,
    isSaveDurations: flags.saveDurations === true,
  };
}

function formOf({ all, changed, only }: Flags): Form {
  if (all === true) return "all";
  if (changed !== undefined) return "changed";
  return only === undefined ? "quick" : "steps";
}

function parseSteps(available: readonly string[], text: string): readonly string[] {
  const names = text
    .split(",")
    .filter((name) => name !== "")
    .flatMap((name) => STEP_ALIASES.get(name) ?? name);
  if (names.length === 0 || names.some((name) => !available.includes(name))) {
    throw new InvalidArgumentError(`The steps are ${available.join(", ")}.`);
  }
  return available.filter((name) => names.includes(name));
}

function parseShard(text: string): Shard {
  const [, index = 0, count = 0] = (/^(\d{1,2})\/(\d{1,2})$/.exec(text) ?? []).map(Number);
  if (index < 1 || index > count) throw new InvalidArgumentError("I/N needs 1 <= I <= N <= 99.");
  return { index, count };
}

function parseMinutes(text: string): number {
  const minutes = Number(text);
  if (!(minutes > 0)) throw new InvalidArgumentError("A number above 0 is needed.");
  return minutes;
}
