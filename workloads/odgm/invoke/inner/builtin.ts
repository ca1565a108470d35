// The built-in functions new, get, update and delete, and a Collection's add, remove and list. They
// use JSON instead of the messages of the data service, for callers and macros that can only call
// functions.
import { fromBinary, type DescMessage, type MessageInitShape } from "@bufbuild/protobuf";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import {
  BatchSetValuesRequestSchema,
  ListValuesRequestSchema,
  ObjectResponseSchema,
  SetObjectRequestSchema,
  SingleObjectRequestSchema,
  ValType,
} from "#api/gen/oprc-data_pb.ts";
import { parseExactJson } from "#api/workload/oaas/classes/exact-json.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import { EXCLUSIVE_HEADER, parseExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import { entryOfJson, jsonOfEntry } from "#workloads/core/grid/entries/index.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";
import { xxh128Text } from "#workloads/platform/hash/index.ts";
import { utf8Encode } from "#api/base/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";

import { refuse } from "../../base/errors.ts";
import type { CallEnded } from "../function-call.ts";
import { jsonResponse, parsePayload } from "./answer.ts";
import { entryTypes } from "./entry-types.ts";
import type { InnerHost, InnerJob } from "./inner-job.ts";
import { textsWithLongNumbers } from "./long-numbers.ts";
import { addedEntries, memberKeys, memberPage, memberRange } from "./members.ts";

/** Runs a built-in function. Throws if the call is refused. */
export function runBuiltin(host: InnerHost, job: InnerJob, done: CallEnded): () => void {
  const { fn, request } = job;
  const { objectId: given = "" } = request;
  if (fn.builtin !== "New" && given === "") {
    const text = `function "${fn.name}" is called on an object, and the call names none`;
    throw refuse("OBJECT_REQUIRED", text);
  }
  const objectId = given === "" ? newId(job) : given;
  const place = { clsId: request.clsId, partitionId: request.partitionId, objectId };
  switch (fn.builtin) {
    case "New": {
      const object = { entries: entriesOf(host, job) };
      const asked = { ...place, object, expectedObjectVersion: 0n };
      const ref = `${place.clsId}/${place.partitionId}/${objectId}`;
      return ask(host, job, [Method.SET, SetObjectRequestSchema, asked], () => ref, done);
    }
    case "Update": {
      const asked = { ...place, values: entriesOf(host, job) };
      const called = [Method.BATCH_SET_VALUES, BatchSetValuesRequestSchema, asked] as const;
      return ask(host, job, called, () => null, done);
    }
    case "Delete":
      return ask(host, job, [Method.DELETE, SingleObjectRequestSchema, place], () => null, done);
    case "Add":
    case "Remove": {
      const { spec } = host.collection(request.clsId);
      const asked =
        fn.builtin === "Add"
          ? { ...place, values: addedEntries(spec, request.payload) }
          : { ...place, deleteKeys: memberKeys(spec, request.payload) };
      const called = [Method.BATCH_SET_VALUES, BatchSetValuesRequestSchema, asked] as const;
      return ask(host, job, called, () => null, done);
    }
    case "List": {
      const asked = { ...place, ...memberRange(request.payload) };
      const called = [Method.LIST_VALUES, ListValuesRequestSchema, asked] as const;
      return ask(host, job, called, memberPage, done);
    }
    case "Get":
      return ask(
        host,
        job,
        [Method.GET, SingleObjectRequestSchema, place],
        ([response = new Uint8Array(0)]) => objectJson(host, request.clsId, response),
        done,
      );
    default: {
      const text = `function "${fn.name}" is the built-in ${fn.builtin}, which this data pod lacks`;
      throw refuse("UNSUPPORTED", `${text}; use the image of the operator's release`);
    }
  }
}

/** A new id. It is derived from the invocation id if there is one, so that a retry repeats it. */
function newId({ call }: InnerJob): string {
  const id = call.headers[INVOCATION_HEADER];
  if (id === undefined) return crypto.randomUUID();
  return Buffer.from(xxh128Text(utf8Encode(id)), "latin1").toString("hex");
}

function entriesOf({ collection }: InnerHost, { request }: InnerJob) {
  const value = parsePayload(request.payload) ?? {};
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw refuse("INVALID_REQUEST", "the payload must be a JSON object: entries by name");
  }
  const types = entryTypes(collection(request.clsId).spec);
  const exact = textsWithLongNumbers(request.payload);
  const entries = Object.entries(value).map(([key, entry]) => {
    const type = types.get(key);
    const data = entryOfJson(type, exact.get(key) ?? JSON.stringify(entry));
    if (data !== undefined) return [key, { data }] as const;
    throw refuse(
      "INVALID_ENTRY",
      `entry "${key}": ${JSON.stringify(entry)} is not a valid ${type ?? "JSON"}`,
    );
  });
  return Object.fromEntries(entries);
}

function objectJson({ collection }: InnerHost, cls: string, response: Uint8Array): unknown {
  const types = entryTypes(collection(cls).spec);
  const { obj } = fromBinary(ObjectResponseSchema, response);
  const entries = Object.entries(obj?.entries ?? {})
    // Skip CRDT documents, which only their library can read.
    .filter(([, { type }]) => type === ValType.BYTE)
    .map(([key, { data }]) => [key, jsonOfEntry(types.get(key), data, parseExactJson)]);
  return Object.fromEntries(entries);
}

function ask<T extends DescMessage>(
  { call }: InnerHost,
  { call: given, timeLimitMs }: InnerJob,
  [method, schema, fields]: readonly [Method, T, MessageInitShape<T>],
  answer: (responses: readonly Uint8Array[]) => unknown,
  done: CallEnded,
): () => void {
  const { headers } = given;
  const id = headers[INVOCATION_HEADER];
  const token = headers[EXCLUSIVE_HEADER];
  const isRead = method === Method.GET || method === Method.LIST_VALUES;
  const cancel = call(
    {
      method,
      request: encoded(schema, fields),
      timeoutMs: Math.min(given.timeoutMs, timeLimitMs),
      forwarded: false,
      isFromMember: false,
      isOwn: true,
      headers,
      identity: id === undefined || isRead ? undefined : { kind: "key", key: id },
      token: token === undefined ? undefined : parseExclusiveToken(token),
    },
    {
      ok: (responses) => done(jsonResponse(answer(responses)), "decided"),
      fail: (failure) => done(failure, isNotDone(failure.code) ? "undone" : "decided"),
    },
  );
  return () => cancel?.();
}
