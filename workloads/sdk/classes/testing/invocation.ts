// Calls a handler as a data pod does, for tests that need an invocation which TestWorld cannot
// make.
import type { Answer, FunctionHandlers, Invocation } from "../../serve.ts";

/** Calls a method on the object "a" of the class "p.C". */
export async function callHandler(
  handlers: FunctionHandlers,
  name: string,
  more: Partial<Invocation> = {},
): Promise<Answer | undefined> {
  return await handlers[name]?.({
    class: "p.C",
    function: name,
    partition: 0,
    object: "a",
    options: {},
    payload: new Uint8Array(0),
    signal: new AbortController().signal,
    remainingMs: 30_000,
    ...more,
  });
}
