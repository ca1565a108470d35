// Errors and event streams of the console's server. Both the page and the worker use this file.
import { createParser, type EventSourceMessage } from "eventsource-parser";

import { isRecord, parseJson } from "#api/base/index.ts";
import { TOKEN_HEADER } from "#cli/console/protocol.ts";

/**
 * A stream that is silent for this long counts as lost. It is three times the heartbeat interval of
 * the server and the gateway.
 */
const SILENCE_MS = 45_000;

const ACCESS_ADVICE =
  "Admit this caller in the rules of the class, or choose another one: see oaas console --help.";

/** An answer other than 2xx. */
export class HttpError extends Error {
  readonly status: number;
  readonly code: string;

  constructor(status: number, body: string) {
    const error = errorIn(parseJson(body));
    const code = String(error["code"] ?? `HTTP ${status}`);
    const advice = code === "ACCESS_DENIED" ? `\n${ACCESS_ADVICE}` : "";
    super(`${code}: ${String(error["message"] ?? body)}${advice}`);
    this.status = status;
    this.code = code;
  }
}

/** The gateway's error, or the refusal of an argument, whose text lists its issues. */
function errorIn(body: unknown): Readonly<Record<string, unknown>> {
  if (!isRecord(body)) return {};
  const { error, issues } = body;
  if (isRecord(error)) return error;
  const isRefusal = typeof error === "string" && Array.isArray(issues);
  return isRefusal ? { code: "INVALID_REQUEST", message: error } : {};
}

/** Reads server-sent events until the stream ends. EventSource could not send the token. */
export async function readEvents(
  url: string,
  token: string,
  onEvent: (event: EventSourceMessage) => void,
  signal?: AbortSignal,
): Promise<void> {
  const own = new AbortController();
  let timer = setTimeout(() => own.abort(), SILENCE_MS);
  try {
    const response = await fetch(url, {
      headers: { [TOKEN_HEADER]: token, accept: "text/event-stream" },
      cache: "no-store",
      signal: signal === undefined ? own.signal : AbortSignal.any([own.signal, signal]),
    });
    if (!response.ok || response.body === null)
      throw new HttpError(response.status, await response.text());
    const parser = createParser({ onEvent });
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      clearTimeout(timer);
      timer = setTimeout(() => own.abort(), SILENCE_MS);
      parser.feed(chunk.value);
    }
  } finally {
    clearTimeout(timer);
    own.abort();
  }
}

/** Waits before the next attempt. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
