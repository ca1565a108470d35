// The messages between `oaas dev` and the process of a class.
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import type { CodeMethod } from "#api/workload/oaas/classes/code.ts";

/** A message from a class's process about its progress. `name` is the wire id "package.Class". */
export type ClassReport =
  /** The process is about to load the author's code. */
  | { readonly kind: "loading" }
  | {
      readonly kind: "loaded";
      readonly name: string;
      readonly revision: string;
      readonly methods: readonly CodeMethod[];
      readonly indexes: readonly IndexDefinition[];
      readonly migrations: number;
    }
  /** The process has received its first call. */
  | { readonly kind: "called" }
  | { readonly kind: "refused"; readonly problem: string };

/** A message from `oaas dev` to the process of a class. */
export type ClassOrder =
  /** Sent once, with the socket: serve this compiled module, whose source is `file` in `folder`. */
  | {
      readonly kind: "serve";
      readonly module: string;
      readonly folder: string;
      readonly file: string;
      readonly packageName: string;
    }
  /** Listen for a debugger on this loopback port. Without a port, stop listening. */
  | { readonly kind: "inspect"; readonly port?: number };

/** The last lines of a class process; `oaas dev` does not print them. */
export const ENDING_MESSAGES: readonly string[] = ["shutting down", "shut down"];
