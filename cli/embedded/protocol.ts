// What the embedded program and the test that owns it agree on. With `--owned`, the program prints
// a report of its start, and runs until its standard input closes.

/** The first argument with which the program becomes the process of a class. */
export const CLASS_ARGUMENT = "--class-process";

/** The line of the report is this text and the report in JSON. */
export const REPORT_PREFIX = "oaas-start-report ";

/** The result of the start. */
export type StartReport =
  | { readonly kind: "ready"; readonly port: number }
  | { readonly kind: "refused"; readonly problem: string };
