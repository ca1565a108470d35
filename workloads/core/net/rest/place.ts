// The address of the object that a request is for.
import type { EntityTag } from "./query.ts";

/**
 * The address of an object, and the entity tag that a write expects. An undefined tag matches any
 * content.
 */
export interface ObjectPlace {
  readonly cls: string;
  readonly partition: number;
  readonly object: string;
  readonly tag: EntityTag | undefined;
}
