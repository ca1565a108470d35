// Checks the name and options of a step. The source of a class is compiled without a type check.
import { METHOD_TIMEOUT_MS_MAX } from "#api/workload/oaas/classes/code.ts";
import { DURABLE_RETRY_MS, STEP_NAME_BYTES_MAX } from "#api/workload/oaas/calls/durable.ts";

import type { Step, StepOptions } from "../../api/step.ts";

/** The names of the host's own records begin with this, so the names of steps must not. */
export const RESERVED_PREFIX = "$";

/**
 * The allowed range of each option. `attempts` is bounded because each failed one takes a record.
 */
const RANGES: ReadonlyMap<string, readonly [min: number, max: number]> = new Map([
  ["timeout", [1, METHOD_TIMEOUT_MS_MAX]],
  ["attempts", [1, 100]],
  ["delay", [0, DURABLE_RETRY_MS]],
]);

/** Throws an error that explains an invalid name or option. */
export function assertStep(name: unknown, options: StepOptions): void {
  const isText = typeof name === "string" && name !== "" && name.isWellFormed();
  if (
    !isText ||
    Buffer.byteLength(name) > STEP_NAME_BYTES_MAX ||
    name.startsWith(RESERVED_PREFIX)
  ) {
    const rule = `1 to ${STEP_NAME_BYTES_MAX} bytes that does not begin with "${RESERVED_PREFIX}"`;
    throw new Error(`the name of a step must be a text of ${rule}`);
  }
  for (const [option, value] of Object.entries(options)) {
    const problem = value === undefined ? undefined : problemOf(option, value);
    if (problem !== undefined) throw new Error(`step ${JSON.stringify(name)}: ${problem}`);
  }
}

function problemOf(option: string, value: unknown): string | undefined {
  if (option === "fresh")
    return typeof value === "boolean" ? undefined : "fresh must be true or false";
  const range = RANGES.get(option);
  if (range === undefined)
    return `there is no option ${option}: use timeout, attempts, delay or fresh`;
  const [min, max] = range;
  const isCount = option === "attempts";
  const isInRange = typeof value === "number" && value >= min && value <= max;
  if (isInRange && (!isCount || Number.isInteger(value))) return undefined;
  return `${option} must be ${isCount ? "a whole number" : "milliseconds"} from ${min} to ${max}`;
}

/** The `this.step` of a method that is not durable, which always fails. */
export function refusingStep(method: string): Step {
  return () => {
    throw new Error(`step needs a durable method: put @method({ durable: true }) on ${method}`);
  };
}
