import { Agent, type RequestOptions } from "node:https";

import type { KubeConfig } from "@kubernetes/client-node";

import { withCheckedServerName } from "#controllers/runtime/client/server-name.ts";

/** The credentials to put on a request. */
export interface RequestAuth {
  /** Value of the Authorization header for a token. */
  readonly authorization: string | undefined;
  readonly basic: { readonly username: string; readonly password: string } | undefined;
  /** The agent with the kubeconfig's TLS settings; undefined if the system's defaults apply. */
  readonly agent: Agent | undefined;
}

/**
 * Credentials of a kubeconfig for HTTP libraries that an operator uses itself. Each set of
 * credentials has one https.Agent, because a new agent would cost a TLS handshake per request.
 */
export class AuthSource {
  #held: { readonly fingerprint: string; readonly agent: Agent } | undefined;

  /** Reads files and runs plugins as the kubeconfig says; rejects with their errors. */
  async current(kubeConfig: KubeConfig): Promise<RequestAuth> {
    const options: RequestOptions = {};
    await kubeConfig.applyToHTTPSOptions(options);
    const headers = options.headers as Readonly<Record<string, string | undefined>> | undefined;
    const [username = "", ...rest] = options.auth?.split(":") ?? [];
    return {
      authorization: headers?.["Authorization"],
      basic: options.auth ? { username, password: rest.join(":") } : undefined,
      agent: this.#agentFor(options),
    };
  }

  #agentFor(options: RequestOptions): Agent | undefined {
    const { ca, cert, key, rejectUnauthorized, servername } = options;
    const tls = Object.fromEntries(
      Object.entries({ ca, cert, key, rejectUnauthorized, servername }).filter(
        ([, value]) => value !== undefined,
      ),
    );
    if (Object.keys(tls).length === 0) return undefined;
    const fingerprint = JSON.stringify(tls);
    if (this.#held?.fingerprint !== fingerprint) {
      // Requests in flight finish on the old agent, which is then garbage collected.
      this.#held = {
        fingerprint,
        agent: new Agent({ keepAlive: true, ...withCheckedServerName(tls) }),
      };
    }
    return this.#held.agent;
  }
}
