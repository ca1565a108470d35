// Reads the server-sent events of one response.
import { createParser, type EventSourceMessage } from "eventsource-parser";

import { faultOf, type Fault } from "./errors.ts";

/** The content type of server-sent events. */
export const EVENT_STREAM = "text/event-stream";
/** The gateway sends a comment every 15 seconds, so a longer silence means a dead connection. */
const SILENCE_MS = 45_000;

/** Yields the events of each chunk together. Aborts the request if the gateway stays silent. */
export async function* eventsOf(
  answer: Promise<Response>,
  closing: AbortController,
): AsyncGenerator<readonly EventSourceMessage[], Fault | undefined> {
  const inTime = async <T>(waiting: Promise<T>): Promise<T> => {
    const timer = setTimeout(() => closing.abort(new Error("no sign of life")), SILENCE_MS);
    return await waiting.finally(() => clearTimeout(timer));
  };
  const response = await inTime(answer);
  if (!response.ok) return faultOf(response, await inTime(response.text()));
  const { body, headers, status } = response;
  if (body === null || headers.get("content-type")?.startsWith(EVENT_STREAM) !== true) {
    const message = "the answer is not an event stream: check the url";
    return { status, code: "DECODE_ERROR", message };
  }
  const events: EventSourceMessage[] = [];
  const parser = createParser({ onEvent: (event) => void events.push(event) });
  const reader = (body as ReadableStream<Uint8Array>).getReader();
  const decoder = new TextDecoder();
  for (;;) {
    const { done, value } = await inTime(reader.read());
    if (done) return undefined;
    parser.feed(decoder.decode(value, { stream: true }));
    yield events.splice(0);
  }
}
