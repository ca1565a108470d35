// The space that the copies of a volume take on their targets.
import type { RawstorMapSpec } from "../rawstor/v1alpha1/index.ts";

/** The bytes that a target needs for one copy of the volume. */
export function copyBytesOf({ sizeBytes }: RawstorMapSpec): number {
  return sizeBytes;
}
