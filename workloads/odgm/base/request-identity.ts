// Builds the identity by which a repeated write is recognised: the call's validated identity and
// the fingerprint of the write.
import { fromBinary } from "@bufbuild/protobuf";

import { errorMessage, utf8Encode } from "#api/base/index.ts";
import { SessionRequestSchema, type SessionRequest } from "#api/gen/oaas-stream_pb.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import {
  isIdempotencyKey,
  requestFingerprintInput,
} from "#workloads/core/grid/call-metadata/index.ts";
import type { RequestIdentity } from "#workloads/core/grid/raft/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { xxh3, xxh128Text } from "#workloads/platform/hash/index.ts";

import { refuse } from "../base/errors.ts";
import type { DataCall } from "./call.ts";

/** Longest name of a client session, in bytes. */
const SESSION_BYTES_MAX = 64;

/** The identity under which a shard remembers this write. Throws INVALID_IDEMPOTENCY_KEY. */
export function identityOf(call: DataCall, write: ObjectWrite): RequestIdentity | undefined {
  const { identity, method } = call;
  if (identity === undefined) return undefined;
  if (identity.kind === "session") {
    const { session, sequence, settledBelow } = identity;
    if (isSession(session) && sequence >= 1 && settledBelow >= 1) return identity;
    throw refuse("INVALID_REQUEST", "the session or its numbers are malformed");
  }
  const { key } = identity;
  if (!isIdempotencyKey(key)) {
    throw refuse("INVALID_IDEMPOTENCY_KEY", "an idempotency key is 1 to 255 visible characters");
  }
  // The method is part of the digest, because a different method has a different response and so is
  // a different request.
  const fingerprint = xxh128Text(utf8Encode(`${method} ${requestFingerprintInput(write)}`), "hex");
  return { kind: "key", key, fingerprint, slot: slotOf(xxh3, write.id) };
}

/**
 * The id under which a partition remembers this invocation; undefined if it came without one.
 * Throws INVALID_IDEMPOTENCY_KEY.
 */
export function invocationIdOf({ identity }: DataCall): string | undefined {
  if (identity === undefined) return undefined;
  // The space keeps a session's ids apart from keys, which have none.
  if (identity.kind === "session") return `${identity.session} ${identity.sequence}`;
  if (isIdempotencyKey(identity.key)) return identity.key;
  throw refuse("INVALID_IDEMPOTENCY_KEY", "an idempotency key is 1 to 255 visible characters");
}

/** Returns the token of the exclusive call, if the token belongs to the object that is written. */
export function tokenOf(call: DataCall, cls: string, id: string): ExclusiveToken | undefined {
  const { token } = call;
  return token?.cls === cls && token.object === id ? token : undefined;
}

/** Decodes the request of OPEN_SESSION and CLOSE_SESSION. Throws INVALID_REQUEST. */
export function decodeSessionRequest(bytes: Uint8Array): SessionRequest {
  let request: SessionRequest;
  try {
    request = fromBinary(SessionRequestSchema, bytes);
  } catch (cause: unknown) {
    throw refuse("INVALID_REQUEST", `malformed session request: ${errorMessage(cause)}`, { cause });
  }
  if (isSession(request.session)) return request;
  throw refuse("INVALID_REQUEST", `a session has a name of 1 to ${SESSION_BYTES_MAX} bytes`);
}

function isSession(name: string): boolean {
  return name !== "" && utf8Encode(name).byteLength <= SESSION_BYTES_MAX;
}
