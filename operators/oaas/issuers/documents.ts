// Reads the JSON documents of OpenID Connect providers for the Issuer controller.
import { errorMessage } from "#api/base/index.ts";
import { readText, sendRequest } from "#api/node/index.ts";
import type { ProviderAddress, Variables } from "#api/workload/oaas/access/issuer-provider.ts";
import { proxyOf, proxyProblemOf } from "#api/workload/oaas/access/issuer-provider.ts";
import { discoveryFieldOf, fieldsOf, type Fetched } from "#controllers/issuer/plan.ts";

import type { QueryLimits } from "../goals/prometheus.ts";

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
    const options = { agent: false, proxyEnv, ca: provider.caBundle, headers: HEADERS };
    const limited = AbortSignal.any([signal, timeout]);
    const response = await sendRequest(url, { ...options, signal: limited });
    const { statusCode = 0 } = response;
    if (statusCode !== 200) {
      response.destroy();
      const isRedirect = statusCode >= 300 && statusCode < 400;
      const fix = isRedirect ? "redirects are not followed; " : "";
      return { kind: "failed", message: `status ${statusCode}; ${fix}${checkUrl}` };
    }
    const text = await readText(response, limits.bytesMax);
    return { kind: "fetched", document: JSON.parse(text) };
  } catch (cause) {
    signal.throwIfAborted();
    const message = timeout.aborted
      ? `no response within ${limits.timeoutMs} ms; ${checkNetwork}`
      : (proxyProblemOf(cause) ?? explain(cause, checkUrl, checkNetwork));
    return { kind: "failed", message };
  }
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
