// One request for each REST route and gRPC method, all aimed at one object of bank.Wallet.
import { create, fromBinary, toBinary, type DescMethod } from "@bufbuild/protobuf";

import { Events } from "#api/gen/oaas-events_pb.ts";
import { Invocations } from "#api/gen/oaas-invocation_pb.ts";
import { CallBatchSchema, Method, ReplyBatchSchema } from "#api/gen/oaas-stream_pb.ts";
import { DataService } from "#api/gen/oprc-data_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";

import type { ProbeResult } from "./neighbor.ts";

/** Headers and body of an HTTP/2 request. */
export interface RawRequest {
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | undefined;
}

const AMOUNT = Buffer.from("1");
const VALUE = { data: AMOUNT.toString("base64"), type: 0 };

/** The routes of docs/rest.md below this base path. */
export function restRequests(base: string, id: string): readonly RawRequest[] {
  const object = `/objects/${id}`;
  const routes: readonly (readonly [string, string, unknown?])[] = [
    ["GET", "/objects"],
    ["GET", object],
    ["HEAD", object],
    ["PUT", object, { entries: { balance: VALUE } }],
    ["DELETE", object],
    ["GET", `${object}/entries`],
    ["GET", `${object}/entries/balance`],
    ["PUT", `${object}/entries/balance`, VALUE],
    ["DELETE", `${object}/entries/balance`],
    ["POST", `${object}/batch-set`, { values: { balance: VALUE } }],
    ["GET", `${object}/changes`],
    ...[object, ""].flatMap((on) => [
      ["POST", `${on}/invokes/spend`, 1] as const,
      ["POST", `${on}/invokes`, 1] as const,
      ["PUT", `${on}/invokes/spend/async/first`, 1] as const,
      ["GET", `${on}/results/spend/async/first`] as const,
      ["GET", `${on}/calls`] as const,
      ["GET", `${on}/calls/first`] as const,
      ["POST", `${on}/calls/first/cancel`] as const,
      ["POST", `${on}/calls/first/retry`] as const,
    ]),
  ];
  return routes.map(([method, path, body]) => ({
    headers: { ":method": method, ":path": base + path, "content-type": "application/json" },
    body: body === undefined ? undefined : Buffer.from(JSON.stringify(body)),
  }));
}

/** The methods of the data plane that name a class. */
export const CLASS_METHODS: readonly DescMethod[] = [DataService, OprcFunction, Events, Invocations]
  .flatMap((service) => service.methods)
  .filter(({ input }) => "clsId" in input.field);

/** A request of this method that would change the balance if the method can. */
export function encodedRequest({ input }: DescMethod, objectId: string): Uint8Array {
  const value = { data: AMOUNT };
  const entry = { key: "balance", value, values: { balance: value } };
  const call = { fnId: "spend", payload: AMOUNT, invocationId: "first" };
  const object = { entries: entry.values };
  return toBinary(
    input,
    create(input, { clsId: "bank.Wallet", objectId, object, ...entry, ...call }),
  );
}

/** A gRPC call of one message. */
export function grpcRequest(path: string, message: Uint8Array): RawRequest {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return {
    headers: {
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
    },
    body: Buffer.concat([prefix, message]),
  };
}

/** The path of a gRPC method. */
export function pathOf(method: DescMethod): string {
  return `/${method.parent.typeName}/${method.name}`;
}

/** A write in a batched stream that claims to come from a member or gateway. */
export function streamRequest(
  service: "DataStream" | "Link",
  id: string,
  headers: Readonly<Record<string, string>>,
): RawRequest {
  const request = encodedRequest(DataService.method.set, id);
  const call = { id: 1n, method: Method.SET, request, headers, forwarded: true, exactIds: true };
  const batch = toBinary(CallBatchSchema, create(CallBatchSchema, { calls: [call] }));
  return grpcRequest(`/oaas.${service}/Exchange`, batch);
}

/** The gRPC code of the call in a batched stream, or of the stream if it has no reply. */
export function streamCode({ headers, body }: ProbeResult): number {
  if (body.length === 0) return Number(headers["grpc-status"]);
  const { replies } = fromBinary(ReplyBatchSchema, body.subarray(5, 5 + body.readUInt32BE(1)));
  return replies[0]?.code ?? Number.NaN;
}
