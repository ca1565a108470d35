// Calls a method: sends it under an idempotency key, retries temporary failures with the same key,
// and follows a 202 to the result of a durable method.
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";

import { CallError, type Fault } from "./errors.ts";
import {
  parseTyped,
  segment,
  type GatewayRequest,
  type Outcome,
  type Transport,
} from "./gateway.ts";
import { pause } from "./pause.ts";
import type { CallHandle, CallOptions } from "./remote.ts";

/** The header of a request that holds its idempotency key. */
export const KEY_HEADER = "idempotency-key";
/** Codes that leave the outcome unknown: the answer was lost or late, or came from a proxy. */
const UNDECIDED = /^(NETWORK|OUTCOME_UNKNOWN|TIMEOUT|HTTP_50[234])$/;
/** Statuses that refuse one request, and say nothing about an earlier one with the same key. */
const REFUSALS: ReadonlySet<number> = new Set([401, 403, 404, 429, 507]);
/** Codes that prove that the method has not run. Status 429 alone can be a function's own. */
const NOT_STARTED: ReadonlySet<string> = new Set(["RATE_LIMITED", "FUNCTION_BUSY"]);
/** Codes that say that a queue of the server is full. */
const BUSY: ReadonlySet<string> = new Set(["OVERLOADED", "FUNCTION_BUSY", "WINDOW_FULL"]);

type Answer = Extract<Outcome, { kind: "answer" }>;

/** Resolves to the method's result. Rejects with a {@link CallError} or the signal's reason. */
export async function call(
  transport: Transport,
  cls: string,
  request: GatewayRequest,
  options: CallOptions,
): Promise<unknown> {
  return resultOf(await callForAnswer(transport, cls, request, options));
}

/** Like {@link call}, but leaves the result undecoded. */
export async function callForAnswer(
  transport: Transport,
  cls: string,
  request: GatewayRequest,
  { idempotencyKey, signal }: CallOptions,
): Promise<Answer> {
  let key = idempotencyKey ?? (transport.keyless.has(cls) ? undefined : randomKey());
  let outcome = await withRetries(transport, withKey(request, key), signal);
  const isKeyRefused = outcome.kind === "fault" && outcome.fault.code === "UNSUPPORTED";
  if (isKeyRefused && key !== undefined && idempotencyKey === undefined) {
    // The class has run nothing, so the call can be sent once more, without a key.
    key = undefined;
    outcome = await withRetries(transport, request, signal);
    if (outcome.kind === "answer") transport.keyless.add(cls);
  }
  return await awaitResult(transport, outcome, key, signal);
}

/** The request of a call that can outlast it, with the path of its method's results. */
export interface LastingRequest extends GatewayRequest {
  readonly resultsPath: string;
}

/** Resolves when the call is stored. Rejects like {@link call}. */
export async function startCall(
  transport: Transport,
  request: LastingRequest,
  { idempotencyKey: id = randomKey(), signal }: CallOptions,
): Promise<CallHandle<unknown>> {
  const headers = { ...request.headers, prefer: "respond-async" };
  const outcome = await withRetries(transport, withKey({ ...request, headers }, id), signal);
  if (outcome.kind === "fault") throw new CallError(outcome.fault, id);
  return {
    id,
    result: (options) => awaitResult(transport, outcome, id, options?.signal).then(resultOf),
    interrupt: (options) => interruptCall(transport, request, id, options?.signal),
  };
}

/** Interrupts the call with this key. A call is interrupted only once, so retries are safe. */
export async function interruptCall(
  transport: Transport,
  { resultsPath }: LastingRequest,
  key: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const path = `${resultsPath}/async/${segment(key, "idempotency key")}/interrupt`;
  await exchange(transport, { method: "POST", path, headers: {} }, signal);
}

/** Follows a 202 until the call has ended. */
async function awaitResult(
  transport: Transport,
  first: Outcome,
  key: string | undefined,
  signal: AbortSignal | undefined,
): Promise<Answer> {
  let outcome = first;
  for (let polls = 0; outcome.kind === "answer" && outcome.response.status === 202; polls += 1) {
    const path = outcome.response.headers.get("location") ?? "";
    await pause(polls, 0, signal);
    const poll: GatewayRequest = { method: "GET", path, headers: { accept: TYPED_JSON } };
    outcome = inDoubt(await withRetries(transport, outcome.poll ?? poll, signal));
  }
  if (outcome.kind === "fault") throw new CallError(outcome.fault, key);
  return outcome;
}

/**
 * Sends a request that is not a call, with the same retries, and returns the body of its answer.
 */
export async function exchange(
  transport: Transport,
  request: GatewayRequest,
  signal: AbortSignal | undefined,
): Promise<string> {
  const key = request.method === "GET" ? undefined : randomKey();
  const outcome = await withRetries(transport, withKey(request, key), signal);
  if (outcome.kind === "fault") throw new CallError(outcome.fault);
  return outcome.body;
}

async function withRetries(
  transport: Transport,
  request: GatewayRequest,
  signal: AbortSignal | undefined,
): Promise<Outcome> {
  let endMs: number | undefined;
  let mayRenew = transport.canRenew;
  let mayHaveRun = false;
  transport.retries.noteCall();
  for (let retries = 0; ; retries += 1) {
    const outcome = await transport.attempt(request, signal);
    if (outcome.kind === "answer" || !isTemporary(outcome.fault)) transport.retries.noteAnswer();
    if (outcome.kind === "answer") return outcome;
    const { fault } = outcome;
    if (fault.status === 401 && mayRenew) {
      mayRenew = false;
      continue;
    }
    endMs ??= performance.now() + transport.retryMs;
    const isOver = performance.now() + (fault.retryAfterMs ?? 0) >= endMs;
    if (isOver || !mayRetry(request, fault)) return mayHaveRun ? inDoubt(outcome) : outcome;
    mayHaveRun ||= !REFUSALS.has(fault.status);
    await pause(retries, fault.retryAfterMs, signal);
    if (BUSY.has(fault.code)) await transport.retries.take(endMs - performance.now(), signal);
  }
}

function inDoubt(outcome: Outcome): Outcome {
  return outcome.kind === "answer"
    ? outcome
    : { kind: "fault", fault: faultInDoubt(outcome.fault) };
}

/** Turns a refusal into OUTCOME_UNKNOWN, for a call that may have run or may still run. */
export function faultInDoubt(fault: Fault): Fault {
  if (!REFUSALS.has(fault.status)) return fault;
  const { code, message: why } = fault;
  const message = `the call may have run, but asking for its result was refused: ${code}: ${why}`;
  return { status: 502, code: "OUTCOME_UNKNOWN", message, cause: new CallError(fault) };
}

/**
 * Whether a retry is safe. Under a key, the data pod answers CALL_INTERRUPTED instead of repeating
 * writes. A call without a key is retried only if it has not started.
 */
function mayRetry({ method, headers }: GatewayRequest, fault: Fault): boolean {
  if (method === "POST" && !(KEY_HEADER in headers)) return NOT_STARTED.has(fault.code);
  return isTemporary(fault);
}

/** Whether a request with an idempotency key may succeed if it is repeated. */
export function isTemporary({ retryAfterMs, code }: Fault): boolean {
  // Another run would end another process, together with the calls of other callers.
  if (code === "CALL_CRASHED") return false;
  return retryAfterMs !== undefined || UNDECIDED.test(code);
}

/** Returns the request with an idempotency key, if there is one. */
export function withKey(request: GatewayRequest, key: string | undefined): GatewayRequest {
  if (key === undefined) return request;
  return { ...request, headers: { ...request.headers, [KEY_HEADER]: key } };
}

/** Returns a random key. `crypto.randomUUID` is missing in pages that are served without TLS. */
export function randomKey(): string {
  const bytes = [...crypto.getRandomValues(new Uint8Array(16))];
  return bytes.map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Decodes the result. A function that is not a TypeScript class may answer plain JSON or text. */
function resultOf({ response: { headers, status }, body }: Answer): unknown {
  if (!headers.has("x-oprc-invocation-id")) {
    const message = "the answer did not come from a gateway: check the url";
    throw new CallError({ status, code: "DECODE_ERROR", message });
  }
  const type = headers.get("content-type") ?? "";
  if (body === "") return null;
  if (type.startsWith(TYPED_JSON)) return parseTyped(body);
  return type.startsWith("application/json") ? JSON.parse(body) : body;
}
