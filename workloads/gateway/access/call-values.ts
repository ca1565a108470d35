// Removes arguments, step results and error messages from inspected calls. They hold other callers'
// input and stack traces, which the right to read an object's state does not cover.
import { fromBinary, toBinary } from "@bufbuild/protobuf";

import type { StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { ListCallsResponseSchema, StoredCallSchema } from "#api/gen/oaas-calls_pb.ts";

import type { OutsideCall } from "./pass.ts";

type Viewer = Pick<OutsideCall, "maySeeCallValues">;

/**
 * Filters an oaas.ListCallsResponse to what this caller may see. Throws if the bytes are malformed.
 */
export function shownCallPage(response: Uint8Array, viewer: Viewer): Uint8Array {
  const page = fromBinary(ListCallsResponseSchema, response);
  for (const call of page.calls) hideValues(call, viewer);
  return toBinary(ListCallsResponseSchema, page);
}

/** Filters an oaas.StoredCall to what this caller may see. Throws if the bytes are malformed. */
export function shownCall(response: Uint8Array, viewer: Viewer): Uint8Array {
  const call = fromBinary(StoredCallSchema, response);
  hideValues(call, viewer);
  return toBinary(StoredCallSchema, call);
}

function hideValues(call: StoredCall, { maySeeCallValues }: Viewer): void {
  // A replay has the claims of the call's principal, which the owner of one object may not see.
  if (call.replay !== undefined && maySeeCallValues?.("") !== true) delete call.replay;
  if (maySeeCallValues?.(call.objectId) === true) return;
  delete call.replay;
  delete call.argument;
  for (const step of call.steps) delete step.result;
  if (call.lastError !== undefined) call.lastError.message = "";
}
