// Runs the webhooks on every replica of an operator, independently of its lease and its caches.
import { ANY_HOST, assert, errorMessage } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";

import { sleep } from "../base/timers.ts";
import { defaultAuthorityPolicy, type AuthorityPolicy } from "../certificates/authority.ts";
import { isStatus } from "../client/errors.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { ListenAddress } from "../lifecycle/flags.ts";
import type { Manager, Runnable } from "../lifecycle/operator-process.ts";
import { conversionsOf, type Webhook } from "./define.ts";
import { WEBHOOK_PORT } from "./manifests.ts";
import { registrationsOf, secretNameOf, serviceNameOf, type Endpoint } from "./registrations.ts";
import { routesOf } from "./reviews.ts";
import { whileRegistered } from "./self-registration.ts";
import { WebhookServer } from "./server.ts";
import { WebhookTrust } from "./trust.ts";

/** Settings of {@link serveWebhooks}. */
export interface WebhookOptions {
  readonly webhooks: readonly Webhook[];
  /** The operator's namespace, which holds the Service and the Secret of the CA. */
  readonly namespace: string;
  /**
   * For development: `https://HOST:PORT`, where the API server reaches this process outside the
   * cluster. The process registers its webhooks there until it stops. Port 0 takes a free port.
   */
  readonly url?: string | undefined;
  /** By default the host and port of `url`, or else port 9443 of all addresses. */
  readonly listen?: ListenAddress | undefined;
  /** How long a stopping replica serves, until its Service drops it; 5,000, or 0 with `url`. */
  readonly drainMs?: number;
  /** By default a CA lasts a year, and a replica's certificate 30 days. */
  readonly certificates?: AuthorityPolicy;
}

/** The state of a replica's webhooks. */
export interface WebhookServing {
  /** The reasons why the replica should get no reviews, as on `/readyz`; empty if it is ready. */
  readonly readiness: () => readonly string[];
}

const DRAIN_MS = 5_000;
const RETRY_MS = 2_000;
/** Bounds the rate of writes if another program keeps replacing the bundle. */
const PAUSE_MS = 100;
/** Bounds a wait, because the API server's clock may be adjusted. */
const RECHECK_MS_MAX = 60_000;

/**
 * Makes a manager serve webhooks; call it before `run`. Readiness then waits for the webhooks, but
 * not for the caches of the kinds that they convert. Does nothing without webhooks.
 */
export function serveWebhooks(manager: Manager, options: WebhookOptions): WebhookServing {
  if (options.webhooks.length === 0) return { readiness: () => [] };
  const replica = new Replica(manager, options);
  manager.addRunnable(replica);
  return replica;
}

class Replica implements Runnable {
  readonly name = "webhooks";
  readonly leaderOnly = false;
  readonly converts: readonly KindId[];
  readonly #manager: Manager;
  readonly #options: WebhookOptions;
  readonly #server: WebhookServer;
  readonly #url: URL | undefined;
  /** Cleared by the first full pass, and set again only by a stop: a certificate lasts weeks. */
  #problem: string | undefined = "no certificate yet";
  /** Replaced before each pass, and aborted to ask for the next one. */
  #wake = new AbortController();

  constructor(manager: Manager, options: WebhookOptions) {
    const { logger } = manager.context;
    this.converts = conversionsOf(options.webhooks).map(({ hub }) => hub);
    this.#manager = manager;
    this.#options = options;
    this.#url = options.url === undefined ? undefined : parseUrl(options.url);
    this.#server = new WebhookServer(routesOf(options.webhooks, logger), logger);
  }

  readonly readiness = (): readonly string[] =>
    this.#problem === undefined ? [] : [`webhooks: ${this.#problem}`];

  async run(signal: AbortSignal): Promise<void> {
    const url = this.#url;
    const { name, world } = this.#manager.context;
    const {
      webhooks,
      namespace,
      listen,
      drainMs = url === undefined ? DRAIN_MS : 0,
    } = this.#options;
    const outside = url && addressOf(url);
    const port = await this.#server.listen(
      listen ?? outside ?? { host: ANY_HOST, port: WEBHOOK_PORT },
    );
    if (url?.port === "0") url.port = String(port);
    const endpoint = { name, namespace, origin: url?.origin };
    const client = this.#manager.clusters.home.client.unfenced();
    const trust = new WebhookTrust({
      endpoint,
      host: outside?.host ?? `${serviceNameOf(endpoint)}.${namespace}.svc`,
      registrations: registrationsOf(endpoint, webhooks),
      policy: this.#options.certificates ?? defaultAuthorityPolicy,
      client,
      clock: world.clock,
      signal,
      present: (leaf) => this.#server.present(leaf),
    });
    try {
      this.#watch(endpoint);
      const keep = (): Promise<void> => this.#keep(trust, signal);
      await (url === undefined ? keep() : whileRegistered(client, endpoint, webhooks, keep));
    } finally {
      this.#problem = "stopping";
      await this.#server.close(world.timers, drainMs);
    }
  }

  /** Asks for a pass whenever the Secret or a registration changes. */
  #watch(endpoint: Endpoint): void {
    const secret = { kind: KINDS.Secret, name: secretNameOf(endpoint) };
    for (const { kind, name } of [secret, ...registrationsOf(endpoint, this.#options.webhooks)]) {
      const { store } = this.#manager.clusters.home.informers.want({
        kind,
        namespaces: [endpoint.namespace],
        fieldSelector: `metadata.name=${name}`,
        metadataOnly: true,
      });
      store.subscribe(() => this.#wake.abort());
    }
  }

  async #keep(trust: WebhookTrust, signal: AbortSignal): Promise<void> {
    const { timers } = this.#manager.context.world;
    signal.addEventListener("abort", () => this.#wake.abort(), { once: true });
    while (!signal.aborted) {
      this.#wake = new AbortController();
      const delayMs = await this.#pass(trust, signal);
      await Promise.all([
        sleep(timers, PAUSE_MS, signal),
        sleep(timers, delayMs, this.#wake.signal),
      ]);
    }
  }

  /** Makes a pass, and returns the delay until the next one. */
  async #pass(trust: WebhookTrust, signal: AbortSignal): Promise<number> {
    const { logger } = this.#manager.context;
    try {
      const delayMs = await trust.pass();
      if (delayMs === undefined) return 0;
      if (this.#problem !== undefined) logger.info("webhooks are served");
      this.#problem = undefined;
      return Math.min(delayMs, RECHECK_MS_MAX);
    } catch (cause: unknown) {
      if (signal.aborted || isStatus(cause, 409)) return 0;
      logger.warn("webhook certificates: pass failed, trying again", {
        cause: errorMessage(cause),
      });
      if (this.#problem !== undefined) this.#problem = errorMessage(cause);
      return RETRY_MS;
    }
  }
}

function parseUrl(text: string): URL {
  const url = URL.parse(text);
  assert(
    url?.protocol === "https:" && url.href === `${url.origin}/`,
    `the webhook URL must have the form https://HOST:PORT, not ${JSON.stringify(text)}`,
  );
  return url;
}

function addressOf({ hostname, port }: URL): ListenAddress {
  return { host: hostname.replace(/^\[|\]$/g, ""), port: port === "" ? 443 : Number(port) };
}
