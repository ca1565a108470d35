// The commands `calls cancel`, `retry` and `interrupt`, for ids or for a selection.
import { InvalidArgumentError, type Command } from "commander";

import { errorMessage, printable } from "#api/base/index.ts";
import { CALL_STATES } from "#api/workload/oaas/calls/call-inspection.ts";
import { DECISION_KINDS, problemOfDecisions } from "#api/workload/oaas/calls/decisions.ts";

import { Problem } from "../problem.ts";
import { acceptCode, previewAcceptance } from "./accept-code.ts";
import type { CallAction, CallRoutes, Selection } from "./bulk/change.ts";
import { BulkChange, callsText, RATE_DEFAULT, selectCalls } from "./bulk/change.ts";
import { FAILED_STATES, type CallSelector } from "./bulk/selection.ts";
import { renderCauses } from "./call-text.ts";
import { cancelTree } from "./cancel-tree.ts";
import { nameOf, OBJECT, print, withTarget, writing } from "./gateway-command.ts";
import type { GatewayClient } from "./gateway.ts";
import type { ObjectName } from "./object-name.ts";
import { addResumeCommand } from "./resume-command.ts";
import { selectorOf, withSelectors, type SelectorOptions } from "./selector-options.ts";
import { changeCall, getCall, getChild, routesOf, unlessGone } from "./stored-calls.ts";
import type { TargetOptions } from "./target.ts";

type Options = TargetOptions &
  SelectorOptions &
  Partial<Record<(typeof DECISION_KINDS)[number], readonly string[]>> & {
    readonly tree?: true;
    readonly acceptCode?: true;
    readonly dryRun?: true;
    readonly rate?: number;
  };

const ACTIONS = [
  ["cancel", "cancelled", "ends calls without another attempt, or removes dead letters"],
  ["retry", "retrying", "runs waiting or failing calls now, or queues dead letters again"],
  ["interrupt", "interrupted", "makes the waits of workflows throw, so that they can clean up"],
] as const;
const HELP = `\nclass-or-object: CLASS, or ${OBJECT}
For a send it is the sender. Give either ids or selectors;`;
const STATES = CALL_STATES.filter((state) => state !== "finished");
const ACCEPT_HELP =
  "let durable calls go on with changed code; --dry-run shows its first decisions";
const DECISION_FLAGS = [
  ["--skip <task>", "accept the code, which no longer has this recorded task, such as pay#1"],
  ["--run <task>", "accept the code, and run this task as a new one"],
  ["--same <new=old>", "accept the code, and give a task the result of a recorded one"],
] as const;
const DEFAULT_STATES: Readonly<Record<CallAction, readonly string[]>> = {
  cancel: FAILED_STATES,
  retry: FAILED_STATES,
  interrupt: STATES.filter((state) => state !== "dead"),
};
const CONCURRENCY = 32;
const PROGRESS_MS = 2_000;
const REFUSALS_SHOWN_MAX = 10;
const RATE_MIN = 0.01;

/** Adds the commands below `calls`. */
export function addChangeCommands(calls: Command): void {
  for (const [action, done, description] of ACTIONS) {
    const command = withSelectors(calls.command(`${action} <class-or-object> [ids...]`), STATES)
      .description(description)
      .option("--dry-run", "count the selected calls by cause, and change nothing")
      .option("--rate <number>", `the most calls per second; default: ${RATE_DEFAULT}`, parseRate)
      .addHelpText("after", `${HELP} --state is ${DEFAULT_STATES[action].join(",")} by default.`);
    if (action === "cancel")
      command.option("--tree", "also cancel the durable calls that they await, at any depth");
    if (action === "retry") addAcceptance(command);
    withTarget(command).action(async (object: string, ids: readonly string[], options: Options) => {
      if (options.acceptCode || decisionsOf(options).length > 0)
        return await retryAccepting(object, ids, options);
      const name = await nameOf(object);
      const selector = parseSelector(ids, options, action);
      await writing(options, async (gateway) => {
        if (options.tree) {
          for (const id of ids) await cancelWithTree(gateway, name, id);
          return;
        }
        for (const id of ids) {
          await changeCall(gateway, name, id, action);
          print(`${done} ${id}`);
        }
        if (selector === undefined) return;
        const routes = routesOf(gateway, name);
        const selection = await select(routes, selector);
        if (options.dryRun) print(`would ${action} ${callsText(selection.count)}`);
        else await change(routes, selection, action, options.rate ?? RATE_DEFAULT);
      });
    });
  }
  addResumeCommand(calls);
}

function addAcceptance(retry: Command): void {
  const collect = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];
  retry.option("--accept-code", ACCEPT_HELP);
  for (const [flag, help] of DECISION_FLAGS) retry.option(flag, `${help}; repeatable`, collect);
}

/** Throws Problem. */
function decisionsOf(options: Options): readonly string[] {
  const all = DECISION_KINDS.flatMap((kind) => options[kind]?.map((one) => `${kind} ${one}`) ?? []);
  const problem = problemOfDecisions(all);
  if (problem === undefined) return all;
  throw new Problem(problem, "copy --skip, --run or --same from the error of a parked call");
}

/** Returns undefined if the calls are named by ids. Throws Problem. */
function parseSelector(
  ids: readonly string[],
  options: Options,
  action: CallAction,
): CallSelector | undefined {
  const selector = selectorOf(options);
  if (ids.length > 0) {
    if ((selector ?? options.dryRun ?? options.rate) === undefined) return undefined;
    throw new Problem(
      "ids cannot be combined with selectors, --dry-run or --rate",
      "omit the ids or those options",
    );
  }
  if (options.tree) throw new Problem("--tree needs ids", "give the id of each topmost call");
  if (selector !== undefined)
    return { ...selector, state: selector.state ?? DEFAULT_STATES[action] };
  throw new Problem("no calls are named", "give their ids, or a selector such as --state dead");
}

async function cancelWithTree(gateway: GatewayClient, name: ObjectName, id: string): Promise<void> {
  const { object, link } = await getCall(gateway, name, id);
  if (object === undefined || link === undefined) {
    const why = "it is not a pending or dead durable call, or its pods run an older release";
    throw new Problem(`the children of ${id} are not known: ${why}`, "omit --tree");
  }
  const missed = await cancelTree(
    { class: name.cls, object, link },
    {
      show: (at) => getChild(gateway, at),
      cancel: async (at, call) => {
        const request = changeCall(gateway, { cls: at.class, id: at.object }, call, "cancel");
        const isCancelled = (await unlessGone(request.then(() => true))) ?? false;
        if (isCancelled) print(printable(`cancelled ${call} of ${at.class}/${at.object}`));
        return isCancelled;
      },
      warn: (message) => tell(`warning: ${message}`),
    },
  );
  if (missed === 0) return;
  const advice = "cancel them at their objects, or repeat this with the id of the dead letter";
  throw new Problem(`could not cancel ${callsText(missed)} below ${id}`, advice);
}

async function select(routes: CallRoutes, selector: CallSelector): Promise<Selection> {
  let count = 0;
  const selecting = selectCalls(routes.list, selector, (found) => (count = found));
  const selection = await withProgress(selecting, () => `selecting: ${callsText(count)} so far`);
  if (selection.count > 0) print(renderCauses(selection.causes));
  if (selection.isPartial) tell("warning: more calls may match; run the command again for them");
  return selection;
}

async function change(
  routes: CallRoutes,
  selection: Selection,
  action: CallAction,
  ratePerSecond: number,
): Promise<void> {
  const bulk: BulkChange = new BulkChange(routes, selection, {
    action,
    ratePerSecond,
    concurrency: CONCURRENCY,
    onRefused: ({ object = "-", id }, cause) => {
      if (bulk.counts.refused < REFUSALS_SHOWN_MAX)
        tell(`refused ${object} ${id}: ${errorMessage(cause)}`);
    },
  });
  await withProgress(bulk.run(), () => bulk.summary).finally(() => print(bulk.summary));
  const { refused } = bulk.counts;
  if (refused > 0)
    throw new Problem(`could not ${action} ${callsText(refused)}`, "read the reasons above");
}

async function retryAccepting(
  object: string,
  ids: readonly string[],
  options: Options,
): Promise<void> {
  const name = await nameOf(object);
  const { dryRun, ...selectors } = options;
  const decisions = decisionsOf(options);
  const selector = parseSelector(ids, selectors, "retry");
  if (selector?.kind?.some((kind) => kind !== "durable") === true) {
    throw new Problem("--accept-code applies only to durable calls", "omit --kind");
  }
  await writing(options, async (gateway) => {
    const accept = (call: { readonly id: string }) => acceptCode(gateway, name, call, decisions);
    const routes = { ...routesOf(gateway, name), change: accept };
    const selection = selector && (await select(routes, { ...selector, kind: ["durable"] }));
    if (dryRun) {
      const calls = selection?.lanes.flat() ?? ids.map((id) => ({ id }));
      const examples = selection?.causes.list().map(({ example }) => example);
      for (const line of await previewAcceptance(gateway, name, calls, decisions, examples))
        print(line);
      print(`would retry ${callsText(calls.length)}`);
      return;
    }
    if (selection) await change(routes, selection, "retry", options.rate ?? RATE_DEFAULT);
    for (const id of ids) {
      await accept({ id });
      print(`retrying ${id}`);
    }
  });
}

function withProgress<T>(work: Promise<T>, progress: () => string): Promise<T> {
  const timer = setInterval(() => tell(progress()), PROGRESS_MS);
  return work.finally(() => clearInterval(timer));
}

function tell(line: string): void {
  process.stderr.write(`${printable(line)}\n`);
}

function parseRate(text: string): number {
  if (Number(text) >= RATE_MIN) return Number(text);
  throw new InvalidArgumentError(`A rate is a number of at least ${RATE_MIN}.`);
}
