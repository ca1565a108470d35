// A client for Prometheus's instant queries (/api/v1/query). Every failure becomes a
// PrometheusError whose message names the server's URL and the cause.

import { errorMessage, isRecord, parseJson, PlatformError } from "#api/base/index.ts";
import { requestText } from "#api/node/index.ts";

/** The labels of one time series and its current value. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Evaluates a PromQL expression at the current time. Rejects with a {@link PrometheusError}. */
export type Query = (expression: string, signal: AbortSignal) => Promise<readonly Sample[]>;

/** A query or its login failed; the message names the server or Secret, and the cause. */
export class PrometheusError extends PlatformError {
  override readonly name = "PrometheusError";
  readonly code = "PROMETHEUS";
}

/** The timeout and the maximum response size of one query. */
export interface QueryLimits {
  readonly timeoutMs: number;
  readonly bytesMax: number;
}

/** The authentication headers and the CA certificate for a Prometheus. */
export interface Login {
  readonly headers: Readonly<Record<string, string>>;
  /** CA certificate in PEM; Node's default root certificates are used if it is undefined. */
  readonly ca?: string | undefined;
}

const LIMITS: QueryLimits = { timeoutMs: 10_000, bytesMax: 16 * 1024 * 1024 };
const MESSAGE_LENGTH_MAX = 300;

/** Returns a {@link Query} for the Prometheus at `url`, which may include a path prefix. */
export function queryOf(
  url: string,
  login: Login = { headers: {} },
  limits: QueryLimits = LIMITS,
): Query {
  const base = url.replace(/\/+$/, "");
  const headers = { accept: "application/json", ...login.headers };
  const options = { headers, ca: login.ca, agent: false };
  return async (expression, signal) => {
    const address = `${base}/api/v1/query?${new URLSearchParams({ query: expression }).toString()}`;
    const timeout = AbortSignal.timeout(limits.timeoutMs);
    try {
      const limited = AbortSignal.any([signal, timeout]);
      const answer = await requestText(address, { ...options, signal: limited }, limits.bytesMax);
      return parseAnswer(answer.status, answer.text, answer.headers.location);
    } catch (cause) {
      if (signal.aborted) throw cause;
      const why = timeout.aborted ? `no answer within ${limits.timeoutMs} ms` : reasonOf(cause);
      throw new PrometheusError(`Prometheus at ${base}: ${why}`, { cause });
    }
  };
}

function reasonOf(cause: unknown): string {
  const message = isRecord(cause) ? cause["message"] : undefined;
  return (typeof message === "string" ? message : errorMessage(cause)).slice(0, MESSAGE_LENGTH_MAX);
}

/** Parses a query response into samples. Throws for any other response, quoting its error text. */
export function parseAnswer(
  status: number,
  text: string,
  location: string | null = null,
): readonly Sample[] {
  if (status >= 300 && status < 400) {
    throw new Error(`it redirects to ${location ?? "another address"}; name that one`);
  }
  if (status === 401 || status === 403) {
    const said = text.trim().slice(0, MESSAGE_LENGTH_MAX);
    throw new Error(`status ${status}: ${said}; check spec.prometheusAccess of the Environment`);
  }
  const answer = parseObject(text);
  if (answer?.["status"] === "error") {
    throw new Error(String(answer["error"] ?? answer["errorType"]).slice(0, MESSAGE_LENGTH_MAX));
  }
  if (status !== 200)
    throw new Error(`status ${status}: ${text.trim().slice(0, MESSAGE_LENGTH_MAX)}`);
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

/** Parses one series. A value of NaN or infinity means unknown and yields no sample. */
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

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJson(text);
  return isRecord(value) ? value : undefined;
}
