// The attempts at one request. A client cannot tell a dead connection from a slow method, and
// closing the connection could end that method. So a silent attempt stays open, another is sent
// beside it under the same key, and the first answer counts.
import { isRefusal, type Fault } from "./errors.ts";
import type { GatewayRequest, Outcome, Transport } from "./gateway.ts";
import { within } from "./pause.ts";
import type { Recovery } from "./recovery.ts";

/** The header of a request that holds its idempotency key. */
export const KEY_HEADER = "idempotency-key";
/** Codes that leave the outcome unknown, and that of a request which could not be sent. */
const PASSING = /^(NETWORK|OUTCOME_UNKNOWN|TIMEOUT|HTTP_50[234]|TOKEN_FAILED)$/;
/** Codes that prove that the method has not run. Status 429 alone can be a function's own. */
const NOT_STARTED = /^(RATE_LIMITED|FUNCTION_BUSY|TOKEN_FAILED)$/;
/** The attempts that are sent beside silent ones. Each waits twice as long as the last. */
const SILENCES_MAX = 4;
/** The longest time of a class's method with the wait for its turn, and that of any request. */
const METHOD_MS_MAX = 930_000;
const REQUEST_MS_MAX = 3_600_000;
const SILENT: Fault = { status: 0, code: "NETWORK", message: "the call has got no answer" };

/** Resolves to the outcome that ends the request. Rejects if the recovery's stage aborts. */
export async function withRetries(
  transport: Transport,
  request: GatewayRequest,
  recovery: Recovery,
  patienceMs?: number,
): Promise<Outcome> {
  const stage = recovery.begin();
  const { signal } = stage;
  const { retries, retryMs } = transport.session;
  const silent: Promise<Outcome>[] = [];
  let finish: (outcome: Outcome) => void;
  const attempt = async (): Promise<Outcome> => {
    const asked = await recovery.authorize(request, signal);
    if ("code" in asked) return { kind: "fault", fault: asked };
    // A call that holds back others must not wait for the end of a durable method.
    const prefer = recovery.place?.holds === true ? { prefer: "oaas-async-if-durable" } : {};
    const sent = transport.attempt({ ...asked, headers: { ...prefer, ...asked.headers } }, signal);
    const outcome = await within(transport.answerMs * 2 ** silent.length, signal, sent);
    signal.throwIfAborted();
    if (outcome !== undefined) return outcome;
    silent.push(sent);
    // An attempt rejects only when the stage has aborted, which ends the request by itself.
    sent.then((late) => hasEnded(late) && finish(late), String);
    recovery.mayHaveRun = true;
    recovery.report(SILENT);
    return { kind: "fault", fault: SILENT };
  };
  const probe = async (): Promise<void> => await transport.dropDeadConnections?.(signal);
  const attempts = async (): Promise<Outcome> => {
    for (;;) {
      const outcome = await attempt();
      if (outcome.kind === "answer" || !isTemporary(outcome.fault)) retries.noteAnswer();
      if (outcome.kind === "answer") return outcome;
      const { fault } = outcome;
      const isSlow = fault === SILENT && silent.length <= SILENCES_MAX && retryMs > 0;
      const limitMs = isSlow ? Infinity : patienceMs;
      const goesOn = await recovery.retry(fault, mayRetry(request, fault), signal, limitMs);
      if (goesOn && fault === SILENT) await within(Infinity, signal, probe());
      if (goesOn) continue;
      // A token can expire while its method runs.
      const isShutOut = silent.length > 0 && (fault.status === 401 || fault.status === 403);
      if (!isShutOut && fault !== SILENT) return outcome;
      const late = await within(
        isShutOut ? METHOD_MS_MAX : REQUEST_MS_MAX,
        signal,
        Promise.race(silent),
      );
      signal.throwIfAborted();
      return late ?? outcome;
    }
  };
  retries.noteCall();
  try {
    const outcome = await new Promise<Outcome>((resolve, reject) => {
      finish = resolve;
      attempts().then(resolve, reject);
    });
    if (outcome.kind === "answer") recovery.progress();
    return outcome;
  } finally {
    if (silent.length > 0) stage.abort();
  }
}

/** Whether an outcome is that of the call, and not only of one attempt. */
function hasEnded(outcome: Outcome): boolean {
  return outcome.kind === "answer" || !(isTemporary(outcome.fault) || isRefusal(outcome.fault));
}

/**
 * Whether a retry is safe. Under a key, the data pod answers CALL_INTERRUPTED instead of repeating
 * writes. A call without a key is retried only if it has not started.
 */
function mayRetry({ method, headers }: GatewayRequest, fault: Fault): boolean {
  if (method === "POST" && !(KEY_HEADER in headers)) return NOT_STARTED.test(fault.code);
  return isTemporary(fault);
}

/** Whether a request with an idempotency key may succeed if it is repeated. */
export function isTemporary({ retryAfterMs, code, isResult }: Fault): boolean {
  // Another run would end another process, together with the calls of other callers.
  if (code === "CALL_CRASHED" || isResult === true) return false;
  return retryAfterMs !== undefined || PASSING.test(code);
}
