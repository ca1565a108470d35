// Objects and their entries over REST. Conditional writes are compare-and-set of the data service;
// a condition that it cannot express is refused.
import { create, fromBinary, type MessageShape } from "@bufbuild/protobuf";

import { assertNever, errorMessage } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { BatchSetValuesRequest, ValData } from "#api/gen/oprc-data_pb.ts";
import {
  BatchSetValuesRequestSchema,
  ListObjectsRequestSchema,
  ListValuesRequestSchema,
  ObjDataSchema,
  ObjectMetaEnvelopeSchema,
  SetKeyRequestSchema,
  SingleKeyRequestSchema,
  ValDataSchema,
  ValueEnvelopeSchema,
  ValueResponseSchema,
} from "#api/gen/oprc-data_pb.ts";
import { NAMESPACE_HEADER } from "#api/workload/oaas/classes/class-address.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import {
  decodeBatch,
  decodeValData,
  encodeCursor,
  encodeJsonSetRequest,
  encodeObjectRequest,
  encodeSetRequest,
  formatEtag,
  GrpcCode,
  isUnchanged,
  parseBodyFormat,
  parseListQuery,
  parsePrecondition,
  parseRangeQuery,
  parseWithoutRows,
  readObjectResponse,
  renderJson,
  renderObject,
  restFault,
  restFromCall,
  valDataToJson,
  withMetadata,
} from "#workloads/core/net/rest/index.ts";
import type { CallFault, EntityTag, FoundObject } from "#workloads/core/net/rest/index.ts";
import type { JsonDecoded, ObjectPlace } from "#workloads/core/net/rest/index.ts";

import { base64 } from "./base64.ts";
import { serveCallList, serveOwnInterrupt, serveResume, serveStoredCall } from "./rest-calls.ts";
import { serveErasure } from "./rest-erasure.ts";
import { serveFile } from "./rest-files.ts";
import { serveHttp } from "./rest-http.ts";
import { objectIdsAt, withCheckedId } from "./rest-ids.ts";
import { serveInvoke, serveResult } from "./rest-invocations.ts";
import { serveEvents } from "./rest-watches.ts";
import { isQuery, serveQuery } from "./rest-queries.ts";
import { headerOf, reader, type ApiRoute, type RestCall } from "./rest.ts";

/**
 * Caches need this header, because one entity tag covers several representations, and not every
 * caller sees every entry.
 */
const VARY = { vary: `accept, ${CALLER_HEADER}, ${NAMESPACE_HEADER}` };

type ObjectRoute<Kind extends ApiRoute["kind"]> = Extract<ApiRoute, { readonly kind: Kind }>;

const PROTOBUF = { "content-type": "application/x-protobuf" };
const JSON_TYPE = { "content-type": "application/json" };

/** The response of a write has no content to decode. */
const readNothing = (): undefined => undefined;

/** Serves every route of a class and its objects. */
export function serveApi(call: RestCall, matched: ApiRoute): void {
  const route = withCheckedId(call, matched);
  if (route !== undefined) call.admit(route, () => serveAdmitted(call, route));
}

function serveAdmitted(call: RestCall, route: ApiRoute): void {
  switch (route.kind) {
    case "list-objects":
      if (isQuery(call.exchange.query)) serveQuery(call, route);
      else listObjects(call, route);
      return;
    case "object":
      if (route.verb === "get") getObject(call, route);
      else if (route.verb === "put") putObject(call, route);
      else deleteObject(call, route);
      return;
    case "entries":
      listEntries(call, route);
      return;
    case "entry":
      if (route.verb === "get") getEntry(call, route);
      else if (route.verb === "put") putEntry(call, route);
      else deleteEntry(call, route);
      return;
    case "file":
      serveFile(call, route);
      return;
    case "erasure":
      serveErasure(call, route);
      return;
    case "batch-set":
      batchSet(call, route);
      return;
    case "invoke-class":
    case "invoke-object":
      serveInvoke(call, route);
      return;
    case "http-class":
    case "http-object":
      serveHttp(call, route);
      return;
    case "feed":
    case "presence":
    case "stream":
    case "watch-class":
    case "watch":
    case "changes":
      serveEvents(call, route);
      return;
    case "calls":
      serveCallList(call, route);
      return;
    case "resume-calls":
      serveResume(call, route);
      return;
    case "call":
    case "cancel-call":
    case "retry-call":
    case "interrupt-call":
      serveStoredCall(call, route);
      return;
    case "interrupt-own":
      serveOwnInterrupt(call, route);
      return;
    case "result":
      serveResult(call, route);
      return;
    default:
      assertNever(route);
  }
}

/** The fields that every request of the data service begins with. */
function scopeOf(route: ApiRoute): { readonly clsId: string; readonly partitionId: number } {
  return { clsId: route.scope.cls, partitionId: route.scope.partition ?? 0 };
}

/** The object's address, with the entity tag that a conditional write expects. */
function placeOf(route: ObjectRoute<"object">, tag: EntityTag | undefined): ObjectPlace {
  const { scope, object } = route;
  return { cls: scope.cls, partition: scope.partition ?? 0, object, tag };
}

function acceptsJson(call: RestCall): boolean {
  return (headerOf(call.exchange, "accept") ?? "").includes("application/json");
}

/** The precondition of a write. `tag` is undefined if there is none. */
interface Expected {
  readonly tag: EntityTag | undefined;
}

/** Parses a write's precondition. Answers the call itself if the condition is malformed. */
function expectedContent(call: RestCall): Expected | undefined {
  const parsed = parsePrecondition({
    ifMatch: headerOf(call.exchange, "if-match"),
    ifNoneMatch: headerOf(call.exchange, "if-none-match"),
  });
  if (parsed.kind === "fault") {
    call.fault(parsed.fault);
    return undefined;
  }
  switch (parsed.value.kind) {
    case "none":
      return { tag: undefined };
    case "absent":
      return { tag: { version: 0n } };
    case "content":
      return { tag: parsed.value.tag };
    default:
      return assertNever(parsed.value);
  }
}

/** Maps ABORTED to 412 for a conditional write, where it means that the condition failed. */
function conditionFailed(call: RestCall, conditional: boolean): (fault: CallFault) => boolean {
  return (fault) => {
    if (!conditional || fault.code !== GrpcCode.aborted) return false;
    call.fault(restFault(412, "VERSION_MISMATCH", fault.message));
    return true;
  };
}

function getObject(call: RestCall, route: ObjectRoute<"object">): void {
  const withoutRows = parseWithoutRows(call.exchange.query);
  if (withoutRows.kind === "fault") {
    call.fault(withoutRows.fault);
    return;
  }
  const place = placeOf(route, undefined);
  const read = (response: Uint8Array): ObjectAnswer | undefined => {
    const found = readObjectResponse(response);
    return found === undefined ? undefined : answerOf(call, place, found);
  };
  const request = encodeObjectRequest(place, withoutRows.value);
  call.call({ method: Method.GET, route, request, read }, ([answer]) => {
    if (answer === undefined) {
      call.fault(restFault(404, "NO_OBJECT", `object "${route.object}" does not exist`));
    } else {
      call.respond(answer.status, answer.headers, answer.body);
    }
  });
}

interface ObjectAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

/** Builds the response for an object. Throws if the object's bytes are malformed. */
function answerOf(call: RestCall, place: ObjectPlace, { object, tag }: FoundObject): ObjectAnswer {
  const headers = tag === undefined ? VARY : { ...VARY, etag: formatEtag(tag) };
  if (tag !== undefined && isUnchanged(headerOf(call.exchange, "if-none-match"), tag)) {
    return { status: 304, headers };
  }
  const isJson = acceptsJson(call);
  const body = isJson ? renderObject(object, place, base64) : withMetadata(object, place);
  return { status: 200, headers: { ...(isJson ? JSON_TYPE : PROTOBUF), ...headers }, body };
}

/** The entity tag of the content that was read; undefined if the response has no version. */
function tagOf(
  response:
    | {
        readonly objectVersion?: bigint | undefined;
        readonly objectDigest?: Uint8Array | undefined;
      }
    | undefined,
): EntityTag | undefined {
  const { objectVersion: version, objectDigest: digest } = response ?? {};
  return version === undefined ? undefined : { version, digest };
}

function putObject(call: RestCall, route: ObjectRoute<"object">): void {
  const expected = expectedContent(call);
  if (expected === undefined) return;
  const format = parseBodyFormat(headerOf(call.exchange, "content-type"));
  if (format === undefined) {
    refuseType(call, "application/json, application/x-protobuf or application/octet-stream");
    return;
  }
  const place = placeOf(route, expected.tag);
  call.withBody((body) => {
    const request =
      format === "json"
        ? fromJson(call, encodeJsonSetRequest(place, body.toString("utf8"), base64))
        : fromProtobuf(call, ObjDataSchema, body) && encodeSetRequest(place, body);
    if (request === undefined) return;
    const failed = conditionFailed(call, expected.tag !== undefined);
    call.call({ method: Method.SET, route, request, read: readNothing, failed }, () =>
      call.respond(200),
    );
  });
}

function expectedFields(tag: EntityTag | undefined): {
  readonly expectedObjectVersion?: bigint;
  readonly expectedObjectDigest?: Uint8Array;
} {
  if (tag === undefined) return {};
  const { version: expectedObjectVersion, digest } = tag;
  if (digest === undefined) return { expectedObjectVersion };
  return { expectedObjectVersion, expectedObjectDigest: digest };
}

function deleteObject(call: RestCall, route: ObjectRoute<"object">): void {
  const expected = expectedContent(call);
  if (expected === undefined) return;
  const { tag } = expected;
  call.call(
    {
      method: Method.DELETE,
      route,
      request: encodeObjectRequest(placeOf(route, tag)),
      read: readNothing,
      failed: conditionFailed(call, tag !== undefined),
    },
    () => call.respond(204),
  );
}

function listObjects(call: RestCall, route: ObjectRoute<"list-objects">): void {
  const parsed = parseListQuery(call.exchange.query, objectIdsAt(call, route));
  if (parsed.kind === "fault") {
    call.fault(parsed.fault);
    return;
  }
  const { prefix, limit, cursor } = parsed.value;
  call.call(
    {
      method: Method.LIST_OBJECTS,
      route,
      request: encoded(ListObjectsRequestSchema, {
        ...scopeOf(route),
        limit,
        allowShortPage: true,
        ...(prefix === "" ? {} : { objectIdPrefix: prefix }),
        ...(cursor === undefined ? {} : { cursor }),
      }),
      read: reader(ObjectMetaEnvelopeSchema),
    },
    (envelopes) => {
      // The last message of a short page has only the cursor.
      const listed = envelopes.filter(({ objectId }) => objectId !== "");
      const objects = listed.map((envelope) => ({
        object_id: envelope.objectId,
        version: envelope.version,
        entry_count: envelope.entryCount,
      }));
      call.json(renderJson({ objects, ...nextCursor(envelopes.at(-1)?.nextCursor) }));
    },
  );
}

function nextCursor(cursor: Uint8Array | undefined): { readonly next_cursor?: string } {
  return cursor === undefined ? {} : { next_cursor: encodeCursor(cursor) };
}

const RANGE_IGNORED: CallFault = {
  code: GrpcCode.unavailable,
  reason: "SHARD_NOT_READY",
  message: "start, end and reverse are served once the data pods are upgraded",
};

function listEntries(call: RestCall, route: ObjectRoute<"entries">): void {
  const parsed = parseListQuery(call.exchange.query, "entries");
  if (parsed.kind === "fault") {
    call.fault(parsed.fault);
    return;
  }
  const range = parseRangeQuery(call.exchange.query);
  if (range.kind === "fault") {
    call.fault(range.fault);
    return;
  }
  const { prefix, limit, cursor } = parsed.value;
  call.call(
    {
      method: Method.LIST_VALUES,
      route,
      request: encoded(ListValuesRequestSchema, {
        ...scopeOf(route),
        ...range.value,
        objectId: route.object,
        limit,
        ...(prefix === "" ? {} : { keyPrefix: prefix }),
        ...(cursor === undefined ? {} : { cursor }),
      }),
      read: reader(ValueEnvelopeSchema),
    },
    (envelopes) => {
      if (Object.keys(range.value).length > 0 && envelopes.some(({ ranged }) => !ranged)) {
        call.fault(restFromCall(RANGE_IGNORED));
        return;
      }
      const entries = envelopes.map((envelope) => ({
        key: envelope.key,
        value: envelope.value === undefined ? null : valDataToJson(envelope.value, base64),
        version: envelope.version,
      }));
      call.json(renderJson({ entries, ...nextCursor(envelopes.at(-1)?.nextCursor) }));
    },
  );
}

/** Header with the type of a value whose bytes are the body. */
const VALUE_TYPE_HEADER = "x-oprc-value-type";

function getEntry(call: RestCall, route: ObjectRoute<"entry">): void {
  call.call(
    {
      method: Method.GET_VALUE,
      route,
      request: encoded(SingleKeyRequestSchema, {
        ...scopeOf(route),
        objectId: route.object,
        key: route.key,
      }),
      read: reader(ValueResponseSchema),
    },
    ([response]) => {
      const value = response?.value;
      if (value === undefined) {
        const message = `object "${route.object}" has no entry "${route.key}"`;
        call.fault(restFault(404, "NO_ENTRY", message));
        return;
      }
      const tag = tagOf(response);
      const headers = {
        ...VARY,
        [VALUE_TYPE_HEADER]: String(value.type),
        ...(tag === undefined ? {} : { etag: formatEtag(tag) }),
      };
      if (tag !== undefined && isUnchanged(headerOf(call.exchange, "if-none-match"), tag)) {
        call.respond(304, headers);
      } else if (acceptsJson(call)) {
        call.json(renderJson(valDataToJson(value, base64)), headers);
      } else {
        call.respond(200, { ...headers, "content-type": "application/octet-stream" }, value.data);
      }
    },
  );
}

/** Reads a value from the body: a ValData in JSON or protobuf, or otherwise the raw bytes. */
function readValue(call: RestCall, body: Buffer): ValData | undefined {
  const type = (headerOf(call.exchange, "content-type") ?? "")
    .split(";", 1)[0]
    ?.trim()
    .toLowerCase();
  if (type === "application/json") {
    return fromJson(call, decodeValData(body.toString("utf8"), base64));
  }
  if (type === "application/x-protobuf") return fromProtobuf(call, ValDataSchema, body);
  return create(ValDataSchema, { data: body });
}

function putEntry(call: RestCall, route: ObjectRoute<"entry">): void {
  const expected = expectedContent(call);
  if (expected === undefined) return;
  call.withBody((body) => {
    const value = readValue(call, body);
    if (value === undefined) return;
    if (expected.tag !== undefined) {
      const values = Object.fromEntries([[route.key, value]]);
      const batch = create(BatchSetValuesRequestSchema, { values });
      sendBatch(call, route, { batch, tag: expected.tag, status: 200 });
      return;
    }
    call.call(
      {
        method: Method.SET_VALUE,
        route,
        request: encoded(SetKeyRequestSchema, {
          ...scopeOf(route),
          objectId: route.object,
          key: route.key,
          value,
        }),
        read: readNothing,
      },
      () => call.respond(200),
    );
  });
}

function deleteEntry(call: RestCall, route: ObjectRoute<"entry">): void {
  const expected = expectedContent(call);
  if (expected === undefined) return;
  if (expected.tag !== undefined) {
    const batch = create(BatchSetValuesRequestSchema, { deleteKeys: [route.key] });
    sendBatch(call, route, { batch, tag: expected.tag, status: 204 });
    return;
  }
  call.call(
    {
      method: Method.DELETE_VALUE,
      route,
      request: encoded(SingleKeyRequestSchema, {
        ...scopeOf(route),
        objectId: route.object,
        key: route.key,
      }),
      read: readNothing,
    },
    () => call.respond(204),
  );
}

function batchSet(call: RestCall, route: ObjectRoute<"batch-set">): void {
  const expected = expectedContent(call);
  if (expected === undefined) return;
  const format = parseBodyFormat(headerOf(call.exchange, "content-type"));
  if (format === undefined) {
    refuseType(call, "application/json or application/x-protobuf");
    return;
  }
  call.withBody((body) => {
    const batch =
      format === "json"
        ? fromJson(call, decodeBatch(body.toString("utf8"), base64))
        : fromProtobuf(call, BatchSetValuesRequestSchema, body);
    if (batch === undefined) return;
    const { expectedObjectVersion: version, expectedObjectDigest: digest } = batch;
    const own = version === undefined ? undefined : { version, digest };
    sendBatch(call, route, { batch, tag: expected.tag ?? own, status: 200 });
  });
}

function sendBatch(
  call: RestCall,
  route: ObjectRoute<"entry" | "batch-set">,
  what: {
    readonly batch: BatchSetValuesRequest;
    readonly tag: EntityTag | undefined;
    readonly status: number;
  },
): void {
  const { values, deleteKeys } = what.batch;
  call.call(
    {
      method: Method.BATCH_SET_VALUES,
      route,
      request: encoded(BatchSetValuesRequestSchema, {
        ...scopeOf(route),
        objectId: route.object,
        values,
        deleteKeys,
        ...expectedFields(what.tag),
      }),
      read: readNothing,
      failed: conditionFailed(call, what.tag !== undefined),
    },
    () => call.respond(what.status),
  );
}

function refuseType(call: RestCall, types: string): void {
  call.fault(restFault(415, "UNSUPPORTED_MEDIA_TYPE", `the body must be ${types}`));
}

function fromJson<T>(call: RestCall, decoded: JsonDecoded<T>): T | undefined {
  if (decoded.kind === "ok") return decoded.value;
  call.fault(restFault(422, "DECODE_ERROR", decoded.message));
  return undefined;
}

function fromProtobuf<
  Schema extends typeof ObjDataSchema | typeof ValDataSchema | typeof BatchSetValuesRequestSchema,
>(call: RestCall, schema: Schema, body: Buffer): MessageShape<Schema> | undefined {
  try {
    return fromBinary(schema, body);
  } catch (cause: unknown) {
    call.fault(restFault(422, "INVALID_PROTOBUF", errorMessage(cause)));
    return undefined;
  }
}
