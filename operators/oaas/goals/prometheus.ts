// Asks a Prometheus for the value of an expression now (HTTP API, /api/v1/query). Everything that
// can go wrong becomes one sentence that names the address.

import type { IncomingMessage } from "node:http";
import { get as httpGet } from "node:http";
import { get as httpsGet } from "node:https";

import { errorMessage, PlatformError } from "#api/base/index.ts";

/** One series with its present value. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Answers expressions. Throws a {@link PrometheusError}. */
export type Query = (expression: string, signal: AbortSignal) => Promise<readonly Sample[]>;

/** No usable answer; the message says from where and why. */
export class PrometheusError extends PlatformError {
  override readonly name = "PrometheusError";
  readonly code = "PROMETHEUS";
}

/** Bounds of one query. */
export interface QueryLimits {
  readonly timeoutMs: number;
  readonly bytesMax: number;
}

/** What a server needs besides its address. */
export interface Login {
  readonly headers: Readonly<Record<string, string>>;
  /** PEM; the system's roots if undefined. */
  readonly ca?: string | undefined;
}

const LIMITS: QueryLimits = { timeoutMs: 10_000, bytesMax: 16 * 1024 * 1024 };
const TOLD_MAX = 300;

/** Queries against the Prometheus at this URL, which may have a path. */
export function queryOf(
  url: string,
  login: Login = { headers: {} },
  limits: QueryLimits = LIMITS,
): Query {
  const base = url.replace(/\/+$/, "");
  return async (expression, signal) => {
    const address = `${base}/api/v1/query?${new URLSearchParams({ query: expression }).toString()}`;
    const timeout = AbortSignal.timeout(limits.timeoutMs);
    try {
      const answer = await get(address, login, AbortSignal.any([signal, timeout]));
      const text = await readText({ body: answer }, limits.bytesMax);
      return parseAnswer(answer.statusCode ?? 0, text, answer.headers.location);
    } catch (cause) {
      if (signal.aborted) throw cause;
      const why = timeout.aborted ? `no answer within ${limits.timeoutMs} ms` : reasonOf(cause);
      throw new PrometheusError(`Prometheus at ${base}: ${why}`, { cause });
    }
  };
}

/** Follows no redirect, so that credentials reach only the address that was named. */
function get(
  address: string,
  { headers, ca }: Login,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const start = address.startsWith("https:") ? httpsGet : httpGet;
  const options = { headers: { accept: "application/json", ...headers }, ca, signal, agent: false };
  return new Promise(
    (resolve, reject) => void start(address, options, resolve).on("error", reject),
  );
}

/** Reads the body up to the limit. Throws beyond it. */
export async function readText(
  answer: { readonly body: AsyncIterable<unknown> | null },
  bytesMax: number,
): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  let bytes = 0;
  for await (const chunk of answer.body ?? []) {
    const part = chunk as Uint8Array; // bodies are bytes
    bytes += part.byteLength;
    if (bytes > bytesMax) throw new Error(`the answer is larger than ${bytesMax} bytes`);
    text += decoder.decode(part, { stream: true });
  }
  return text + decoder.decode();
}

/** A name with several addresses fails with one error for each. */
function reasonOf(cause: unknown): string {
  const inner: unknown =
    isRecord(cause) && Array.isArray(cause["errors"]) ? cause["errors"][0] : cause;
  const message = isRecord(inner) ? inner["message"] : undefined;
  return (typeof message === "string" ? message : errorMessage(inner)).slice(0, TOLD_MAX);
}

/** The samples of an answer. Throws what Prometheus, or what else was at that address, said. */
export function parseAnswer(
  status: number,
  text: string,
  location: string | null = null,
): readonly Sample[] {
  if (status >= 300 && status < 400) {
    throw new Error(`it redirects to ${location ?? "another address"}; name that one`);
  }
  if (status === 401 || status === 403) {
    const said = text.trim().slice(0, TOLD_MAX);
    throw new Error(`status ${status}: ${said}; check spec.prometheusAccess of the Environment`);
  }
  const answer = parseJson(text);
  if (answer?.["status"] === "error") {
    throw new Error(String(answer["error"] ?? answer["errorType"]).slice(0, TOLD_MAX));
  }
  if (status !== 200) throw new Error(`status ${status}: ${text.trim().slice(0, TOLD_MAX)}`);
  const data = answer?.["data"];
  if (answer?.["status"] !== "success" || !isRecord(data)) {
    throw new Error("the answer is not that of Prometheus's HTTP API");
  }
  const { resultType, result } = data;
  if (resultType !== "vector" || !Array.isArray(result)) {
    throw new Error(`expected a vector, got ${String(resultType)}`);
  }
  return result.flatMap((series: unknown) => parseSeries(series));
}

function parseJson(text: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isRecord(value) ? value : undefined;
  } catch {
    return undefined; // the caller says what was expected
  }
}

/** NaN and infinities mean that there is nothing to compute with: unknown, so no sample. */
function parseSeries(series: unknown): readonly Sample[] {
  if (!isRecord(series) || !isRecord(series["metric"]) || !Array.isArray(series["value"])) {
    throw new Error("a series without metric and value");
  }
  const value = Number(series["value"][1]);
  if (!Number.isFinite(value)) return [];
  const labels = Object.fromEntries(
    Object.entries(series["metric"]).map(([name, label]) => [name, String(label)]),
  );
  return [{ labels, value }];
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
