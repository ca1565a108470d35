// Derives from a log entry the RBAC right that a request needs. Comparing a recording of these with
// the granted rules shows which rights an operator uses and which are superfluous.

import type { RequestLogEntry } from "./request-log.ts";

/** The RBAC right that one request used. */
export interface ResourceUse {
  /** The manager's name for the requested cluster; empty for its own cluster. */
  readonly cluster: string;
  /** The API group; empty for the core group. */
  readonly apiGroup: string;
  /** The resource with its subresource, as RBAC names it: `widgets` or `widgets/status`. */
  readonly resource: string;
  /**
   * Lower-case RBAC verbs. A server-side apply that creates an object uses `patch` and `create`.
   */
  readonly verbs: readonly string[];
  /** The namespace; empty for cluster-scoped objects and for requests across all namespaces. */
  readonly namespace: string;
  /** The object's name; empty if the request named no single object. */
  readonly name: string;
}

const CREATED = 201;

/**
 * The right that a request used; undefined for non-resource paths such as `/version`. Refused
 * requests are included, so check `entry.status`.
 */
export function useOf(entry: RequestLogEntry): ResourceUse | undefined {
  const parts = entry.path.split("/").slice(1).map(decodeURIComponent);
  const isCore = parts[0] === "api";
  if (!isCore && parts[0] !== "apis") return undefined;
  const rest = parts.slice(isCore ? 2 : 3);
  // `/namespaces/NS/PLURAL` is a scope; `/namespaces/NAME` is the Namespace itself.
  const scoped = rest[0] === "namespaces" && rest.length > 2 && !NAMESPACE_PARTS.has(rest[2] ?? "");
  const [plural = "", name = "", subresource = ""] = scoped ? rest.slice(2) : rest;
  if (plural === "") return undefined;
  return {
    cluster: entry.cluster,
    apiGroup: isCore ? "" : (parts[1] ?? ""),
    resource: subresource === "" ? plural : `${plural}/${subresource}`,
    verbs: verbsOf(entry, name !== ""),
    namespace: scoped ? (rest[1] ?? "") : "",
    name: name === "" ? nameSelected(entry) : name,
  };
}

/** The subresources of a Namespace, which take the place of a plural in the path. */
const NAMESPACE_PARTS: ReadonlySet<string> = new Set(["status", "finalize"]);

function verbsOf(entry: RequestLogEntry, named: boolean): readonly string[] {
  switch (entry.method) {
    case "GET":
      return [entry.watch ? "watch" : named ? "get" : "list"];
    case "POST":
      return ["create"];
    case "PUT":
      return ["update"];
    case "PATCH":
      // The server asks for `create` as well when an apply finds no object.
      return entry.status === CREATED ? ["patch", "create"] : ["patch"];
    case "DELETE":
      return [named ? "delete" : "deletecollection"];
    default:
      return [entry.method.toLowerCase()];
  }
}

/**
 * The name in a request's field selector. RBAC checks a list or watch by name if it selects exactly
 * one.
 */
function nameSelected(entry: RequestLogEntry): string {
  return /^metadata\.name=([^,]+)$/.exec(entry.query["fieldSelector"] ?? "")?.[1] ?? "";
}
