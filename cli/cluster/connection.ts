// The gateway of a cluster, reached as kubectl reaches a pod: through the API server, with the
// rights of the kubeconfig. Nothing has to be exposed for it.
import { createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";

import { ApiException, CoreV1Api, KubeConfig, PortForward } from "@kubernetes/client-node";

import { errorMessage } from "#api/base/index.ts";
import { LABELS, OAAS_SYSTEM_NAMESPACE } from "#api/meta/index.ts";
import { GATEWAY_PORTS } from "#api/workload/gateway.ts";

import { command } from "../command.ts";
import { Problem } from "../problem.ts";

/** Selects its pods, as its Service does. */
const GATEWAY = `${LABELS.name}=gateway`;

/** Where a cluster is looked for. */
export interface ClusterOptions {
  /** Context of the kubeconfig; the current one if absent. */
  readonly context?: string;
}

/** The kubeconfig as kubectl reads it. Throws Problem without a cluster in it. */
export function openKubeConfig({ context }: ClusterOptions): KubeConfig {
  const config = new KubeConfig();
  const advice = `set KUBECONFIG, or serve the classes on this machine: ${command("dev")}`;
  try {
    config.loadFromDefault();
  } catch (cause: unknown) {
    const text = `the kubeconfig cannot be read: ${errorMessage(cause)}`;
    throw new Problem(text, advice, { cause });
  }
  if (context !== undefined) {
    const known = config.getContexts().map(({ name }) => name);
    if (!known.includes(context)) {
      const names = known.length === 0 ? "none" : known.join(", ");
      throw new Problem(`the kubeconfig has no context "${context}"`, `there is ${names}`);
    }
    config.setCurrentContext(context);
  }
  // Without a kubeconfig the library makes up a cluster on this machine.
  const isMadeUp = config.getCurrentContext() === "loaded-context" && config.getUsers().length <= 1;
  if (isMadeUp && config.getCurrentCluster()?.server === "http://localhost:8080") {
    throw new Problem("there is no kubeconfig", advice);
  }
  if (config.getCurrentCluster() === null) {
    throw new Problem("the kubeconfig names no cluster", advice);
  }
  return config;
}

/** An address of this machine that leads to the gateway, until it is closed. */
export interface Tunnel {
  readonly url: string;
  close(): void;
}

/** Opens a way to the gateway. Throws Problem if there is none that is ready. */
export async function openTunnel(config: KubeConfig): Promise<Tunnel> {
  const pod = await gatewayPod(config);
  const forward = new PortForward(config);
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket));
    socket.on("error", () => socket.destroy());
    forward
      .portForward(OAAS_SYSTEM_NAMESPACE, pod, [GATEWAY_PORTS.api], socket, null, socket)
      .then((link) => {
        // Never a function, which is for links that are opened again.
        if (typeof link === "function") return;
        link.onclose = () => socket.end();
        socket.on("close", () => link.close());
        if (socket.destroyed) link.close();
      })
      // The caller sees the end of its connection, and may try again.
      .catch(() => socket.destroy());
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(0, "127.0.0.1", resolve);
  });
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}`,
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

async function gatewayPod(config: KubeConfig): Promise<string> {
  const pods = await config
    .makeApiClient(CoreV1Api)
    .listNamespacedPod({ namespace: OAAS_SYSTEM_NAMESPACE, labelSelector: GATEWAY })
    .catch((cause: unknown) => {
      throw clusterProblem(config, cause);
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

/** What the API server refused, or why it did not answer. */
export function clusterProblem(config: KubeConfig, cause: unknown): Problem {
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
  const advice =
    code === 401 || code === 403
      ? `ask for the permission, or choose a context other than "${context}" with --context`
      : "correct the field that the API server names";
  return new Problem(message, advice, { cause });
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
