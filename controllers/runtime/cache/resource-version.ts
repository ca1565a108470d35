// Compares resourceVersions. Kubernetes guarantees since 1.35 (KEP-5504) that they compare as
// integers, and with etcd they always have. Other values are opaque and only tested for equality.

/**
 * Negative, zero or positive as `a` is older, equal or newer; undefined if they are not comparable.
 */
export function compareVersions(a: string, b: string): number | undefined {
  if (a === b) return 0;
  if (!isInteger(a) || !isInteger(b)) return undefined;
  if (a.length !== b.length) return a.length - b.length;
  return a < b ? -1 : 1;
}

function isInteger(text: string): boolean {
  return /^(0|[1-9][0-9]*)$/.test(text);
}
