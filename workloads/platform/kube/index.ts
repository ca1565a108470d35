// The API server as a workload sees it from inside its pod: single requests with the service
// account's token. No caches and no watches: code that needs them is a controller and belongs in
// the control plane.
import { readFile } from "node:fs/promises";

import { errorMessage, PlatformError } from "#api/base/index.ts";
import { requestText } from "#api/node/index.ts";
import { formatHostPort } from "#api/workload/host-port.ts";

const FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount";
const SILENCE = { ms: 10_000, message: "no answer in time" };

/**
 * KUBE_AWAY means that the API server did not answer. KUBE_REFUSED means that it gave an unexpected
 * answer, which `status` and the message describe.
 */
export type KubeErrorCode = "KUBE_AWAY" | "KUBE_REFUSED";

/** The error of a failed Kubernetes API request. */
export class KubeError extends PlatformError {
  override readonly name = "KubeError";
  override readonly code: KubeErrorCode;
  /** The HTTP status; 0 if there was no answer. */
  readonly status: number;

  constructor(code: KubeErrorCode, message: string, status = 0, cause?: unknown) {
    super(message, { cause, ...(code === "KUBE_AWAY" ? { retry: { kind: "backoff" } } : {}) });
    this.code = code;
    this.status = status;
  }
}

/** One request to the API server. */
export interface KubeRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** The path, starting with `/api` or `/apis`, and its query. */
  readonly path: string;
  /** The request body. It is sent as JSON, and with PATCH as a merge patch. */
  readonly body?: unknown;
}

/** Sends a request and resolves with the parsed body. Rejects with {@link KubeError}. */
export type KubeClient = (request: KubeRequest) => Promise<unknown>;

/** The client of this pod, whose token and CA are in `folder`; undefined outside of a cluster. */
export function podKubeClient(
  env: Readonly<Record<string, string | undefined>>,
  folder = FOLDER,
): KubeClient | undefined {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = env;
  if (host === undefined || port === undefined) return undefined;
  const origin = `https://${formatHostPort({ host, port: Number(port) })}`;
  return async ({ method, path, body }) => {
    // The token is read for every request, because the kubelet renews it.
    const [token = "", ca] = await Promise.all(
      ["token", "ca.crt"].map((name) => readFile(`${folder}/${name}`, "utf8")),
    );
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const authorization = `Bearer ${token.trim()}`;
    const headers = { authorization, accept: "application/json", "content-type": type };
    const json = body === undefined ? undefined : JSON.stringify(body);
    const options = { method, path, headers, body: json, ca, silence: SILENCE };
    const { status, text } = await requestText(origin, options).catch((cause: unknown) => {
      throw new KubeError("KUBE_AWAY", `${method} ${path}: ${errorMessage(cause)}`, 0, cause);
    });
    const value = parsed(text);
    if (status >= 200 && status < 300) return value;
    throw new KubeError("KUBE_REFUSED", `${method} ${path}: ${messageOf(value)}`, status);
  };
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** The API server reports failures as objects of kind Status. */
function messageOf(value: unknown): string {
  const { message } = (value ?? {}) as { readonly message?: unknown };
  return typeof message === "string" ? message : String(value);
}
