import { WireWriter } from "#workloads/core/net/protobuf/index.ts";

/** The fields of an oprc.ObjectInvocationRequest, or without `objectId` an InvocationRequest. */
export interface InvokeFields {
  readonly partitionId: number;
  readonly clsId: string;
  readonly fnId: string;
  readonly options: Readonly<Record<string, string>>;
  readonly payload: Uint8Array;
  readonly objectId?: string | undefined;
}

const FIELDS_BYTES = 128;

/** Encodes a call to the same bytes as the generated codec, which takes several times as long. */
export function encodeInvokeRequest(call: InvokeFields): Uint8Array {
  const { partitionId, clsId, fnId, options, payload, objectId } = call;
  const writer = new WireWriter(payload.byteLength + FIELDS_BYTES);
  if (partitionId !== 0) writer.varint(1, partitionId);
  if (clsId !== "") writer.text(3, clsId);
  if (fnId !== "") writer.text(4, fnId);
  for (const [name, value] of Object.entries(options)) {
    writer.message(5, (entry) => entry.text(1, name).text(2, value));
  }
  if (payload.byteLength > 0) writer.bytes(6, payload);
  if (objectId !== undefined) writer.text(7, objectId);
  return writer.finish();
}
