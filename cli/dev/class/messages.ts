// The messages between `oaas dev` and the process of a class.
import type { CodeMethod } from "#api/workload/oaas/classes/code.ts";

/** A message from a class's process about its loading. `name` is the wire id "package.Class". */
export type ClassReport =
  /** The author's code is loaded from now on. */
  | { readonly kind: "loading" }
  | {
      readonly kind: "loaded";
      readonly name: string;
      readonly methods: readonly CodeMethod[];
      readonly migrations: number;
    }
  | { readonly kind: "refused"; readonly problem: string };

/** A message from `oaas dev` to the process of a class. */
export type ClassOrder =
  /** Once: serve the class of this compiled module; its source is `file` in `folder`. */
  | {
      readonly kind: "serve";
      readonly module: string;
      readonly folder: string;
      readonly file: string;
      readonly packageName: string;
    }
  /** Listen for a debugger at this port of loopback; no longer without one. */
  | { readonly kind: "inspect"; readonly port?: number };

/** The line of its log after which a class can be called; it has the port. */
export const SERVED_MESSAGE = "functions are served";
/** The last lines of a class process; `oaas dev` does not print them. */
export const ENDING_MESSAGES: readonly string[] = ["shutting down", "shut down"];
