// Reads the server-sent events of one connection.
import { createParser, type EventSourceMessage } from "eventsource-parser";

import { faultOf, networkFault, type Fault } from "./errors.ts";
import { EVENT_STREAM, type Gateway, type GatewayRequest } from "./gateway.ts";
import { within } from "./pause.ts";
import type { Recovery } from "./recovery.ts";

/** The gateway answers within 30 seconds, and then sends a comment every 15. */
const HEAD_MS = 45_000;
const SILENCE_MS = 20_000;

/** Turns the events of one chunk into values. It ends the connection by returning an `End`. */
export type Reader<Value, End> = (
  events: readonly EventSourceMessage[],
) => Generator<Value, End | undefined>;

/**
 * Yields the values of one connection, and returns how it has ended. Once the signal has aborted,
 * it yields nothing, and throws the reason.
 */
export async function* valuesOf<Value, End>(
  gateway: Gateway,
  request: GatewayRequest,
  { recovery, signal }: { readonly recovery: Recovery; readonly signal: AbortSignal },
  read: Reader<Value, End>,
): AsyncGenerator<Value, End | Fault> {
  const asked = await recovery.authorize(request, signal);
  signal.throwIfAborted();
  if ("code" in asked) return asked;
  const headers = new Headers({ ...asked.headers, accept: EVENT_STREAM });
  const closing = new AbortController();
  const close = (): void => closing.abort();
  signal.addEventListener("abort", close);
  try {
    const batches = eventsOf(gateway.send(asked, headers, closing.signal), signal);
    for (;;) {
      const next = await batches.next().catch((cause: unknown) => ({
        done: true as const,
        value: networkFault(gateway.url, cause),
      }));
      const fault = next.done === true ? next.value : await recovery.check(signal);
      signal.throwIfAborted();
      if (next.done === true || fault !== undefined) return fault as Fault;
      const values = read(next.value);
      let step = values.next();
      for (; step.done !== true; step = values.next()) {
        yield step.value;
        signal.throwIfAborted();
      }
      if (step.value !== undefined) return step.value;
    }
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}

/**
 * Yields the events of each chunk together, among them the comments that have a text. Throws
 * when the connection ends or stays silent.
 */
async function* eventsOf(
  answer: Promise<Response>,
  signal: AbortSignal,
): AsyncGenerator<readonly EventSourceMessage[], Fault> {
  const inTime = async <T>(work: Promise<T>, ms = SILENCE_MS): Promise<T> => {
    const value = await within(ms, signal, work);
    if (value === undefined) throw new Error("no sign of life");
    return value;
  };
  const response = await inTime(answer, HEAD_MS);
  if (!response.ok) return faultOf(response, await inTime(response.text()));
  const { body, headers, status } = response;
  if (body === null || headers.get("content-type")?.startsWith(EVENT_STREAM) !== true) {
    const message = "the answer is not an event stream: check the url";
    return { status, code: "DECODE_ERROR", message };
  }
  const events: EventSourceMessage[] = [];
  const parser = createParser({
    onEvent: (event) => void events.push(event),
    onComment: (text) => {
      const [event = "", data = ""] = text.split(" ");
      if (/^(paused|resumed|calling)$/.test(event)) events.push({ event, data });
    },
  });
  const reader = (body as ReadableStream<Uint8Array>).getReader();
  const decoder = new TextDecoder();
  for (;;) {
    const { done, value } = await inTime(reader.read());
    if (done) throw new Error("the stream has ended");
    parser.feed(decoder.decode(value, { stream: true }));
    yield events.splice(0);
  }
}
