// Fetches the public keys of an OIDC provider: first its discovery document, then the key set that
// the document names (OpenID Connect Discovery 1.0, section 4). Redirects are not followed, and
// size and time are limited, so that a faulty provider cannot exhaust the gateway.
import type { IncomingMessage } from "node:http";
import { get as httpGet } from "node:http";
import { get as httpsGet } from "node:https";

import { cutText, errorMessage, PlatformError } from "#api/base/index.ts";

/** ISSUER_KEYS: the keys of an issuer cannot be fetched or read. */
export class IssuerKeysError extends PlatformError {
  override readonly name = "IssuerKeysError";
  override readonly code = "ISSUER_KEYS";
}

/** Where a provider is, and who signs its server certificate (empty: the system's authorities). */
export interface Provider {
  readonly url: string;
  readonly caBundle: string;
}

/** Largest discovery document and largest key set. */
export const DOCUMENT_BYTES_MAX = 256 * 1024;
/** Longest text of a provider that an error message quotes. */
const QUOTE_MAX = 200;

/** The provider's key set as JSON text. Throws {@link IssuerKeysError}, also when aborted. */
export async function fetchKeySet(provider: Provider, signal: AbortSignal): Promise<string> {
  const address = `${provider.url.replace(/\/$/, "")}/.well-known/openid-configuration`;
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
    const response = await get(new URL(address), provider, signal);
    if (response.statusCode !== 200) {
      response.destroy();
      const note = response.headers.location === undefined ? "" : "; redirects are not followed";
      throw new Error(`status ${response.statusCode}${note}`);
    }
    return await readText(response);
  } catch (cause: unknown) {
    const problem = errorMessage(signal.aborted ? signal.reason : cause);
    throw new IssuerKeysError(`GET ${cutText(address, QUOTE_MAX)}: ${problem}`, { cause });
  }
}

function get(url: URL, provider: Provider, signal: AbortSignal): Promise<IncomingMessage> {
  const isPlain = url.protocol === "http:" && provider.url.startsWith("http://");
  if (!isPlain && url.protocol !== "https:") throw new Error("the URL must use https");
  const options = {
    signal,
    agent: false,
    headers: { accept: "application/json", "user-agent": "oaas-gateway" },
    ca: provider.caBundle === "" ? undefined : provider.caBundle,
  };
  return new Promise((resolve, reject) => {
    (isPlain ? httpGet : httpsGet)(url, options, resolve).on("error", reject);
  });
}

async function readText(response: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > DOCUMENT_BYTES_MAX) throw new Error(`the body exceeds ${DOCUMENT_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
