// Remembers snapshots that a target had no room for. The sidecars repeat a refused call every 30
// seconds, and each new attempt would pause the volume's I/O and raise its epoch. So the refusal is
// repeated from memory until that target reports more room. A restart costs one more attempt.
import { LRUCache } from "lru-cache";

import { namesInFailure } from "#api/workload/older-texts.ts";
import type { GrpcFailure } from "#workloads/platform/grpc/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { listTargets } from "./kube-objects.ts";

const REFUSALS_MAX = 10_000;
/** After a discard the volume needs less room, which the target's report does not show. */
const REMEMBER_MS = 30 * 60_000;

interface Refusal {
  readonly failure: GrpcFailure;
  /** The free bytes of the targets that the failure names, as of the last call. */
  freeBytes: ReadonlyMap<string, number>;
}

/**
 * Stores the refusals of one kind of call, keyed by the name in the request. Methods reject with
 * GrpcFailure.
 */
export class RoomRefusals {
  readonly #kube: KubeClient;
  readonly #refusals = new LRUCache<string, Refusal>({ max: REFUSALS_MAX, ttl: REMEMBER_MS });

  constructor(kube: KubeClient) {
    this.#kube = kube;
  }

  /** Records a failure whose message names the target without room. */
  async remember(name: string, failure: GrpcFailure): Promise<void> {
    const freeBytes = await this.#observeFreeBytes(failure);
    if (freeBytes.size > 0) this.#refusals.set(name, { failure, freeBytes });
  }

  /** Rejects with the recorded failure, unless another attempt may succeed. */
  async repeat(name: string): Promise<void> {
    const refusal = this.#refusals.get(name);
    if (refusal === undefined) return;
    const now = await this.#observeFreeBytes(refusal.failure);
    if ([...refusal.freeBytes].some(([target, bytes]) => (now.get(target) ?? Infinity) > bytes)) {
      this.#refusals.delete(name);
      return;
    }
    refusal.freeBytes = now;
    throw refusal.failure;
  }

  async #observeFreeBytes({ message }: GrpcFailure): Promise<ReadonlyMap<string, number>> {
    const names = namesInFailure(message);
    return new Map(
      (await listTargets(this.#kube))
        .filter(({ metadata }) => names.includes(metadata.name))
        .map(({ metadata, status }) => [metadata.name, status?.capacity?.availableBytes ?? 0]),
    );
  }
}
