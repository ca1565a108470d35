// The report in which a gateway or a data pod tells the operator about its calls of each function:
// JSON on the health port. All times are ages, so the clocks of the two need not agree.

/** `GET PATH?seen=N` is answered once `waits` differs from N, or after {@link USE_HOLD_MS}. */
export const USE_PATH = "/function-use";
/** Longest time for which a request is held. */
export const USE_HOLD_MS = 2_000;

/** One report of a gateway or data pod on its calls of functions. */
export interface UseReport {
  /** Age of the process; earlier calls are unknown. */
  readonly uptimeMs: number;
  /** A counter that increases whenever calls begin to wait for a function. */
  readonly waits: number;
  /** Time since the last call ended, by {@link serviceOfUrl}; 0 while a call runs or waits. */
  readonly idleMs: Readonly<Record<string, number>>;
  /**
   * Calls in flight, averaged while the request was held; Services without any are left out. Absent
   * in the reports of older releases.
   */
  readonly inFlight?: Readonly<Record<string, number>>;
}

/** Produces the usage reports; see {@link USE_PATH}. */
export interface UseReporter {
  report(seen: number | undefined): Promise<UseReport>;
}

/** `namespace/name` of the Service at a URL. Other URLs may hold secrets and are not reported. */
export function serviceOfUrl(url: string): string | undefined {
  const [, name, namespace] = /^http:\/\/([a-z0-9-]+)\.([a-z0-9-]+)\.svc\b/.exec(url) ?? [];
  return name === undefined ? undefined : `${namespace}/${name}`;
}

/** Parses a report from a JSON value; undefined if it is malformed. */
export function parseUseReport(value: unknown): UseReport | undefined {
  const { uptimeMs, waits, idleMs, inFlight = {} } = (value ?? {}) as Record<string, unknown>;
  const maps = [idleMs, inFlight];
  if (maps.some((map) => typeof map !== "object" || map === null)) return undefined;
  const values = maps.flatMap((map) => Object.values(map as Record<string, unknown>));
  const numbers = [uptimeMs, waits, ...values];
  const isValid = numbers.every((number) => typeof number === "number" && number >= 0);
  return isValid ? (value as UseReport) : undefined;
}
