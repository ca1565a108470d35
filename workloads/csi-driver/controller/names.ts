// Identifiers for the names that CSI callers choose. A repeated call has the same name, and so
// finds the object that the first call made.
import { createHash } from "node:crypto";

const OBJECT_NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** A hash of the name in the form of a UUID. */
export function nameUuidOf(name: string): string {
  const hex = createHash("sha256").update(name).digest("hex");
  const parts = [0, 8, 12, 16, 20, 32].map((at, index, all) => hex.slice(at, all[index + 1]));
  return parts.slice(0, 5).join("-");
}

/** The name of a volume's RawstorVolume. CSI allows any text; Kubernetes sends `pvc-UID`. */
export function volumeNameOf(name: string): string {
  return OBJECT_NAME.test(name) ? name : `csi-${nameUuidOf(name)}`;
}
