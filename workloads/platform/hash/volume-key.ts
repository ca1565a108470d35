// Derives the keys of Rawstor volumes. All targets of a cluster share one key, from which each
// volume's key is derived. A client that knows one volume's key therefore cannot open another
// volume.
import { createHmac, timingSafeEqual } from "node:crypto";

/** Derives a volume's key from the cluster's key. The key of the zero id is the administrator's. */
export function volumeKeyOf(clusterKey: Uint8Array, volume: string): Uint8Array {
  return createHmac("sha256", clusterKey).update(`rawstor-volume/1 ${volume}`).digest();
}

/** One side's proof of the key, as hex. It covers both nonces, so that it cannot be replayed. */
export function volumeProof(
  key: Uint8Array,
  side: "client" | "target",
  nonces: { readonly client: string; readonly target: string },
): string {
  const text = `${side} ${nonces.client} ${nonces.target}`;
  return createHmac("sha256", key).update(text).digest("hex");
}

/** Compares two proofs in constant time. */
export function isSameProof(a: string, b: string): boolean {
  const [left, right] = [Buffer.from(a), Buffer.from(b)];
  return left.byteLength === right.byteLength && timingSafeEqual(left, right);
}
