// Formats times for Leases and Events. The server requires exactly six fractional digits; the three
// that Date writes would cause a 400 on every renewal.

/** `metav1.MicroTime` of milliseconds since the epoch. */
export function microTime(nowMs: number): string {
  return new Date(nowMs).toISOString().replace("Z", "000Z");
}
