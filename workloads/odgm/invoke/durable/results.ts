// Builds the responses and status messages of durable invocations, and the request fingerprint that
// detects a reused idempotency key.
import { fromBinary, toBinary } from "@bufbuild/protobuf";

import { InvocationState, InvocationStatusSchema } from "#api/gen/oaas-invocation_pb.ts";
import type { Method } from "#api/gen/oaas-stream_pb.ts";
import { InvocationResponseSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { REPORT_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { ANNOUNCES_END, STILL_RUNNING_HEADER } from "#api/workload/oaas/calls/durable.ts";
import { detailsOfText } from "#api/workload/older-texts.ts";
import type { Invocation, InvocationResult } from "#workloads/core/grid/invocations/index.ts";
import { limitResultSize } from "#workloads/core/grid/invocations/index.ts";
import { FUNCTION_HEADER, INVOCATION_STATE_HEADER } from "#workloads/core/net/rest/index.ts";
import { encoded, WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { xxh128Direct } from "#workloads/platform/hash/blocks.ts";
import { GrpcFailure, status as GrpcStatus } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";

/** The field number of `invocation_id` in oprc.InvocationResponse. */
const INVOCATION_ID_FIELD = 4;
const NO_PAYLOAD: Uint8Array = new Uint8Array(0);

/**
 * Sets `invocation_id` in an encoded response without decoding it. Appending the field is enough,
 * because the last occurrence of a protobuf field wins.
 */
export function withInvocationId(response: Uint8Array, id: string): Uint8Array {
  const writer = new WireWriter(response.byteLength + id.length + 32);
  return writer.raw(response).text(INVOCATION_ID_FIELD, id).finish();
}

/** Separates the runner's report from an answer, because callers must not see it. */
export function splitReport(answer: Uint8Array | GrpcFailure): {
  readonly answer: Uint8Array | GrpcFailure;
  readonly report?: string | undefined;
} {
  if (answer instanceof GrpcFailure) return { answer };
  try {
    const response = fromBinary(InvocationResponseSchema, answer);
    const { [REPORT_HEADER]: report, ...headers } = response.headers;
    return report === undefined
      ? { answer }
      : { answer: toBinary(InvocationResponseSchema, { ...response, headers }), report };
  } catch (cause: unknown) {
    return {
      answer: new GrpcFailure(
        GrpcStatus.INTERNAL,
        "INTERNAL",
        "the answer is not an InvocationResponse",
        { cause },
      ),
    };
  }
}

/** Converts a result for a command. Limits its size, because a Raft command has at most 1 MiB. */
export function toStoredResult(result: Uint8Array | GrpcFailure): InvocationResult {
  if (!(result instanceof GrpcFailure))
    return limitResultSize({ kind: "answered", response: result });
  const { status: code, code: reason, message } = result;
  return { kind: "failed", code, reason, message };
}

/** Converts a stored result into the response or failure that a retry of the call receives. */
export function replayResult(result: InvocationResult): Uint8Array | GrpcFailure {
  switch (result.kind) {
    case "answered":
      return result.response;
    case "failed":
      return new GrpcFailure(result.code, result.reason, result.message, {
        details: detailsOfText(result.reason, result.message),
      });
    case "too-large": {
      const text = `the function has answered; its ${result.bytes} bytes are too large to be kept`;
      return refuse("RESULT_NOT_KEPT", text);
    }
  }
}

/** Encodes the immediate response to an asynchronous call: the invocation's id and its state. */
export function acceptedResponse(id: string, invocation: Invocation): Uint8Array {
  const headers = {
    [INVOCATION_STATE_HEADER]: publicState(invocation).toLowerCase(),
    [FUNCTION_HEADER]: invocation.fn,
  };
  return encoded(InvocationResponseSchema, { invocationId: id, headers });
}

/** Encodes the response to a gateway whose caller cannot wait any longer for a durable call. */
export function stillRunningResponse(id: string, fn: string, announcesEnd = false): Uint8Array {
  const headers = {
    [INVOCATION_STATE_HEADER]: "running",
    [FUNCTION_HEADER]: fn,
    [STILL_RUNNING_HEADER]: announcesEnd ? ANNOUNCES_END : "true",
  };
  return encoded(InvocationResponseSchema, { invocationId: id, headers });
}

/** Encodes the oaas.InvocationStatus with which a status query for the invocation is answered. */
export function statusMessage(id: string, invocation: Invocation): Uint8Array {
  const { fn: fnId, atMs, expiresAtMs = 0, attempt: attempts, result } = invocation;
  const replayed = result === undefined ? undefined : replayResult(result);
  const failure =
    replayed instanceof GrpcFailure
      ? { code: replayed.status, reason: replayed.code, message: replayed.message }
      : {};
  return encoded(InvocationStatusSchema, {
    invocationId: id,
    fnId,
    state: InvocationState[publicState(invocation)],
    acceptedAtMs: BigInt(invocation.durable?.acceptedAtMs ?? atMs),
    expiresAtMs: BigInt(expiresAtMs),
    attempts,
    ...(replayed instanceof Uint8Array ? { response: replayed } : failure),
  });
}

/** Encodes the oaas.InvocationStatus of a call that is recorded only with its result. */
export function runningStatusMessage(
  id: string,
  { fn, atMs }: Pick<Invocation, "fn" | "atMs">,
): Uint8Array {
  return encoded(InvocationStatusSchema, {
    invocationId: id,
    fnId: fn,
    state: InvocationState.RUNNING,
    acceptedAtMs: BigInt(atMs),
    attempts: 1,
  });
}

function publicState({
  state,
  result,
}: Invocation): Exclude<keyof typeof InvocationState, "UNSPECIFIED"> {
  if (state !== "ended") return state === "queued" ? "QUEUED" : "RUNNING";
  return result !== undefined && isSuccess(result) ? "DONE" : "FAILED";
}

function isSuccess(result: InvocationResult): boolean {
  if (result.kind !== "answered") return result.kind === "too-large";
  return fromBinary(InvocationResponseSchema, result.response).status === ResponseStatus.OKAY;
}

/**
 * Hashes the method, class, function, object and payload of a request, to tell a retry from a
 * different request with the same id. The partition is left out: it changes when a slot moves.
 */
export function invocationFingerprint(method: Method, request: Uint8Array): string {
  // The fields of oprc.ObjectInvocationRequest. A call on the class has no object id.
  let [cls, fn, payload] = ["", "", NO_PAYLOAD];
  let object: string | null = null;
  const fields = new WireReader(request);
  while (fields.next()) {
    if (fields.number === 3) cls = fields.text();
    else if (fields.number === 4) fn = fields.text();
    else if (fields.number === 6) payload = fields.bytes();
    else if (fields.number === 7) object = fields.text();
  }
  const head = Buffer.from(JSON.stringify([method, cls, fn, object]));
  return xxh128Direct(payload.byteLength === 0 ? head : Buffer.concat([head, payload]));
}
