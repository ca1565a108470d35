// The object of a method, as it travels with the runner's call and answer. The member reads and
// writes the run's stage with the rights of the function. It need not ask where the object is now,
// because the barrier and the commit of the run check that.
import { Method } from "#api/gen/oaas-stream_pb.ts";

import type { DataCall } from "../base/call.ts";
import { refuse } from "../base/errors.ts";
import type { OwnObjects, StagedRun } from "../invoke/runner-call.ts";
import { checkNotErased } from "../shards/erasure.ts";
import { readWithoutRows, responseOf } from "./answers.ts";
import { admit } from "./authorize.ts";
import { hiddenFromCaller } from "./class-state.ts";
import { decodeWrite, type DecodeSettings } from "./decode.ts";
import { checkedWrite, type WriteHost } from "./write-checks.ts";

const NOTHING = new Uint8Array(0);

/** Reads the object of a run without its rows. See {@link OwnObjects.read}. */
export function readOwnObject(
  { member, callers }: WriteHost,
  { at, staged }: StagedRun,
  headers: DataCall["headers"],
): ReturnType<OwnObjects["read"]> {
  const { shard, object = "" } = at;
  // The class may have been disabled while the call waited for its turn.
  const collection = member.collection(at.collection.name);
  const call = admit([collection], callers, ownCall(Method.GET, NOTHING, headers));
  checkNotErased(shard, object);
  const hidden = hiddenFromCaller(collection.spec, callers, call);
  return readWithoutRows({ collection, shard: staged, hidden }, object);
}

/** Stages the write of a runner's answer. See {@link OwnObjects.write}. */
export function writeOwnObject(
  host: WriteHost & { readonly decoding: DecodeSettings },
  { at, staged }: StagedRun,
  headers: DataCall["headers"],
  request: Uint8Array,
): void {
  const { shard, object } = at;
  const collection = host.member.collection(at.collection.name);
  const asked = ownCall(Method.BATCH_SET_VALUES, request, headers);
  const call = admit([collection], host.callers, asked);
  const decoded = decodeWrite(call.method, request, host.decoding);
  const { id } = decoded.write;
  if (id !== object || decoded.request.cls !== collection.name) {
    throw refuse("INVALID_REQUEST", `the answer for object "${object}" writes another object`);
  }
  const { write, hidden } = checkedWrite(host, call, { collection, shard }, decoded.write);
  responseOf({ collection, shard, hidden, id }, staged.write(write, undefined, false));
}

function ownCall(method: Method, request: Uint8Array, headers: DataCall["headers"]): DataCall {
  const timeoutMs = Infinity;
  return { method, request, headers, timeoutMs, forwarded: false, isFromMember: false };
}
