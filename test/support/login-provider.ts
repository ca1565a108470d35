// A real OIDC provider (the package `oidc-provider`) for browsers. Its one client is public, so it
// must use the authorization code flow with PKCE. The login page accepts any name.
import { generateKeyPair } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";

import { Provider } from "oidc-provider";

const RESOURCE = "urn:oaas:gateway";
const LOGIN_PATH = "/interaction/";
const LOGIN_PAGE = '<!doctype html><form method="post"><input id="login" name="login" autofocus>';
const HOUR_SECONDS = 3600;
const LIFETIMES = ["AccessToken", "Grant", "IdToken", "Interaction", "Session"];

/** A running provider. */
export interface LoginProvider {
  /** The issuer: `http://HOST:PORT`. */
  readonly url: string;
  stop(): void;
}

/** Starts a provider on a free port. `clientId` is also the audience of its JWT access tokens. */
export async function startLoginProvider(options: {
  readonly clientId: string;
  readonly redirectUri: string;
  /** An IPv4 address of this machine; 127.0.0.1 by default. */
  readonly host?: string;
}): Promise<LoginProvider> {
  const { clientId, redirectUri, host = "127.0.0.1" } = options;
  const { privateKey } = await promisify(generateKeyPair)("rsa", { modulusLength: 2048 });
  const server = createServer().listen(0, host);
  await once(server, "listening");
  const url = `http://${host}:${(server.address() as AddressInfo).port}`;
  const provider = new Provider(url, {
    clients: [
      { client_id: clientId, redirect_uris: [redirectUri], token_endpoint_auth_method: "none" },
    ],
    jwks: { keys: [privateKey.export({ format: "jwk" })] },
    cookies: { keys: ["test-cookie-key"] },
    pkce: { required: () => true },
    ttl: Object.fromEntries(LIFETIMES.map((name) => [name, HOUR_SECONDS])),
    clientBasedCORS: (_: unknown, origin: string) => origin === new URL(redirectUri).origin,
    findAccount: (_: unknown, sub: string) => ({ accountId: sub, claims: () => ({ sub }) }),
    features: {
      devInteractions: { enabled: false },
      resourceIndicators: {
        enabled: true,
        defaultResource: () => RESOURCE,
        useGrantedResource: () => true,
        getResourceServerInfo: () => ({ scope: "", audience: clientId, accessTokenFormat: "jwt" }),
      },
    },
  });
  const logIn = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const accountId = new URLSearchParams(await text(request)).get("login") ?? "";
    const grant = new provider.Grant({ accountId, clientId });
    grant.addOIDCScope("openid profile");
    const result = { login: { accountId }, consent: { grantId: await grant.save() } };
    await provider.interactionFinished(request, response, result);
  };
  const handle = provider.callback();
  server.on("request", (request, response) => {
    if (request.url?.startsWith(LOGIN_PATH) !== true) handle(request, response);
    else if (request.method === "GET")
      response.setHeader("content-type", "text/html").end(LOGIN_PAGE);
    else logIn(request, response).catch((cause) => response.writeHead(500).end(String(cause)));
  });
  return { url, stop: () => server.close().closeAllConnections() };
}
