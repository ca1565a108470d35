// Fetches the public keys of an OIDC provider: first its discovery document, then the key set that
// the document names (OpenID Connect Discovery 1.0, section 4). Redirects are not followed, and
// size and time are limited, so that a faulty provider cannot exhaust the gateway.
import { cutText, errorMessage, PlatformError } from "#api/base/index.ts";
import { readText, sendRequest } from "#api/node/index.ts";
import type { ProviderAddress, Variables } from "#api/workload/oaas/access/issuer-provider.ts";
import {
  discoveryUrlOf,
  isAllowedKeysUrl,
  proxyOf,
  proxyProblemOf,
} from "#api/workload/oaas/access/issuer-provider.ts";

/** A provider, and the gateway's proxy variables. */
export interface Provider extends ProviderAddress {
  readonly proxyVariables: Variables;
}

/** ISSUER_KEYS: the keys of an issuer cannot be fetched or read. */
export class IssuerKeysError extends PlatformError {
  override readonly name = "IssuerKeysError";
  override readonly code = "ISSUER_KEYS";
}

/** The maximum size of a discovery document or a key set. */
export const DOCUMENT_BYTES_MAX = 256 * 1024;
/** The maximum length of a provider's text that an error message quotes. */
const QUOTE_MAX = 200;
const HEADERS = { accept: "application/json", "user-agent": "oaas-gateway" };

/** The provider's key set as JSON text. Throws {@link IssuerKeysError}, also when aborted. */
export async function fetchKeySet(provider: Provider, signal: AbortSignal): Promise<string> {
  const address = discoveryUrlOf(provider);
  const { issuer, jwks_uri: keysAddress } = parseDocument(await getText(address, provider, signal));
  if (issuer !== provider.url) {
    const named = cutText(JSON.stringify(issuer ?? null), QUOTE_MAX);
    throw new IssuerKeysError(
      `the discovery document names the issuer ${named}; the Issuer's url must be exactly that`,
    );
  }
  if (typeof keysAddress !== "string") {
    throw new IssuerKeysError("the discovery document has no jwks_uri");
  }
  if (!isAllowedKeysUrl(provider, keysAddress)) {
    throw new IssuerKeysError(`jwks_uri ${cutText(keysAddress, QUOTE_MAX)} must use https`);
  }
  return getText(keysAddress, provider, signal);
}

function parseDocument(text: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(text) as object) };
  } catch (cause: unknown) {
    throw new IssuerKeysError("the discovery document is not JSON", { cause });
  }
}

async function getText(address: string, provider: Provider, signal: AbortSignal): Promise<string> {
  try {
    const url = new URL(address);
    const proxy = proxyOf(provider, url.protocol === "https:", provider.proxyVariables);
    if (proxy.kind === "invalid") throw new Error(proxy.message);
    const proxyEnv = proxy.kind === "proxy" ? proxy.variables : undefined;
    const ca = provider.caBundle === "" ? undefined : provider.caBundle;
    const response = await sendRequest(url, {
      agent: false,
      proxyEnv,
      ca,
      headers: HEADERS,
      signal,
    });
    if (response.statusCode !== 200) {
      response.destroy();
      const note = response.headers.location === undefined ? "" : "; redirects are not followed";
      throw new Error(`status ${response.statusCode}${note}`);
    }
    const tooLarge = `the body exceeds ${DOCUMENT_BYTES_MAX} bytes`;
    return await readText(response, DOCUMENT_BYTES_MAX, tooLarge);
  } catch (cause: unknown) {
    const problem = signal.aborted
      ? errorMessage(signal.reason)
      : (proxyProblemOf(cause) ?? errorMessage(cause));
    // The cause is not attached, because its message may contain the proxy's password.
    throw new IssuerKeysError(`GET ${cutText(address, QUOTE_MAX)}: ${problem}`);
  }
}
