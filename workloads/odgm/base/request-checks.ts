// The checks that apply to every request.
import type { ObjectIds } from "#api/workload/oaas/classes/object-ids.ts";
import { parseId } from "#api/workload/oaas/classes/object-ids.ts";

import { refuse } from "./errors.ts";

/** The settings for validating object ids and entry keys. */
export interface NameSettings {
  readonly idLengthMax: number;
  readonly entryKeys: boolean;
  /** See `OdgmConfig.isPrivate`. */
  readonly isPrivate?: boolean;
}

/** Returns a decoded request. Throws if decoding has failed. */
export function wellFormed<T>(request: T | undefined): T {
  if (request === undefined) throw refuse("INVALID_REQUEST", "the request is malformed");
  return request;
}

/** The id in the form in which it is stored. Throws INVALID_OBJECT_ID. */
export function checkedId(id: string | undefined, rule: ObjectIds, settings: NameSettings): string {
  const parsed = parseId(rule, id ?? "", settings.idLengthMax);
  if (parsed.kind === "ok") return parsed.id;
  throw refuse("INVALID_OBJECT_ID", parsed.message);
}
