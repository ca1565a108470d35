// Bundles under the simulator's faults: parts and specs of four versions arrive and are pruned in
// any order, while requests fail, watches lag and operators crash.
import { expect, it } from "@jest/globals";

import { KubeBundlePort } from "#controllers/class-runtime/bundle-port.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import type { TestBundle } from "#controllers/class-runtime/testing/bundles.ts";
import {
  bundledRuntime,
  digestAtOnce,
  mountedModule,
  rollOut,
  testBundle,
} from "#controllers/class-runtime/testing/bundles.ts";
import { keyOf, KINDS } from "#controllers/runtime/index.ts";
import type { Action, Invariant, SimWorld } from "#controllers/runtime/testing/index.ts";
import { simulate } from "#controllers/runtime/testing/index.ts";

import { OWN_KINDS, RUNTIMES, SYSTEM_NAMESPACE } from "./world/kinds.ts";

const LAST = testBundle("the last version", 2);
const VERSIONS = [1, 2, 3].map((count) => testBundle(`version ${count}`, count));
const SEEDS = Array.from({ length: 20 }, (_, index) => index + 1);

function deploy({ server }: SimWorld, { parts, bundle }: TestBundle): undefined {
  for (const part of parts) server.userApply(KINDS.ConfigMap, part);
  server.userApply(RUNTIMES, bundledRuntime(bundle));
}

const ACTIONS: readonly Action<SimWorld>[] = [
  { name: "deploy", weight: 4, run: (world, dice) => deploy(world, dice.pick(VERSIONS)) },
  {
    name: "spec alone",
    run: ({ server }, dice) =>
      void server.userApply(RUNTIMES, bundledRuntime(dice.pick(VERSIONS).bundle)),
  },
  {
    name: "part alone",
    run: ({ server }, dice) =>
      void server.userApply(KINDS.ConfigMap, dice.pick(dice.pick(VERSIONS).parts)),
  },
  {
    name: "prune a part",
    run({ server }, dice) {
      const key = keyOf(dice.pick(dice.pick(VERSIONS).parts));
      if (server.read(KINDS.ConfigMap, key) !== undefined) server.userDelete(KINDS.ConfigMap, key);
      return key.name;
    },
  },
];

const ownCode: Invariant<SimWorld> = {
  name: "own-code",
  source: "docs/guides/argocd.md: a restarted pod runs the code of its own version",
  begin(world, violated) {
    const { server, clock } = world;
    const check = (): void => {
      for (const { metadata, spec } of server.readAll(KINDS.ReplicaSet)) {
        if (mountedModule(server, spec?.template) === undefined)
          violated(`${metadata.name} cannot start a pod`);
      }
    };
    server.storage.subscribe(({ kind }) => {
      if (kind.plural !== "deployments" && kind.plural !== "configmaps") return;
      clock.schedule(200, () => {
        rollOut(server);
        // Restoring a backup removes copies without the operator's caches noticing.
        if (world.restoredAtMs === Number.NEGATIVE_INFINITY) check();
      });
    });
    return () => {
      const running = mountedModule(server, server.readAll(KINDS.Deployment)[0]?.spec?.template);
      if (running !== "the last version") violated(`in the end, pods load ${running}`);
      const mounted = JSON.stringify(server.readAll(KINDS.ReplicaSet));
      for (const { metadata, immutable } of server.readAll(KINDS.ConfigMap)) {
        if (immutable === true && !mounted.includes(metadata.name))
          violated(`${metadata.name} has leaked`);
      }
    };
  },
};

it.each(SEEDS)(
  "every ReplicaSet keeps its code, and no copy leaks, with seed %d",
  async (seed) => {
    const defaults = { systemNamespace: SYSTEM_NAMESPACE, runnerImage: "runner:1" };
    const report = await simulate({
      seed,
      steps: 24,
      kinds: OWN_KINDS,
      controllers: ({ client }) => [
        classRuntimeController(
          defaults,
          undefined,
          undefined,
          new KubeBundlePort(client, digestAtOnce),
        ),
      ],
      actions: ACTIONS,
      invariants: [ownCode],
      mend: (world, round) =>
        round === 0 ? [deploy(world, LAST) ?? "deploy the last version"] : [],
    });
    expect(report.violations).toEqual([]);
  },
  60_000,
);
