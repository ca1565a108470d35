import type { AgentOptions, RequestOptions } from "node:https";

import { KubeConfig, type RequestContext } from "@kubernetes/client-node";
import { Agent, type buildConnector } from "undici";

import { withCheckedServerName } from "#controllers/runtime/client/server-name.ts";

/**
 * client-node's KubeConfig, for the API clients that operators make of it. The original opens a
 * connection of its own for every request wherever a CA or a certificate is given, which is a TLS
 * handshake per request on both sides; here requests share one dispatcher until the credentials of
 * the connection change.
 *
 * Behind a proxy, it behaves like the original.
 */
export class SharingKubeConfig extends KubeConfig {
  #shared: { readonly fingerprint: string; readonly dispatcher: Agent } | undefined;

  override async applySecurityAuthentication(context: RequestContext): Promise<void> {
    const cluster = this.getCurrentCluster();
    if (cluster?.proxyUrl !== undefined) return super.applySecurityAuthentication(context);
    const options: RequestOptions = {};
    await this.applyToHTTPSOptions(options);
    for (const [name, value] of Object.entries(options.headers ?? {})) {
      context.setHeaderParam(name, String(value));
    }
    if (options.auth) {
      const basic = Buffer.from(options.auth).toString("base64");
      context.setHeaderParam("Authorization", `Basic ${basic}`);
    }
    // The fields read here (ca, cert, key, servername ...) mean the same in both option types.
    const wanted = this.createDispatcherOptions(cluster, options as AgentOptions);
    if (wanted.type === "agent") context.setDispatcher(this.#dispatcherFor(wanted.connect));
  }

  #dispatcherFor(connect: object): Agent {
    const fingerprint = JSON.stringify(connect);
    if (this.#shared?.fingerprint !== fingerprint) {
      // Requests in flight finish on the old dispatcher. An error while closing it is harmless.
      this.#shared?.dispatcher.close().catch(() => undefined);
      const checked = withCheckedServerName(connect);
      // Connections are unlimited, because some requests may be watches, which never end. The cast
      // is needed because client-node's type allows `undefined` where undici's requires absence.
      // oxlint-disable-next-line typescript/no-unnecessary-type-assertion -- for TypeScript 5.9
      const dispatcher = new Agent({ connect: checked as buildConnector.BuildOptions });
      this.#shared = { fingerprint, dispatcher };
    }
    return this.#shared.dispatcher;
  }
}
