// Gets a token: from an OpenID Connect provider by the authorization code flow with PKCE
// (RFC 7636), or the unsigned one that only `oaas dev` accepts.

/** The entry `oidc` of config.json. */
export interface Oidc {
  /** Exactly the claim `iss` of the provider's tokens. */
  issuer: string;
  clientId: string;
  /** Further parameters of the authorization request, such as `scope`, `audience` or `resource`. */
  parameters?: Record<string, string>;
}

/** What the page remembers while the browser is at the provider. */
interface Attempt {
  state: string;
  verifier: string;
  returnTo: string;
}

const ATTEMPT = "chat.attempt";
const REDIRECT_URI = location.origin + location.pathname;

/** A token for the user "login:NAME". A cluster refuses it. */
export function developmentToken(name: string): string {
  const caller = { issuer: "login", subject: name, namespace: "", claims: {} };
  return `dev.as.${base64url(new TextEncoder().encode(JSON.stringify(caller)))}`;
}

/** Leaves the page for the provider, which sends the browser back with a code. */
export async function beginSignIn(oidc: Oidc): Promise<void> {
  const url = new URL((await discover(oidc)).authorization_endpoint);
  const attempt: Attempt = { state: random(), verifier: random(), returnTo: location.href };
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(attempt.verifier));
  const parameters = {
    scope: "openid profile",
    ...oidc.parameters,
    response_type: "code",
    client_id: oidc.clientId,
    redirect_uri: REDIRECT_URI,
    state: attempt.state,
    code_challenge: base64url(new Uint8Array(digest)),
    code_challenge_method: "S256",
  };
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  sessionStorage.setItem(ATTEMPT, JSON.stringify(attempt));
  location.assign(url);
}

/** The access token, if the provider has just sent the browser back. Throws if it has refused. */
export async function finishSignIn(oidc: Oidc): Promise<string | undefined> {
  const answer = new URLSearchParams(location.search);
  if (!answer.has("code") && !answer.has("error")) return undefined;
  const attempt = JSON.parse(sessionStorage.getItem(ATTEMPT) ?? "null") as Attempt | null;
  sessionStorage.removeItem(ATTEMPT);
  history.replaceState(null, "", attempt?.returnTo ?? REDIRECT_URI);
  if (attempt === null || answer.get("state") !== attempt.state) {
    throw new Error("This sign-in was not started here. Sign in again.");
  }
  if (answer.has("error")) {
    throw new Error(`Sign-in failed: ${answer.get("error_description") ?? answer.get("error")}`);
  }
  const body = new URLSearchParams({
    grant_type: "authorization_code",
    client_id: oidc.clientId,
    redirect_uri: REDIRECT_URI,
    code: answer.get("code") ?? "",
    code_verifier: attempt.verifier,
  });
  const { token_endpoint } = await discover(oidc);
  const tokens = await fetchJson<{ access_token: string }>(token_endpoint, {
    method: "POST",
    body,
  });
  return tokens.access_token;
}

/** The JSON at an address. Throws for any status but 2xx. */
export async function fetchJson<T>(url: string, init?: RequestInit): Promise<T> {
  const response = await fetch(url, init).catch((cause: unknown) => {
    throw new Error(`${url} cannot be reached, or does not allow this origin.`, { cause });
  });
  if (!response.ok) throw new Error(`${url} answered ${response.status}: ${await response.text()}`);
  return (await response.json()) as T;
}

async function discover({ issuer }: Oidc) {
  const url = `${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`;
  type Metadata = Record<"issuer" | "authorization_endpoint" | "token_endpoint", string>;
  const metadata = await fetchJson<Metadata>(url);
  if (metadata.issuer === issuer) return metadata;
  throw new Error(
    `config.json names the issuer ${issuer}, but the provider is ${metadata.issuer}.`,
  );
}

function random(): string {
  return base64url(crypto.getRandomValues(new Uint8Array(32)));
}

function base64url(bytes: Uint8Array): string {
  const base64 = btoa(String.fromCharCode(...bytes));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}
