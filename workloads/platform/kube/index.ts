// The API server as a workload sees it from inside its pod: single requests with the service
// account's token. No caches and no watches: code that needs them is a controller and belongs in
// the control plane.
import { readFile } from "node:fs/promises";
import { request } from "node:https";

import { PlatformError } from "#api/base/index.ts";

const FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount";
const ANSWER_MS = 10_000;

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
  return async (wanted) => {
    // The token is read for every request, because the kubelet renews it.
    const [token, ca] = await Promise.all(
      ["token", "ca.crt"].map((name) => readFile(`${folder}/${name}`, "utf8")),
    );
    return await ask({ host, port, ca }, token?.trim() ?? "", wanted);
  };
}

function ask(
  server: { readonly host: string; readonly port: string; readonly ca: string | undefined },
  token: string,
  { method, path, body }: KubeRequest,
): Promise<unknown> {
  const what = `${method} ${path}`;
  const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const headers = { authorization: `Bearer ${token}`, accept: "application/json" };
  return new Promise((resolve, reject) => {
    const asked = request(
      { ...server, method, path, headers: { ...headers, "content-type": type } },
      (response) => {
        let text = "";
        response.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
        response.on("end", () => {
          const status = response.statusCode ?? 0;
          const value = parsed(text);
          if (status >= 200 && status < 300) resolve(value);
          else reject(new KubeError("KUBE_REFUSED", `${what}: ${messageOf(value)}`, status));
        });
      },
    );
    asked.setTimeout(ANSWER_MS, () => asked.destroy(new Error("no answer in time")));
    asked.on("error", (cause) => {
      reject(new KubeError("KUBE_AWAY", `${what}: ${cause.message}`, 0, cause));
    });
    const text = body === undefined ? undefined : JSON.stringify(body);
    // Node sets no length for DELETE, and the server would then ignore its preconditions.
    if (text !== undefined) asked.setHeader("content-length", Buffer.byteLength(text));
    asked.end(text);
  });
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
