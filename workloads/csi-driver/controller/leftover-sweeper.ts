// Regularly removes the objects that the sidecars leave behind when claims and snapshots are
// deleted before they are ready. Every replica of the controller sweeps; all steps are harmless to
// repeat.
import { errorMessage, type Logger } from "#api/base/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import type { UnboundVolume } from "./abandoned-volumes.ts";
import { listProvisioned, observeUnbound, removeAbandonedVolumes } from "./abandoned-volumes.ts";
import { attemptAll } from "./attempt-all.ts";
import { listClaims } from "./kube-objects.ts";
import { removeOrphanedFinalizers } from "./orphaned-finalizers.ts";

const SWEEP_MS = 20_000;

/** Runs the periodic cleanup sweeps of one controller process. */
export class LeftoverSweeper {
  readonly #kube: KubeClient;
  /** The volumes whose claims the previous sweep saw unbound; empty if that sweep has failed. */
  #unbound: readonly UnboundVolume[] = [];

  constructor(kube: KubeClient) {
    this.#kube = kube;
  }

  /** Sweeps periodically until the returned function is called. */
  start(log: Logger, intervalMs = SWEEP_MS): () => void {
    let isSweeping = false;
    const sweep = async (): Promise<void> => {
      if (isSweeping) return;
      isSweeping = true;
      try {
        await this.sweep();
      } catch (cause: unknown) {
        log.warn("cleaning up after deleted claims failed", { error: errorMessage(cause) });
      }
      isSweeping = false;
    };
    const timer = setInterval(() => void sweep(), intervalMs).unref();
    return () => clearInterval(timer);
  }

  /** Runs one sweep. Rejects with GrpcFailure. */
  async sweep(): Promise<void> {
    const unbound = this.#unbound;
    this.#unbound = [];
    const volumes = await listProvisioned(this.#kube);
    const claims = await listClaims(this.#kube);
    const sweep = { volumes, claims, unbound };
    this.#unbound = await observeUnbound(this.#kube, sweep);
    await attemptAll([
      () => removeAbandonedVolumes(this.#kube, sweep),
      () => removeOrphanedFinalizers(this.#kube, claims),
    ]);
  }
}
