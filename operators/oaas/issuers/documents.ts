// Reads the JSON documents of OpenID Connect providers for the Issuer controller.
import { errorMessage } from "#api/base/index.ts";
import type { Fetched } from "#controllers/issuer/plan.ts";
import { fieldsOf } from "#controllers/issuer/plan.ts";

import type { QueryLimits } from "../goals/prometheus.ts";
import { get, readText } from "../goals/prometheus.ts";

const LIMITS: QueryLimits = { timeoutMs: 10_000, bytesMax: 256 * 1024 };
const ACCEPT = "application/json, application/jwk-set+json";
const CHECK_NETWORK = "check spec.url, and that the operator and the gateways may reach it";
/** Codes of OpenSSL for a certificate that is not trusted. */
const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)|CERT_UNTRUSTED|SIGNATURE_FAILURE/;

/** Implements `IssuerPort.fetch`. A message never quotes the response, which may vary. */
export async function fetchDocument(
  url: string,
  caBundle: string | undefined,
  signal: AbortSignal,
  limits: QueryLimits = LIMITS,
): Promise<Fetched> {
  const timeout = AbortSignal.timeout(limits.timeoutMs);
  try {
    const login = { headers: { accept: ACCEPT }, ca: caBundle };
    const response = await get(url, login, AbortSignal.any([signal, timeout]));
    const { statusCode = 0 } = response;
    if (statusCode !== 200) {
      response.destroy();
      const isRedirect = statusCode >= 300 && statusCode < 400;
      const fix = isRedirect ? "redirects are not followed; " : "";
      return { kind: "failed", message: `status ${statusCode}; ${fix}check spec.url` };
    }
    const text = await readText({ body: response }, limits.bytesMax);
    return { kind: "fetched", document: JSON.parse(text) };
  } catch (cause) {
    if (signal.aborted) throw cause;
    const late = `no response within ${limits.timeoutMs} ms; ${CHECK_NETWORK}`;
    return { kind: "failed", message: timeout.aborted ? late : explain(cause) };
  }
}

/** Uses the error's code, because its message may name a different address on each attempt. */
function explain(cause: unknown): string {
  const { code } = fieldsOf(cause);
  if (cause instanceof SyntaxError) return "the response is not JSON; check spec.url";
  if (typeof code !== "string") return `${errorMessage(cause)}; check spec.url`;
  if (UNTRUSTED.test(code)) return `${code}; put the provider's CA into spec.caBundle`;
  if (code.includes("CERT")) return `${code}; check the provider's certificate`;
  return `${code}; ${CHECK_NETWORK}`;
}
