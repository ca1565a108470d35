// One GET request to an OIDC provider, directly or through its proxy.
import type { IncomingMessage } from "node:http";
import { Agent as HttpAgent, get as httpGet } from "node:http";
import { Agent as HttpsAgent, get as httpsGet } from "node:https";
import { addAbortSignal } from "node:stream";

import type { ProviderAddress, Variables } from "#api/workload/oaas/access/issuer-provider.ts";
import { proxyOf } from "#api/workload/oaas/access/issuer-provider.ts";

/** A provider, and the gateway's proxy variables. */
export interface Provider extends ProviderAddress {
  readonly proxyVariables: Variables;
}

const HEADERS = { accept: "application/json", "user-agent": "oaas-gateway" };

/** Resolves with the head of the response. Pass a failure to `proxyProblemOf` before showing it. */
export async function getFromProvider(
  url: URL,
  provider: Provider,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const isTls = url.protocol === "https:";
  const proxy = proxyOf(provider, isTls, provider.proxyVariables);
  if (proxy.kind === "invalid") throw new Error(proxy.message);
  const proxyEnv = proxy.kind === "proxy" ? proxy.variables : undefined;
  const agent = new (isTls ? HttpsAgent : HttpAgent)({ proxyEnv });
  // Node leaves the connection to a proxy open if the request is aborted before the tunnel exists,
  // or if the proxy refuses the tunnel.
  const failed = new AbortController();
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, done) => {
    const socket = connect(options, done);
    return socket && addAbortSignal(AbortSignal.any([signal, failed.signal]), socket);
  };
  const ca = provider.caBundle === "" ? undefined : provider.caBundle;
  const options = { signal, agent, headers: HEADERS, ca };
  return new Promise((resolve, reject) => {
    (isTls ? httpsGet : httpGet)(url, options, resolve).on("error", (error) => {
      reject(error);
      failed.abort();
    });
  });
}
