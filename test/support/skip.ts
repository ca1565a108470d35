// The one way to leave tests out on some machines. `npm test` counts them and prints the reason.
import { describe } from "@jest/globals";

/** Like `describe`, but with a `skipReason` its tests are skipped. */
export function describeOrSkip(
  name: string,
  skipReason: string | undefined,
  body: () => void,
): void {
  if (skipReason === undefined) describe(name, body);
  else describe.skip(`${name} [skipped: ${skipReason}]`, body);
}
