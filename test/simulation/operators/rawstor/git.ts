// The rawstor operator under users who keep everything in Git: volumes, buckets and targets are
// edited in bursts, without a pass between the edits, while the operator and its watches fail.
import { assert } from "#api/base/index.ts";
import { VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { KINDS, type Kind } from "#controllers/runtime/index.ts";
import type { Action, Hand, Host, Simulation } from "#controllers/runtime/testing/index.ts";
import { memoryLogger, troubleOf } from "#controllers/runtime/testing/index.ts";
import { OperatorKubePort } from "#controllers/s3/kube-port.ts";
import { BUCKETS, INDEX_KINDS, KEYS, STORES } from "#controllers/s3/observe.ts";
import type { AdminPort, KubePort } from "#controllers/s3/port.ts";
import { s3Controllers } from "#controllers/s3/reconcile.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";
import { keepRetainedVolumes } from "#operators/rawstor/retained-volumes.ts";

import { one } from "../world/look.ts";
import { ERASURE_INVARIANTS } from "./erasure.ts";
import { GitWorld } from "./git-world.ts";
import { rawstorSimulation } from "./rawstor.ts";

const BURSTS = 5;
const START_MS = 20_000;
const WRITTEN: readonly Kind[] = [VOLUME, STORES, BUCKETS];

const EDITS: readonly Action<GitWorld>[] = [
  { name: "volume", weight: 5, run: ({ tenants }) => tenants.volume() },
  { name: "remove volume", weight: 6, run: ({ tenants }) => tenants.removeVolume() },
  { name: "mount", weight: 3, run: ({ tenants }) => tenants.mount() },
  { name: "bucket", weight: 3, run: ({ tenants }) => tenants.bucket() },
  { name: "remove bucket", weight: 4, run: ({ tenants }) => tenants.removeBucket() },
  { name: "store", weight: 1, run: ({ tenants }) => tenants.store() },
  { name: "remove store", weight: 3, run: ({ tenants }) => tenants.removeStore() },
  { name: "remove namespace", weight: 1, run: ({ tenants }) => tenants.removeNamespace() },
  { name: "replace target", weight: 2, run: ({ tenants }) => tenants.replaceTarget() },
];

async function editInBursts(world: GitWorld, hand: Hand, bursts: number): Promise<void> {
  const { sim, tenants } = world;
  const { clock, dice } = sim;
  tenants.addTarget(0);
  tenants.store();
  tenants.bucket();
  tenants.volume({ namespace: "shop", name: "data" }, 0);
  await clock.advance(START_MS);
  hand.drawWeather();
  for (let burst = 0; burst < bursts; burst += 1) {
    if (dice.chance(0.3)) hand.strike();
    for (let left = dice.int(1, 4); left > 0; left -= 1) {
      const edit = dice.weighted(EDITS);
      hand.note(`${edit.name}: ${edit.run(world, dice) ?? ""}`);
    }
    await clock.advance(dice.pick([50, 400, 3_000, 12_000]));
    sim.server.log.length = 0;
  }
}

/** The index as one process reaches it: a process that is frozen or dead makes no call. */
function adminPortOf({ world, process }: Host<GitWorld>): AdminPort {
  const { index } = world.services;
  return {
    gateway: () => index.gateway(),
    status: () => index.status(),
    bucket: (store, name) => index.bucket(store, name),
    key: (store, id) => index.key(store, id),
    keyIds: () => index.keyIds(),
    async call(call) {
      await process.running();
      const erases = call.kind === "delete-bucket" && index.buckets.has(call.name);
      if (erases) for (const tell of world.erasures) tell();
      await index.call(call);
    },
  };
}

/**
 * The caches learn only from their watch that a port has deleted the record of a deletion, so that
 * write is exempt from `own-writes-seen`. An erasure reads the record from the API server.
 */
function kubePortOf({ world, process, client }: Host<GitWorld>): KubePort {
  const port = new OperatorKubePort(client);
  return {
    keySecret: (key, signal) => port.keySecret(key, signal),
    async call(call, signal) {
      const isEnd = call.kind === "end-deletion";
      const record = isEnd ? one(world.sim.server, KINDS.ConfigMap, call.record) : undefined;
      await port.call(call, signal);
      if (record !== undefined) process.ownWrites.delete(record.metadata.uid);
    },
  };
}

/** Retained volumes leave a drained target through a task beside the controllers. */
function keepRetained({ process, client }: Host<GitWorld>): void {
  assert(process.manager !== undefined, "a process has its manager before its controllers");
  const parts = { log: memoryLogger(), clock: process, timers: process };
  const port = new OperatorVolumePort(client);
  keepRetainedVolumes(process.manager, { ...parts, port, replaceAfterMs: 300_000 });
}

/** The simulation; `options` may replace any part of it. `steps` counts the bursts. */
export function gitSimulation(
  options: Partial<Simulation<GitWorld>> & { readonly seed: number },
): Simulation<GitWorld> {
  const {
    kinds,
    controllers,
    invariants = [],
    troubles,
  } = rawstorSimulation({ seed: options.seed });
  const defaults = { image: "example.com/s3:1", namespace: "rawstor-system" };
  return {
    kinds: [...kinds, STORES, BUCKETS, KEYS, ...Object.values(INDEX_KINDS)],
    setup: (sim, dice) => new GitWorld(sim, dice),
    controllers(host) {
      keepRetained(host);
      const port = { admin: adminPortOf(host), kube: kubePortOf(host) };
      return [...controllers(host), ...s3Controllers(defaults, port)];
    },
    actions: EDITS,
    script: (world, hand) => editInBursts(world, hand, options.steps ?? BURSTS),
    invariants: [...invariants, ...ERASURE_INVARIANTS],
    mend({ tenants }) {
      tenants.correct();
      return [];
    },
    // Every deletion ends, and the last good spec becomes Ready.
    troubles: (world) => [
      ...(troubles?.(world) ?? []),
      ...WRITTEN.flatMap((kind) => world.sim.server.storage.list(kind)).flatMap(
        (stored) => troubleOf(stored) ?? [],
      ),
    ],
    ...options,
  };
}
