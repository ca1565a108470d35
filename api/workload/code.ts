// What the program that runs a class tells the operator: the methods of the class, in the
// termination message of a pod's init container, which holds 4,096 bytes.

/** Most bytes of a termination message. */
export const REPORT_BYTES_MAX = 4096;

/** One method. */
export interface CodeMethod {
  readonly name: string;
  readonly stateless: boolean;
  readonly readonly: boolean;
}

/** What a class offers. */
export interface CodeReport {
  readonly methods: readonly CodeMethod[];
}

const NAME = /^[A-Za-z_][A-Za-z0-9_]{0,127}$/;

/** Writes a report: a word per method, with `s` (stateless) or `r` (readonly) after a colon. */
export function encodeCodeReport(report: CodeReport): string {
  const words = report.methods.map(({ name, stateless, readonly }) => {
    const flags = `${stateless ? "s" : ""}${readonly ? "r" : ""}`;
    return flags === "" ? name : `${name}:${flags}`;
  });
  return `methods ${words.join(" ")}`;
}

/** Reads a termination message; undefined if it is no report. */
export function parseCodeReport(text: string): CodeReport | undefined {
  const [head, ...words] = text.trim().split(" ");
  if (head !== "methods" || words.length === 0) return undefined;
  const methods = words.map((word): CodeMethod => {
    const [name = "", flags = ""] = word.split(":");
    return { name, stateless: flags.includes("s"), readonly: flags.includes("r") };
  });
  return methods.every(({ name }) => NAME.test(name)) ? { methods } : undefined;
}
