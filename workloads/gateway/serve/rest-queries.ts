// A listing of objects with the parameter `index`, which is a query. The member validates it.
import { utf8Decode } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { ObjectMetaEnvelope } from "#api/gen/oprc-data_pb.ts";
import { ListObjectsRequestSchema, ObjectMetaEnvelopeSchema } from "#api/gen/oprc-data_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import {
  encodeCursor,
  GrpcCode,
  parseIndexQuery,
  restFromCall,
} from "#workloads/core/net/rest/index.ts";

import { reader, type ApiRoute, type RestCall } from "./rest.ts";

const QUERY_PARAMETER = /(^|&)(index|where)=/;
const IGNORED: CallFault = {
  code: GrpcCode.unavailable,
  reason: "SHARD_NOT_READY",
  message: "queries are served once the data pods are upgraded",
};

/** Whether the query string of a listing asks for a query. */
export function isQuery(query: string): boolean {
  return QUERY_PARAMETER.test(query);
}

/** Answers with one page of a query. */
export function serveQuery(call: RestCall, route: ApiRoute): void {
  const parsed = parseIndexQuery(call.exchange.query);
  if (parsed.kind === "fault") {
    call.fault(parsed.fault);
    return;
  }
  const { prefix, ...page } = parsed.value;
  const { cls: clsId, partition: partitionId = 0 } = route.scope;
  const fields = { ...page, clsId, partitionId, objectIdPrefix: prefix };
  const request = encoded(ListObjectsRequestSchema, fields);
  const read = reader(ObjectMetaEnvelopeSchema);
  call.call({ method: Method.LIST_OBJECTS, route, request, read }, (envelopes) => {
    const { endsQuery = false, nextCursor } = envelopes.at(-1) ?? {};
    const more = nextCursor === undefined ? "" : `,"next_cursor":"${encodeCursor(nextCursor)}"`;
    if (endsQuery) call.json(`{"objects":[${envelopes.slice(0, -1).map(render).join()}]${more}}`);
    else call.fault(restFromCall(IGNORED));
  });
}

/** The member returns only fields that are JSON. They are copied, so that no number is rounded. */
function render({ objectId, version, entryCount, fields }: ObjectMetaEnvelope): string {
  const pairs = Object.entries(fields).map(
    ([key, { data }]) => `${JSON.stringify(key)}:${utf8Decode(data)}`,
  );
  const counts = `"version":${version},"entry_count":${entryCount}`;
  return `{"object_id":${JSON.stringify(objectId)},${counts},"fields":{${pairs.join()}}}`;
}
