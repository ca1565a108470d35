import { errorMessage } from "#api/base/index.ts";

/** The message of an error. `fetch` throws a TypeError whose reason is only in its cause. */
export function failureTextOf(error: unknown): string {
  const text = errorMessage(error);
  const cause =
    error instanceof TypeError && error.cause instanceof Error ? error.cause.message : "";
  return text.includes(cause) ? text : `${text}: ${cause}`;
}
