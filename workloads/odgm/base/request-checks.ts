// What every request is checked for, whatever it asks for.
import { parseObjectId } from "#workloads/core/store/index.ts";

import { refuse } from "./errors.ts";

/** How names are treated. */
export interface NameSettings {
  readonly idLengthMax: number;
  readonly entryKeys: boolean;
}

/** The value, unless the bytes were no such message. */
export function wellFormed<T>(request: T | undefined): T {
  if (request === undefined) throw refuse("INVALID_REQUEST", "the request is malformed");
  return request;
}

/** The id in the form in which it is stored. Throws INVALID_OBJECT_ID. */
export function checkedId(id: string | undefined, settings: NameSettings): string {
  const parsed = parseObjectId(id, settings.idLengthMax);
  if (parsed.kind === "ok") return parsed.name;
  throw refuse("INVALID_OBJECT_ID", parsed.message);
}
