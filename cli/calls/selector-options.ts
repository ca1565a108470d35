// The options with which `calls list`, `retry` and `cancel` select calls.
import { InvalidArgumentError, Option, type Command } from "commander";

import { CALL_KINDS } from "#api/workload/oaas/calls/call-inspection.ts";

import { parseSince } from "../cluster/log-lines.ts";
import { Problem } from "../problem.ts";
import type { CallSelector } from "./bulk/selection.ts";

/** The parsed options. */
export type SelectorOptions = CallSelector & { readonly method?: string };

/** Adds the options. `states` are those that the command can select. */
export function withSelectors(command: Command, states: readonly string[]): Command {
  return command
    .addOption(listOption("--state <states>", states))
    .addOption(listOption("--kind <kinds>", CALL_KINDS))
    .option("--method <name>", "only calls of this method or function", parseText)
    .addOption(new Option("--function <name>", "the same as --method").conflicts("method"))
    .option("--error <text>", "only calls whose last error has this code or text", parseText)
    .option(
      "--since <time>",
      "only calls that last failed since a time, or in the last 15m, 2h or 1d",
      parseTimeMs,
    )
    .option("--until <time>", "only calls that last failed before such a time", parseTimeMs);
}

/** The selector of the options; undefined if none is given. */
export function selectorOf(options: SelectorOptions): CallSelector | undefined {
  const { state, kind, method = options.function, error, since, until } = options;
  if (since !== undefined && until !== undefined && since > until) {
    throw new Problem("--since is later than --until, so no call can match", "swap their values");
  }
  const selector = { state, kind, function: method, error, since, until };
  return Object.values(selector).some((value) => value !== undefined) ? selector : undefined;
}

/** An option that takes a comma-separated list of choices, and can be repeated. */
function listOption(flags: string, choices: readonly string[]): Option {
  const all = choices.join(", ");
  return new Option(flags, `only these, separated by commas: ${all}`).argParser(
    (text, earlier: readonly string[] | undefined) => {
      const chosen = text.split(",");
      if (chosen.every((one) => choices.includes(one))) return [...(earlier ?? []), ...chosen];
      throw new InvalidArgumentError(`Choose from ${all}.`);
    },
  );
}

/** An empty text, as from an unset shell variable, must not select every call. */
function parseText(text: string, earlier: string | undefined): string {
  if (earlier !== undefined) throw new InvalidArgumentError("Give this option only once.");
  if (text !== "") return text;
  throw new InvalidArgumentError("Give a text, or omit the option.");
}

function parseTimeMs(text: string): number {
  const atNs = parseSince(text, Date.now());
  if (atNs !== undefined) return Number(atNs / 1_000_000n);
  throw new InvalidArgumentError(
    "Write an age such as 15m, or a time such as 2030-05-01T12:00:00Z.",
  );
}
