// Reads the operators' requests from the API server's audit log: which right each one used, in
// which namespace, and which role allowed it. The server writes the log, so no request can be
// missing.
import { readWholeLines } from "#test/support/whole-lines.ts";

/** One request of an operator. */
export interface AuditedRequest {
  /**
   * The account's name, such as `oaas-operator` for
   * `system:serviceaccount:oaas-system:oaas-operator`.
   */
  readonly operator: string;
  readonly apiGroup: string;
  /** The requested resource, including its subresource. */
  readonly resource: string;
  /** An apply that creates an object has two verbs, because the API server checks both rights. */
  readonly verbs: readonly string[];
  /** Empty for cluster-scoped objects and all namespaces. */
  readonly namespace: string;
  readonly name: string;
  readonly code: number;
  /** The role that allowed the request, such as `Role/oaas-operator`; empty if it was refused. */
  readonly role: string;
  readonly uri: string;
}

interface AuditEvent {
  readonly stage: string;
  readonly verb: string;
  readonly requestURI: string;
  readonly user: { readonly username: string };
  readonly objectRef?: {
    readonly apiGroup?: string;
    readonly resource?: string;
    readonly subresource?: string;
    readonly namespace?: string;
    readonly name?: string;
  };
  readonly responseStatus?: { readonly code?: number };
  readonly annotations?: Readonly<Record<string, string>>;
}

const OPERATOR = /^system:serviceaccount:(?:oaas|rawstor)-system:((?:oaas|rawstor)-operator)$/;

/** Requests for resources in the log from byte `from` on, and where it ends now. */
export async function readRecording(
  path: string,
  from: number,
): Promise<{ readonly requests: readonly AuditedRequest[]; readonly end: number }> {
  const { lines, end } = await readWholeLines(path, from);
  return { requests: lines.flatMap((line) => requestOf(JSON.parse(line) as AuditEvent)), end };
}

/** Counts each request once: a watch when it begins, and any other request when it ends. */
function requestOf(event: AuditEvent): readonly AuditedRequest[] {
  const operator = OPERATOR.exec(event.user.username)?.[1];
  const { objectRef: ref, verb } = event;
  if (operator === undefined || ref?.resource === undefined) return [];
  const code = event.responseStatus?.code ?? 0;
  const begins = event.stage === "ResponseStarted" && verb === "watch";
  const ends = event.stage === "ResponseComplete" && (verb !== "watch" || code >= 400);
  if (!begins && !ends) return [];
  const { apiGroup = "", resource, subresource = "", namespace = "", name = "" } = ref;
  return [
    {
      operator,
      apiGroup,
      resource: subresource === "" ? resource : `${resource}/${subresource}`,
      verbs: verb === "patch" && code === 201 ? ["patch", "create"] : [verb],
      // A Namespace object does not lie in a namespace, not even its own.
      namespace: resource === "namespaces" ? "" : namespace,
      name,
      code,
      role: roleOf(event.annotations?.["authorization.k8s.io/reason"] ?? ""),
      uri: event.requestURI,
    },
  ];
}

/** `RBAC: allowed by RoleBinding "a/ns" of Role "a" to ...` -> `Role/a`. */
function roleOf(reason: string): string {
  const found = / of (Role|ClusterRole) "([^"]+)" to /.exec(reason);
  return found === null ? "" : `${found[1]}/${found[2]}`;
}
