// Reads the JSON documents of OpenID Connect providers for the Issuer controller.
import type { IncomingMessage } from "node:http";
import { Agent as HttpAgent, get as httpGet } from "node:http";
import { Agent as HttpsAgent, get as httpsGet } from "node:https";
import { addAbortSignal } from "node:stream";

import { errorMessage } from "#api/base/index.ts";
import type { ProviderAddress, Variables } from "#api/workload/oaas/access/issuer-provider.ts";
import { proxyOf, proxyProblemOf } from "#api/workload/oaas/access/issuer-provider.ts";
import type { Fetched } from "#controllers/issuer/plan.ts";
import { discoveryFieldOf, fieldsOf } from "#controllers/issuer/plan.ts";

import type { QueryLimits } from "../goals/prometheus.ts";
import { readText } from "../goals/prometheus.ts";

const LIMITS: QueryLimits = { timeoutMs: 10_000, bytesMax: 256 * 1024 };
const HEADERS = { accept: "application/json, application/jwk-set+json" };
/** Codes of OpenSSL for a certificate that is not trusted. */
const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)|CERT_UNTRUSTED|SIGNATURE_FAILURE/;

/** Implements `IssuerPort.fetch`. A message never quotes the response, which may vary. */
export async function fetchDocument(
  url: string,
  provider: ProviderAddress,
  signal: AbortSignal,
  environment: Variables = {},
  limits: QueryLimits = LIMITS,
): Promise<Fetched> {
  const isTls = /^https:/i.test(url);
  const proxy = proxyOf(provider, isTls, environment);
  if (proxy.kind === "invalid") return { kind: "failed", message: proxy.message };
  const proxyEnv = proxy.kind === "proxy" ? proxy.variables : undefined;
  const checkUrl = `check ${discoveryFieldOf(provider)}`;
  const checkNetwork =
    proxyEnv === undefined
      ? `${checkUrl}, and that the operator and the gateways may reach it; ` +
        "behind an egress proxy, set spec.proxyUrl or spec.proxyFromEnvironment"
      : `${checkUrl}, and that the operator and the gateways may reach the proxy`;
  const timeout = AbortSignal.timeout(limits.timeoutMs);
  try {
    const route = { isTls, proxyEnv, ca: provider.caBundle };
    const response = await get(url, route, AbortSignal.any([signal, timeout]));
    const { statusCode = 0 } = response;
    if (statusCode !== 200) {
      response.destroy();
      const isRedirect = statusCode >= 300 && statusCode < 400;
      const fix = isRedirect ? "redirects are not followed; " : "";
      return { kind: "failed", message: `status ${statusCode}; ${fix}${checkUrl}` };
    }
    const text = await readText({ body: response }, limits.bytesMax);
    return { kind: "fetched", document: JSON.parse(text) };
  } catch (cause) {
    signal.throwIfAborted();
    const message = timeout.aborted
      ? `no response within ${limits.timeoutMs} ms; ${checkNetwork}`
      : (proxyProblemOf(cause) ?? explain(cause, checkUrl, checkNetwork));
    return { kind: "failed", message };
  }
}

interface Route {
  readonly isTls: boolean;
  readonly proxyEnv: Variables | undefined;
  readonly ca: string | undefined;
}

function get(url: string, route: Route, signal: AbortSignal): Promise<IncomingMessage> {
  const { isTls, proxyEnv, ca } = route;
  const agent = new (isTls ? HttpsAgent : HttpAgent)({ proxyEnv });
  // Node leaves the connection to a proxy open if the request is aborted before the tunnel exists,
  // or if the proxy refuses the tunnel.
  const failed = new AbortController();
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, done) => {
    const socket = connect(options, done);
    return socket && addAbortSignal(AbortSignal.any([signal, failed.signal]), socket);
  };
  return new Promise((resolve, reject) => {
    const options = { signal, agent, headers: HEADERS, ca };
    (isTls ? httpsGet : httpGet)(url, options, resolve).on("error", (error) => {
      reject(error);
      failed.abort();
    });
  });
}

/** Uses the error's code, because its message may name a different address on each attempt. */
function explain(cause: unknown, checkUrl: string, checkNetwork: string): string {
  const { code } = fieldsOf(cause);
  if (cause instanceof SyntaxError) return `the response is not JSON; ${checkUrl}`;
  if (typeof code !== "string") return `${errorMessage(cause)}; ${checkUrl}`;
  if (UNTRUSTED.test(code)) return `${code}; put the provider's CA into spec.caBundle`;
  if (code.includes("CERT")) return `${code}; check the provider's certificate`;
  return `${code}; ${checkNetwork}`;
}
