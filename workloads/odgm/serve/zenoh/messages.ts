// Converts upstream's Zenoh payloads to requests of the gRPC services, and the responses to Zenoh
// replies. The key determines the target; payload fields that repeat it are ignored.
import type { DescMessage, MessageShape } from "@bufbuild/protobuf";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { assertNever, errorMessage, utf8Encode } from "#api/base/index.ts";
import {
  GetInvocationRequestSchema,
  InvocationState,
  InvocationStatusSchema,
} from "#api/gen/oaas-invocation_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import {
  BatchSetValuesRequestSchema,
  ListObjectsRequestSchema,
  ObjDataSchema,
  ObjectResponseSchema,
  SetObjectRequestSchema,
  SingleKeyRequestSchema,
  SingleObjectRequestSchema,
  ValueResponseSchema,
} from "#api/gen/oprc-data_pb.ts";
import {
  InvocationRequestSchema,
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";
import { FAULT_HEADER, type ZenohFault } from "#api/workload/oaas/calls/zenoh.ts";
import { withNumbers } from "#workloads/core/grid/store/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { restFromCall } from "#workloads/core/net/rest/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import type { DataCall } from "../../base/call.ts";
import { refuse } from "../../base/errors.ts";
import { stillRunning } from "../../invoke/durable/method-answers.ts";
import type { Target } from "./keys.ts";

type Asked = Pick<DataCall, "method" | "request">;

const NOTHING = new Uint8Array(0);

/** Builds the service request for a target and its payload. Throws INVALID_REQUEST. */
export function requestOf(target: Target, payload: Uint8Array = NOTHING): Asked {
  const { cls: clsId, partition: partitionId, object: objectId } = target;
  const place = { clsId, partitionId, ...(objectId === undefined ? {} : { objectId }) };
  switch (target.op) {
    case "object":
      return ask(Method.GET, SingleObjectRequestSchema, create(SingleObjectRequestSchema, place));
    case "entry": {
      const request = create(SingleKeyRequestSchema, { ...place, key: target.entry });
      return ask(Method.GET_VALUE, SingleKeyRequestSchema, request);
    }
    case "set": {
      const object = decode(ObjDataSchema, payload);
      const request = create(SetObjectRequestSchema, { ...place, object });
      return ask(Method.SET, SetObjectRequestSchema, request);
    }
    case "batch-set": {
      const request = Object.assign(decode(BatchSetValuesRequestSchema, payload), place);
      return ask(Method.BATCH_SET_VALUES, BatchSetValuesRequestSchema, request);
    }
    case "list": {
      const request = Object.assign(decode(ListObjectsRequestSchema, payload), place);
      return ask(Method.LIST_OBJECTS, ListObjectsRequestSchema, request);
    }
    case "invoke":
    case "invoke-async": {
      const called = { ...place, fnId: target.fn };
      if (objectId === undefined) {
        const request = Object.assign(decode(InvocationRequestSchema, payload), called);
        return ask(Method.INVOKE_FN, InvocationRequestSchema, request);
      }
      const request = Object.assign(decode(ObjectInvocationRequestSchema, payload), called);
      return ask(Method.INVOKE_OBJ, ObjectInvocationRequestSchema, request);
    }
    case "outcome":
    case "result": {
      const invocationId = target.op === "outcome" ? target.idempotencyKey : target.id;
      const request = create(GetInvocationRequestSchema, { ...place, invocationId });
      return ask(Method.GET_INVOCATION, GetInvocationRequestSchema, request);
    }
    default:
      return assertNever(target);
  }
}

/** The request that deletes an object. */
export function deletionOf({ cls, partition, object }: Target): Asked {
  const fields = { clsId: cls, partitionId: partition, objectId: object ?? "" };
  const request = create(SingleObjectRequestSchema, fields);
  return ask(Method.DELETE, SingleObjectRequestSchema, request);
}

function ask<D extends DescMessage>(method: Method, schema: D, message: MessageShape<D>): Asked {
  return { method, request: toBinary(schema, message) };
}

function decode<D extends DescMessage>(schema: D, payload: Uint8Array): MessageShape<D> {
  try {
    return fromBinary(schema, payload);
  } catch (cause: unknown) {
    const text = `the payload is not a valid ${schema.name}: ${errorMessage(cause)}`;
    throw refuse("INVALID_REQUEST", text, { cause });
  }
}

/**
 * Converts responses to the replies that upstream's clients expect. Throws NO_ENTRY, NO_INVOCATION.
 */
export function repliesOf(target: Target, responses: readonly Uint8Array[]): readonly Uint8Array[] {
  const [response = NOTHING] = responses;
  switch (target.op) {
    case "object": {
      // Some clients treat an object without metadata as missing.
      const { obj = create(ObjDataSchema) } = fromBinary(ObjectResponseSchema, response);
      return [withNumbers(toBinary(ObjDataSchema, obj), target.object ?? "")];
    }
    case "entry":
      if (fromBinary(ValueResponseSchema, response).value !== undefined) return [response];
      throw refuse("NO_ENTRY", "entry not found");
    case "result": {
      const status = fromBinary(InvocationStatusSchema, response);
      if (status.response.byteLength > 0) return [status.response];
      const text = status.message === "" ? "the function has not answered yet" : status.message;
      throw refuse("NO_INVOCATION", text);
    }
    case "outcome":
      return [outcomeOf(response, target.idempotencyKey)];
    case "list":
      return responses;
    case "set":
    case "batch-set":
    case "invoke":
    case "invoke-async":
      return [response];
    default:
      return assertNever(target);
  }
}

/** Converts an encoded InvocationStatus to the reply that the call itself would get. */
function outcomeOf(status: Uint8Array, idempotencyKey: string): Uint8Array {
  const { state, code, reason, message, response } = fromBinary(InvocationStatusSchema, status);
  if (state === InvocationState.QUEUED || state === InvocationState.RUNNING)
    return failedInvocation(stillRunning(idempotencyKey), idempotencyKey);
  return code === 0 ? response : failedInvocation(new GrpcFailure(code, reason, message));
}

/**
 * Encodes a failed invocation as upstream's clients expect it: a normal reply with an error status.
 */
export function failedInvocation(failure: GrpcFailure, idempotencyKey = ""): Uint8Array {
  return encoded(InvocationResponseSchema, {
    status: STATUSES[failure.code] ?? ResponseStatus.SYSTEM_ERROR,
    payload: utf8Encode(failure.message),
    headers: { [FAULT_HEADER]: JSON.stringify(faultOf(failure, idempotencyKey)) },
  });
}

function faultOf(failure: GrpcFailure, idempotencyKey: string): ZenohFault {
  const { code: reason, message } = failure;
  if (failure.details.runningInvocation === idempotencyKey) return { status: 202, code: "RUNNING" };
  const { status, code, retryAfterSeconds } = restFromCall({
    code: failure.status,
    reason,
    message,
  });
  return { status, code, retryAfterSeconds };
}

const STATUSES: Readonly<Record<string, ResponseStatus>> = {
  FUNCTION_STATUS: ResponseStatus.APP_ERROR,
  INVALID_REQUEST: ResponseStatus.INVALID_REQUEST,
};
