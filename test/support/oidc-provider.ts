// A real OIDC provider (the package `oidc-provider`) in the test's process. It issues JWT access
// tokens by the client credentials grant. Every subject is a client, so `sub` is the client's id.
import { generateKeyPair, randomUUID, type webcrypto } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, RequestListener, Server } from "node:http";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";

import { Provider } from "oidc-provider";

type SigningKey = webcrypto.JsonWebKey & { readonly kid: string };

/** Where a provider listens, and the default audience of its tokens. */
export interface ProviderOptions {
  /** An IPv4 address of this machine; 127.0.0.1 by default. */
  readonly host?: string;
  readonly audience: string;
}

/** The options that may differ between tokens. */
export interface TokenOptions {
  readonly audience?: string;
  /** The token's lifetime; 600 by default. */
  readonly ttlSeconds?: number;
  /** Additional claims. */
  readonly claims?: Readonly<Record<string, unknown>>;
}

/** The part of the package's request context that carries the options of a token. */
interface Context {
  readonly oidc: { readonly body: { readonly wish: string } };
}

const SECRET = "test-client-secret";
const KEYS_PATH = "/jwks";

/** A running provider. Use {@link start}. */
export class OidcProvider {
  /** The issuer: `http://HOST:PORT`. */
  readonly url: string;
  /** Requests for the key set so far. */
  keyFetches = 0;
  readonly #server: Server;
  readonly #address: AddressInfo;
  readonly #audience: string;
  /** Private keys; the first one signs. */
  #keys: readonly SigningKey[];
  #handle: RequestListener;

  constructor(server: Server, audience: string, key: SigningKey) {
    this.#server = server;
    this.#address = server.address() as AddressInfo;
    this.url = `http://${this.#address.address}:${this.#address.port}`;
    this.#audience = audience;
    this.#keys = [key];
    this.#handle = handlerOf(this.url, this.#keys);
    server.on("request", (incoming, response) => {
      if (incoming.url === KEYS_PATH) this.keyFetches += 1;
      this.#handle(incoming, response);
    });
  }

  /** An access token from the provider's token endpoint. Throws while the provider is stopped. */
  async tokenFor(subject: string, options: TokenOptions = {}): Promise<string> {
    const { audience = this.#audience, ttlSeconds = 600, claims = {} } = options;
    const form = new URLSearchParams({
      grant_type: "client_credentials",
      client_id: subject,
      client_secret: SECRET,
      wish: JSON.stringify({ audience, ttlSeconds, claims }),
    });
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(`${this.url}/token`, { method: "POST", agent: false, headers }, resolve)
        .on("error", reject)
        .end(form.toString());
    });
    const body = await text(response);
    if (response.statusCode !== 200) throw new Error(`no token for ${subject}: ${body}`);
    return (JSON.parse(body) as { access_token: string }).access_token;
  }

  /** Signs with a new key from now on. Without `keepOld` the provider withdraws all other keys. */
  async rotateKeys({ keepOld }: { readonly keepOld: boolean }): Promise<void> {
    this.#keys = [await newKey(), ...(keepOld ? this.#keys : [])];
    this.#handle = handlerOf(this.url, this.#keys);
  }

  /** Closes the port and all connections. Does nothing if the provider is stopped. */
  async stop(): Promise<void> {
    if (!this.#server.listening) return;
    const closed = once(this.#server.close(), "close");
    this.#server.closeAllConnections();
    await closed;
  }

  /** Listens on the same port again, with the same keys. */
  async restart(): Promise<void> {
    await this.stop();
    await once(this.#server.listen(this.#address.port, this.#address.address), "listening");
  }
}

/** Starts a provider on a free port. */
export async function start(options: ProviderOptions): Promise<OidcProvider> {
  const key = await newKey();
  const server = createServer().listen(0, options.host ?? "127.0.0.1");
  await once(server, "listening");
  return new OidcProvider(server, options.audience, key);
}

async function newKey(): Promise<SigningKey> {
  const { privateKey } = await promisify(generateKeyPair)("rsa", { modulusLength: 2048 });
  return { ...privateKey.export({ format: "jwk" }), kid: randomUUID(), alg: "RS256", use: "sig" };
}

function wishOf(context: Context): Required<TokenOptions> {
  return JSON.parse(context.oidc.body.wish) as Required<TokenOptions>;
}

/** Storage that knows a client for every id. JWT access tokens need no storage. */
class AnyClient {
  find(id: string): Promise<object> {
    return Promise.resolve({
      client_id: id,
      client_secret: SECRET,
      token_endpoint_auth_method: "client_secret_post",
      grant_types: ["client_credentials"],
      response_types: [],
      redirect_uris: [],
    });
  }
}

function handlerOf(url: string, keys: readonly SigningKey[]): RequestListener {
  return new Provider(url, {
    adapter: AnyClient,
    jwks: { keys },
    routes: { jwks: KEYS_PATH },
    cookies: { keys: [SECRET] },
    ttl: { ClientCredentials: (context: Context) => wishOf(context).ttlSeconds },
    extraTokenClaims: (context: Context) => wishOf(context).claims,
    features: {
      devInteractions: { enabled: false },
      clientCredentials: { enabled: true },
      resourceIndicators: {
        enabled: true,
        defaultResource: () => "urn:oaas:gateway",
        getResourceServerInfo: (context: Context) => ({
          scope: "",
          audience: wishOf(context).audience,
          accessTokenFormat: "jwt",
          jwt: { sign: { alg: "RS256", kid: keys[0]?.kid } },
        }),
      },
    },
  }).callback();
}
