// The checks that apply to every request.
import { fromBinary, type DescMessage, type MessageShape } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import { parseId, type ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";

import { refuse } from "./errors.ts";

/** The settings for validating object ids and entry keys. */
export interface NameSettings {
  readonly idLengthMax: number;
  readonly entryKeys: boolean;
  /** See `OdgmConfig.isPrivate`. */
  readonly isPrivate?: boolean;
}

/** The message for a request that cannot be decoded. */
export const MALFORMED = "the request is malformed";

/** Returns a decoded request. Throws if decoding has failed. */
export function wellFormed<T>(request: T | undefined): T {
  if (request === undefined) throw refuse("INVALID_REQUEST", MALFORMED);
  return request;
}

/** Decodes a request. Throws INVALID_REQUEST, whose text begins with `problem`. */
export function decodeRequestAs<Schema extends DescMessage>(
  schema: Schema,
  bytes: Uint8Array,
  problem = "malformed request",
): MessageShape<Schema> {
  try {
    return fromBinary(schema, bytes);
  } catch (cause: unknown) {
    throw refuse("INVALID_REQUEST", `${problem}: ${errorMessage(cause)}`, { cause });
  }
}

/** The id in the form in which it is stored. Throws INVALID_OBJECT_ID. */
export function checkedId(id: string | undefined, rule: ObjectIds, settings: NameSettings): string {
  const parsed = parseId(rule, id ?? "", settings.idLengthMax);
  if (parsed.kind === "ok") return parsed.id;
  throw refuse("INVALID_OBJECT_ID", parsed.message);
}
