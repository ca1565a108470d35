// Connects to a cluster's gateway by port forwarding through the API server, with the rights of the
// kubeconfig, as kubectl does. The gateway need not be exposed.
import { createServer, type AddressInfo, type Socket } from "node:net";
import type { Duplex } from "node:stream";

import { ApiException, CoreV1Api, PortForward, type KubeConfig } from "@kubernetes/client-node";

import { errorMessage } from "#api/base/index.ts";
import { LABELS, OAAS_SYSTEM_NAMESPACE } from "#api/meta/index.ts";
import { GATEWAY_PORTS } from "#api/workload/oaas/programs/gateway.ts";

import { Problem } from "../problem.ts";

/** Label selector of the gateway's pods, the same as in its Service. */
const GATEWAY = `${LABELS.name}=gateway`;

/** Names the Role that grants what a tunnel needs. */
const ROLE_ADVICE =
  `ask an administrator for the Role oaas-caller: kubectl -n ${OAAS_SYSTEM_NAMESPACE} ` +
  "create rolebinding NAME --role oaas-caller --user USER";

/** A local address that forwards to the gateway until it is closed. */
export interface Tunnel {
  readonly url: string;
  /** Why the latest connection could not be forwarded; undefined if it was. */
  problem(): Problem | undefined;
  close(): void;
}

/** Opens a tunnel to the gateway. Throws Problem if no gateway pod is ready. */
export async function openTunnel(config: KubeConfig): Promise<Tunnel> {
  let pod = await gatewayPod(config);
  const sockets = new Set<Socket>();
  let problem: Problem | undefined;
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket));
    socket.on("error", () => socket.destroy());
    forwardToPod(config, pod, socket)
      .then(() => (problem = undefined))
      // The caller sees the end of its connection, and may try again.
      .catch(async (cause: unknown) => {
        problem = forwardProblem(config, cause);
        // A watch can outlive the pod, so find a new one. While none is ready, `problem` reports
        // the failure.
        pod = await gatewayPod(config).catch(() => pod);
        socket.destroy();
      });
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(0, "127.0.0.1", resolve);
  });
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}`,
    problem: () => problem,
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Connects a stream to the API port of a gateway pod, until either closes. Throws Problem. */
export async function forwardToPod(config: KubeConfig, pod: string, stream: Duplex): Promise<void> {
  const link = await new PortForward(config)
    .portForward(OAAS_SYSTEM_NAMESPACE, pod, [GATEWAY_PORTS.api], stream, null, stream)
    .catch((cause: unknown) => {
      throw forwardProblem(config, cause);
    });
  // The library returns a function only for links that reconnect, which this one does not.
  if (typeof link === "function") return;
  // The client library ignores backpressure.
  link.on("message", () => {
    if (stream.writableNeedDrain) link.pause();
  });
  stream.on("drain", () => link.resume());
  link.onclose = () => stream.end();
  stream.on("close", () => link.close());
  if (stream.destroyed) link.close();
}

function forwardProblem(config: KubeConfig, cause: unknown): Problem {
  if (cause instanceof Problem) return cause;
  // The WebSocket library rejects with an event, whose message holds the status.
  const reason = messageOf(cause) ?? errorMessage(cause);
  const context = `context "${config.getCurrentContext()}"`;
  if (reason.endsWith(": 403")) {
    const right = `get and create on pods/portforward in namespace ${OAAS_SYSTEM_NAMESPACE}`;
    return new Problem(`${context} may not reach the gateway: it needs ${right}`, ROLE_ADVICE);
  }
  const advice = "try again, or name an address of the gateway with --gateway";
  return new Problem(`port forwarding to the gateway of ${context} failed: ${reason}`, advice);
}

/** The name of a gateway pod that is ready. Throws Problem. */
export async function gatewayPod(config: KubeConfig): Promise<string> {
  const pods = await config
    .makeApiClient(CoreV1Api)
    .listNamespacedPod({ namespace: OAAS_SYSTEM_NAMESPACE, labelSelector: GATEWAY })
    .catch((cause: unknown) => {
      const problem = clusterProblem(config, cause);
      const isForbidden = cause instanceof ApiException && cause.code === 403;
      throw isForbidden ? new Problem(problem.message, ROLE_ADVICE, { cause }) : problem;
    });
  const ready = pods.items.find(
    ({ metadata, status }) =>
      metadata?.deletionTimestamp === undefined &&
      status?.conditions?.some(({ type, status: is }) => type === "Ready" && is === "True") ===
        true,
  );
  const name = ready?.metadata?.name;
  if (name !== undefined) return name;
  const count = pods.items.length;
  throw new Problem(
    `no gateway is ready in namespace ${OAAS_SYSTEM_NAMESPACE}`,
    count === 0
      ? "install the operators in this cluster first, or choose another one with --context"
      : `see why: kubectl -n ${OAAS_SYSTEM_NAMESPACE} describe pods -l ${GATEWAY}`,
  );
}

/** Turns a refusal by the API server, or a failure to reach it, into a Problem with advice. */
export function clusterProblem(config: KubeConfig, cause: unknown): Problem {
  if (cause instanceof Problem) return cause;
  const context = config.getCurrentContext();
  if (!(cause instanceof ApiException)) {
    const reason = cause instanceof Error && cause.cause !== undefined ? cause.cause : cause;
    const text = `the cluster of context "${context}" does not answer: ${errorMessage(reason)}`;
    return new Problem(text, "start it, or choose another one with --context", { cause });
  }
  const { code, body } = cause as ApiException<unknown>;
  const message = messageOf(body) ?? `status ${code}`;
  if (code === 409) {
    return new Problem(message, "take the fields over with --force, or leave them to their owner");
  }
  return new Problem(message, adviceOf(code, message, context), { cause });
}

function adviceOf(code: number, message: string, context: string): string {
  const missing = /^namespaces "(.+)" not found$/.exec(message)?.[1];
  if (missing !== undefined) {
    return `create it with "kubectl create namespace ${missing}", or choose another one with -n`;
  }
  if (message.includes("because it is being terminated")) {
    return "wait until the namespace is gone and create it again, or choose another one with -n";
  }
  if (message.includes("exceeded quota")) return "ask for a higher ResourceQuota in this namespace";
  if (code === 401 || code === 403) {
    return `ask for the permission, or choose a context other than "${context}" with --context`;
  }
  if (code === 404 && /page not found|could not find the requested resource/.test(message)) {
    return "install the operators in this cluster first, or choose another one with --context";
  }
  // Server-side apply reports a field that the CRD lacks with status 500.
  if (message.includes("field not declared in schema")) {
    return "remove the field that the API server names, or upgrade the operators and their CRDs";
  }
  const isPassing = code === 404 || code === 429 || code >= 500;
  return isPassing ? "try again" : "correct the field that the API server names";
}

function messageOf(body: unknown): string | undefined {
  let status = body;
  if (typeof body === "string") {
    try {
      status = JSON.parse(body);
    } catch {
      return body === "" ? undefined : body;
    }
  }
  const { message } = (status ?? {}) as { readonly message?: unknown };
  return typeof message === "string" ? message : undefined;
}
