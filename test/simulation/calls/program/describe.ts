// A plan as text, for the head of a trace.
import { flowsOf, type FlowPlan } from "./flows.ts";
import type { IndexPlan } from "./index-plan.ts";
import type { Action, Call, Plan } from "./plan.ts";

/** One line for the cluster, and one for each request and fault. */
export function describePlan({ requests, faults, ...cluster }: Plan): readonly string[] {
  return [
    fieldsOf(cluster),
    ...requests.map(({ atMs, key = "no key", call }) => `at ${atMs} ms, ${key}: ${callText(call)}`),
    ...faults.map((fault) => `fault ${fieldsOf(fault)}`),
  ];
}

function callText({ id, object, isDurable, body }: Call): string {
  return `${isDurable ? "durable " : ""}${id} on ${object} {${body.map(actionText).join("; ")}}`;
}

function actionText(action: Action): string {
  if ("branches" in action) return `${action.kind}(${action.branches.map(actionText).join(", ")})`;
  if (action.kind === "transfer") {
    return `transfer(${[action.debit, action.credit, action.refund].map(callText).join(", ")})`;
  }
  const head = `${action.kind}${fieldsOf({ ...action, kind: undefined, call: undefined })}`;
  return "call" in action ? `${head} ${callText(action.call)}` : head;
}

/** The fields that are not false or zero. */
function fieldsOf(fields: object): string {
  const omitting = (_key: string, value: unknown) =>
    value === false || value === 0 ? undefined : value;
  return JSON.stringify(fields, omitting).replaceAll(/"|:true|^\{\}$/g, "");
}

/** {@link describePlan}, and a line for each workflow and each of its actions. */
export function describeFlows({ flows, ...plan }: FlowPlan): readonly string[] {
  const brief = (key: string, value: unknown): unknown =>
    key === "actions" || key === "body" ? undefined : value;
  const lines = flows
    .flatMap(flowsOf)
    .flatMap(({ path, object, actions }) => [
      `workflow ${path} on ${object}`,
      ...actions.map((action) => `  ${JSON.stringify(action, brief)}`),
    ]);
  return [...describePlan(plan), ...lines];
}

/** {@link describePlan}, and a line for each event. */
export function describeIndexes({ events, ...plan }: IndexPlan): readonly string[] {
  return [...describePlan(plan), ...events.map((event) => `event ${JSON.stringify(event)}`)];
}
