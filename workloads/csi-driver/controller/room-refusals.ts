// Remembers snapshots that a target had no room for. The sidecars repeat a refused call every 30
// seconds, and each new attempt would pause the volume's I/O and raise its epoch. So the refusal is
// repeated from memory until that target reports more room, or until a further target takes
// copies, to which one may move. A restart costs one more attempt.
import { LRUCache } from "lru-cache";

import { namesInFailure } from "#api/workload/older-texts.ts";
import { takesVolumes } from "#api/workload/rawstor/target-space.ts";
import type { GrpcFailure } from "#workloads/platform/grpc/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { listTargets } from "./kube-objects.ts";

const REFUSALS_MAX = 10_000;
/** After a discard the volume needs less room, which the target's report does not show. */
const REMEMBER_MS = 30 * 60_000;

interface Refusal {
  readonly failure: GrpcFailure;
  /** The targets as of the last call. */
  room: Room;
}

interface Room {
  /** The free bytes of the targets that the failure names. */
  readonly freeBytes: ReadonlyMap<string, number>;
  /** The names of the targets that take new copies. */
  readonly open: ReadonlySet<string>;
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
    const room = await this.#observeRoom(failure);
    if (room.freeBytes.size > 0) this.#refusals.set(name, { failure, room });
  }

  /** Rejects with the recorded failure, unless another attempt may succeed. */
  async repeat(name: string): Promise<void> {
    const refusal = this.#refusals.get(name);
    if (refusal === undefined) return;
    const now = await this.#observeRoom(refusal.failure);
    if (hasGrown(refusal.room, now)) {
      this.#refusals.delete(name);
      return;
    }
    refusal.room = now;
    throw refusal.failure;
  }

  async #observeRoom({ message }: GrpcFailure): Promise<Room> {
    const names = namesInFailure(message);
    const targets = await listTargets(this.#kube);
    const named = targets.filter(({ metadata }) => names.includes(metadata.name));
    return {
      freeBytes: new Map(
        named.map(({ metadata, status }) => [metadata.name, status?.capacity?.availableBytes ?? 0]),
      ),
      open: new Set(targets.filter(takesVolumes).map(({ metadata }) => metadata.name)),
    };
  }
}

function hasGrown(before: Room, now: Room): boolean {
  return (
    [...now.open].some((target) => !before.open.has(target)) ||
    [...before.freeBytes].some(([target, bytes]) => (now.freeBytes.get(target) ?? Infinity) > bytes)
  );
}
