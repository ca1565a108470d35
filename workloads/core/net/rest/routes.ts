// The REST router as one pure function, which maps a method and a path to a typed route or a fault.
// It has upstream's paths, the same paths without a partition (for Hashed classes), and the entries
// of an object. Object ids are percent-decoded but not checked, because their rule depends on the
// class.
//
//   /api/class/{cls}[/{pid}]/invokes[/{fn}]                    POST, without a name: the default
//   /api/class/{cls}[/{pid}]/invokes/{fn}/async/{id}           PUT, without waiting for the answer
//   /api/class/{cls}[/{pid}]/results/{fn}/async/{id}           GET
//   /api/class/{cls}[/{pid}]/objects                           GET
//   /api/class/{cls}[/{pid}]/objects/{oid}                     GET PUT DELETE
//   /api/class/{cls}[/{pid}]/objects/{oid}/invokes[/{fn}]      POST
//   .../objects/{oid}/invokes/{fn}/async/{id}                  PUT
//   .../objects/{oid}/results/{fn}/async/{id}                  GET
//   .../objects/{oid}/results/{fn}/async/{id}/interrupt        POST
//   /api/class/{cls}[/{pid}][/objects/{oid}]/http/{fn}         those that the method declares
//   /api/class/{cls}[/{pid}][/objects/{oid}]/watches/{fn}      POST
//   /api/class/{cls}[/{pid}]/objects/{oid}/streams/{fn}        POST
//   /api/class/{cls}[/{pid}]/objects/{oid}/feeds/{fn}          POST
//   /api/class/{cls}[/{pid}]/objects/{oid}/presence/{fn}       POST
//   /api/class/{cls}[/{pid}]/objects/{oid}/changes             GET
//   /api/class/{cls}[/{pid}]/objects/{oid}/entries             GET
//   /api/class/{cls}[/{pid}]/objects/{oid}/entries/{key}       GET PUT DELETE
//   /api/class/{cls}[/{pid}]/objects/{oid}/batch-set           POST
//   /api/class/{cls}[/{pid}]/objects/{oid}/erasure             PUT DELETE
//   /api/class/{cls}[/{pid}]/objects/{oid}/files/{key}         GET POST
//   /api/class/{cls}[/{pid}][/objects/{oid}]/calls[/{id}]      GET
//   .../calls/{id}/cancel, /retry, /interrupt                  POST
//   /api/class/{cls}[/{pid}]/resume-calls                      POST
//   /api/namespaces/{ns}/class/...                             the same, of that namespace
//   /api/openapi.json                                          GET
//   /api/namespaces/{ns}/packages/{package}/openapi.json       GET
//   /health /healthz /readyz                                   GET
import { isSafeVerb } from "#api/workload/oaas/calls/http.ts";
import { isNamespace } from "#api/workload/oaas/classes/class-address.ts";

import { restFault, type RestFault } from "./fault.ts";
import { parsePartition } from "./url-text.ts";

/** The operation on the resource that the path names. HEAD counts as "get". */
export type RestVerb = "get" | "put" | "delete" | "post";

/** Class and partition as the path names them; no partition in the short paths. */
export interface RestScope {
  readonly cls: string;
  readonly partition?: number;
  /** The namespace of the addressed class. */
  readonly namespace?: string;
}

/**
 * A matched path. `template` is the path with placeholders for its variables, so the number of
 * templates is bounded.
 */
export type RestRoute = { readonly template: string; readonly verb: RestVerb } & (
  | { readonly kind: "health" }
  | { readonly kind: "ready" }
  | { readonly kind: "openapi" }
  | { readonly kind: "package-openapi"; readonly namespace: string; readonly package: string }
  | { readonly kind: "list-objects"; readonly scope: RestScope }
  | {
      readonly kind: "invoke-class";
      readonly scope: RestScope;
      /** The function's name; empty for the class's default function. */
      readonly fn: string;
      /**
       * The id given in the path. The caller does not wait, and will ask for the result by this id.
       */
      readonly id?: string;
    }
  | {
      readonly kind: "invoke-object";
      readonly scope: RestScope;
      readonly object: string;
      readonly fn: string;
      readonly id?: string;
    }
  | {
      readonly kind: "result" | "interrupt-own";
      readonly scope: RestScope;
      /** The object id; empty for a function of the class. */
      readonly object: string;
      readonly fn: string;
      readonly id: string;
    }
  | {
      /** Its `verb` is "get" for GET and HEAD, and otherwise "post". */
      readonly kind: "http-class" | "http-object";
      readonly scope: RestScope;
      /** The object id; empty for a call on the class. */
      readonly object: string;
      readonly fn: string;
    }
  | {
      readonly kind: "feed" | "presence";
      readonly scope: RestScope;
      readonly object: string;
      readonly fn: string;
    }
  | {
      readonly kind: "stream";
      readonly scope: RestScope;
      readonly object: string;
      readonly fn: string;
    }
  | {
      readonly kind: "watch" | "watch-class";
      readonly scope: RestScope;
      /** The object id; empty for a watch on the class. */
      readonly object: string;
      readonly fn: string;
    }
  | {
      readonly kind: "calls" | "resume-calls";
      readonly scope: RestScope;
      /** The object id; empty for the calls of the class and of all its objects. */
      readonly object: string;
    }
  | {
      readonly kind: "call" | "cancel-call" | "retry-call" | "interrupt-call";
      readonly scope: RestScope;
      /** The object id; empty for a call without an object. */
      readonly object: string;
      /** The id of the call, as a listing of calls shows it. */
      readonly call: string;
    }
  | { readonly kind: "object"; readonly scope: RestScope; readonly object: string }
  | { readonly kind: "changes"; readonly scope: RestScope; readonly object: string }
  | { readonly kind: "entries"; readonly scope: RestScope; readonly object: string }
  | {
      readonly kind: "entry";
      readonly scope: RestScope;
      readonly object: string;
      readonly key: string;
    }
  | {
      readonly kind: "file";
      readonly scope: RestScope;
      readonly object: string;
      readonly key: string;
    }
  | { readonly kind: "erasure"; readonly scope: RestScope; readonly object: string }
  | { readonly kind: "batch-set"; readonly scope: RestScope; readonly object: string }
);

/** Result of {@link matchRoute}. A fault of a known path has that path's template. */
export type RouteMatch =
  | { readonly kind: "route"; readonly route: RestRoute }
  | { readonly kind: "fault"; readonly fault: RestFault; readonly template: string };

/** The template that stands for all unknown paths. */
export const UNKNOWN_TEMPLATE = "unknown";

const ALLOWED = {
  read: "GET, HEAD",
  write: "GET, HEAD, PUT, DELETE",
  post: "POST",
  put: "PUT",
  erasure: "PUT, DELETE",
  file: "GET, HEAD, POST",
} as const;

function unknownPath(): RouteMatch {
  const fault = restFault(404, "NOT_FOUND", "no such path");
  return { kind: "fault", template: UNKNOWN_TEMPLATE, fault };
}

function invalid(template: string, code: string, message: string): RouteMatch {
  return { kind: "fault", template, fault: restFault(400, code, message) };
}

function parseVerb(method: string): RestVerb | undefined {
  switch (method) {
    case "GET":
    case "HEAD":
      return "get";
    case "PUT":
      return "put";
    case "DELETE":
      return "delete";
    case "POST":
      return "post";
    default:
      return undefined;
  }
}

/** The verb if the path allows it, or else a 405 that lists the allowed methods. */
function verbOf(
  method: string,
  allow: keyof typeof ALLOWED,
): { readonly verb: RestVerb } | { readonly fault: RestFault } {
  const verb = parseVerb(method);
  if (verb !== undefined && ALLOWED[allow].includes(method)) return { verb };
  const message = `${method} is not allowed here`;
  return { fault: restFault(405, "METHOD_NOT_ALLOWED", message, { allow: ALLOWED[allow] }) };
}

/** Percent-decodes each segment; undefined if one is malformed. */
function decodeSegments(path: string): string[] | undefined {
  const segments = path.split("/");
  segments.shift();
  if (!path.includes("%")) return segments;
  try {
    return segments.map((segment) => decodeURIComponent(segment));
  } catch {
    return undefined;
  }
}

function fixedRoute(
  method: string,
  template: string,
  kind: "health" | "ready" | "openapi",
): RouteMatch {
  const checked = verbOf(method, "read");
  if ("fault" in checked) return { kind: "fault", template, fault: checked.fault };
  return { kind: "route", route: { kind, template, verb: checked.verb } };
}

interface ClassPath {
  readonly method: string;
  readonly scope: RestScope;
  /** Template up to the class and partition. */
  readonly base: string;
  /** The path segments after the class and partition. */
  readonly rest: readonly string[];
}

function matchClassPath({ method, scope, base, rest }: ClassPath): RouteMatch {
  const [head] = rest;
  const match = CALL_PATHS.get(head ?? "");
  if (match !== undefined) return match({ method, scope, base, rest }, "");
  if (head === "resume-calls") return matchResume({ method, scope, base, rest });
  if (head !== "objects") return unknownPath();
  if (rest.length === 1) {
    const template = `${base}/objects`;
    const checked = verbOf(method, "read");
    if ("fault" in checked) return { kind: "fault", template, fault: checked.fault };
    return { kind: "route", route: { kind: "list-objects", template, verb: checked.verb, scope } };
  }
  return matchObjectPath({ method, scope, base: `${base}/objects/{oid}`, rest: rest.slice(1) });
}

/** Matches the route of a call or of its result; the first part of `rest` says which. */
function matchCall({ method, scope, base, rest }: ClassPath, object: string): RouteMatch {
  const [head = "", fn = "", mode, id] = rest;
  const isResult = head === "results";
  const isPlain = rest.length <= 2 && !isResult;
  const isNamed = rest.length === 4 && mode === "async" && id !== "" && fn !== "";
  if (!(isPlain || isNamed)) return unknownPath();
  const template = `${base}/${head}${fn === "" ? "" : "/{fn}"}${isPlain ? "" : "/async/{id}"}`;
  const checked = verbOf(method, isResult ? "read" : isPlain ? "post" : "put");
  if ("fault" in checked) return { kind: "fault", template, fault: checked.fault };
  const call = { template, verb: checked.verb, scope, fn };
  if (isResult) return route({ ...call, kind: "result", object, id: id ?? "" });
  const named = id === undefined ? call : { ...call, id };
  if (object === "") return route({ ...named, kind: "invoke-class" });
  return route({ ...named, kind: "invoke-object", object });
}

/** Matches the route of a result, or the route below it by which a caller interrupts its call. */
function matchResult(path: ClassPath, object: string): RouteMatch {
  const { method, scope, base, rest } = path;
  const [, fn = "", mode, id = "", action] = rest;
  if (rest.length !== 5 || action !== "interrupt") return matchCall(path, object);
  if (mode !== "async" || [object, fn, id].includes("")) return unknownPath();
  const template = `${base}/results/{fn}/async/{id}/interrupt`;
  const checked = verbOf(method, "post");
  if ("fault" in checked) return { kind: "fault", template, fault: checked.fault };
  return route({ kind: "interrupt-own", template, verb: checked.verb, scope, object, fn, id });
}

/** Matches a path whose `rest` begins with "http". The allowed HTTP methods are checked later. */
function matchHttp({ method, scope, base, rest }: ClassPath, object: string): RouteMatch {
  const [, fn = ""] = rest;
  if (rest.length !== 2 || fn === "") return unknownPath();
  const kind = object === "" ? "http-class" : "http-object";
  const verb = isSafeVerb(method) ? "get" : "post";
  return route({ kind, template: `${base}/http/{fn}`, verb, scope, object, fn });
}

/** Matches a path whose `rest` begins with "watches". */
function matchWatch({ method, scope, base, rest }: ClassPath, object: string): RouteMatch {
  const [, fn = ""] = rest;
  if (rest.length !== 2 || fn === "") return unknownPath();
  const template = `${base}/watches/{fn}`;
  const checked = verbOf(method, "post");
  if ("fault" in checked) return { kind: "fault", template, fault: checked.fault };
  const kind = object === "" ? "watch-class" : "watch";
  return route({ kind, template, verb: checked.verb, scope, object, fn });
}

/** Matches a path whose `rest` begins with "calls". */
function matchStoredCalls({ method, scope, base, rest }: ClassPath, object: string): RouteMatch {
  const [, call, action] = rest;
  const isAction = action === "cancel" || action === "retry" || action === "interrupt";
  if (call === "" || rest.length > (isAction ? 3 : 2)) return unknownPath();
  const suffix = isAction ? `/{id}/${action}` : "/{id}";
  const template = `${base}/calls${call === undefined ? "" : suffix}`;
  const checked = verbOf(method, isAction ? "post" : "read");
  if ("fault" in checked) return { kind: "fault", template, fault: checked.fault };
  const at = { template, verb: checked.verb, scope, object };
  if (call === undefined) return route({ ...at, kind: "calls" });
  return route({ ...at, kind: isAction ? `${action}-call` : "call", call });
}

function matchResume({ method, scope, base, rest }: ClassPath): RouteMatch {
  if (rest.length > 1) return unknownPath();
  const template = `${base}/resume-calls`;
  const checked = verbOf(method, "post");
  if ("fault" in checked) return { kind: "fault", template, fault: checked.fault };
  return route({ template, verb: checked.verb, scope, object: "", kind: "resume-calls" });
}

/** The paths that a class and its objects both have, by their first segment. */
const CALL_PATHS: ReadonlyMap<string, typeof matchCall> = new Map([
  ["invokes", matchCall],
  ["results", matchResult],
  ["calls", matchStoredCalls],
  ["http", matchHttp],
  ["watches", matchWatch],
]);

/** The routes of an object that name a method and answer with events, by their segment. */
const STREAMING_KINDS: ReadonlyMap<string, "stream" | "feed" | "presence"> = new Map([
  ["streams", "stream"],
  ["feeds", "feed"],
  ["presence", "presence"],
]);

function matchObjectPath({ method, scope, base, rest }: ClassPath): RouteMatch {
  const [object, part, name] = rest;
  const match = CALL_PATHS.get(part ?? "");
  if (object !== undefined && match !== undefined) {
    const matched = match({ method, scope, base, rest: rest.slice(1) }, object);
    return object === "" && matched.kind === "route" ? emptyId(matched.route.template) : matched;
  }
  const shape = objectShape(rest);
  if (shape === undefined || object === undefined) return unknownPath();
  const template = `${base}${shape.suffix}`;
  const checked = verbOf(method, shape.allow);
  if ("fault" in checked) return { kind: "fault", template, fault: checked.fault };
  if (object === "") return emptyId(template);
  const { verb } = checked;
  if (part === undefined) return route({ kind: "object", template, verb, scope, object });
  if (part === "batch-set") return route({ kind: "batch-set", template, verb, scope, object });
  if (part === "erasure") return route({ kind: "erasure", template, verb, scope, object });
  if (part === "changes") return route({ kind: "changes", template, verb, scope, object });
  if (name === undefined) return route({ kind: "entries", template, verb, scope, object });
  const kind = STREAMING_KINDS.get(part);
  if (kind !== undefined) return route({ kind, template, verb, scope, object, fn: name });
  if (part === "files") return route({ kind: "file", template, verb, scope, object, key: name });
  return route({ kind: "entry", template, verb, scope, object, key: name });
}

function emptyId(template: string): RouteMatch {
  return invalid(template, "INVALID_OBJECT_ID", "object id must not be empty");
}

function route(matched: RestRoute): RouteMatch {
  return { kind: "route", route: matched };
}

interface ObjectShape {
  readonly suffix: string;
  readonly allow: keyof typeof ALLOWED;
}

/** Matches the path segments after the object id; undefined if no route has them. */
function objectShape(rest: readonly string[]): ObjectShape | undefined {
  const [, part, name] = rest;
  if (rest.length === 1) return { suffix: "", allow: "write" };
  if (rest.length === 2) {
    if (part === "entries") return { suffix: "/entries", allow: "read" };
    if (part === "changes") return { suffix: "/changes", allow: "read" };
    if (part === "erasure") return { suffix: "/erasure", allow: "erasure" };
    if (part === "batch-set") return { suffix: "/batch-set", allow: "post" };
    return undefined;
  }
  if (rest.length !== 3 || name === "") return undefined;
  if (part === "entries") return { suffix: "/entries/{key}", allow: "write" };
  if (part === "files") return { suffix: "/files/{key}", allow: "file" };
  if (STREAMING_KINDS.has(part ?? "")) return { suffix: `/${part}/{fn}`, allow: "post" };
  return undefined;
}

/** The path segments that may follow the class and its partition. */
const HEADS: ReadonlySet<string> = new Set(["objects", "resume-calls", ...CALL_PATHS.keys()]);

/** Matches a method and a path (without its query). */
export function matchRoute(method: string, path: string): RouteMatch {
  // Some load balancers, such as that of GKE, probe "/".
  if (path === "/" || path === "/health" || path === "/healthz")
    return fixedRoute(method, path, "health");
  if (path === "/readyz") return fixedRoute(method, path, "ready");
  if (path === "/api/openapi.json") return fixedRoute(method, path, "openapi");
  const isShort = path.startsWith("/api/class/");
  if (!isShort && !path.startsWith("/api/namespaces/")) return unknownPath();
  const segments = decodeSegments(path);
  if (segments === undefined) {
    return invalid(UNKNOWN_TEMPLATE, "INVALID_URL", "the path is not valid percent-encoding");
  }
  if (isShort) return matchClass(method, segments, { base: "/api/class", scope: {} });
  const [, , namespace = "", word] = segments;
  if (word === "packages") return matchPackage(method, namespace, segments.slice(4));
  if (word !== "class") return unknownPath();
  const base = "/api/namespaces/{ns}/class";
  if (!isNamespace(namespace)) return invalidNamespace(base, namespace);
  return matchClass(method, segments.slice(2), { base, scope: { namespace } });
}

function invalidNamespace(template: string, namespace: string): RouteMatch {
  const message = `"${namespace.slice(0, 100)}" is not the name of a namespace`;
  return invalid(template, "INVALID_NAMESPACE", message);
}

/** `rest` begins with the name of the package. */
function matchPackage(method: string, namespace: string, rest: readonly string[]): RouteMatch {
  const [name = "", file] = rest;
  if (rest.length !== 2 || name === "" || file !== "openapi.json") return unknownPath();
  const template = "/api/namespaces/{ns}/packages/{package}/openapi.json";
  const checked = verbOf(method, "read");
  if ("fault" in checked) return { kind: "fault", template, fault: checked.fault };
  if (!isNamespace(namespace)) return invalidNamespace(template, namespace);
  return route({ kind: "package-openapi", template, verb: checked.verb, namespace, package: name });
}

/** Matches the routes of a class. The third element of `segments` is the class. */
function matchClass(
  method: string,
  segments: readonly string[],
  at: { readonly base: string; readonly scope: Omit<RestScope, "cls" | "partition"> },
): RouteMatch {
  const [, , cls, third] = segments;
  if (cls === undefined || cls === "" || third === undefined) return unknownPath();
  if (HEADS.has(third)) {
    const rest = segments.slice(3);
    return matchClassPath({ method, scope: { ...at.scope, cls }, base: `${at.base}/{cls}`, rest });
  }
  const base = `${at.base}/{cls}/{pid}`;
  const rest = segments.slice(4);
  if (!HEADS.has(rest[0] ?? "")) return unknownPath();
  const partition = parsePartition(third);
  if (partition === undefined) {
    const message = `"${third}" is not a partition id (0 to 65535)`;
    return invalid(base, "PARSE_ID_ERROR", message);
  }
  return matchClassPath({ method, scope: { ...at.scope, cls, partition }, base, rest });
}
