// Serves oaas.Runner/Check. The workflow's own handler runs it, so a check cannot judge differently
// from an attempt, and the report of that run becomes the verdict.
import { create, toBinary } from "@bufbuild/protobuf";

import { RunnerVerdictSchema, type RunnerCheck } from "#api/gen/oaas-runner_pb.ts";
import { parseAttemptReport, REPORT_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { removedWorkflowText, type Verdict } from "#api/workload/oaas/calls/code-check.ts";

import { FunctionError } from "./errors.ts";
import type { FunctionHandler, FunctionHandlers, Invocation } from "./handlers.ts";

/** The answer of a method that is no workflow to a check. */
export class NoWorkflow extends Error {}

/** Returns the handler of a check. Its payload is an oaas.RunnerVerdict. */
export function checkHandlerOf(handlers: FunctionHandlers, check: RunnerCheck): FunctionHandler {
  return async (call) => {
    if (call.terms?.workflow === undefined || call.durable === undefined) {
      throw new FunctionError(
        "INVALID_REQUEST",
        "a check needs the headers of a workflow's attempt",
      );
    }
    // The watchdog follows this very object.
    Object.assign(call, { check, terms: { ...call.terms, isCheck: true } });
    const verdict = create(RunnerVerdictSchema, await judge(handlers, call));
    return { payload: toBinary(RunnerVerdictSchema, verdict) };
  };
}

async function judge(handlers: FunctionHandlers, call: Invocation): Promise<Verdict> {
  const name = call.function;
  try {
    const handler = Object.hasOwn(handlers, name) ? handlers[name] : undefined;
    if (handler === undefined) throw new NoWorkflow();
    return verdictOf(name, (await handler(call)).headers?.[REPORT_HEADER]);
  } catch (cause: unknown) {
    if (cause instanceof NoWorkflow) return { mismatch: removedWorkflowText(name), decision: "" };
    const report =
      cause instanceof FunctionError ? cause.answer.headers?.[REPORT_HEADER] : undefined;
    if (report === undefined) throw cause;
    return verdictOf(name, report);
  }
}

function verdictOf(method: string, text: string | undefined): Verdict {
  const { isCodeChanged, mismatch, decision = "" } = parseAttemptReport(text) ?? {};
  if (isCodeChanged !== true) return { mismatch: "", decision };
  return { mismatch: mismatch ?? `${method} does not reach its recorded steps`, decision };
}
