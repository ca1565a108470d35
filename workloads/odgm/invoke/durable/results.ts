// What is said about an invocation that a partition remembers.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { utf8Encode } from "#api/base/index.ts";
import { InvocationState, InvocationStatusSchema } from "#api/gen/oaas-invocation_pb.ts";
import type { Method } from "#api/gen/oaas-stream_pb.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";
import type { Invocation, InvocationResult } from "#workloads/core/grid/invocations/index.ts";
import { FUNCTION_HEADER, INVOCATION_STATE_HEADER } from "#workloads/core/net/rest/index.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { xxh128Text } from "#workloads/platform/hash/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";

/** Number of `invocation_id` in oprc.InvocationResponse. */
const INVOCATION_ID = 4;

/** The answer of the function under our id: of two fields with one number the last counts. */
export function withInvocationId(response: Uint8Array, id: string): Uint8Array {
  return Buffer.concat([response, new WireWriter().bytes(INVOCATION_ID, utf8Encode(id)).finish()]);
}

/** The response to a retry of a finished call: its stored answer or failure. */
export function resultAgain(result: InvocationResult): Uint8Array | GrpcFailure {
  switch (result.kind) {
    case "answered":
      return result.response;
    case "failed":
      return new GrpcFailure(result.code, result.reason, result.message);
    case "too-large": {
      const text = `the function has answered; its ${result.bytes} bytes are too large to be kept`;
      return refuse("RESULT_NOT_KEPT", text);
    }
  }
}

/** The response to an asynchronous call. */
export function acceptance(id: string, invocation: Invocation): Uint8Array {
  const headers = {
    [INVOCATION_STATE_HEADER]: stateOf(invocation).toLowerCase(),
    [FUNCTION_HEADER]: invocation.fn,
  };
  const response = create(InvocationResponseSchema, { invocationId: id, headers });
  return toBinary(InvocationResponseSchema, response);
}

/** The encoded oaas.InvocationStatus. */
export function statusMessage(id: string, invocation: Invocation): Uint8Array {
  const { fn: fnId, atMs, expiresAtMs = 0, attempt: attempts, result } = invocation;
  const again = result === undefined ? undefined : resultAgain(result);
  const failure =
    again instanceof GrpcFailure
      ? { code: again.status, reason: again.code, message: again.message }
      : {};
  const status = create(InvocationStatusSchema, {
    invocationId: id,
    fnId,
    state: InvocationState[stateOf(invocation)],
    acceptedAtMs: BigInt(atMs),
    expiresAtMs: BigInt(expiresAtMs),
    attempts,
    ...(again instanceof Uint8Array ? { response: again } : failure),
  });
  return toBinary(InvocationStatusSchema, status);
}

function stateOf({
  state,
  result,
}: Invocation): Exclude<keyof typeof InvocationState, "UNSPECIFIED"> {
  if (state !== "ended") return state === "queued" ? "QUEUED" : "RUNNING";
  return result !== undefined && isWell(result) ? "DONE" : "FAILED";
}

function isWell(result: InvocationResult): boolean {
  if (result.kind !== "answered") return result.kind === "too-large";
  return fromBinary(InvocationResponseSchema, result.response).status === ResponseStatus.OKAY;
}

/** Tells calls apart that come under one id: the same for the same call, whatever its partition. */
export function invocationFingerprint(method: Method, request: Uint8Array): string {
  // A request without an object is one of these, too.
  const { clsId, fnId, objectId, payload } = fromBinary(ObjectInvocationRequestSchema, request);
  const head = utf8Encode(JSON.stringify([method, clsId, fnId, objectId ?? null]));
  return Buffer.from(xxh128Text(Buffer.concat([head, payload])), "latin1").toString("hex");
}
