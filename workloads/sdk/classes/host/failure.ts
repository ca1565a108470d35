// Describes an error for people: its causes, and the line of the author's code that has thrown it.
import { cutUtf8 } from "#api/base/index.ts";
import type { Failure } from "#api/workload/oaas/calls/attempts.ts";
import { CAUSES_MAX, FAILURE_TEXT_BYTES_MAX } from "#api/workload/oaas/calls/attempts.ts";
import { fieldsOf, textOf } from "#api/workload/oaas/calls/json-fields.ts";

import { GivenUpCall } from "../errors.ts";
import { messageOf } from "./error-codec.ts";
import { isLimitError } from "./limits.ts";

/** A stack begins with the message, which can be any input, so long lines are not searched. */
const FRAME = /^ +at (?=.{1,1024}$)(?:.*? \(|async )?(.+):(\d+):\d+\)?$/gm;
const LIBRARY = /^node:|node_modules[/\\]/;

/** Describes a thrown value. `site` gives the source line if the error names none. */
export function failureOf(thrown: unknown, site?: Error): Failure {
  const chain = causeChainOf(thrown);
  const [message = "", ...causes] = chain.map((one) =>
    cutUtf8(messageOf(one), FAILURE_TEXT_BYTES_MAX),
  );
  const name = textOf(fieldsOf(thrown)?.["name"]) ?? "Error";
  return { name, message, causes, source: sourceOf([...chain, site]) };
}

/** Lists a thrown value and then its causes. */
export function causeChainOf(thrown: unknown): readonly unknown[] {
  const chain = [thrown];
  while (chain.length <= CAUSES_MAX) {
    const cause = fieldsOf(chain.at(-1))?.["cause"];
    if (cause === undefined || chain.includes(cause)) break;
    chain.push(cause);
  }
  return chain;
}

/** Whether the error stems from a nested call that is a dead letter. */
export function isGivenUp(thrown: unknown): boolean {
  return causeChainOf(thrown).some((one) => one instanceof GivenUpCall);
}

/** Whether the error stems from an exceeded limit, of this call or of a nested one. */
export function isOverLimit(thrown: unknown): boolean {
  return causeChainOf(thrown).some(isLimitError);
}

/** FILE:LINE of the first frame of the author's code in the stacks of these errors. */
export function sourceOf(errors: readonly unknown[]): string | undefined {
  // Frames of the platform are skipped. They are in one folder of bundles, or in two of sources.
  const own = framesOf(new Error("own frame"))[0]?.file ?? "";
  const platform = own.replace(/(?:sdk.classes.host.)?[^/\\]+$/, "");
  const folders = [platform, platform.replace(/workloads(?=.$)/, "api")];
  const frame = errors
    .flatMap(framesOf)
    .find(({ file }) => !LIBRARY.test(file) && !folders.some((one) => file.startsWith(one)));
  return frame && `${frame.file.replace(/^.*[/\\]/, "")}:${frame.line}`;
}

function framesOf(error: unknown): readonly { readonly file: string; readonly line: string }[] {
  const stack = textOf(fieldsOf(error)?.["stack"]) ?? "";
  return [...stack.matchAll(FRAME)].map(([, file = "", line = ""]) => ({ file, line }));
}
