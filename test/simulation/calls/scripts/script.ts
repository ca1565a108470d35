// The code of a workflow as plain data, so that a seed can edit it. Several calls run one script.
// The path "2" names the second call, and "2/7" the child, call or step that its task 7 makes.
import type { Plan } from "../program/plan.ts";

/** A long wait lasts once or twice this time, and ends only if time is skipped. */
export const LONG_MS = 20 * 60_000;

/** A step that takes up to `ms`. A renamed step keeps its id. */
export interface StepTask {
  readonly kind: "step";
  readonly id: number;
  readonly name: string;
  readonly ms: number;
  readonly failures: number;
}

/** A wait. The signal of an `until` comes `early`, while all calls are at `rest`, or `never`. */
export interface WaitTask {
  readonly kind: "sleep" | "until";
  readonly id: number;
  readonly name: string;
  readonly ms: number;
  readonly signal: "early" | "rest" | "never";
}

/** A request to an object. Tasks with the same `item` are equal calls. */
export interface CallTask {
  readonly kind: "ordinary" | "durable" | "send" | "read";
  readonly id: number;
  readonly item: number;
  readonly object: number;
  readonly argument?: "reordered" | "extended";
  /** The id of a step that an edit has turned into this call. */
  readonly replaces?: number;
}

/** A child workflow. Its parent may limit the wait by a step's timeout, or interrupt it. */
export interface ChildTask extends Omit<CallTask, "kind"> {
  readonly kind: "child";
  readonly body: Script;
  readonly limit?: { readonly by: "timeout" | "interrupt"; readonly ms: number };
}

/** A statement whose result the platform records. */
export type Task = StepTask | WaitTask | CallTask | ChildTask;

/**
 * A statement with others inside. The `branches` of `changed` are the new and the old code. Those
 * of a `saga` are the debit, the work that ends with the credit, and the refund if that is
 * interrupted. `refuse` has none, and throws an OaaSError that its group catches.
 */
export interface Group {
  readonly kind: "race" | "all" | "any" | "changed" | "saga" | "refuse";
  readonly id: number;
  readonly branches: readonly Script[];
}

/** One statement of a script. */
export type Statement = Task | Group;
/** Statements that run in turn. */
export type Script = readonly Statement[];

/** A change of the code. */
export interface Deploy {
  readonly edit: string;
  readonly script: Script;
  /** It comes while all calls `rest`, while a new one is `busy`, or leaves the runners `mixed`. */
  readonly when: "rest" | "busy" | "mixed";
  /** Whether the rules promise that no call stays parked on this code. */
  readonly isSafe: boolean;
}

/** The plan of a seed of the stories `branches`, `edits` and `interruptions`. */
export interface ScriptPlan extends Plan {
  /** `job` is a durable method. */
  readonly method: "flow" | "job";
  readonly script: Script;
  readonly deploys: readonly Deploy[];
  /** Whether a client interrupts the call. */
  readonly interrupts: boolean;
  /** Whether the text of the method shows its tasks. Otherwise they are like those of a helper. */
  readonly hasText: boolean;
}

/** All statements of a script, also those of its groups and children. */
export function statementsOf(script: Script): readonly Statement[] {
  return script.flatMap((one) => {
    const inner = "branches" in one ? one.branches.flat() : "body" in one ? one.body : [];
    return [one, ...statementsOf(inner)];
  });
}

/** The calls that the source text of a script would have, for its outline. */
export function textOf(script: Script): string {
  const callOf = (one: Statement): string => {
    if ("name" in one) return `${one.kind}("${one.name}")`;
    return `${one.kind === "send" ? "ordinary" : one.kind === "child" ? "flow" : one.kind}()`;
  };
  return statementsOf(script).map(callOf).join("; ");
}

/** The script as one line. */
export function describeScript(script: Script): string {
  const describe = (one: Statement): string => {
    const head = `${one.kind} ${one.id}`;
    if ("branches" in one) return `${head} [${one.branches.map(describeScript).join(" | ")}]`;
    if ("name" in one) return `${head} "${one.name}" ${one.ms} ms`;
    const call = `${head} (${one.argument ?? "item"} ${one.item})`;
    return "body" in one ? `${call} ${one.limit?.by ?? ""}{${describeScript(one.body)}}` : call;
  };
  return script.map(describe).join("; ");
}
