// The kubeconfig of a command that runs for longer than a login lasts.
import { ApiException, type KubeConfig } from "@kubernetes/client-node";

import { Problem } from "../problem.ts";
import { openCluster } from "./kubeconfig.ts";

/**
 * Minimum time between reloads. Each one runs the login plugin again, which may prompt the user.
 */
const RELOAD_PAUSE_MS = 10_000;

/** Stays with the context that it was opened with, even if the current context changes. */
export class ClusterSession {
  readonly context: string;
  /** The namespace of the context, or `default`. */
  readonly namespace: string;
  #config: KubeConfig;
  /** The name of the context in use; undefined in a pod, which has no contexts. */
  readonly #pinned: string | undefined;
  #reloadedAtMs = Number.NEGATIVE_INFINITY;

  /** Opens the context. Throws Problem if it leads to no cluster. */
  constructor(context: string | undefined) {
    const cluster = openCluster(context);
    this.context = cluster.context;
    this.namespace = cluster.namespace ?? "default";
    this.#config = cluster.config;
    this.#pinned = cluster.isInPod ? undefined : cluster.context;
  }

  get config(): KubeConfig {
    return this.#config;
  }

  /** Reads the files again after `refused` got a 401. Throws Problem. */
  reload(refused: KubeConfig): void {
    const nowMs = performance.now();
    if (refused !== this.#config || nowMs - this.#reloadedAtMs < RELOAD_PAUSE_MS) return;
    this.#reloadedAtMs = nowMs;
    this.#config = openCluster(this.#pinned).config;
  }

  /** Runs a request, and once more with new credentials if it throws the Problem of a 401. */
  async use<T>(request: (config: KubeConfig) => Promise<T>): Promise<T> {
    const config = this.#config;
    try {
      return await request(config);
    } catch (cause: unknown) {
      const reason = cause instanceof Problem ? cause.cause : cause;
      if (!(reason instanceof ApiException) || reason.code !== 401) throw cause;
      this.reload(config);
      return await request(this.#config);
    }
  }
}
