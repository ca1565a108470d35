// A simulated operator reads the error of a parked call, and names the decision that fits the edit.
import type { History } from "../program/history.ts";

const FLAG = /--((?:skip|run|same) [^\s,;]+)/g;
const ITEM = /"id":(\d+)|\bunknown\b/g;

/** The decisions to give for this error of the call at `path`; none if it asks for none. */
export function decisionsFor(message: string, path: string, history: History): string[] {
  const [command = "", values = ""] = message.split("; the arguments of these tasks are ");
  const flags = [...command.matchAll(FLAG)].map(([, one = ""]) => one);
  const items = [...values.matchAll(ITEM)].map(([, item]) => item);
  const options = flags
    .splice(flags.length - items.length)
    .map((flag, at) => ({ flag, item: items[at] }));
  const own = options.at(-1);
  const hasRun = (item: string | undefined): boolean =>
    [...history.runs, ...history.attempts].some((run) => run.path === `${path}/${item}`);
  // A pairing with an unfinished call may have run the added one in its place.
  const choice =
    options.find(({ flag, item }) => /^(same|skip)/.test(flag) && item === own?.item) ??
    (hasRun(own?.item) ? options.find(({ flag }) => flag.startsWith("run")) : own);
  return choice === undefined ? [] : [...flags, choice.flag];
}
