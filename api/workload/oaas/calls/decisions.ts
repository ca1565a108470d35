// The decisions that an operator names for parked calls, as in `oaas calls retry --skip pay#1`.
//
// A decision is the text "skip TASK", "run TASK" or "same NEW=OLD". A task is a step or wait by its
// name, or "METHOD#N" for the Nth call or send of a method, with "STEP/" in front inside a step.
// Without "#N" it is each of them. No name has an argument or an object, so it fits many calls.

/** The flags of the three decisions, which are also their first words. */
export const DECISION_KINDS = ["skip", "run", "same"] as const;

const DECISION = /^(?:(?:skip|run) .+|same .+=.+)$/s;
/** They travel in a header of each attempt. */
const ENCODED_LENGTH_MAX = 2_000;

/** Why these decisions are refused; undefined if they are valid. */
export function problemOfDecisions(decisions: readonly string[]): string | undefined {
  if (!decisions.every((one) => DECISION.test(one)))
    return 'each of the decisions must be "skip TASK", "run TASK" or "same NEW=OLD"';
  if (encodeDecisions(decisions).length <= ENCODED_LENGTH_MAX) return undefined;
  return `the decisions have over ${ENCODED_LENGTH_MAX} characters: name a method without #N`;
}

/** Whether a decision of this kind names these tasks, by their numbers or by their method. */
export function hasDecision(
  all: readonly string[],
  kind: string,
  tasks: readonly string[],
): boolean {
  return [tasks, tasks.map(withoutNumber)].some((form) =>
    all.includes(`${kind} ${form.join("=")}`),
  );
}

/** Whether a decision takes some task for this recorded one. */
export function claimsRecord(all: readonly string[], record: string): boolean {
  const ends = [record, withoutNumber(record)].map((name) => `=${name}`);
  return all.some((one) => one.startsWith("same ") && ends.some((end) => one.endsWith(end)));
}

/** The decisions whose tasks a call has. Any other is misspelt, or meant for other calls. */
export function fittingDecisions(
  all: readonly string[],
  asked: readonly string[],
  recorded: readonly string[],
): readonly string[] {
  const tasks = [...asked, ...asked.map(withoutNumber)];
  const records = new Set([...recorded, ...recorded.map(withoutNumber)]);
  const isRecordAfter = (start: string, one: string): boolean =>
    one.startsWith(start) && records.has(one.slice(start.length));
  return all.filter(
    (one) =>
      isRecordAfter("skip ", one) ||
      tasks.some((task) => one === `run ${task}` || isRecordAfter(`same ${task}=`, one)),
  );
}

function withoutNumber(task: string): string {
  return task.replace(/#\d+$/, "");
}

/** The form of decisions in a header or a query parameter. It has no white space. */
export function encodeDecisions(decisions: readonly string[]): string {
  return decisions.map(encodeURIComponent).join(",");
}

/** Reverses {@link encodeDecisions}; undefined if the text is malformed. */
export function decodeDecisions(text: string): string[] | undefined {
  try {
    return text === "" ? [] : text.split(",").map(decodeURIComponent);
  } catch {
    return undefined;
  }
}

/** A decision as a flag for a shell. */
export function flagOf(decision: string): string {
  const value = decision.slice(decision.indexOf(" ") + 1);
  const quoted = /^\w[\w#=/.-]*$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`;
  return `--${decision.slice(0, -value.length)}${quoted}`;
}
