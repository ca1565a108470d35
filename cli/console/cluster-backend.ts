// The console for a cluster, with the rights of the user's kubeconfig.
import { OPACKAGE } from "#api/oaas/v1alpha1/index.ts";
import { RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { systemClock, systemRng, systemTimers } from "#controllers/runtime/base/timers.ts";
import { collectionPath } from "#controllers/runtime/client/paths.ts";
import type { Transport } from "#controllers/runtime/client/transport.ts";
import { createLogger } from "#workloads/platform/log/index.ts";

import { chosenToken } from "../calls/credential.ts";
import type { TargetOptions } from "../calls/target.ts";
import { clusterProblem } from "../cluster/connection.ts";
import { gatewayAgents } from "../cluster/gateway-agent.ts";
import { ClusterSession } from "../cluster/session.ts";
import { sessionTransport } from "../cluster/session-transport.ts";
import { requestToken } from "../cluster/token.ts";
import { Problem } from "../problem.ts";
import { ResourceFeed } from "./feed.ts";
import type { Upstream } from "./gateway-proxy.ts";
import type { Backend } from "./server.ts";
import { watchCluster } from "./watches.ts";

/** Watches the cluster until the process ends. Throws Problem if it cannot be read at the start. */
export async function clusterBackend(options: TargetOptions): Promise<Backend> {
  const session = new ClusterSession(options.context);
  const transport = sessionTransport(session);
  const fallback = (await maySeeAll(session, transport)) ? undefined : session.namespace;
  const namespace = options.namespace ?? fallback;
  const feed = new ResourceFeed();
  watchCluster(feed, {
    transport,
    namespace,
    world: { clock: systemClock, timers: systemTimers, rng: systemRng },
    logger: createLogger({ service: "oaas", level: "error", format: "plain" }),
    signal: new AbortController().signal,
  });
  return {
    info: {
      mode: "cluster",
      name: session.context,
      ...(namespace === undefined ? {} : { namespace }),
    },
    streamResources: (response) => feed.stream(response),
    gateway: await upstreamOf(session, options),
  };
}

/** Whether the user may list the packages or the volumes of all namespaces. */
async function maySeeAll(session: ClusterSession, transport: Transport): Promise<boolean> {
  const answers = await Promise.all(
    [OPACKAGE, RAWSTOR_VOLUME].map((kind) =>
      transport.request({ method: "GET", path: collectionPath(kind, ""), query: { limit: "1" } }),
    ),
  ).catch((cause: unknown) => {
    throw clusterProblem(session.config, cause);
  });
  const failed = answers.find(({ status }) => ![200, 403, 404].includes(status));
  if (failed === undefined) return answers.some(({ status }) => status !== 403);
  throw new Problem(
    `the cluster of context "${session.context}" answers with status ${failed.status}`,
    `${failed.status === 401 ? "log in" : "try"} again, or choose another one with --context`,
  );
}

async function upstreamOf(session: ClusterSession, options: TargetOptions): Promise<Upstream> {
  // A token file is read for each request, because it may be rotated.
  const chosen = (): Promise<string | undefined> => chosenToken(options);
  if (options.gateway !== undefined) return { url: options.gateway, token: chosen };
  const forwarded = { url: "http://localhost", agentOf: gatewayAgents(session) };
  if ((await chosen()) !== undefined) return { ...forwarded, token: chosen };
  const { serviceAccount } = options;
  const tokens = new Map<string, string>();
  const renewToken = async (namespace: string): Promise<string> => {
    const account = { namespace, name: serviceAccount ?? "default" };
    const token = await session.use((config) => requestToken(config, account));
    tokens.set(namespace, token);
    return token;
  };
  // The default account is used only after a 401, so that open classes need no permission for it.
  const token = async (namespace: string | undefined): Promise<string | undefined> => {
    if (namespace === undefined) return undefined;
    if (serviceAccount === undefined) return tokens.get(namespace);
    return tokens.get(namespace) ?? (await renewToken(namespace));
  };
  return { ...forwarded, token, renewToken };
}
