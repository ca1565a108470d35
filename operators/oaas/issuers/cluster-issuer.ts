// The built-in issuer "kubernetes": the name and public keys with which this cluster signs service
// account tokens. Gateways have no access to the API server, so the operator reads both for them.
import { create, equals } from "@bufbuild/protobuf";

import { errorReasons, PlatformError, type Logger } from "#api/base/index.ts";
import { IssuerRouteSchema, type IssuerRoute } from "#api/gen/oprc-route_pb.ts";
import { BUILT_IN_ISSUERS, SERVICE_ACCOUNT_AUDIENCE } from "#api/workload/oaas/access/principal.ts";
import { fieldsOf, signingKeysOf } from "#controllers/issuer/plan.ts";
import { sleep, type Client, type Timers } from "#controllers/runtime/index.ts";

/**
 * Paths on the API server. The document's `jwks_uri` is ignored: EKS, GKE and AKS name another host
 * there, but serve this path, too.
 */
export const CLUSTER_ISSUER_PATHS = {
  discovery: "/.well-known/openid-configuration",
  keys: "/openid/v1/jwks",
} as const;

const REFRESH_MS = 300_000;
const RETRY_MS = 30_000;
const TIMEOUT_MS = 5_000;

class ClusterIssuerError extends PlatformError {
  override readonly name = "ClusterIssuerError";
  readonly code = "CLUSTER_ISSUER";
}

/** Keeps the issuer "kubernetes" up to date. A failed refresh leaves the last good keys. */
export class ClusterIssuer {
  readonly #client: Pick<Client, "getDocument">;
  readonly #timers: Timers;
  readonly #log: Logger;
  readonly #listeners = new Set<() => void>();
  readonly #firstAttempt = Promise.withResolvers<void>();
  /** Set by {@link seed} or a successful refresh, and never reset. */
  #route: IssuerRoute | undefined;
  /** Whether the last refresh failed. Only the first failure of a series is a warning. */
  #isFailing = false;

  constructor(client: Pick<Client, "getDocument">, timers: Timers, log: Logger) {
    this.#client = client;
    this.#timers = timers;
    this.#log = log;
  }

  /** The issuer as gateways receive it; undefined until it is known. */
  current(): IssuerRoute | undefined {
    return this.#route;
  }

  /** The `iss` claim of the tokens. Waits for the first attempt to read it. */
  async url(): Promise<string | undefined> {
    await this.#firstAttempt.promise;
    return this.#route?.url;
  }

  /** Takes the entry that an earlier process wrote, unless a refresh has already succeeded. */
  seed(issuers: readonly IssuerRoute[]): void {
    this.#route ??= issuers.find(({ name }) => name === BUILT_IN_ISSUERS.kubernetes);
  }

  /** Calls `listener` after each change. Returns the function that unsubscribes. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Refreshes until `signal` aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    do {
      await this.#refresh(signal);
      this.#firstAttempt.resolve();
      await sleep(this.#timers, this.#isFailing ? RETRY_MS : REFRESH_MS, signal);
    } while (!signal.aborted);
  }

  async #refresh(signal: AbortSignal): Promise<void> {
    let route: IssuerRoute;
    try {
      route = await this.#read(signal);
    } catch (cause) {
      if (signal.aborted) return;
      this.#log[this.#isFailing ? "debug" : "warn"]("cannot read the keys of service accounts", {
        error: errorReasons(cause),
        effect: this.#route ? "the last keys stay in use" : "their tokens are refused",
        needs: "ClusterRole system:service-account-issuer-discovery and an https issuer",
      });
      this.#isFailing = true;
      return;
    }
    this.#isFailing = false;
    if (this.#route !== undefined && equals(IssuerRouteSchema, this.#route, route)) return;
    this.#route = route;
    this.#log.info("read the keys of service accounts", { issuer: route.url });
    for (const listener of this.#listeners) listener();
  }

  async #read(signal: AbortSignal): Promise<IssuerRoute> {
    const { discovery, keys } = CLUSTER_ISSUER_PATHS;
    const options = { signal, timeoutMs: TIMEOUT_MS };
    const { issuer } = fieldsOf(await this.#client.getDocument(discovery, options));
    if (typeof issuer !== "string" || issuer === "") {
      throw new ClusterIssuerError(`${discovery} names no issuer`);
    }
    const found = signingKeysOf(await this.#client.getDocument(keys, options));
    if (found.length === 0) throw new ClusterIssuerError(`${keys} lists no signing key`);
    // Sorted, because the API servers of one cluster may list the same keys in different orders.
    const texts = found.map((key) => JSON.stringify(key)).sort();
    return create(IssuerRouteSchema, {
      name: BUILT_IN_ISSUERS.kubernetes,
      url: issuer,
      audiences: [SERVICE_ACCOUNT_AUDIENCE],
      namespaces: ["*"],
      jwksJson: `{"keys":[${texts.join(",")}]}`,
    });
  }
}
