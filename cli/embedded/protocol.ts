// What the embedded program and the test that owns it agree on.

/** The first argument with which the program becomes the process of a class. */
export const CLASS_ARGUMENT = "--class-process";

/** The one message that the program sends to its owner. */
export type StartReport =
  | { readonly kind: "ready"; readonly port: number }
  | { readonly kind: "refused"; readonly problem: string };
