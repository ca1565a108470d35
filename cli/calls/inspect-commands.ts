// The commands `calls list`, `show`, `cancel`, `retry` and `interrupt`.
import { InvalidArgumentError, type Command } from "commander";

import { printable } from "#api/base/index.ts";
import { CALL_STATES } from "#api/workload/oaas/calls/call-inspection.ts";

import { hasTree, readTree } from "./bulk/tree.ts";
import { renderCall, renderCalls } from "./call-text.ts";
import { addChangeCommands } from "./change-commands.ts";
import { nameOf, OBJECT, print, reading, withTarget } from "./gateway-command.ts";
import { selectorOf, withSelectors } from "./selector-options.ts";
import { getCall, getChild, listCalls, type CallFilter } from "./stored-calls.ts";
import type { TargetOptions } from "./target.ts";

type ReadOptions = TargetOptions & { readonly json?: true };

const LIMIT_DEFAULT = 100;
/** Bounds a listing, because the whole table is held in memory to compute its column widths. */
const LIMIT_MAX = 100_000;
const OWNER = `\nobject: ${OBJECT}
For a send it is the sender. Write CLASS alone for a call without an object.`;
const FINISHED_HINT = "; --state finished lists the durable calls that have ended";

/** Adds the commands below `calls`. */
export function addInspectCommands(calls: Command): void {
  addList(calls);
  const show = calls
    .command("show <object> <id>")
    .description("prints a call with its argument, steps, children and last error")
    .option("--json", "print JSON")
    .addHelpText("after", OWNER);
  withTarget(show).action(async (object: string, id: string, options: ReadOptions) => {
    const name = await nameOf(object);
    await reading(options, async (gateway) => {
      const call = await getCall(gateway, name, id);
      if (options.json) {
        print(JSON.stringify(call, undefined, 2));
        return;
      }
      const tree = hasTree(call) ? await readTree(call, (at) => getChild(gateway, at)) : undefined;
      print(renderCall(call, Date.now(), tree));
    });
  });
  addChangeCommands(calls);
}

function addList(calls: Command): void {
  const list = withSelectors(calls.command("list <class-or-object>"), CALL_STATES)
    .description("prints pending calls, alarms and dead letters, or finished durable calls")
    .option("--limit <count>", "the most calls to print", parseLimit, LIMIT_DEFAULT)
    .option("--cursor <text>", "continue a listing that stopped at its limit")
    .option("--json", "print JSON")
    .addHelpText("after", `\nclass-or-object: CLASS, or ${OBJECT}`);
  withTarget(list).action(async (object: string, options: ReadOptions & CallFilter) => {
    const name = await nameOf(object);
    await reading(options, async (gateway) => {
      const fn = selectorOf(options)?.function || undefined;
      const page = await listCalls(gateway, name, { ...options, function: fn });
      if (options.json) print(JSON.stringify(page, undefined, 2));
      else if (page.calls.length > 0) print(renderCalls(page.calls, Date.now()));
      else process.stderr.write(`no calls found${options.state ? "" : FINISHED_HINT}\n`);
      if (page.next_cursor === undefined) return;
      const cursor = printable(page.next_cursor);
      process.stderr.write(`more calls may follow: raise --limit, or add --cursor=${cursor}\n`);
    });
  });
}

function parseLimit(text: string): number {
  const limit = /^\d+$/.test(text) ? Number(text) : 0;
  if (limit >= 1 && limit <= LIMIT_MAX) return limit;
  throw new InvalidArgumentError(`A limit is a number from 1 to ${LIMIT_MAX}.`);
}
