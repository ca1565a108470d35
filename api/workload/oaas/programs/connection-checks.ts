// Data pods check their connections, and the operator judges the results. Both use these values.

/** The timing of the checks. */
export const CONNECTION_CHECKS = {
  /** The longest pause between two attempts. */
  pauseMs: 30_000,
  /** An attempt that takes longer has failed. */
  timeoutMs: 3_000,
  /** A failure is lasting once every attempt has failed for this long. */
  lastingMs: 15_000,
} as const;

const SERVICE_URL = /^http:\/\/([a-z0-9.-]+\.svc(?:\.[a-z0-9.-]+)?)(?::(\d+))?(?:\/|$)/;

/** host:port of a function behind a Service; undefined for other URLs, which are not checked. */
export function checkedAddressOf(url: string): string | undefined {
  const [, host, port = "80"] = SERVICE_URL.exec(url) ?? [];
  return host === undefined ? undefined : `${host}:${port}`;
}
