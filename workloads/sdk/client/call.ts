// Calls a method: sends it under an idempotency key, retries temporary failures with the same key,
// and follows a 202 to the result of a durable method.
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";

import { KEY_HEADER, withRetries } from "./attempts.ts";
import { CallError } from "./errors.ts";
import {
  parseTyped,
  segment,
  type GatewayRequest,
  type Outcome,
  type Transport,
} from "./gateway.ts";
import { pause } from "./pause.ts";
import { Recovery } from "./recovery.ts";
import type { CallHandle, CallOptions } from "./remote.ts";

type Answer = Extract<Outcome, { kind: "answer" }>;

/** The request of a call, with the path of the object in whose order it takes part. */
export interface CallRequest extends GatewayRequest {
  readonly objectPath?: string | undefined;
}

/** Resolves to the method's result. Rejects with a {@link CallError} or the signal's reason. */
export async function call(
  transport: Transport,
  cls: string,
  request: CallRequest,
  options: CallOptions,
): Promise<unknown> {
  return resultOf(await callForAnswer(transport, cls, request, options));
}

/** Like {@link call}, but leaves the result undecoded. */
export function callForAnswer(
  transport: Transport,
  cls: string,
  request: CallRequest,
  { idempotencyKey, signal }: CallOptions,
): Promise<Answer> {
  const { keyless } = transport.session;
  return recovering(transport, signal, request.objectPath, async (recovery) => {
    recovery.key = idempotencyKey ?? (keyless.has(cls) ? undefined : randomKey());
    let outcome = await withRetries(transport, withKey(request, recovery.key), recovery);
    const isKeyRefused = outcome.kind === "fault" && outcome.fault.code === "UNSUPPORTED";
    if (isKeyRefused && recovery.key !== undefined && idempotencyKey === undefined) {
      // The class has run nothing, so the call can be sent once more, without a key.
      recovery.key = undefined;
      outcome = await withRetries(transport, request, recovery);
      if (outcome.kind === "answer") keyless.add(cls);
    }
    return await awaitResult(transport, outcome, recovery);
  });
}

/** The request of a call that can outlast it, with the path of its method's results. */
export interface LastingRequest extends GatewayRequest {
  readonly objectPath: string;
  readonly resultsPath: string;
}

/** Resolves when the call is stored. Rejects like {@link call}. */
export function startCall(
  transport: Transport,
  request: LastingRequest,
  { idempotencyKey: id = randomKey(), signal }: CallOptions,
): Promise<CallHandle<unknown>> {
  const headers = { ...request.headers, prefer: "respond-async" };
  return recovering(transport, signal, request.objectPath, async (starting) => {
    starting.key = id;
    const outcome = await withRetries(transport, withKey({ ...request, headers }, id), starting);
    if (outcome.kind === "fault") throw starting.errorOf(outcome.fault);
    return {
      id,
      result: (options) =>
        recovering(transport, options?.signal, undefined, async (recovery) => {
          recovery.key = id;
          return resultOf(await awaitResult(transport, outcome, recovery));
        }),
      interrupt: (options) => interruptCall(transport, request, id, options?.signal),
    };
  });
}

/** The path of the result of the call with this key. */
export function resultPathOf({ resultsPath }: LastingRequest, key: string): string {
  return `${resultsPath}/async/${segment(key, "idempotency key")}`;
}

/** Interrupts the call with this key. A call is interrupted only once, so retries are safe. */
export async function interruptCall(
  transport: Transport,
  started: LastingRequest,
  key: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const path = `${resultPathOf(started, key)}/interrupt`;
  const request = { method: "POST", path, headers: {} } as const;
  await recovering(transport, signal, undefined, (one) => exchange(transport, request, one));
}

/** Runs the requests of one caller's operation, in the order of an object if one is given. */
export async function recovering<T>(
  { session }: Transport,
  signal: AbortSignal | undefined,
  objectPath: string | undefined,
  run: (recovery: Recovery) => Promise<T>,
): Promise<T> {
  const recovery = new Recovery(session, { signal });
  if (objectPath !== undefined) recovery.enter(objectPath);
  try {
    return await run(recovery);
  } finally {
    recovery.end();
  }
}

/** Follows a 202 until the call has ended. */
async function awaitResult(
  transport: Transport,
  first: Outcome,
  recovery: Recovery,
): Promise<Answer> {
  recovery.leave();
  let outcome = first;
  for (let polls = 0; outcome.kind === "answer" && outcome.response.status === 202; polls += 1) {
    recovery.mayHaveRun = true;
    const { signal } = recovery.begin();
    await pause(polls, 0, signal);
    signal.throwIfAborted();
    const path = outcome.response.headers.get("location") ?? "";
    const poll: GatewayRequest = { method: "GET", path, headers: { accept: TYPED_JSON } };
    // A GET cannot run the method again, so it outlasts any outage.
    const patienceMs = outcome.poll === undefined ? Infinity : undefined;
    outcome = await withRetries(transport, outcome.poll ?? poll, recovery, patienceMs);
  }
  if (outcome.kind === "fault") throw recovery.errorOf(outcome.fault);
  return outcome;
}

/**
 * Sends a request that is not a call, with the same retries, and returns the body of its answer.
 */
export async function exchange(
  transport: Transport,
  request: GatewayRequest,
  recovery: Recovery,
): Promise<string> {
  const key = request.method === "GET" ? undefined : randomKey();
  recovery.mayHaveRun = false;
  const outcome = await withRetries(transport, withKey(request, key), recovery);
  if (outcome.kind === "fault") throw recovery.errorOf(outcome.fault);
  return outcome.body;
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
