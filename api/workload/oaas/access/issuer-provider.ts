// Where the documents of an OIDC provider are, and which proxy leads there. The operator's check of
// an Issuer and the gateways' key fetches both follow these rules, so that they agree.
//
// An Issuer must ask for the proxy of the environment. Some clusters set HTTPS_PROXY in every pod,
// and that proxy may be unable to reach a provider that is reachable directly.

/** The fields of an Issuer that locate its provider. An empty string counts as absent. */
export interface ProviderAddress {
  readonly url: string;
  readonly discoveryUrl?: string;
  readonly caBundle?: string;
  readonly proxyUrl?: string;
  readonly proxyFromEnvironment?: boolean;
}

/** Environment variables. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** The proxy for a request. `variables` is the option `proxyEnv` of Node's agents. */
export type ProxyChoice =
  | { readonly kind: "direct" }
  | { readonly kind: "proxy"; readonly variables: Variables }
  | { readonly kind: "invalid"; readonly message: string };

/** The message for an invalid proxy URL. It never quotes the URL, which may contain a password. */
const INVALID_PROXY =
  "the URL of the proxy is invalid; write http://HOST:PORT or, in HTTPS_PROXY, " +
  "http://USER:PASSWORD@HOST:PORT with user and password percent-encoded";
/** With an unencoded "/", "?" or "#", a part of the password would be taken for host and path. */
const PROXY_URL = /^https?:\/\/(?:(?:[^\s/\\?#%]|%[\dA-Fa-f]{2})*@)?[^\s/\\?#@]+\/?$/;

/** The variables that {@link proxyOf} reads. They may contain a password, so never log them. */
export function proxyVariablesOf(environment: Variables): Variables {
  const isProxyVariable = (name: string): boolean => /^(https?|no)_proxy$/i.test(name);
  return Object.fromEntries(Object.entries(environment).filter(([name]) => isProxyVariable(name)));
}

/** Address of the provider's discovery document. */
export function discoveryUrlOf({ url, discoveryUrl = "" }: ProviderAddress): string {
  if (discoveryUrl !== "") return discoveryUrl;
  return `${url.replace(/\/$/, "")}/.well-known/openid-configuration`;
}

/** Whether the keys may be read from this address: over plain http only if discovery is, too. */
export function isAllowedKeysUrl(provider: ProviderAddress, keysUrl: string): boolean {
  const scheme = discoveryUrlOf(provider).startsWith("http://") ? /^https?:\/\//i : /^https:\/\//i;
  return scheme.test(keysUrl);
}

/** Chooses the proxy for a request to the provider. The agent applies NO_PROXY. */
export function proxyOf(
  { proxyUrl = "", proxyFromEnvironment = false }: ProviderAddress,
  isTls: boolean,
  environment: Variables,
): ProxyChoice {
  const read = (name: string): string =>
    [environment[name], environment[name.toLowerCase()]].find(Boolean) ?? "";
  const name = isTls ? "HTTPS_PROXY" : "HTTP_PROXY";
  const given = proxyFromEnvironment ? read(name) : proxyUrl;
  if (given === "") return { kind: "direct" };
  const url = given.includes("://") ? given : `http://${given}`;
  if (!PROXY_URL.test(url)) return { kind: "invalid", message: INVALID_PROXY };
  const exceptions = proxyFromEnvironment ? read("NO_PROXY") : "";
  return { kind: "proxy", variables: { [name]: url, NO_PROXY: exceptions } };
}

/**
 * Explains an error of Node's proxy support; undefined for other errors. Node's own messages must
 * not be shown, because they can quote the proxy's URL with its password.
 */
export function proxyProblemOf(cause: unknown): string | undefined {
  if (typeof cause !== "object" || cause === null || !("code" in cause)) return undefined;
  if (cause.code === "ERR_PROXY_INVALID_CONFIG") return INVALID_PROXY;
  if (cause.code !== "ERR_PROXY_TUNNEL") return undefined;
  const status = "statusCode" in cause ? Number(cause.statusCode) : undefined;
  if (status === undefined) return "the proxy closed the connection; check its address";
  const fix =
    status === 407
      ? "put its user and password into HTTPS_PROXY, and set spec.proxyFromEnvironment"
      : "check that it allows and reaches the provider";
  return `the proxy answered with status ${status}; ${fix}`;
}
