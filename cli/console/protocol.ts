// The protocol between the console's server and its web application. This file imports nothing,
// because it is compiled for both Node and the browser.

/** Carries the token of the printed address, `http://127.0.0.1:PORT/#token=TOKEN`. */
export const TOKEN_HEADER = "x-oaas-console-token";

/** The routes that need the token. All other paths are files of the web application. */
export const CONSOLE_PATHS = {
  /** GET: a {@link ConsoleInfo}. */
  info: "/console/info",
  /** GET: server-sent events, each with one {@link ResourceEvent} as its data. */
  resources: "/console/resources",
  /** The rest of the path, from `/api/` on, goes to the gateway with the user's credential. */
  gateway: "/console/gateway",
} as const;

/** The cluster or project to which the console is connected. */
export interface ConsoleInfo {
  readonly mode: "cluster" | "dev";
  /** The context of the kubeconfig, or the name of the project. */
  readonly name: string;
  /** Absent if the console shows all namespaces. */
  readonly namespace?: string;
}

/** A kube object without its managed fields and without the source code of classes. */
export interface Resource {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

/** A stream begins with one `list` or `unavailable` for each kind. */
export type ResourceEvent =
  /** Replaces all objects of the kind, and ends an `unavailable`. */
  | { readonly type: "list"; readonly kind: string; readonly items: readonly Resource[] }
  | { readonly type: "put" | "delete"; readonly kind: string; readonly item: Resource }
  /** The kind cannot be watched. Objects that were sent earlier may be out of date. */
  | {
      readonly type: "unavailable";
      readonly kind: string;
      readonly reason: "Forbidden" | "NotInstalled" | "Unreachable";
      readonly message: string;
    };
