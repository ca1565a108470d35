// Sends a replica's messages: replies on the call that they answer, and requests on the link.
import { assert } from "#api/base/index.ts";
import { encodeMstMessage, type MstMessage } from "#workloads/core/grid/mst/index.ts";

/** Answers, or calls `request` with the message and the number of its pull. */
export function sendMessage(
  message: MstMessage,
  answer: ((payload: Uint8Array) => void) | undefined,
  request: (payload: Uint8Array, pull: number) => void,
): void {
  const payload = encodeMstMessage(message);
  if (message.kind === "root" || message.kind === "fetch") {
    request(payload, message.pull);
    return;
  }
  assert(answer !== undefined, "an answer is to a request");
  answer(payload);
}
