// The address of the object that a request is for.
import type { EntityTag } from "./query.ts";

/** An object, and the content that a write expects of it; undefined = any. */
export interface ObjectPlace {
  readonly cls: string;
  readonly partition: number;
  readonly object: string;
  readonly tag: EntityTag | undefined;
}
