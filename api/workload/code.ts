// What the program that runs a class tells the operator: the methods of the class, in the
// termination message of a pod's init container, which holds 4,096 bytes. Also the names and limits
// that this program shares with the gateway, the data pods and the command line.

/** Most bytes of a termination message. */
export const REPORT_BYTES_MAX = 4096;

/** The entry in which the runner lists the alarms of an object. It is not a field of the class. */
export const SYSTEM_ENTRY = "$oaas";

/** Option of a call, and header of its result, with the type note of the JSON payload. */
export const TYPE_NOTE = "oaas-types";

/** Longest timeout of a method: the credential of a call may expire after 30 minutes. */
export const METHOD_TIMEOUT_MS_MAX = 900_000;
/** Added to a method's timeout for reading and writing its object. */
const STATE_ACCESS_MS = 5_000;

/** Timeout of a whole call: that of the function, or longer if the method's own needs it. */
export function callTimeoutOf(methodMs: number | undefined, functionMs: number): number {
  return methodMs === undefined ? functionMs : Math.max(functionMs, methodMs + STATE_ACCESS_MS);
}

/** One method. */
export interface CodeMethod {
  readonly name: string;
  readonly stateless: boolean;
  readonly readonly: boolean;
  /** The method's own timeout, at most {@link METHOD_TIMEOUT_MS_MAX}. */
  readonly timeoutMs?: number;
}

/** What a class offers. */
export interface CodeReport {
  readonly methods: readonly CodeMethod[];
}

const NAME = /^[A-Za-z_][A-Za-z0-9_]{0,127}$/;

/**
 * Writes a report: a word per method, with `s` (stateless) or `r` (readonly) after a colon, and the
 * timeout after a second colon, which older operators ignore.
 */
export function encodeCodeReport(report: CodeReport): string {
  const words = report.methods.map(({ name, stateless, readonly, timeoutMs }) => {
    const flags = `${stateless ? "s" : ""}${readonly ? "r" : ""}`;
    if (timeoutMs !== undefined) return `${name}:${flags}:${timeoutMs}`;
    return flags === "" ? name : `${name}:${flags}`;
  });
  return `methods ${words.join(" ")}`;
}

/** Reads a termination message; undefined if it is no report. */
export function parseCodeReport(text: string): CodeReport | undefined {
  const [head, ...words] = text.trim().split(" ");
  if (head !== "methods" || words.length === 0) return undefined;
  const methods = words.map((word): CodeMethod => {
    const [name = "", flags = "", timeout = ""] = word.split(":");
    const method = { name, stateless: flags.includes("s"), readonly: flags.includes("r") };
    if (!/^[1-9]\d*$/.test(timeout)) return method;
    return { ...method, timeoutMs: Math.min(Number(timeout), METHOD_TIMEOUT_MS_MAX) };
  });
  return methods.every(({ name }) => NAME.test(name)) ? { methods } : undefined;
}
